{{- $name := include "predastore.name" . }}
{{- $isGuarded := include "predastore.isGuarded" . }}
{{- if include "predastore.isCluster" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations: {predastore/guarded: {{ $isGuarded | default "false" | quote }}}
spec:
  {{- if not $isGuarded }}
  maxUnavailable: 1
  {{- end }}
  selector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
{{- end }}
{{- if $isGuarded }}
{{- $rule := "apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [patch]" }}
---
{{ include "predastore.account" (dict "chart" . "suffix" "guard" "verbs" "get" "rule" $rule "subject" $name) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-guard
  labels: {{- include "predastore.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "predastore.toolSelector" . | nindent 6 }}
      app.kubernetes.io/component: guard
  template:
    {{- include "predastore.toolPod" (list . "guard") | nindent 4 }}
          {{- include "predastore.command" (list . "kubernetes" "guard") | nindent 10 }}
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: NODES, value: "{{ int .Values.nodes }}"}
            {{- with (.Values.minio).statefulSet }}
            - {name: TAKEOVER_PODS, value: {{ quote . }}}
            {{- end }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      serviceAccountName: {{ $name }}-guard
      volumes:
        - {name: tmp, emptyDir: {}}
{{- end }}
