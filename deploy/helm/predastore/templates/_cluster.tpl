{{/* What is fixed at the first install, as JSON. Only a cluster with a cluster file has "replicas" and "shards". */}}
{{- define "predastore.layout" -}}
{{- $nodes := int .Values.nodes }}
{{- $secret := printf "%s-master-key" (include "predastore.name" .) }}
{{- $stored := and (not .Values.existingSecret) (dig "data" "layout" "" (lookup "v1" "Secret" .Release.Namespace $secret)) }}
{{- if $stored }}
{{- b64dec $stored }}
{{- else if eq $nodes 1 -}}
{}
{{- else if .Values.clusterFile }}
{{- $ofThree := ge (int .Values.disks) 2 | ternary "4+2" "2+1" }}
{{- $ofMore := le $nodes 10 | ternary (printf "%d+2" (sub $nodes 2)) "8+3" }}
{{- $shards := .Values.shards | default (eq $nodes 3 | ternary $ofThree $ofMore) }}
{{- toJson (dict "shards" $shards "replicas" (le $nodes 4 | ternary 3 5) "region" .Values.region) }}
{{- else }}
{{- toJson (dict "region" .Values.region) }}
{{- end }}
{{- end }}

{{- define "predastore.clusterFile" -}}
{{- $values := .chart.Values }}
{{- $name := include "predastore.name" .chart }}
{{- $bind := $values.bindAddress | default "0.0.0.0" }}
{{- $shards := splitList "+" .layout.shards -}}
version = 1
region = {{ toJson .layout.region }}

[rs]
data = {{ first $shards }}
parity = {{ last $shards }}

[s3]
bind = {{ toJson $bind }}
port = 8443
console_port = 8444
{{- if $values.service.plainHttp }}
plain_port = 9000
{{- end }}
{{- with $values.tlsUrl }}
public_url = {{ toJson . }}
{{- end }}
{{- if $values.tlsSecret }}
cert = "/etc/predastore-tls/tls.crt"
key = "/etc/predastore-tls/tls.key"
{{- end }}
{{ $values.s3Settings }}

[metrics]
bind = {{ toJson $bind }}
port = 9464
token = {{ toJson .token }}

[cluster]
name = {{ toJson $name }}
bind = {{ toJson $bind }}
port = 6660

[tls]
ca = "ca.pem"
cert = "node-{node}.pem"
key = "node-{node}-key.pem"

[[auth]]
access_key_id = {{ toJson .user }}
secret_access_key = {{ toJson .password }}
account_id = "123456789012"
admin = true
{{- range $values.buckets }}

[[bucket]]
name = {{ toJson .name }}
public = {{ .public | default false }}
{{- end }}
{{- range $node := untilStep 1 (add1 $values.nodes | int) 1 }}
{{- $host := printf "%s-%d.%s-nodes" $name $node $name }}
{{- if le $node (int $.layout.replicas) }}

[[db]]
id = {{ $node }}
host = {{ toJson $host }}
port = 6660
path = "db"
{{- end }}
{{- range $disk := untilStep 1 (add1 $values.disks | int) 1 }}

[[storage]]
id = {{ add (mul (sub $node 1) $values.disks) $disk }}
node = {{ $node }}
host = {{ toJson $host }}
port = 9991
path = "/disks/{{ $disk }}/shards"
{{- end }}
{{- end }}

{{ $values.settings }}
{{ end }}
