# shellcheck shell=bash
# The tests of scripts/test-packages.sh that run the image and the Compose files under Podman. Source this file; do not run it.
# Podman gets a private store and a private network namespace, and its networks are internal. So the tests pull nothing, and leave
# the host's containers and firewall alone. An internal network publishes no ports, so curl joins the network of a container.

PODMAN_NAMESPACE=predastore-$$-podman

test_podman() {
  require_tools podman podman-compose runc nsenter ip
  local file COMPOSE_TOOL
  file=$(package image 'predastore-*-image-*.tar')
  isolate_podman
  podman load --quiet --input "$file" > /dev/null
  try_podman_server predastore
  try_podman_server predastore:root minio server /data --console-address :9001
  for COMPOSE_TOOL in podman-compose ${DOCKER_COMPOSE:+docker_compose}; do
    try_compose_with_setup
    try_compose_cluster
  done
  [[ -z ${DOCKER_COMPOSE:-} ]] || stop_podman_service
}

# Puts a "podman" first on the PATH that uses the private store and namespace. podman-compose runs it too.
isolate_podman() {
  local folder=$WORK/podman
  mkdir -p "$folder/bin"
  ip netns add "$PODMAN_NAMESPACE"
  ip -n "$PODMAN_NAMESPACE" link set lo up
  # Podman's default limits are above the hard limits of some hosts.
  cat > "$folder/containers.conf" << END
[containers]
default_ulimits = ["nofile=8192:8192", "nproc=8192:8192"]
http_proxy = false
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
pull_policy = "never"
runtime = "runc"
tmp_dir = "$folder/tmp"
[network]
network_backend = "netavark"
network_config_dir = "$folder/networks"
END
  cat > "$folder/bin/podman" << END
#!/bin/sh
export CONTAINERS_CONF="$folder/containers.conf" DISABLE_HC_SYSTEMD=true
exec nsenter --net=/run/netns/$PODMAN_NAMESPACE "$(command -v podman)" --root "$folder/store" --runroot "$folder/run" \\
  --storage-driver overlay "\$@"
END
  chmod +x "$folder/bin/podman"
  PATH=$folder/bin:$PATH
  echo 'networks: {default: {internal: true}}' > "$folder/internal.yaml"
  if [[ -n ${DOCKER_COMPOSE:-} ]]; then
    start podman system service --time 0 "unix://$folder/api.sock"
    eventually test -S "$folder/api.sock"
  fi
}

stop_podman_service() {
  kill "${STARTED[@]}"
  wait "${STARTED[@]}" || true
  STARTED=()
}

# Removes the containers and the namespace. After a failure, containers are left, and their logs are printed.
clean_podman() {
  local podman=$WORK/podman/bin/podman name
  if [[ -x $podman ]]; then
    for name in $("$podman" ps --all --format '{{.Names}}'); do
      echo "log of $name:"
      "$podman" logs --tail 10 "$name" || true
    done >&2
    "$podman" rm --all --force --time 0 > /dev/null || true
  fi
  ip netns delete "$PODMAN_NAMESPACE" 2> /dev/null || true
}

# Runs one server with the image and command $@. A second container must find the object in the volume.
try_podman_server() {
  local run=(podman run --detach --name server --network none --volume s3:/data
    --env MINIO_ROOT_USER=packages --env MINIO_ROOT_PASSWORD=a-long-secret "$@")
  "${run[@]}" > /dev/null
  # Testcontainers sends its first request as soon as the liveness endpoint responds.
  eventually podman exec server mc ping local --count 1
  request_in server packages -X PUT
  request_in server packages/object -T "$WORK/object"
  stop_container server
  podman rm server > /dev/null
  "${run[@]}" > /dev/null
  eventually podman healthcheck run server
  request_in server packages/object | cmp - "$WORK/object"
  stop_container server
  podman rm server > /dev/null
  podman volume rm s3 > /dev/null
}

try_compose_with_setup() {
  local COMPOSE_FILE=$ROOT/deploy/compose.yaml cluster=$WORK/cluster-$COMPOSE_TOOL
  compose_up node-{1,2,3}
  podman cp "$(container_of node-1):/etc/predastore" "$cluster"
  echo 'AWS_ENDPOINT_URL=https://localhost:8443' >> "$cluster/client.env"
  try_s3 "$cluster" before in_container_network "$(container_of node-1)"
  stop_container "$(container_of node-3)"
  try_s3 "$cluster" after in_container_network "$(container_of node-2)"
  # New containers get new addresses, and must keep the keys and the data.
  compose down
  compose_up node-{1,2,3}
  try_s3 "$cluster" again in_container_network "$(container_of node-3)"
  remove_project
}

try_compose_cluster() {
  local COMPOSE_FILE=$ROOT/deploy/compose.cluster.yaml key
  local -x S3D_ROOT_USER=packages S3D_ROOT_PASSWORD=a-long-secret S3D_CLUSTER_SECRET=a-longer-cluster-secret
  compose_up node{1,2,3}
  request_in "$(container_of node1)" packages -X PUT
  request_in "$(container_of node1)" packages/before -T "$WORK/object"
  podman exec "$(container_of node2)" s3d status > /dev/null
  stop_container "$(container_of node1)"
  request_in "$(container_of node2)" packages/after --retry 5 -T "$WORK/object"
  request_in "$(container_of node3)" packages/before --retry 5 | cmp - "$WORK/object"
  compose down
  compose_up node{1,2,3}
  for key in before after; do
    request_in "$(container_of node1)" "packages/$key" --retry 5 | cmp - "$WORK/object"
  done
  remove_project
}

compose() {
  "$COMPOSE_TOOL" -p predastore -f "$COMPOSE_FILE" -f "$WORK/podman/internal.yaml" "$@" > "$WORK/compose.log" 2>&1 \
    || die "$COMPOSE_TOOL $* failed: $(tail "$WORK/compose.log")"
}

docker_compose() {
  DOCKER_HOST=unix://$WORK/podman/api.sock DOCKER_CONTEXT='' timeout "$READY_SECONDS" "$DOCKER_COMPOSE" "$@"
}

# Starts the project, and waits for the services $@. Podman may not create systemd timers, so this runs the health checks.
compose_up() {
  local service
  compose up -d
  for service; do eventually podman healthcheck run "$(container_of "$service")"; done
}

remove_project() {
  compose down
  podman volume rm --all > /dev/null
  podman network prune --force > /dev/null
}

container_of() {
  podman ps --all --quiet --filter "label=com.docker.compose.service=$1"
}

# Fails unless the container shuts down gracefully.
stop_container() {
  local code
  podman stop --time 60 "$1" > /dev/null
  code=$(podman inspect --format '{{.State.ExitCode}}' "$1")
  [[ $code == 0 ]] || die "container $1 exited with code $code"
}

#   in_container_network CONTAINER COMMAND...
in_container_network() {
  nsenter --net --target "$(podman inspect --format '{{.State.Pid}}' "$1")" "${@:2}"
}

# Sends a signed request to "s3d server".
#   request_in CONTAINER PATH [CURL-FLAG...]
request_in() {
  in_container_network "$1" curl -sS --fail --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 \
    --user packages:a-long-secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "http://127.0.0.1:9000/$2"
}
