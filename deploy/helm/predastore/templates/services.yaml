{{- $name := include "predastore.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations: {{ .Values.service.annotations | default dict | toJson }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "predastore.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := include "predastore.clientPorts" . | fromYaml }}
    - {name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }}}
    {{- end }}
---
# Gives each pod a DNS name. Nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "predastore.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "predastore.selector" . | nindent 4 }}
{{- if include "predastore.hasMetrics" . }}
  ports:
    - {name: metrics, port: 9464, targetPort: metrics}
{{- end }}
