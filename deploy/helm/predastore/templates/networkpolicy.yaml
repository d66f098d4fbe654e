{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "predastore.name" . }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "predastore.selector" . | nindent 14 }}
    - ports:
        {{- range $port, $_ := include "predastore.clientPorts" . | fromYaml }}
        - port: {{ $port }}
        {{- end }}
      {{- with $policy.clientsFrom }}
      from: {{ append . (dict "podSelector" (dict "matchLabels" (include "predastore.toolSelector" $ | fromYaml))) | toJson }}
      {{- end }}
    - ports:
        - port: 9464
      {{- with $policy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
{{- else if or $policy.clientsFrom $policy.metricsFrom }}
{{- fail "networkPolicy: clientsFrom and metricsFrom restrict nothing without enabled: true" }}
{{- end }}
