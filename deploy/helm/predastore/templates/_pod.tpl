{{/* What the pods of the nodes, the jobs and the guard share. */}}

{{- define "predastore.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes the chart, and "isNode". */}}
{{- define "predastore.pod" -}}
{{- $isNode := .isNode }}
{{- with .chart -}}
enableServiceLinks: false
securityContext:
  {{- /* "auto" and null both convert to 0. A null in the values of a parent chart does not always reach this chart. */}}
  {{- if and $isNode (include "predastore.takesOver" .) (int .Values.userId) }}
  {{- include "predastore.takeoverIds" . | trim | nindent 2 }}
  {{- else }}
  runAsNonRoot: true
  {{- with int .Values.userId }}
  runAsUser: {{ . }}
  runAsGroup: {{ . }}
  fsGroup: {{ . }}
  {{- end }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the chart and the names of scripts, and calls run_NAME of the last. Kubernetes would expand $(...) itself. */}}
{{- define "predastore.command" -}}
{{- $text := "" }}
{{- range prepend (rest . | compact) "names" }}
{{- $text = print $text ((first $).Files.Get (printf "files/%s.sh" .)) "\n" }}
{{- end -}}
command:
  - bash
  - -c
  - |
    {{- printf "%srun_%s" $text (last .) | replace "\r" "" | replace "$" "$$" | nindent 4 }}
{{- end }}

{{/* Takes the chart and the name of the container, which the caller completes. */}}
{{- define "predastore.toolPod" -}}
{{- $chart := first . }}
{{- $jobs := $chart.Values.jobs | default dict }}
{{- $resources := fromYaml "{requests: {cpu: 50m, memory: 128Mi}, limits: {cpu: 1, memory: 512Mi}}" -}}
metadata:
  labels:
    {{- include "predastore.toolSelector" $chart | nindent 4 }}
    app.kubernetes.io/component: {{ last . }}
    {{- with $jobs.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations: {{ $jobs.podAnnotations | default dict | toJson }}
spec:
  {{- include "predastore.pod" (dict "chart" $chart) | nindent 2 }}
  {{- with ($chart.Values.affinity).nodeAffinity }}
  affinity: {nodeAffinity: {{ toJson . }}}
  {{- end }}
  containers:
    - name: {{ last . }}
      {{- include "predastore.image" $chart | nindent 6 }}
      resources: {{ $jobs.resources | default $resources | toJson }}
{{- end }}

{{/* The variables of files/node.sh, as NAME: VALUE. A change of any of them restarts the pods. */}}
{{- define "predastore.nodeVariables" -}}
{{- $ports := include "predastore.clientPorts" . | fromYaml -}}
NAME: {{ include "predastore.name" . }}
IS_CLUSTER: {{ include "predastore.isCluster" . | quote }}
DISKS: {{ int .Values.disks }}
SCHEME: {{ include "predastore.scheme" . }}
BIND: {{ .Values.bindAddress | default "0.0.0.0" | quote }}
PORT: {{ $ports.s3 }}
PLAIN_PORT: {{ get $ports "s3-http" | quote }}
METRICS: {{ include "predastore.hasMetrics" . | quote }}
MASTER_KEYS: {{ include "predastore.sortedKeys" . | quote }}
LOST_METADATA: {{ join " " .Values.lost.metadata | quote }}
LOST_DISKS: {{ join " " .Values.lost.disks | quote }}
{{- if ne (include "predastore.minioRoot" .) "configSecret" }}
S3D_ROOT_USER_FILE: /etc/predastore/root-user
S3D_ROOT_PASSWORD_FILE: /etc/predastore/root-password
{{- end }}
S3D_REGION: {{ quote .Values.region }}
S3D_PUBLIC_URL: {{ quote .Values.tlsUrl }}
{{- if include "predastore.takesOver" . }}
{{ include "predastore.takeoverVariables" . }}
{{- end }}
{{- end }}

{{- define "predastore.jobVariables" -}}
{{- $conflicts := list }}
{{- $given := dict "bindAddress" (eq (toString .Values.bindAddress) "::") "service.https" (eq (include "predastore.scheme" .) "http") }}
{{- range $value, $isGiven := merge $given (pick .Values "shards" "settings" "s3Settings") }}
{{- if and $isGiven $.Values.existingSecret }}{{ $conflicts = append $conflicts $value }}{{ end }}
{{- end }}
{{- include "predastore.nodeVariables" . }}
NODES: {{ int .Values.nodes }}
FILE_CONFLICTS: {{ join ", " $conflicts | quote }}
NEEDS_METRICS: {{ (.Values.serviceMonitor).enabled | default "" | quote }}
{{- end }}

{{/* Turns NAME: VALUE into the list of a container. */}}
{{- define "predastore.env" -}}
{{- range $name, $value := fromYaml . }}
- {name: {{ $name }}, value: {{ quote $value }}}
{{- end }}
{{- end }}

{{/* The volumes with the files of a node. With "candidate", that secret takes the place of those that the chart generates. */}}
{{- define "predastore.volumes" -}}
{{- $name := include "predastore.name" .chart }}
{{- $mode := .mode | default "0400" -}}
- name: secrets
  projected:
    defaultMode: {{ $mode }}
    sources:
      - secret: {name: {{ .chart.Values.existingSecret | default .candidate | default $name | quote }}}
      {{- if not (or .chart.Values.existingSecret .candidate) }}
      {{- range include "predastore.sortedKeys" .chart | splitList " " }}
      - secret: {name: {{ $name }}-master-key{{ if ne . "1" }}-{{ . }}{{ end }}}
      {{- end }}
      {{- end }}
      {{- with include "predastore.minioSources" .chart }}{{ trim . | nindent 6 }}{{ end }}
- {name: settings, secret: {secretName: {{ .candidate | default (printf "%s-settings" $name) }}, defaultMode: {{ $mode }}}}
- {name: tmp, emptyDir: {}}
{{- with .chart.Values.tlsSecret }}
- {name: tls, secret: {secretName: {{ quote . }}, defaultMode: {{ $mode }}}}
{{- end }}
{{- range $at, $secret := .chart.Values.extraSecrets }}
- {name: extra-secret-{{ $at }}, secret: {secretName: {{ quote $secret }}, defaultMode: {{ $mode }}}}
{{- end }}
{{- end }}

{{- define "predastore.mounts" -}}
- {name: secrets, mountPath: /etc/predastore, readOnly: true}
- {name: settings, mountPath: /etc/predastore-settings, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .Values.tlsSecret }}
- {name: tls, mountPath: /etc/predastore-tls, readOnly: true}
{{- end }}
{{- range $at, $secret := .Values.extraSecrets }}
- {name: extra-secret-{{ $at }}, mountPath: /etc/predastore-secrets/{{ $secret }}, readOnly: true}
{{- end }}
{{- end }}

{{/* The input of files/provision.sh. */}}
{{- define "predastore.usersVolume" -}}
- name: predastore-users
  projected:
    defaultMode: 0400
    sources:
      - secret: {name: {{ .secret }}}
      {{- range $at, $user := .chart.Values.users }}
      {{- with $user.existingSecret }}
      - secret: {name: {{ quote . }}, items: [{key: secret-key, path: user-{{ $at }}}]}
      {{- end }}
      {{- end }}
{{- end }}

{{/* A service account that may use "verbs" on the pods of the nodes, and has one more "rule" about the object "subject". */}}
{{- define "predastore.account" -}}
{{- $name := include "predastore.name" .chart }}
{{- $account := printf "%s-%s" $name .suffix }}
{{- $metadata := dict "name" $account "labels" (include "predastore.labels" .chart | fromYaml) | toJson -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules:
  - {resourceNames: [{{ .subject }}], {{ .rule }}}
  - apiGroups: [""]
    resources: [pods]
    verbs: [{{ .verbs }}]
    resourceNames:
      {{- range until (int .chart.Values.nodes) }}
      - {{ include "predastore.statefulSet" $.chart }}-{{ add . (include "predastore.firstPod" $.chart) }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .chart.Release.Namespace }}}
{{- end }}
