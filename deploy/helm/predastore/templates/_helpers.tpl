{{/* Leaves room for the suffixes of pod and job names. */}}
{{- define "predastore.name" -}}
{{ ternary .Release.Name (printf "%s-predastore" .Release.Name) (contains "predastore" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "predastore.isCluster" }}{{ if gt (int .Values.nodes) 1 }}true{{ end }}{{ end }}

{{- define "predastore.selector" -}}
app.kubernetes.io/name: predastore
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "predastore.labels" -}}
{{ include "predastore.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "predastore.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "predastore.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- /* "auto" and null both convert to 0. A null in the values of a parent chart does not always reach this chart. */}}
  {{- with int .Values.userId }}
  runAsUser: {{ . }}
  runAsGroup: {{ . }}
  fsGroup: {{ . }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The volume with keys, certificates and the cluster file. */}}
{{- define "predastore.secrets" -}}
name: secrets
projected:
  defaultMode: 0400
  sources:
    {{- if .Values.existingSecret }}
    - secret: {name: {{ quote .Values.existingSecret }}}
    {{- else }}
    - secret: {name: {{ include "predastore.name" . }}}
    - secret: {name: {{ include "predastore.name" . }}-master-key}
    {{- end }}
{{- end }}

{{- define "predastore.rootKey" -}}
- {name: S3D_ROOT_USER_FILE, value: /etc/predastore/root-user}
- {name: S3D_ROOT_PASSWORD_FILE, value: /etc/predastore/root-password}
{{- end }}

{{/* The sizes as the user wrote them. Kubernetes normalizes those of the claims, such as 1024Gi to 1Ti. */}}
{{- define "predastore.volumeSizes" -}}
size={{ .Values.storage.size }}{{ if include "predastore.isCluster" . }},metadataSize={{ .Values.storage.metadataSize }}{{ end }}
{{- end }}

{{/* The ports that clients use, as NAME: NUMBER. */}}
{{- define "predastore.clientPorts" -}}
{{- if include "predastore.isCluster" . -}}
{s3: 8443, console: 8444{{ if .Values.service.plainHttp }}, s3-http: 9000{{ end }}}
{{- else -}}
{s3: 9000, console: 9001}
{{- end }}
{{- end }}

{{- define "predastore.scheme" }}{{ if or (include "predastore.isCluster" .) .Values.tlsSecret }}https{{ else }}http{{ end }}{{ end }}
