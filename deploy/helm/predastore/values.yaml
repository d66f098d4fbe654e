image:
  repository: predastore
  # Empty for the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1 runs "s3d server". 3 or more make a cluster. A cluster can grow, but one node cannot become a cluster.
nodes: 1
# Volumes for objects in each pod. The number stays.
disks: 1
# Data and parity shards of a new cluster, such as 4+2. Empty for those that "s3d setup" chooses.
shards: ""
region: us-east-1

storage:
  size: 100Gi
  className: ""
  # Each node of a cluster has one more volume, for its metadata.
  metadataSize: 20Gi

# The key that manages the store. What is empty is made at random, and kept.
root:
  user: ""
  password: ""

# A secret that takes the place of all that the chart makes. Tools that only render the chart, such as Argo CD, need it.
# It has root-user, root-password and master.key. For a cluster it also has cluster.toml, ca.pem and the files node-*.pem.
existingSecret: ""

# A secret of the type kubernetes.io/tls for S3 and the console, such as cert-manager keeps. A renewal needs no restart.
tlsSecret: ""
# An address of S3 that this certificate names, such as https://s3.example.com. One node with users needs it.
tlsUrl: ""

# - name: photos
#   public: true              # everybody may read it
buckets: []

# A job gives each user exactly these rights. A user that leaves this list stays in the store.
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

# What is empty because its volume was lost. Clear these when the store has healed.
lost:
  # Numbers of nodes.
  metadata: []
  # Storage ids. Disk D of node N has the id (N - 1) * disks + D.
  disks: []

service:
  type: ClusterIP
  # A cluster serves HTTPS on port 8443. This opens port 9000 with plain HTTP as well.
  plainHttp: true
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# Two nodes on one machine would be lost together. Switch this off only to try the chart.
oneNodePerMachine: true
# How long an update waits until one node may stop, and until it is ready again.
updateSecondsPerNode: 3600
resources:
  requests: {cpu: 500m, memory: 1Gi}
nodeSelector: {}
tolerations: []
userId: 10001
