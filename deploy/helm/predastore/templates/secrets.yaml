{{- /* One template makes all of them, because each call of a random function gives another value. */}}
{{- $name := include "predastore.name" . }}
{{- if eq (int .Values.nodes) 2 }}
{{- fail "nodes: two nodes stop when one of them fails; use 1, or 3 and more" }}
{{- end }}
{{- if not (include "predastore.isCluster" .) }}
{{- if or .Values.shards .Values.lost.metadata }}
{{- fail "shards and lost.metadata are for a cluster; leave them out, or set nodes to 3 or more" }}
{{- end }}
{{- end }}
{{- if .Values.existingSecret }}
{{- if or .Values.root.user .Values.root.password }}
{{- fail "existingSecret has the root key; leave root.user and root.password out" }}
{{- end }}
{{- if and (include "predastore.isCluster" .) (or .Values.shards .Values.buckets .Values.settings .Values.s3Settings) }}
{{- fail "existingSecret has the cluster file; write shards, buckets and settings into that file" }}
{{- end }}
{{- if and (include "predastore.isCluster" .) (eq (toString .Values.bindAddress) "::") }}
{{- fail "existingSecret has the cluster file; leave bindAddress out, and set each bind in that file" }}
{{- end }}
{{- else }}
{{- $kept := dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $fixed := dig "data" dict (lookup "v1" "Secret" .Release.Namespace (printf "%s-master-key" $name)) }}
{{- /* An API server returns a list even if the namespace does not exist yet. Without a connection, the result is empty. */}}
{{- if not (or $fixed .Values.generateSecretsOffline) }}
{{- if not (lookup "v1" "Secret" .Release.Namespace "") }}
{{- $why := "without a connection to Kubernetes (helm template, Argo CD), each render would generate different keys" }}
{{- fail (printf "%s; set existingSecret, use --dry-run=server, or set generateSecretsOffline for a one-time render" $why) }}
{{- end }}
{{- end }}
{{- $user := .Values.root.user | default (get $kept "root-user" | b64dec) | default (randAlphaNum 20 | upper) }}
{{- $password := .Values.root.password | default (get $kept "root-password" | b64dec) | default (randAlphaNum 40) }}
{{- $files := dict "root-user" $user "root-password" $password }}
{{- $layout := get $fixed "layout" | b64dec | default (include "predastore.isCluster" . | empty | ternary "{}" (include "predastore.layout" .)) }}
{{- if ne (eq $layout "{}") (empty (include "predastore.isCluster" .)) }}
{{- fail "nodes: one node and a cluster cannot become each other; install another release, and copy the objects" }}
{{- end }}
{{- if include "predastore.isCluster" . }}
{{- $first := fromJson $layout }}
{{- if or (ne $first.region .Values.region) (ne $first.shards (.Values.shards | default $first.shards)) }}
{{- fail (printf "this cluster has the region %s and the shards %s, and keeps them" $first.region $first.shards) }}
{{- end }}
{{- $keptCa := dig "data" dict (lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name)) }}
{{- $ca := "" }}
{{- if $keptCa }}
{{- $ca = buildCustomCert (get $keptCa "ca.pem") (get $keptCa "ca-key.pem") }}
{{- else }}
{{- $ca = genCA (printf "%s CA" $name) 3650 }}
{{- end }}
{{- $inNamespace := printf "%s.%s" $name .Release.Namespace }}
{{- $service := list "localhost" $name $inNamespace (printf "%s.svc" $inNamespace) (printf "%s.svc.%s" $inNamespace .Values.clusterDomain) }}
{{- range $node := untilStep 1 (add1 .Values.nodes | int) 1 }}
{{- $file := printf "node-%d" $node }}
{{- $pair := dict "Cert" (get $kept (printf "%s.pem" $file) | b64dec) "Key" (get $kept (printf "%s-key.pem" $file) | b64dec) }}
{{- if not (and $keptCa $pair.Cert) }}
{{- $names := concat (list (printf "%s.predastore.internal" $file) (printf "%s-%d.%s-nodes" $name $node $name)) $service }}
{{- $pair = genSignedCert $file (list "127.0.0.1") $names 1825 $ca }}
{{- end }}
{{- $_ := set $files (printf "%s.pem" $file) $pair.Cert }}
{{- $_ := set $files (printf "%s-key.pem" $file) $pair.Key }}
{{- end }}
{{- $token := get $kept "metrics-token" | b64dec | default (randAlphaNum 40) }}
{{- $text := include "predastore.clusterFile" (dict "chart" . "layout" $first "user" $user "password" $password "token" $token) }}
{{- $files = merge $files (dict "ca.pem" $ca.Cert "metrics-token" $token "cluster.toml" $text) }}
# No pod gets the CA's private key.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-ca
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data:
  ca.pem: {{ b64enc $ca.Cert }}
  ca-key.pem: {{ b64enc $ca.Key }}
{{- end }}
---
# Only this key decrypts the volumes. So it outlives the release, and Kubernetes refuses to replace it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-master-key
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data:
  master.key: {{ get $fixed "master.key" | default (randBytes 32) }}
  layout: {{ b64enc $layout }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- range $file, $text := $files }}
  {{ $file }}: {{ b64enc $text }}
  {{- end }}
{{- end }}
{{- if not (include "predastore.isCluster" .) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-settings
  labels: {{- include "predastore.labels" . | nindent 4 }}
data:
  settings.toml: {{ printf "[s3]\n%s\n\n%s\n" .Values.s3Settings .Values.settings | b64enc }}
{{- end }}
