#!/usr/bin/env bash
# Builds the packages, installs each one outside this checkout, makes a cluster of three nodes with it, and writes and reads objects before and after
# the loss of a node. The same for a kill of "s3d server".
#   scripts/test-packages.sh [tarball|clone|deb|service|image|podman|tool]...    without arguments it tests all
# It needs root, and these packages of Debian: curl iproute2 jq mmdebstrap runc skopeo systemd-container umoci. The .deb is installed on three systems
# with a network of their own, which systemd-nspawn boots. PACKAGES names a folder with packages that are built already.
# "podman" runs the image and the Compose files, and also needs: aardvark-dns iptables netavark podman podman-compose. If
# DOCKER_COMPOSE names the executable of Docker Compose, that runs the Compose files too, through Podman's API.
# "service" tests both units of the x64 .deb in a QEMU guest, and needs only: e2fsprogs mmdebstrap qemu-system-x86. It first
# upgrades from the .deb that OLD_DEB names, if any. "clone" builds and runs a clone of the current commit, as the README says.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/packages/podman.sh
source "$ROOT/scripts/packages/podman.sh"
# shellcheck source=scripts/packages/guest.sh
source "$ROOT/scripts/packages/guest.sh"

READY_SECONDS=${READY_SECONDS:-120}
# Loopback addresses that nobody else is likely to have.
NETWORK=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1))
# The network of the booted systems, which exists only in their namespaces.
HOSTS=10.99.0
SERVER=(S3D_ROOT_USER=packages S3D_ROOT_PASSWORD=a-long-secret S3D_BUCKETS=packages "S3D_ADDRESS=$NETWORK.9:9000")
# shellcheck disable=SC2016 # a variable of jq
PLAIN_CONTAINER='.process.terminal = false | .process.capabilities = {} | del(.process.rlimits, .linux.resources)
  | .root = {path: $root, readonly: true} | .linux.namespaces |= map(select(.type != "network"))
  | .mounts |= map(select(.destination | startswith("/sys") | not))'

require_tools() {
  local tool
  for tool in "$@"; do
    command -v "$tool" > /dev/null || die "$tool is not on the PATH; the head of this script lists the packages it needs"
  done
}

# The package of a kind, built unless PACKAGES has it.
package() {
  if [[ -n ${PACKAGES:-} ]]; then
    find "$PACKAGES" -maxdepth 1 -name "$2" | grep . || die "$PACKAGES has no $2"
  elif ! compgen -G "$WORK/packages/$2"; then
    "$ROOT/scripts/package.sh" "$1" "$WORK/packages"
  fi
}

# Fails unless the program has the version that the name of its package says.
check_version() {
  [[ $1 == *[-_.]"$2"[-_.]* ]] || die "$1 has s3d of version $2"
}

# Writes the object $2 with the keys of the cluster folder $1, and reads it and the object "before". The rest is put before curl.
try_s3() (
  local folder=$1 key=$2
  shift 2
  # shellcheck source=/dev/null
  source "$folder/client.env"
  request() {
    "$@" curl -sS --fail --noproxy '*' --retry 5 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --cacert "$folder/ca.pem" --aws-sigv4 "aws:amz:$AWS_DEFAULT_REGION:s3" --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "${arguments[@]}"
  }
  if [[ $key == before ]]; then
    arguments=(-X PUT "$AWS_ENDPOINT_URL/packages") && request "$@"
  fi
  arguments=(-T "$WORK/object" "$AWS_ENDPOINT_URL/packages/$key") && request "$@"
  for key in before "$key"; do
    arguments=("$AWS_ENDPOINT_URL/packages/$key") && request "$@" | cmp - "$WORK/object"
  done
)

# Starts a command in the background; it is ended with the script.
start() {
  "$@" > "$WORK/$((${#STARTED[@]} + 1)).log" 2>&1 < /dev/null &
  STARTED+=($!)
}

# Forgets the third node, which was killed.
lose_third() {
  wait "${STARTED[2]}" 2> /dev/null || true
  unset 'STARTED[2]'
}

stop_all() {
  kill "${STARTED[@]}"
  wait_all
}

# Fails unless all that was started ends in order.
wait_all() {
  local pid
  for pid in "${STARTED[@]}"; do
    wait "$pid" || die "process $pid ended with code $?: $(tail -n 5 "$WORK"/*.log)"
  done
  STARTED=()
}

