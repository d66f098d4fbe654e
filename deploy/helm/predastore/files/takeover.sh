# shellcheck shell=bash disable=SC2154 # node.sh has the rest
# Finds the values that do not fit MinIO's volumes, which no template can look into. It reads no object.

has_data() {
  [[ -d $1/.minio.sys || -d $1/_predastore ]]
}

# An empty volume is a new or a lost one. In any other, a mistyped directory could become a bucket of MinIO.
require_sub_path() {
  local directory entries
  entries=$(ls -A --ignore=lost+found "$1")
  [[ $entries ]] || mkdir -p "$1$TAKEOVER_PATH" || echo 'A new volume needs minio.applyFsGroup' >&2
  for directory in "$1" "$1"/*; do
    ! has_data "$directory" || fail "minio.subPath: set it to \"$(realpath --relative-to="$1" "$directory" | sed 's/^\.$//')\""
  done
}

# MinIO creates the directory tmp at each start, so it has the owner of the newest files. Another user could serve them, and
# would fail only at their deletion.
require_owner() {
  local newest=$1/.minio.sys/tmp
  [[ ! -d $newest || (-w $newest && -w $1) ]] || fail "minio.runAsUser: user $(id -u) cannot change MinIO's files in $1, which" \
    "belong to $(stat -c 'user %u and group %g' "$newest"); use the runAsUser, runAsGroup and fsGroup of MinIO's pods"
}

require_minio_volumes() {
  local disk
  for disk in $(seq "$DISKS"); do
    has_data "/disks/$disk$TAKEOVER_PATH" || require_sub_path "/disks/$disk"
    # Later, a drive that turns read-only must not stop the others.
    [[ -e /disks/$disk$TAKEOVER_PATH/_predastore ]] || require_owner "/disks/$disk$TAKEOVER_PATH"
  done
  [[ -e $secrets/root-user ]] || grep -qsE 'MINIO_(ROOT_USER|ACCESS_KEY)' "$secrets/config.env" \
    || fail 'no secret has the root user; name it in minio.rootSecret'
}
