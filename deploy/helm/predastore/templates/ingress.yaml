{{- $name := include "predastore.name" . }}
{{- $hasPlainPort := hasKey (include "predastore.clientPorts" . | fromYaml) "s3-http" }}
{{- range $value, $port := dict "ingress" ($hasPlainPort | ternary "s3-http" "s3") "consoleIngress" "console" }}
{{- $ingress := get $.Values $value | default dict }}
{{- if $ingress.hosts }}
{{- /* ingress-nginx would refuse bodies above 1 MiB, and spool the others. */}}
{{- $nginx := dict "proxy-body-size" "0" "proxy-request-buffering" "off" }}
{{- if and (eq (include "predastore.scheme" $) "https") (ne $port "s3-http") }}
{{- $_ := set $nginx "backend-protocol" "HTTPS" }}
{{- end }}
{{- $annotations := dict }}
{{- range $key, $text := $nginx }}
{{- $_ := set $annotations (print "nginx.ingress.kubernetes.io/" $key) $text }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}{{ if eq $port "console" }}-console{{ end }}
  labels: {{- include "predastore.labels" $ | nindent 4 }}
  annotations: {{ $ingress.annotations | default dict | mergeOverwrite $annotations | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tls }}
  tls: {{ toJson . }}
  {{- end }}
  rules:
    {{- range $ingress.hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: {{ $name }}, port: {name: {{ $port }}}}}}
    {{- end }}
{{- else if or $ingress.className $ingress.annotations $ingress.tls }}
{{- fail (printf "%s: there is no Ingress without hosts; add one, or remove the other entries" $value) }}
{{- end }}
{{- end }}
