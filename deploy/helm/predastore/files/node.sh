# shellcheck shell=bash disable=SC2154 # names.sh comes first
# The command line of a node. The kind of cluster is decided here, because a template cannot look into an existingSecret.
# The number of nodes is in a file, so that scaling up restarts no pod. _pod.tpl sets the variables.
set -euo pipefail

secrets=/etc/predastore

fail() {
  echo "error: $*" >&2
  exit 1
}

has_cluster_file() {
  [[ $IS_CLUSTER && -e $secrets/cluster.toml ]]
}

key_file() {
  if (($1 == 1)); then echo $secrets/master.key; else echo "$secrets/master-$1.key"; fi
}

# Prints the path of the certificate that clients get, given the directory with the secrets.
served_certificate() {
  local file
  for file in /etc/predastore-tls/{public,tls}.crt "$1"/{tls.crt,node-1.pem}; do
    if [[ -e $file ]]; then echo "$file" && return; fi
  done
}

# Sets the array "keys". An added key must not come first, where a node would use it before the others have it.
key_arguments() {
  local number
  keys=()
  for number in $(tr ' ' '\n' <<< "$MASTER_KEYS" | sort -n); do
    [[ -e $(key_file "$number") ]] || fail "masterKeys has $number, so the secret needs $(basename "$(key_file "$number")")"
    keys+=("--encryption-key-file=$(key_file "$number")")
  done
}

settings_file() {
  if [[ $METRICS && -e $secrets/metrics-token ]]; then
    printf '\n[metrics]\nbind = "%s"\nport = 9464\ntoken = %s\n' "$BIND" "$(jq -R . $secrets/metrics-token)" \
      | cat /etc/predastore-settings/settings.toml - > /tmp/node-settings.toml
    echo /tmp/node-settings.toml
  else
    echo /etc/predastore-settings/settings.toml
  fi
}

# Sets the array "arguments" for s3d server in the pod with the ordinal $1.
server_arguments() {
  local disk host=$BIND nodes prefix=
  key_arguments
  arguments=(server)
  if [[ $IS_CLUSTER ]]; then
    nodes=$(< /etc/predastore-settings/nodes)
    prefix="$SCHEME://$pods-{$first_pod...$((first_pod + nodes - 1))}.$NAME-nodes"
  fi
  for disk in $(seq "$DISKS"); do arguments+=("$prefix/disks/$disk${TAKEOVER_PATH:-}"); done
  [[ ${TAKEOVER:-} != import ]] || arguments+=(--import-minio)
  arguments+=("--local-config=$(settings_file)" "${keys[@]}")
  if [[ -d /etc/predastore-tls ]]; then
    arguments+=(--certs-dir=/etc/predastore-tls)
  elif [[ $SCHEME == https ]]; then
    [[ -e $secrets/tls.crt ]] || fail 'existingSecret has no tls.crt and tls.key; add them, or set tlsSecret or service.https'
    arguments+=("--tls-cert=$secrets/tls.crt" "--tls-key=$secrets/tls.key")
  fi
  [[ $IS_CLUSTER ]] || return 0
  [[ -e $secrets/cluster-secret ]] || fail "existingSecret has no cluster-secret; add one from 'openssl rand -hex 16'"
  export S3D_CLUSTER_SECRET_FILE=$secrets/cluster-secret
  [[ $host != :: ]] || host='[::]'
  [[ ${TAKEOVER:-} ]] || arguments+=(--metadata-dir=/var/lib/predastore)
  arguments+=("--advertise=$pods-$1.$NAME-nodes" --log-level=information)
  arguments+=("--address=$host:$PORT" "--console-address=$host:$((PORT + 1))" ${PLAIN_PORT:+"--plain-address=$host:$PLAIN_PORT"})
}

run_node() {
  local disk
  if [[ ${TAKEOVER:-} ]]; then
    ! has_cluster_file || fail "only 's3d server' can take over MinIO's volumes; remove cluster.toml from the secret"
    require_minio_volumes
  fi
  if has_cluster_file; then
    [[ ! -e /disks/1/_predastore ]] || fail "these volumes belong to 's3d server'; remove cluster.toml from the secret"
    key_arguments
    arguments=("--config=$secrets/cluster.toml" "--node=$NODE" --base-path=/var/lib/predastore "${keys[@]}")
  else
    [[ ! $IS_CLUSTER || ! -e /disks/1/shards ]] || fail 'these volumes belong to a cluster file; put cluster.toml back'
    server_arguments "$NODE"
  fi
  [[ " $LOST_METADATA " != *" $NODE "* ]] || arguments+=(--new-replica)
  # Pods that join get their disk IDs in any order, so the update job renews their disks.
  if [[ ! $IS_CLUSTER ]] || has_cluster_file; then
    for disk in $LOST_DISKS; do
      (((disk - 1) / DISKS + 1 != NODE)) || arguments+=("--new-disk=$disk")
    done
  fi

  # What commands in this pod trust.
  [[ $SCHEME == http ]] || ln -sf "$(served_certificate $secrets)" /tmp/pinned.pem
  ln -sf /etc/ssl/certs/ca-certificates.crt /tmp/trusted.pem
  [[ ! -e $secrets/ca.pem ]] || ln -sf $secrets/ca.pem /tmp/trusted.pem
  exec s3d "${arguments[@]}"
}
