{{- if include "predastore.isCluster" . }}
{{- $name := include "predastore.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-update
  labels: {{- include "predastore.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-update
  labels: {{- include "predastore.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, delete]
    resourceNames:
      {{- range until (int .Values.nodes) }}
      - {{ $name }}-{{ add1 . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-update
  labels: {{- include "predastore.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-update}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-update, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-update
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    spec:
      {{- include "predastore.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-update
      restartPolicy: Never
      containers:
        - name: update
          {{- include "predastore.image" . | nindent 10 }}
          # Kubernetes would take $(...) for its own variables.
          command: [sh, -c, {{ .Files.Get "files/update.sh" | replace "$" "$$" | toJson }}]
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: NODES, value: "{{ int .Values.nodes }}"}
            - {name: WAIT_SECONDS, value: "{{ int .Values.updateSecondsPerNode }}"}
{{- end }}
