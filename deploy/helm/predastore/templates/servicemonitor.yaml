{{- $name := include "predastore.name" . }}
{{- if (.Values.serviceMonitor).enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (include "predastore.labels" . | fromYaml) (.Values.serviceMonitor.labels | default dict) | toJson }}
spec:
  # The shipped alerts and the dashboard expect the job "predastore".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval | default "30s" | quote }}
      authorization:
        credentials: {name: {{ .Values.existingSecret | default $name | quote }}, key: metrics-token}
{{- end }}
