{{- /* One template makes all of them, because each call of a random function gives another value. */}}
{{- $name := include "predastore.name" . }}
{{- $nodes := int .Values.nodes | toString }}
{{- $settings := dict "nodes" $nodes "settings.toml" (printf "[s3]\n%s\n\n%s\n" .Values.s3Settings .Values.settings) }}
{{- $keys := include "predastore.masterKeys" . }}
{{- $_ := set $settings "master-keys" $keys }}
{{- with include "predastore.minioClaims" . }}{{ $_ := set $settings "minio-claims" . }}{{ end }}
{{- $provision := dict }}
{{- $users := list }}
{{- range $at, $user := .Values.users }}
{{- $users = append $users (omit $user "secretKey") }}
{{- with $user.secretKey }}{{ $_ := set $provision (printf "user-%d" $at) . }}{{ end }}
{{- end }}
{{- $lists := dict "buckets" (.Values.buckets | default list) "policies" (.Values.policies | default list) "users" $users }}
{{- $_ := set $provision "provision.json" (toJson $lists) }}
{{- $secrets := dict "-settings" (dict "files" $settings) "-users" (dict "files" $provision) }}

{{- if not .Values.existingSecret }}
{{- $kept := dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- /* An API server returns a list even if the namespace does not exist yet. Without a connection, the result is empty. */}}
{{- if not (or $kept .Values.generateSecretsOffline (lookup "v1" "Secret" .Release.Namespace "")) }}
{{- $why := "without a connection to Kubernetes (helm template, Argo CD), each render would generate different keys" }}
{{- fail (printf "%s; set existingSecret, use --dry-run=server, or set generateSecretsOffline for a one-time render" $why) }}
{{- end }}
{{- $user := .Values.root.user | default (get $kept "root-user" | b64dec) | default (randAlphaNum 20 | upper) }}
{{- $password := .Values.root.password | default (get $kept "root-password" | b64dec) | default (randAlphaNum 40) }}
{{- $token := get $kept "metrics-token" | b64dec | default (randAlphaNum 40) }}
{{- $files := dict "root-user" $user "root-password" $password "metrics-token" $token "nodes" $nodes "master-keys" $keys }}
{{- if include "predastore.minioRoot" . }}{{ $files = omit $files "root-user" "root-password" }}{{ end }}
{{- $_ := set $secrets "" (dict "files" $files "isKept" true) }}

{{- /* Only these keys decrypt the volumes and the backups. So they outlive the release, and Kubernetes refuses to replace them. */}}
{{- range $at, $number := append (splitList " " $keys) "1" | uniq }}
{{- $suffix := eq . "1" | ternary "" (printf "-%s" .) }}
{{- $file := printf "master%s.key" $suffix }}
{{- $stored := dig "data" $file "" (lookup "v1" "Secret" $.Release.Namespace (printf "%s-master-key%s" $name $suffix)) }}
{{- $key := dict $file ($stored | default (randBytes 32) | b64dec) }}
{{- if and (or (hasKey $kept "root-user") (hasKey $kept "master-keys")) (not $stored) }}
{{- if or (not $suffix) (get $kept "master-keys" | b64dec | splitList " " | has $number) }}
{{- fail (printf "the secret %s-master-key%s is missing; restore it from your copy, or delete the secret %s for an empty store" $name $suffix $name) }}
{{- else if eq $at 0 }}
{{- /* "helm upgrade --cleanup-on-fail" deletes the secrets that a failed upgrade has created. */}}
{{- fail (printf "masterKeys: key %s is new, so nobody has saved it; first upgrade with it at the end of the list" $number) }}
{{- end }}
{{- end }}
{{- if not $suffix }}
{{- $_ := set $key "layout" (include "predastore.layout" $) }}
{{- end }}
{{- $_ := set $secrets (printf "-master-key%s" $suffix) (dict "files" $key "isKept" true "component" "master-key") }}
{{- end }}

{{- if include "predastore.isCluster" . }}
{{- $keptCa := dig "data" dict (lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name)) }}
{{- $ca := "" }}
{{- if $keptCa }}
{{- $ca = buildCustomCert (get $keptCa "ca.pem") (get $keptCa "ca-key.pem") }}
{{- else }}
{{- $ca = genCA (printf "%s CA" $name) 3650 }}
{{- end }}
{{- $_ := set $secrets "-ca" (dict "files" (dict "ca.pem" $ca.Cert "ca-key.pem" $ca.Key) "isKept" true "component" "ca") }}
{{- $_ := set $files "ca.pem" $ca.Cert }}

{{- $certificates := list }}
{{- $layout := include "predastore.layout" . | fromJson }}
{{- if $layout.replicas }}
{{- range untilStep 1 (add1 .Values.nodes | int) 1 }}
{{- $node := printf "node-%d" . }}
{{- $names := list (printf "%s.predastore.internal" $node) (printf "%s-%d.%s-nodes" $name . $name) }}
{{- $certificates = append $certificates (dict "subject" $node "cert" (print $node ".pem") "key" (print $node "-key.pem") "names" $names) }}
{{- end }}
{{- $input := dict "chart" . "layout" $layout "user" $user "password" $password "token" $token }}
{{- $_ := set $files "cluster.toml" (include "predastore.clusterFile" $input) }}
{{- else }}
{{- $names := list (printf "*.%s-nodes.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain) }}
{{- $certificates = list (dict "subject" $name "cert" "tls.crt" "key" "tls.key" "names" $names) }}
{{- $_ := set $files "cluster-secret" (get $kept "cluster-secret" | b64dec | default (randAlphaNum 40)) }}
{{- end }}
{{- $inNamespace := printf "%s.%s" $name .Release.Namespace }}
{{- $service := list "localhost" $name $inNamespace (printf "%s.svc" $inNamespace) (printf "%s.svc.%s" $inNamespace .Values.clusterDomain) }}
{{- range $certificates }}
{{- $pair := dict "Cert" (get $kept .cert | b64dec) "Key" (get $kept .key | b64dec) }}
{{- if not (and $keptCa $pair.Cert) }}
{{- $pair = genSignedCert .subject (list "127.0.0.1") (concat .names $service) 1825 $ca }}
{{- end }}
{{- $_ := set (set $files .cert $pair.Cert) .key $pair.Key }}
{{- end }}
{{- end }}
{{- end }}

{{- $candidate := dict }}
{{- range $suffix, $secret := $secrets }}
{{- $candidate = merge $candidate $secret.files }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}{{ $suffix }}
  labels:
    {{- include "predastore.labels" $ | nindent 4 }}
    {{- with $secret.component }}
    app.kubernetes.io/component: {{ . }}
    {{- end }}
  {{- if $secret.isKept }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
{{- if $secret.component }}
immutable: true
{{- end }}
data:
  {{- range $file, $text := $secret.files }}
  {{ $file }}: {{ b64enc $text }}
  {{- end }}
{{- end }}
{{- if include "predastore.isChecked" . }}
---
# The new files, for the job that validates them. No pod gets the CA's private key.
apiVersion: v1
kind: Secret
metadata: {{- include "predastore.checkMetadata" (dict "chart" . "order" -1) | nindent 2 }}
data:
  {{- range $file, $text := omit $candidate "ca-key.pem" }}
  {{ $file }}: {{ b64enc $text }}
  {{- end }}
{{- end }}
