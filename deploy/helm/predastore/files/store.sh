# shellcheck shell=bash disable=SC2154 # node.sh comes first
# How the jobs reach the store.

# Makes "store" use the credentials in directory $1.
connect() {
  export AWS_DEFAULT_REGION=$S3D_REGION
  # Without these variables, the root key is in MinIO's config.env.
  [[ ! ${S3D_ROOT_USER_FILE:-} ]] || export S3D_ROOT_USER_FILE=$1/root-user S3D_ROOT_PASSWORD_FILE=$1/root-password
  connection=("--endpoint=$SCHEME://$NAME:$PORT")
  if [[ $IS_CLUSTER && -e $1/cluster.toml ]]; then
    connection=("--config=$1/cluster.toml")
  elif [[ $SCHEME == https ]]; then
    S3D_TLS_PIN=$(served_certificate "$1")
    export S3D_TLS_PIN
  fi
}

store() {
  s3d "$@" "${connection[@]}" < /dev/null
}

# Sets "status". A node without a quorum responds too, but does not know the keys and the members.
read_status() {
  status=$(store status --json) && jq -e .featureLevel <<< "$status" > /dev/null
}

# Prints the IDs of the master keys with these numbers, one per line.
key_ids() {
  local number
  for number; do
    env -i "$(command -v s3d)" server /tmp/unused --check "--encryption-key-file=$(key_file "$number")" \
      | sed -n 's/^master key: .*(\(.*\))$/\1/p' | grep -oE '[0-9a-f]{16}' || return
  done
}

# Refuses the values that have no effect with the entries of the existingSecret.
require_usable_values() {
  if has_cluster_file && [[ $FILE_CONFLICTS ]]; then
    fail "existingSecret has the cluster file, so these values have no effect: $FILE_CONFLICTS; set them in that file"
  fi
  [[ ! $NEEDS_METRICS || -e $secrets/metrics-token ]] || fail 'serviceMonitor needs the entry metrics-token in existingSecret'
}
