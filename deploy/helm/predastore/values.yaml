image:
  repository: predastore
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1, or 3 and more for a cluster. Raise it to grow a cluster; one node cannot become a cluster.
nodes: 1
# The ordinals of pods that "s3d admin node remove" has drained. Lowering "nodes" is refused unless each pod that would stop is listed.
removedNodes: []
# Data volumes per pod. The number cannot be changed later.
disks: 1
# Erasure coding scheme of a cluster (data+parity), such as 4+2. A change re-encodes all objects. Default: the cluster chooses.
shards: ""
region: us-east-1
# Installs a cluster with a cluster file instead of "s3d server", for settings such as [[auth]]. An installed cluster keeps its kind.
clusterFile: false
# Set it to the version of the image, such as 0.7.0, to raise the feature level. Older images then no longer start.
finishUpgrade: ""

# To change a size later, follow "expand the volumes" in docs/guides/kubernetes.md.
storage:
  size: 100Gi
  className: ""
  # Each node of a cluster has one more volume, for its metadata.
  metadataSize: 20Gi

# Runs on the claims of a stopped MinIO. Follow "Take over MinIO's volumes" in docs/guides/kubernetes.md.
# The metadata is then on those volumes too, and "storage" applies only to the claims of new pods and of lost volumes.
minio:
  # The claims of MinIO's only pod, or of its first pod, such as [export-0-minio-0, export-1-minio-0]. "disks" is their number.
  claims: []
  # Only for a cluster: the name of MinIO's StatefulSet. The chart's StatefulSet gets that name, and its pods count from 0.
  statefulSet: ""
  # The directory in each volume that has .minio.sys, such as "data" for a tenant of the operator.
  subPath: ""
  # Set it to false once all buckets are converted. The other values stay for good.
  import: true
  # The secrets with MinIO's root key, with the value of MINIO_KMS_SECRET_KEY, and with a file config.env that may have both.
  rootSecret: {name: "", userKey: rootUser, passwordKey: rootPassword}
  kmsSecret: {name: "", key: MINIO_KMS_SECRET_KEY}
  configSecret: ""
  # Those of MinIO's pods; 0 for one that they lack. The nodes use them instead of userId, unless that is "auto".
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  # With false, fsGroup is only a supplemental group, so Kubernetes changes no file. A new, empty volume needs true.
  applyFsGroup: false

# The root access key. Empty values are generated randomly, and kept across upgrades.
root:
  user: ""
  password: ""

# The numbers of the master keys that the pods get. The first one encrypts. To rotate: [1, 2], then [2, 1], then [2].
masterKeys: [1]

# An existing secret to use instead of the generated ones. Tools that only render the chart, such as Argo CD, need it.
# It has root-user, root-password, master.key, and for a cluster cluster-secret. docs/guides/kubernetes.md lists the optional entries.
existingSecret: ""
# Lets "helm template" generate the secrets. Each run generates different keys, so apply its output only for the first install.
generateSecretsOffline: false

# A kubernetes.io/tls secret for S3 and the console, for example from cert-manager. A renewal needs no restart.
tlsSecret: ""
# The public S3 URL for links from the console, such as https://s3.example.com.
tlsUrl: ""

# Every install and upgrade applies the next three lists. Removing an entry deletes nothing.
# - name: photos
#   public: true              # anonymous reads. false revokes the public policy and ACL of the bucket, but not object ACLs.
#   versioning: true
#   objectLock: true          # only for a new bucket
buckets: []

# - name: read-logs
#   document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:GetObject", Resource: "arn:aws:s3:::logs/*"}]}
policies: []

# Each user gets exactly these permissions. After a change of accessKey, the former key works until you remove it.
# - name: ann
#   accessKey: ann
#   secretKey: ...            # or existingSecret: NAME, with the key secret-key
#   mayRead: [photos]
#   mayWrite: [home/ann/]
#   policies: []
users: []

# More lines for the table [s3], and more tables such as [backup]. They override the shared settings.
s3Settings: ""
settings: ""

# Names of existing secrets that the settings refer to. Each key becomes the file /etc/predastore-secrets/NAME/KEY.
extraSecrets: []
# More environment variables, volumes and mounts for the nodes, in the syntax of a pod.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Empty volumes that the store does not rebuild by itself; "s3d status" says when. Clear these lists once it has healed.
lost:
  # Pod ordinals.
  metadata: []
  # Disk IDs, as in the status.
  disks: []

service:
  type: ClusterIP
  annotations: {}
  # A cluster serves S3 and the console with HTTPS on 8443 and 8444. With false, it serves plain HTTP on 9000 and 9001.
  https: true
  # Beside HTTPS, a cluster also serves S3 with plain HTTP on port 9000.
  plainHttp: true

# An Ingress for S3 and one for the console, each if it has hosts. "tls" has the syntax of an Ingress.
ingress: {hosts: [], className: "", annotations: {}, tls: []}
consoleIngress: {hosts: [], className: "", annotations: {}, tls: []}

# Closes the ports between the nodes to other pods. The lists have peers of a NetworkPolicy; an empty list admits everyone.
networkPolicy: {enabled: false, clientsFrom: [], metricsFrom: []}

# For the Prometheus Operator.
serviceMonitor: {enabled: false, labels: {}, interval: 30s}

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
# The nodes of a cluster listen on IPv4 (0.0.0.0), or on both IPv6 and IPv4 ("::"). A single node always listens on both.
bindAddress: 0.0.0.0

# Two nodes on one machine would be lost together. Disable this only to try the chart.
oneNodePerMachine: true
# Holds evictions, such as those of "kubectl drain", until every node is safe to stop. With false, only readiness counts.
evictionGuard: true
# How long the validation before an upgrade may take, including the image pull. 0 skips it.
checkSeconds: 240
# How long an update waits for a node to be safe to stop, and to become ready again.
updateSecondsPerNode: 3600
resources:
  requests: {cpu: 500m, memory: 1Gi}
nodeSelector: {}
tolerations: []
affinity: {}
# Without a labelSelector, a constraint selects the nodes of this release.
topologySpreadConstraints: []
priorityClassName: ""
# Those of the StatefulSet.
annotations: {}
podAnnotations: {}
podLabels: {}
# The pods of the two jobs and of the eviction guard.
jobs:
  # Default: requests of 50m and 128Mi, and limits of 1 CPU and 512Mi.
  resources: {}
  podAnnotations: {}
  podLabels: {}
# The user, group and fsGroup of the pods. Set it to "auto" on OpenShift, which assigns these IDs itself.
userId: 10001
