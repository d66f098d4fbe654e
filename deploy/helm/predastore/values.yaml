image:
  repository: predastore
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1 runs "s3d server". 3 or more make a cluster. A cluster can grow, but one node cannot become a cluster.
nodes: 1
# The nodes that "s3d admin node remove" has drained. Lowering "nodes" is refused unless each node that would stop is listed.
removedNodes: []
# Data volumes per pod. The number cannot be changed later.
disks: 1
# Erasure coding scheme of a new cluster (data+parity), such as 4+2. Default: the scheme that "s3d setup" chooses.
shards: ""
region: us-east-1

# To change a size later, follow "Expand the volumes" in docs/guides/containers.md.
storage:
  size: 100Gi
  className: ""
  # Each node of a cluster has one more volume, for its metadata.
  metadataSize: 20Gi

# The root access key. Empty values are generated randomly, and kept across upgrades.
root:
  user: ""
  password: ""

# An existing secret to use instead of the generated ones. Tools that only render the chart, such as Argo CD, need it.
# It has root-user, root-password and master.key. For a cluster it also has cluster.toml, ca.pem and the files node-*.pem.
existingSecret: ""
# Lets "helm template" generate the secrets. Each run generates different keys, so apply its output only for the first install.
generateSecretsOffline: false

# A kubernetes.io/tls secret for S3 and the console, for example from cert-manager. A renewal needs no restart.
tlsSecret: ""
# An S3 URL that this certificate covers, such as https://s3.example.com. Required for a single node with users.
tlsUrl: ""

# - name: photos
#   public: true              # allow anonymous reads
buckets: []

# A job gives each user exactly these permissions. Removing a user from this list does not delete the user.
# - name: ann
#   accessKey: ann
#   secretKey: ...            # or existingSecret: NAME, with the key secret-key
#   mayRead: [photos]
#   mayWrite: [home/ann/]
#   policies: []
users: []

# More lines for the table [s3] of the cluster file, and more tables such as [nats].
s3Settings: ""
settings: ""

# Names of existing secrets that the settings refer to. Each key becomes the file /etc/predastore-secrets/NAME/KEY.
extraSecrets: []
# More environment variables, volumes and mounts for the nodes, in the syntax of a pod.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Volumes that were lost and are now empty. Clear these lists when the store has healed.
lost:
  # Node numbers.
  metadata: []
  # Disk IDs. Disk D of node N has the ID (N - 1) * disks + D.
  disks: []

service:
  type: ClusterIP
  # A cluster serves HTTPS on port 8443. This opens port 9000 with plain HTTP as well.
  plainHttp: true
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
# The nodes of a cluster listen on IPv4 (0.0.0.0), or on both IPv6 and IPv4 ("::"). A single node always listens on both.
bindAddress: 0.0.0.0

# Two nodes on one machine would be lost together. Disable this only to try the chart.
oneNodePerMachine: true
# How long an update waits for a node to be safe to stop, and to become ready again.
updateSecondsPerNode: 3600
resources:
  requests: {cpu: 500m, memory: 1Gi}
nodeSelector: {}
tolerations: []
# The user, group and fsGroup of the pods. Set it to "auto" on OpenShift, which assigns these IDs itself.
userId: 10001