# A program of this machine runs three nodes, each with only the files of its host.
try_nodes() {
  local s3d=$1 cluster=$2 node host
  "$s3d" setup --out "$cluster" --host "$NETWORK".{1,2,3} > /dev/null
  for node in 1 2 3; do
    host=$cluster/hosts/$NETWORK.$node
    start env -i -C "$cluster" ${DOTNET_ROOT:+"DOTNET_ROOT=$DOTNET_ROOT"} "HOME=$cluster" "PATH=$PATH" "ENCRYPTION_KEY_FILE=$host/master.key" "$s3d" --config "$host/cluster.toml" --node "$node" --base-path "$cluster/data"
  done
  "$s3d" wait --config "$cluster/cluster.toml" --timeout "$READY_SECONDS" || die "$(tail -n 5 "$WORK"/*.log)"
  try_s3 "$cluster" before
  if [[ -e ${s3d%/*}/libmsquic.so.2 ]]; then
    grep -qF "${s3d%/*}/libmsquic.so.2" "/proc/${STARTED[0]}/maps" || die "the node did not load the libmsquic of its package"
  fi
  kill -KILL "${STARTED[2]}"
  lose_third
  try_s3 "$cluster" after
  stop_all
}

# Runs "s3d server" with the command $2..., which takes the folder $1. The store gets a kill, and must go on in another place.
try_server() {
  local data=$1 url=http://$NETWORK.9:9000
  local request=(curl -sS --fail --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user packages:a-long-secret
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD')
  shift
  start "$@" "$data"
  eventually "${request[@]}" "$url/minio/health/ready"
  "${request[@]}" -T "$WORK/object" "$url/packages/object"
  runc kill "predastore-$$-server" KILL 2> /dev/null || kill -KILL "${STARTED[0]}"
  wait "${STARTED[0]}" 2> /dev/null || true
  STARTED=()
  mv "$data" "$data-moved"
  start "$@" "$data-moved"
  eventually "${request[@]}" "$url/minio/health/ready"
  "${request[@]}" "$url/packages/object" | cmp - "$WORK/object"
}

test_tarball() {
  local file folder=$WORK/tarball
  file=$(package tarball 'predastore-*-linux-*.tar.gz')
  mkdir "$folder"
  tar -C "$folder" -xf "$file"
  check_version "$file" "$("$folder"/predastore-*/s3d --version)"
  try_nodes "$(echo "$folder"/predastore-*/s3d)" "$folder/cluster"
  try_server "$folder/data" env "${SERVER[@]}" "$folder"/predastore-*/s3d server
  stop_all
}

test_clone() {
  local script=$WORK/clone/scripts/run.sh
  git clone --quiet --depth 1 "file://$ROOT" "$WORK/clone"
  env -u S3D_PROGRAM "$script" --version
  try_server "$WORK/clone-data" env -u S3D_PROGRAM -C "$WORK" "${SERVER[@]}" "$script" server
  stop_all
}

test_tool() {
  local file folder=$WORK/tool
  file=$(package tool 'predastore.*.nupkg')
  mkdir "$folder"
  NUGET_PACKAGES=$folder/cache dotnet tool install predastore --tool-path "$folder/bin" --source "$(dirname "$file")" > /dev/null
  check_version "$file" "$("$folder/bin/s3d" --version)"
  try_nodes "$folder/bin/s3d" "$folder/cluster"
  try_server "$folder/data" env "${SERVER[@]}" "$folder/bin/s3d" server
  stop_all
}

test_image() {
  require_tools skopeo umoci runc jq
  local file node bundle=$WORK/bundle cluster=$WORK/image-cluster
  file=$(package image 'predastore-*-image-*.tar')
  # What older versions of Docker read.
  skopeo inspect "docker-archive:$file:predastore:latest" > /dev/null
  skopeo copy -q "oci-archive:$file:latest" "oci:$WORK/layout:test"
  umoci unpack --image "$WORK/layout:test" "$bundle"
  check_version "$file" "$(container version --version)"
  install -d -o 10001 -g 10001 "$cluster" "$WORK/volume"
  container setup setup --out /etc/predastore --host "$NETWORK".{1,2,3} > /dev/null
  # As Kubernetes mounts secrets.
  chown -R 0:10001 "$cluster"
  find "$cluster" -type f -exec chmod 0440 {} +
  for node in 1 2 3; do
    start container "node-$node" --config /etc/predastore/cluster.toml --node "$node" --base-path /var/lib/predastore
  done
  container wait wait --config /etc/predastore/cluster.toml --timeout "$READY_SECONDS" || die "$(tail -n 5 "$WORK"/*.log)"
  try_s3 "$cluster" before
  runc kill "predastore-$$-node-3" KILL
  lose_third
  try_s3 "$cluster" after
  for node in 1 2; do runc kill "predastore-$$-node-$node" TERM; done
  wait_all
  install -d -m 0777 "$WORK/data"
  try_server "$WORK/data" default_container
  runc exec "predastore-$$-server" mc ready local
  runc kill "predastore-$$-server" TERM
  wait_all
}

# The image without a command, as a user that it does not know, with the folder $1 as its volume.
default_container() {
  mkdir -p "$WORK/containers/server"
  jq --arg root "$bundle/rootfs" --arg data "$1" --arg variables "${SERVER[*]}" "$PLAIN_CONTAINER"'
    | .process.user = {uid: 4321, gid: 4321} | .process.env += ($variables | split(" "))
    | .mounts += [{destination: "/data", type: "bind", source: $data, options: ["bind"]}]' \
    "$bundle/config.json" > "$WORK/containers/server/config.json"
  runc run --bundle "$WORK/containers/server" "predastore-$$-server"
}

# Runs s3d in a container named $1, with a read-only root and the network of this machine.
container() {
  local name=$1 folder=$WORK/containers/$1
  shift
  mkdir -p "$folder"
  jq --argjson words "$(printf '%s\n' "$@" | jq -R . | jq -s .)" --arg root "$bundle/rootfs" --arg cluster "$cluster" --arg data "$WORK/volume" "$PLAIN_CONTAINER"'
    | .process.args = .process.args[:1] + $words
    | if $words[0] == "--version" then . else .mounts += [
        {destination: "/etc/predastore", type: "bind", source: $cluster, options: ["bind"]},
        {destination: "/var/lib/predastore", type: "bind", source: $data, options: ["bind"]}] end' \
    "$bundle/config.json" > "$folder/config.json"
  runc run --bundle "$folder" "predastore-$$-$name"
}

test_deb() {
  require_tools mmdebstrap systemd-nspawn nsenter ip jq
  local file home=$WORK/system-1/root
  file=$(package deb 'predastore_*.deb')
  boot_hosts
  mkdir "$home/admin"
  cp "$file" "$home/admin/"
  # shellcheck disable=SC2016 # the marks of a block of code
  sed -n '/^### Install from a cluster file/,/^```$/p' "$ROOT/docs/reference/compatibility.md" | sed '1,/^```sh/d; $d' > "$home/found.sh"
  sed -n 's/^prometheus .*/& \&/p' "$ROOT/docs/reference/compatibility.md" >> "$home/found.sh"
  inside 1 env -C /root/admin bash -e /root/found.sh > "$WORK/found.log" 2>&1 < /dev/null || die "$(tail "$WORK/found.log")"
  check_version "$file" "$(inside 2 s3d --version)"
  inside 2 systemd-analyze verify predastore.service
  eventually is_scraped
  try_s3 "$home/admin/cluster" before in_network
  # An upgrade stops the node, and starts it again.
  inside 2 dpkg -i /root/predastore.deb > /dev/null
  inside 1 s3d wait --config /root/admin/cluster/cluster.toml --timeout "$READY_SECONDS"
  inside 3 dpkg --purge predastore > /dev/null
  inside 3 test -d /var/lib/predastore/node-3 -a -f /etc/predastore/master.key -a ! -e /usr/lib/predastore || die "purge removed data or keys, or left the program"
  try_s3 "$home/admin/cluster" after in_network
  stop_all
}

# Boots the three hosts of the manual, with SSH between them. Their network has no way out.
boot_hosts() {
  local system=$WORK/system-1 host
  mmdebstrap --quiet --variant=minbase --include=ca-certificates,dbus,libssl3,libstdc++6,openssh-server,prometheus,systemd,systemd-sysv bookworm "$system"
  printf '%s\n' '127.0.0.1 localhost' "$HOSTS".{'1 s3-a','2 s3-b','3 s3-c'}.example.com > "$system/etc/hosts"
  : > "$system/etc/resolv.conf"
  chroot "$system" sh -ec 'mkdir -p /root/.ssh; cd /root/.ssh; ssh-keygen -q -t ed25519 -N "" -f id_ed25519; cp id_ed25519.pub authorized_keys
    sed "s/^/*.example.com /" /etc/ssh/ssh_host_ed25519_key.pub > known_hosts; systemctl --quiet --root=/ mask prometheus apt-daily.timer apt-daily-upgrade.timer'
  for host in 2 3; do cp -a "$system" "$WORK/system-$host"; done
  ip netns add "predastore-$$-0"
  ip -n "predastore-$$-0" link add switch up type bridge
  for host in 1 2 3; do
    ip netns add "predastore-$$-$host"
    ip -n "predastore-$$-0" link add "port$host" up master switch type veth peer name eth0 netns "predastore-$$-$host"
    ip -n "predastore-$$-$host" address add "$HOSTS.$host/24" dev eth0
    ip -n "predastore-$$-$host" link set eth0 up
    ip -n "predastore-$$-$host" link set lo up
    start in_own_cgroup "$host" systemd-nspawn --quiet -D "$WORK/system-$host" --machine="predastore-$$-$host" --register=no --keep-unit --resolv-conf=off \
      --network-namespace-path="/run/netns/predastore-$$-$host" --console=pipe -b
  done
  for host in 1 2 3; do eventually inside "$host" systemctl --quiet is-active ssh; done
}

# The cgroups of this script in the hierarchies that systemd uses.
cgroups() {
  findmnt -nfo TARGET -t cgroup2 | sed "s|\$|$(sed -n 's/^0:://p' /proc/$$/cgroup)|" || true
  sed -n 's|^[0-9]*:name=systemd:|/sys/fs/cgroup/systemd|p' /proc/$$/cgroup
}

# Systems that shared a cgroup would stop each other's services.
in_own_cgroup() {
  local parent
  for parent in $(cgroups); do
    mkdir "$parent/predastore-$$-$1"
    echo "$BASHPID" > "$parent/predastore-$$-$1/cgroup.procs"
  done
  exec "${@:2}"
}

# Runs a command on the host with the number $1.
inside() {
  nsenter -t "$(pgrep -P "${STARTED[$1 - 1]}" systemd)" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin "${@:2}"
}

# Runs curl in the network of the first host.
in_network() {
  ip netns exec "predastore-$$-1" "$@" --resolve "s3-a.example.com:8443:$HOSTS.1"
}

is_scraped() {
  in_network curl -s --noproxy '*' 'http://127.0.0.1:9091/api/v1/query?query=sum(predastore_node_ready)' | jq -r '.data.result[0].value[1]' | grep -qx 3
}

eventually() {
  local end=$((SECONDS + READY_SECONDS))
  until "$@" > /dev/null 2>&1; do
    ((SECONDS < end)) || die "not within $READY_SECONDS s: $*: $(tail -n 5 "$WORK"/*.log)"
    sleep 1
  done
}

clean() {
  local pid name number parent
  clean_podman
  for name in node-{1,2,3} server; do runc delete --force "predastore-$$-$name" 2> /dev/null || true; done
  # SIGTERM lets systemd-nspawn end its system. After SIGKILL that would go on running.
  for pid in ${STARTED[@]+"${STARTED[@]}"}; do kill "$pid" 2> /dev/null || true; done
  wait
  for number in 0 1 2 3; do ip netns delete "predastore-$$-$number" 2> /dev/null || true; done
  for parent in $(cgroups); do find "$parent/predastore-$$"-[123] -type d -delete 2> /dev/null || true; done
  rm -rf "$WORK"
}

STARTED=()
[[ $# -gt 0 ]] || set -- tarball clone deb service image podman tool
for kind in "$@"; do
  [[ $kind =~ ^(tarball|clone|deb|service|image|podman|tool)$ ]] || die "'$kind' is not a kind of package; use tarball, clone, deb, service, image, podman or tool"
done
[[ $(id -u) == 0 ]] || die "run it as root, because it boots a system and runs containers"
require_tools curl
require_dotnet
WORK=$(mktemp -d)
trap clean EXIT
head -c 3000000 /dev/urandom > "$WORK/object"
for kind in "$@"; do
  "test_$kind"
  echo "$kind: passed"
done
