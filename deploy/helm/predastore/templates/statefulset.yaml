{{- $name := include "predastore.name" . }}
{{- $isCluster := include "predastore.isCluster" . }}
{{- $disks := untilStep 1 (add1 .Values.disks | int) 1 }}
{{- $scheme := include "predastore.scheme" . | upper }}
{{- $volumes := dict }}
{{- range $disks }}
{{- $_ := set $volumes (printf "disk-%d" .) (dict "path" (printf "/disks/%d" .) "size" $.Values.storage.size) }}
{{- end }}
{{- if $isCluster }}
{{- $_ := set $volumes "metadata" (dict "path" "/var/lib/predastore" "size" .Values.storage.metadataSize) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations:
    predastore/volume-sizes: {{ include "predastore.volumeSizes" . | quote }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int .Values.nodes }}
  # A pod's ordinal is its node number.
  ordinals: {start: 1}
  # The first node is ready only when a majority runs.
  podManagementPolicy: Parallel
  # Kubernetes would stop the next node of a cluster before healing ends. The job "update" waits for that.
  updateStrategy: {type: {{ if $isCluster }}OnDelete{{ else }}RollingUpdate{{ end }}}
  selector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "predastore.labels" . | nindent 8 }}
      annotations:
        # A node reads these only at startup.
        checksum/settings: {{ pick .Values "root" "buckets" "settings" "s3Settings" "bindAddress" "tlsUrl" | toJson | sha256sum }}
    spec:
      {{- include "predastore.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      # Longer than a graceful shutdown takes.
      terminationGracePeriodSeconds: 60
      {{- if and $isCluster .Values.oneNodePerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "predastore.selector" . | nindent 18 }}
      {{- end }}
      containers:
        - name: s3d
          {{- include "predastore.image" . | nindent 10 }}
          {{- if $isCluster }}
          # All pods have one command, and each takes the flags for its own lost volumes.
          command:
            - sh
            - -c
            - |
              set -- --config /etc/predastore/cluster.toml --node "$NODE" --base-path /var/lib/predastore
              {{- range .Values.lost.metadata }}
              [ "$NODE" != {{ int . }} ] || set -- "$@" --new-replica
              {{- end }}
              {{- range .Values.lost.disks }}
              [ "$NODE" != {{ div (sub . 1) $.Values.disks | add1 }} ] || set -- "$@" --new-disk {{ int . }}
              {{- end }}
              exec s3d "$@"
          {{- else }}
          args:
            - server
            {{- range $disks }}
            - /disks/{{ . }}
            {{- end }}
            - --config=/etc/predastore-settings/settings.toml
            {{- if .Values.tlsSecret }}
            - --certs-dir=/etc/predastore-tls
            {{- end }}
            {{- range .Values.lost.disks }}
            - --new-disk={{ int . }}
            {{- end }}
          {{- end }}
          env:
            {{- include "predastore.rootKey" . | nindent 12 }}
            {{- if $isCluster }}
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - {name: AWS_CA_BUNDLE, value: /etc/predastore/ca.pem}
            {{- else }}
            - {name: S3D_PUBLIC_URL, value: {{ quote .Values.tlsUrl }}}
            - {name: S3D_REGION, value: {{ quote .Values.region }}}
            - {name: S3D_BUCKETS, value: "{{ range .Values.buckets }}{{ .name }}{{ if .public }}:download{{ end }} {{ end }}"}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            {{- range $port, $number := include "predastore.clientPorts" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
            {{- if $isCluster }}
            - {name: control, containerPort: 6660}
            - {name: data, containerPort: 9991}
            - {name: data-quic, containerPort: 9991, protocol: UDP}
            - {name: metrics, containerPort: 9464}
            {{- end }}
          # A lost index is rebuilt before the node responds. That may take an hour.
          startupProbe:
            httpGet: {path: /_/health/live, port: s3, scheme: {{ $scheme }}}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /_/health/live, port: s3, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # All nodes fail this probe while the cluster has no leader, so it must never restart a pod.
          readinessProbe:
            httpGet: {path: /_/health/ready, port: s3, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- range $volume, $of := $volumes }}
            - {name: {{ $volume }}, mountPath: {{ $of.path }}}
            {{- end }}
            - {name: secrets, mountPath: /etc/predastore, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if not $isCluster }}
            - {name: settings, mountPath: /etc/predastore-settings, readOnly: true}
            {{- end }}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/predastore-tls, readOnly: true}
            {{- end }}
            {{- range $at, $secret := .Values.extraSecrets }}
            - {name: extra-secret-{{ $at }}, mountPath: /etc/predastore-secrets/{{ $secret }}, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {{ include "predastore.secrets" . | indent 10 | trim }}
        - {name: tmp, emptyDir: {}}
        {{- if not $isCluster }}
        - {name: settings, secret: {secretName: {{ $name }}-settings, defaultMode: 0400}}
        {{- end }}
        {{- with .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0400}}
        {{- end }}
        {{- range $at, $secret := .Values.extraSecrets }}
        - {name: extra-secret-{{ $at }}, secret: {secretName: {{ quote $secret }}, defaultMode: 0400}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $volume, $of := $volumes }}
    - metadata: {name: {{ $volume }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $of.size }}}
    {{- end }}
