{{- $name := include "predastore.name" . }}
{{- $isCluster := include "predastore.isCluster" . }}
{{- $takesOver := include "predastore.takesOver" . }}
{{- $scheme := include "predastore.scheme" . | upper }}
{{- $volumes := dict }}
{{- /* A single node has no claim templates if it mounts MinIO's claims, whose names follow no pattern. */}}
{{- $claims := empty $isCluster | ternary (.Values.minio).claims list }}
{{- range $at, $volume := include "predastore.diskNames" . | splitList " " }}
{{- /* The operator calls its volumes 0, 1, ... by default. */}}
{{- $volume = empty $takesOver | ternary $volume (quote $volume) }}
{{- $_ := set $volumes $volume (dict "path" (printf "/disks/%d" (add1 $at)) "size" $.Values.storage.size) }}
{{- end }}
{{- if include "predastore.hasMetadataVolume" . }}
{{- $_ := set $volumes "metadata" (dict "path" "/var/lib/predastore" "size" .Values.storage.metadataSize) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "predastore.statefulSet" . }}
  labels: {{- include "predastore.labels" . | nindent 4 }}
  annotations:
    predastore/volume-sizes: {{ include "predastore.volumeSizes" . | quote }}
    predastore/values: {{ include "predastore.valuesChecksum" . | quote }}
    {{- with .Values.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int .Values.nodes }}
  ordinals: {start: {{ include "predastore.firstPod" . }}}
  # The first node is ready only when a majority runs.
  podManagementPolicy: Parallel
  # Kubernetes would stop the next node of a cluster before healing ends. The job "update" waits for that.
  updateStrategy: {type: {{ if $isCluster }}OnDelete{{ else }}RollingUpdate{{ end }}}
  selector:
    matchLabels: {{- include "predastore.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "predastore.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        {{- $settings := pick .Values "root" "settings" "s3Settings" }}
        {{- if (include "predastore.layout" . | fromJson).replicas }}{{ $_ := set $settings "buckets" .Values.buckets }}{{ end }}
        # A node reads these only at startup.
        checksum/settings: {{ toJson $settings | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "predastore.pod" (dict "chart" . "isNode" true) | nindent 6 }}
      automountServiceAccountToken: false
      # Longer than a graceful shutdown takes.
      terminationGracePeriodSeconds: 60
      {{- $selector := dict "labelSelector" (dict "matchLabels" (include "predastore.selector" . | fromYaml)) }}
      {{- $affinity := .Values.affinity | default dict | deepCopy }}
      {{- if and $isCluster .Values.oneNodePerMachine }}
      {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
      {{- $terms := append (dig "podAntiAffinity" $required list $affinity) (merge (dict "topologyKey" "kubernetes.io/hostname") $selector) }}
      {{- $_ := set $affinity "podAntiAffinity" (set ($affinity.podAntiAffinity | default dict) $required $terms) }}
      {{- end }}
      affinity: {{ toJson $affinity }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ hasKey . "labelSelector" | ternary . (merge (deepCopy .) $selector) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: s3d
          {{- include "predastore.image" . | nindent 10 }}
          {{- include "predastore.command" (list . (and $takesOver "takeover") "node") | nindent 10 }}
          env:
            {{- include "predastore.env" (include "predastore.nodeVariables" .) | trim | nindent 12 }}
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            {{- if $isCluster }}
            - {name: AWS_CA_BUNDLE, value: /tmp/trusted.pem}
            {{- end }}
            {{- if eq $scheme "HTTPS" }}
            - {name: S3D_TLS_PIN, value: /tmp/pinned.pem}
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
            - {name: membership, containerPort: 6661}
            - {name: data, containerPort: 9991}
            - {name: data-quic, containerPort: 9991, protocol: UDP}
            {{- end }}
            {{- if include "predastore.hasMetrics" . }}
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
            {{- include "predastore.mounts" . | nindent 12 }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- include "predastore.volumes" (dict "chart" . "mode" (include "predastore.nodeSecretMode" .)) | nindent 8 }}
        {{- range $at, $claim := $claims }}
        - {name: disk-{{ add1 $at }}, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  {{- if not $claims }}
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
  {{- end }}
