{{- if .Values.users }}
{{- $name := include "predastore.name" . -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-users
  labels: {{- include "predastore.labels" . | nindent 4 }}
data:
  {{- range $at, $user := .Values.users }}
  {{- with $user.secretKey }}
  user-{{ $at }}: {{ b64enc . }}
  {{- end }}
  {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-users
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # It fails until the store is ready.
  backoffLimit: 10
  template:
    spec:
      {{- include "predastore.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: OnFailure
      containers:
        {{- range $at, $user := .Values.users }}
        - name: user-{{ $at }}
          {{- include "predastore.image" $ | nindent 10 }}
          args:
            - admin
            - user
            - set
            - --secret-file=/etc/user/secret-key
            {{- $flags := dict "name" (list $user.name) "id" (list $user.accessKey) "policy" $user.policies }}
            {{- range $flag, $all := merge $flags (dict "may-read" $user.mayRead "may-write" $user.mayWrite) }}
            {{- range $all }}
            - {{ printf "--%s=%s" $flag . | replace "$" "$$" | toJson }}
            {{- end }}
            {{- end }}
            {{- if include "predastore.isCluster" $ }}
            - --config=/etc/predastore/cluster.toml
            {{- else if $.Values.tlsSecret }}
            - --endpoint={{ required "tlsUrl: the job that adds users needs an address that the certificate names" $.Values.tlsUrl }}
            {{- else }}
            - --endpoint=http://{{ $name }}:9000
            {{- end }}
          env:
            {{- include "predastore.rootKey" $ | nindent 12 }}
            # The system's CAs are trusted as well.
            - {name: SSL_CERT_FILE, value: /etc/predastore-tls/ca.crt}
          volumeMounts:
            - {name: secrets, mountPath: /etc/predastore, readOnly: true}
            - {name: user-{{ $at }}, mountPath: /etc/user, readOnly: true}
            {{- if $.Values.tlsSecret }}
            - {name: tls, mountPath: /etc/predastore-tls, readOnly: true}
            {{- end }}
        {{- end }}
      volumes:
        - {{ include "predastore.secrets" . | indent 10 | trim }}
        {{- with .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}, optional: true, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- range $at, $user := .Values.users }}
        - name: user-{{ $at }}
          secret:
            secretName: {{ $user.existingSecret | default (printf "%s-users" $name) | quote }}
            items: [{key: {{ if $user.existingSecret }}secret-key{{ else }}user-{{ $at }}{{ end }}, path: secret-key}]
            defaultMode: 0400
        {{- end }}
{{- end }}
