# Three nodes on one machine, to try Predastore in containers. They survive the loss of one node, but not that of the machine.
#   docker compose -f deploy/compose.yaml up --wait
#   podman-compose -f deploy/compose.yaml up -d
# S3 is on https://localhost:8443, and on 8444 and 8445 for the other nodes. The console is on https://localhost:8446.
# The service "setup" generates keys and certificates at the first start, in the volume "cluster".
name: predastore

x-node: &node
  image: ${PREDASTORE_IMAGE:-predastore}
  # Older versions of podman-compose do not wait for "setup". A node then exits and restarts until the cluster file exists.
  restart: unless-stopped
  depends_on:
    setup:
      condition: service_completed_successfully
  read_only: true
  tmpfs: /tmp
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  # Longer than a graceful shutdown takes.
  stop_grace_period: 60s

x-health: &health
  interval: 30s
  timeout: 10s
  start_period: 60s
  start_interval: 2s

services:
  setup:
    image: ${PREDASTORE_IMAGE:-predastore}
    command: [setup, --keep, --out, /etc/predastore, --host, node-1, node-2, node-3]
    volumes: [cluster:/etc/predastore]

  node-1:
    <<: *node
    command: [--config, /etc/predastore/cluster.toml, --node, "1", --base-path, /var/lib/predastore]
    healthcheck:
      <<: *health
      test: [CMD, s3d, wait, --config, /etc/predastore/cluster.toml, --node, "1", --timeout, "5"]
    ports: ["8443:8443", "8446:8444"]
    volumes: [cluster:/etc/predastore:ro, data-1:/var/lib/predastore]

  node-2:
    <<: *node
    command: [--config, /etc/predastore/cluster.toml, --node, "2", --base-path, /var/lib/predastore]
    healthcheck:
      <<: *health
      test: [CMD, s3d, wait, --config, /etc/predastore/cluster.toml, --node, "2", --timeout, "5"]
    ports: ["8444:8443"]
    volumes: [cluster:/etc/predastore:ro, data-2:/var/lib/predastore]

  node-3:
    <<: *node
    command: [--config, /etc/predastore/cluster.toml, --node, "3", --base-path, /var/lib/predastore]
    healthcheck:
      <<: *health
      test: [CMD, s3d, wait, --config, /etc/predastore/cluster.toml, --node, "3", --timeout, "5"]
    ports: ["8445:8443"]
    volumes: [cluster:/etc/predastore:ro, data-3:/var/lib/predastore]

volumes:
  cluster:
  data-1:
  data-2:
  data-3:
