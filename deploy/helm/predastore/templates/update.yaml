{{- $name := include "predastore.name" . }}
{{- $set := include "predastore.statefulSet" . }}
{{- $rule := "apiGroups: [apps], resources: [statefulsets], verbs: [get]" }}
{{- include "predastore.account" (dict "chart" . "suffix" "update" "verbs" "get, delete" "rule" $rule "subject" $set) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-update
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    # PostSync would wait for the broken pod that this job is to replace.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
spec:
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
  ttlSecondsAfterFinished: 86400
  template:
    {{- include "predastore.toolPod" (list . "update") | nindent 4 }}
          {{- include "predastore.command" (list . "node" "store" "provision" "kubernetes" "pods" "update") | nindent 10 }}
          env:
            {{- include "predastore.env" (include "predastore.jobVariables" .) | trim | nindent 12 }}
            - {name: VALUES_CHECKSUM, value: {{ include "predastore.valuesChecksum" . | quote }}}
            - {name: WAIT_SECONDS, value: "{{ int .Values.updateSecondsPerNode }}"}
            - {name: CURRENT_KEY, value: {{ include "predastore.masterKeys" . | splitList " " | first | quote }}}
            - {name: SHARDS, value: {{ .Values.shards | default "" | quote }}}
            - {name: FINISH_UPGRADE, value: {{ .Values.finishUpgrade | default "" | quote }}}
          volumeMounts:
            {{- include "predastore.mounts" . | nindent 12 }}
            - {name: predastore-users, mountPath: /etc/predastore-users, readOnly: true}
      serviceAccountName: {{ $name }}-update
      restartPolicy: Never
      # The job of an earlier upgrade must not delete pods beside its successor.
      terminationGracePeriodSeconds: 1
      volumes:
        {{- include "predastore.volumes" (dict "chart" .) | nindent 8 }}
        {{- include "predastore.usersVolume" (dict "chart" . "secret" (printf "%s-users" $name)) | nindent 8 }}
