# Three nodes on Kubernetes 1.28 or later. Create the secret "predastore" first, as docs/guides/kubernetes.md describes.
apiVersion: v1
kind: Service
metadata:
  name: predastore
  labels: {app: predastore}
spec:
  # S3 and the console, on nodes that are ready.
  selector: {app: predastore}
  ports:
    - {name: s3, port: 8443, targetPort: s3}
    - {name: console, port: 8444, targetPort: console}
---
apiVersion: v1
kind: Service
metadata:
  name: predastore-nodes
  labels: {app: predastore}
spec:
  # Gives each pod a DNS name. Nodes must find each other before any of them is ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: predastore}
  ports:
    - {name: s3, port: 8443, targetPort: s3}
    - {name: control, port: 6660, targetPort: control}
    - {name: data, port: 9991, targetPort: data}
    - {name: data-quic, port: 9991, targetPort: data-quic, protocol: UDP}
    - {name: metrics, port: 9464, targetPort: metrics}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: predastore
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: predastore}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: predastore
  labels: {app: predastore}
spec:
  serviceName: predastore-nodes
  replicas: 3
  # A pod's ordinal is its node number.
  ordinals: {start: 1}
  # Ordered startup would deadlock: the first node is ready only once a majority is running.
  podManagementPolicy: Parallel
  # A rolling update would stop the next node as soon as one is ready, before healing ends. docs/guides/kubernetes.md has the steps.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app: predastore}
  template:
    metadata:
      labels: {app: predastore}
    spec:
      # Longer than a graceful shutdown takes.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        # On OpenShift, delete the next three lines. It assigns these IDs itself.
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Two nodes on one machine would be lost together.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: predastore}
      containers:
        - name: s3d
          image: predastore:latest
          imagePullPolicy: IfNotPresent
          args: [--config, /etc/predastore/cluster.toml, --node, $(NODE), --base-path, /var/lib/predastore]
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
          ports:
            - {name: s3, containerPort: 8443}
            - {name: console, containerPort: 8444}
            - {name: control, containerPort: 6660}
            - {name: data, containerPort: 9991}
            - {name: data-quic, containerPort: 9991, protocol: UDP}
            - {name: metrics, containerPort: 9464}
          # A lost index is rebuilt before the node responds. That may take an hour.
          startupProbe:
            httpGet: {path: /_/health/live, port: s3, scheme: HTTPS}
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /_/health/live, port: s3, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # All nodes fail this probe while the cluster has no leader, so it must never restart a pod.
          readinessProbe:
            httpGet: {path: /_/health/ready, port: s3, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/predastore}
            - {name: cluster, mountPath: /etc/predastore, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: cluster
          secret: {secretName: predastore, defaultMode: 0400}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
