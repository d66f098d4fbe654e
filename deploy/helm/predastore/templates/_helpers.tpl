{{/* "helm upgrade --reuse-values" drops the defaults of values that the installed chart lacked, so no template needs those. */}}

{{/* Leaves room for the suffixes of pod and job names. */}}
{{- define "predastore.name" -}}
{{ ternary .Release.Name (printf "%s-predastore" .Release.Name) (contains "predastore" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "predastore.isCluster" }}{{ if gt (int .Values.nodes) 1 }}true{{ end }}{{ end }}

{{/* A takeover must work without a spare volume. */}}
{{- define "predastore.hasMetadataVolume" }}{{ if not (include "predastore.takesOver" .) }}{{ include "predastore.isCluster" . }}{{ end }}{{ end }}

{{- define "predastore.selector" -}}
app.kubernetes.io/name: predastore
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "predastore.labels" -}}
{{ include "predastore.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The labels of the pods of the jobs and the guard, which no Service or budget may select. */}}
{{- define "predastore.toolSelector" -}}
app.kubernetes.io/name: predastore-tools
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "predastore.isGuarded" }}{{ if ne (toString .Values.evictionGuard) "false" }}{{ include "predastore.isCluster" . }}{{ end }}{{ end }}

{{- define "predastore.isChecked" }}{{ if ne (toString .Values.checkSeconds) "0" }}true{{ end }}{{ end }}

{{- define "predastore.hasMetrics" }}{{ if or (include "predastore.isCluster" .) (.Values.serviceMonitor).enabled }}true{{ end }}{{ end }}

{{- define "predastore.masterKeys" }}{{ .Values.masterKeys | default (list 1) | join " " }}{{ end }}

{{/* The same for the pods, which a change of the order need not restart. */}}
{{- define "predastore.sortedKeys" }}{{ include "predastore.masterKeys" . | splitList " " | sortAlpha | join " " }}{{ end }}

{{- define "predastore.valuesChecksum" }}{{ list .Chart.Version (omit .Values "users") | toJson | sha256sum }}{{ end }}

{{/* The sizes as the user wrote them. Kubernetes normalizes those of the claims, such as 1024Gi to 1Ti. */}}
{{- define "predastore.volumeSizes" -}}
size={{ .Values.storage.size }}{{ if include "predastore.hasMetadataVolume" . }},metadataSize={{ .Values.storage.metadataSize }}{{ end }}
{{- end }}

{{- define "predastore.scheme" -}}
{{ if or .Values.tlsSecret (and (include "predastore.isCluster" .) (ne (toString .Values.service.https) "false")) }}https{{ else }}http{{ end }}
{{- end }}

{{/* The ports that clients use, as NAME: NUMBER. */}}
{{- define "predastore.clientPorts" -}}
{{- if and (include "predastore.isCluster" .) (eq (include "predastore.scheme" .) "https") -}}
{s3: 8443, console: 8444{{ if .Values.service.plainHttp }}, s3-http: 9000{{ end }}}
{{- else -}}
{s3: 9000, console: 9001}
{{- end }}
{{- end }}

{{/* The metadata of what must exist before an upgrade changes anything. Argo CD ignores Helm's hooks beside its own. */}}
{{- define "predastore.checkMetadata" -}}
name: {{ include "predastore.name" .chart }}-check
labels:
  {{- include "predastore.labels" .chart | nindent 2 }}
  app.kubernetes.io/component: check
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ quote .order }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  argocd.argoproj.io/hook: PreSync
  argocd.argoproj.io/sync-wave: {{ quote .order }}
  argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
{{- end }}
