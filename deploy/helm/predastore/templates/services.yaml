{{- $name := include "predastore.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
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
{{- if include "predastore.isCluster" . }}
  ports:
    - {name: metrics, port: 9464, targetPort: metrics}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
{{- end }}
