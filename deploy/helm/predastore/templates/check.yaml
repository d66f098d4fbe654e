{{- if include "predastore.isChecked" . }}
{{- $name := include "predastore.name" . }}
{{- $candidate := printf "%s-check" $name -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "predastore.checkMetadata" (dict "chart" . "order" 0) | nindent 2 }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # With a wrong image or a missing secret, the pod never starts.
  activeDeadlineSeconds: {{ .Values.checkSeconds | default 240 | int }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- include "predastore.toolPod" (list . "check") | nindent 4 }}
          {{- include "predastore.command" (list . "node" "store" "provision" "check") | nindent 10 }}
          env:
            {{- include "predastore.env" (include "predastore.jobVariables" .) | trim | nindent 12 }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            {{- include "predastore.mounts" . | nindent 12 }}
            - {name: predastore-users, mountPath: /etc/predastore-users, readOnly: true}
            - {name: predastore-installed, mountPath: /installed, readOnly: true}
            {{- range until (int .Values.disks) }}
            - {name: metadata, mountPath: /disks/{{ add1 . }}}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      automountServiceAccountToken: false
      restartPolicy: Never
      volumes:
        {{- include "predastore.volumes" (dict "chart" . "candidate" $candidate) | nindent 8 }}
        {{- include "predastore.usersVolume" (dict "chart" . "secret" $candidate) | nindent 8 }}
        - name: predastore-installed
          projected:
            defaultMode: 0400
            sources:
              - secret: {name: {{ .Values.existingSecret | default $name | quote }}, optional: true}
              - secret: {name: {{ $name }}-settings, optional: true, items: [{key: master-keys, path: key-numbers}]}
              {{- with include "predastore.minioSources" . }}{{ trim . | nindent 14 }}{{ end }}
        # Empty directories stand in for the claims, which may be attached to another machine.
        - {name: metadata, emptyDir: {}}
        {{- range .Values.extraVolumes }}
        - {{ or .persistentVolumeClaim .ephemeral | empty | ternary . (dict "name" .name "emptyDir" dict) | toJson }}
        {{- end }}
{{- end }}
