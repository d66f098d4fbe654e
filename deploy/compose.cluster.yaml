# Three nodes that form a cluster by themselves. They survive the loss of one node, but not that of the machine.
# Set S3D_ROOT_PASSWORD and S3D_CLUSTER_SECRET, as docs/guides/containers.md describes, and run one of these:
#   docker compose -f deploy/compose.cluster.yaml up --wait
#   podman-compose -f deploy/compose.cluster.yaml up -d
# S3 is on http://localhost:9000, and on 9002 and 9003 for the other nodes. The console is on http://localhost:9001.
name: predastore-cluster

x-node: &node
  image: ${PREDASTORE_IMAGE:-predastore}
  command: [server, "http://node{1...3}/data"]
  environment:
    S3D_ROOT_USER: ${S3D_ROOT_USER:-admin}
    S3D_ROOT_PASSWORD: ${S3D_ROOT_PASSWORD:?set S3D_ROOT_PASSWORD to at least 8 characters}
    S3D_CLUSTER_SECRET: ${S3D_CLUSTER_SECRET:?set S3D_CLUSTER_SECRET to at least 16 random characters}
  restart: unless-stopped
  read_only: true
  tmpfs: /tmp
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  # Longer than a graceful shutdown takes.
  stop_grace_period: 60s

services:
  node1:
    <<: *node
    hostname: node1
    ports: ["9000:9000", "9001:9001"]
    volumes: [node1:/data]

  node2:
    <<: *node
    hostname: node2
    ports: ["9002:9000"]
    volumes: [node2:/data]

  node3:
    <<: *node
    hostname: node3
    ports: ["9003:9000"]
    volumes: [node3:/data]

volumes:
  node1:
  node2:
  node3:
