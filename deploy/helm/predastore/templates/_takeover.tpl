{{/* A store on the claims of a MinIO. */}}

{{- define "predastore.takesOver" }}{{ if (.Values.minio).claims }}true{{ end }}{{ end }}

{{- define "predastore.imports" }}{{ if and (.Values.minio).claims (ne (toString .Values.minio.import) "false") }}true{{ end }}{{ end }}

{{/* A pod gets the claims TEMPLATE-STATEFULSET-ORDINAL. So a cluster reaches MinIO's only under its name, and from ordinal 0. */}}
{{- define "predastore.statefulSet" }}{{ (.Values.minio).statefulSet | default (include "predastore.name" .) }}{{ end }}

{{- define "predastore.firstPod" }}{{ if (.Values.minio).statefulSet }}0{{ else }}1{{ end }}{{ end }}

{{/* The names of the data volumes in a pod, with spaces between them. */}}
{{- define "predastore.diskNames" -}}
{{- $names := list }}
{{- range until (int .Values.disks) }}{{ $names = append $names (printf "disk-%d" (add1 .)) }}{{ end }}
{{- with (.Values.minio).statefulSet }}
{{- $names = list }}
{{- range $claim := $.Values.minio.claims }}
{{- $names = append $names (trimSuffix (printf "-%s-0" $.Values.minio.statefulSet) $claim) }}
{{- end }}
{{- end }}
{{- join " " $names }}
{{- end }}

{{/* What an installed release cannot change. */}}
{{- define "predastore.minioClaims" }}{{ (.Values.minio).claims | default list | join "," }}{{ end }}

{{/* Which value gives the root key, if it is one of MinIO's secrets. */}}
{{- define "predastore.minioRoot" -}}
{{- if ((.Values.minio).rootSecret).name }}rootSecret
{{- else if and (.Values.minio).configSecret (not (or .Values.existingSecret .Values.root.user)) }}configSecret
{{- end }}
{{- end }}

{{/* The entries of MinIO's secrets that become files in /etc/predastore, as a list of {value, name, items}. */}}
{{- define "predastore.minioSecrets" -}}
{{- $minio := .Values.minio | default dict }}
{{- with ($minio.rootSecret).name }}
- value: rootSecret
  name: {{ quote . }}
  items:
    - {key: {{ quote $minio.rootSecret.userKey }}, path: root-user}
    - {key: {{ quote $minio.rootSecret.passwordKey }}, path: root-password}
{{- end }}
{{- with $minio.configSecret }}
- {value: configSecret, name: {{ quote . }}, items: [{key: config.env, path: config.env}]}
{{- end }}
{{- with and (include "predastore.imports" .) ($minio.kmsSecret).name }}
- {value: kmsSecret, name: {{ quote . }}, items: [{key: {{ quote $minio.kmsSecret.key }}, path: minio-kms-key}]}
{{- end }}
{{- end }}

{{/* The same as sources of a projected volume. */}}
{{- define "predastore.minioSources" -}}
{{- range include "predastore.minioSecrets" . | fromYamlArray }}
- secret: {{ omit . "value" | toJson }}
{{- end }}
{{- end }}

{{- define "predastore.takeoverVariables" -}}
TAKEOVER: {{ include "predastore.imports" . | empty | ternary "ended" "import" }}
TAKEOVER_PODS: {{ .Values.minio.statefulSet | default "" | quote }}
TAKEOVER_PATH: {{ print "/" (.Values.minio.subPath | default "") | clean | trimSuffix "/" | quote }}
{{- if .Values.minio.configSecret }}
MINIO_CONFIG_ENV_FILE: /etc/predastore/config.env
{{- end }}
{{- if and (include "predastore.imports" .) (.Values.minio.kmsSecret).name }}
MINIO_KMS_SECRET_KEY_FILE: /etc/predastore/minio-kms-key
{{- end }}
{{- end }}

{{/*
The IDs of the nodes. With an fsGroup that the root of a volume lacks, Kubernetes would change the group and the mode of every file
before any container could object. So the group is only a supplemental one. Secrets then belong to group 0.
*/}}
{{- define "predastore.takeoverIds" -}}
{{- $minio := .Values.minio }}
runAsNonRoot: {{ ne (int $minio.runAsUser) 0 }}
runAsUser: {{ int $minio.runAsUser }}
runAsGroup: {{ int $minio.runAsGroup }}
{{- if $minio.applyFsGroup }}
fsGroup: {{ int $minio.fsGroup }}
{{- else }}
supplementalGroups: {{ list 0 (int $minio.fsGroup) | uniq | toJson }}
{{- end }}
{{- end }}

{{/* s3d refuses a key that a group may read if it runs as root. */}}
{{- define "predastore.nodeSecretMode" -}}
{{ if and (include "predastore.takesOver" .) (int .Values.minio.runAsUser) }}0440{{ else }}0400{{ end }}
{{- end }}
