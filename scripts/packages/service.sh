#!/usr/bin/env bash
# Installs a .deb on this system, and tests both of its units under systemd. It leaves a user and data behind, so run it only as
# root of a disposable system. "scripts/test-packages.sh service" boots one.
#   scripts/packages/service.sh DEB [OLD_DEB]
set -euo pipefail

NEW=${1:?usage: scripts/packages/service.sh DEB [OLD_DEB]}
OLD=${2:-$NEW}
UNIT=predastore-server
SETTINGS=/etc/default/predastore
READY_SECONDS=${READY_SECONDS:-120}

step() {
  echo "service.sh: $1 (at $SECONDS s)"
}

has() {
  [[ $(systemctl show --value --property "$2" "$1") == "$3" ]]
}

logged() {
  journalctl --unit "$UNIT" --output cat | grep -F -- "$1" > /dev/null
}

fails() {
  ! "$@" 2> /dev/null
}

eventually() {
  local end=$((SECONDS + READY_SECONDS))
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 2
  done
}

# Sends a request for the path $1 to URL, signed with KEY for REGION. The certificate of a cluster file is self-signed.
request() {
  curl --silent --show-error --fail --insecure --noproxy '*' --max-time "$READY_SECONDS" --aws-sigv4 "aws:amz:$REGION:s3" \
    --user "$KEY" --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "$URL/$1"
}

store() {
  request service --request PUT
  request service/object --upload-file "$WORK/object"
}

verify() {
  request service/object | cmp - "$WORK/object"
}

existing_installation() {
  step "an installation with a cluster file keeps its unit"
  dpkg --install "$OLD" > /dev/null
  s3d setup --out "$WORK/cluster" --host 127.0.0.1 > /dev/null
  cp -r "$WORK/cluster/hosts/127.0.0.1/." /etc/predastore
  chown -R predastore: /etc/predastore
  # shellcheck source=/dev/null
  read -r URL REGION KEY < <(source "$WORK/cluster/client.env" \
    && echo "$AWS_ENDPOINT_URL $AWS_DEFAULT_REGION $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY")
  systemctl --quiet enable --now predastore
  eventually has predastore StatusText Ready
  store
  dpkg --install "$NEW" > /dev/null
  eventually has predastore StatusText Ready
  verify
  has "$UNIT" ActiveState inactive
  systemctl --quiet disable --now predastore
}

default_settings() {
  step "the server starts with the default settings, and logs no secret"
  [[ $(stat -c %U:%a "$SETTINGS") == root:600 ]]
  [[ -z $(systemd-analyze verify "$UNIT.service" 2>&1 | grep predastore || true) ]]
  systemctl --quiet enable --now "$UNIT"
  has "$UNIT" StatusText Ready
  eventually logged AWS_SECRET_ACCESS_KEY=ROOT_PASSWORD
  systemctl stop "$UNIT"
  has "$UNIT" Result success
}

wrong_settings() {
  step "wrong settings fail the start, with the reason"
  echo 'export MINIO_ROOT_USER=admin' > "$SETTINGS"
  fails systemctl start "$UNIT"
  systemctl stop "$UNIT"
  eventually logged "$SETTINGS:1: systemd skips this line"
  : > "$SETTINGS"
  fails systemctl start "$UNIT"
  has "$UNIT" ActiveState failed
  eventually logged 'set MINIO_VOLUMES'
}

minio_settings() {
  step "with a file of MinIO, the server stores an object as soon as it has started"
  install -d -o predastore -g predastore /srv/disk{1,2} /{home,tmp,usr/local/share}/minio
  cat > "$SETTINGS" << 'END'
# The usual places of volumes, and a privileged port.
MINIO_VOLUMES="/srv/disk{1...2} /home/minio \
  /tmp/minio/ /usr/local/share/minio/"
MINIO_OPTS="--address 127.0.0.1:900 --console-address=127.0.0.1:901 --anonymous"
MINIO_ROOT_USER=admin
MINIO_ROOT_PASSWORD='a $long #secret'
END
  URL=http://127.0.0.1:900 REGION=us-east-1 KEY="admin:a \$long #secret"
  systemctl start "$UNIT"
  store
  verify
  ls -d /srv/disk{1,2}/_predastore /{home,tmp,usr/local/share}/minio/_predastore > /dev/null
  MINIO_CONFIG_ENV_FILE=$SETTINGS s3d admin upgrade status > /dev/null
  s3d admin upgrade status > /dev/null
  fails logged 'has no effect'
}

restarts() {
  step "the server returns after a kill and after an upgrade"
  systemctl kill --signal KILL "$UNIT"
  eventually has "$UNIT" NRestarts 1
  eventually has "$UNIT" ActiveState active
  verify
  local before
  before=$(systemctl show --value --property MainPID "$UNIT")
  dpkg --install "$NEW" > /dev/null
  fails has "$UNIT" MainPID "$before"
  verify
  has predastore ActiveState inactive
}

cluster_host() {
  step "the first host of a cluster starts without the others"
  printf '%s\n' 'MINIO_VOLUMES="http://127.0.0.{1...3}:9000/var/lib/predastore/member"' \
    'MINIO_OPTS="--address 127.0.0.1:9000"' S3D_CLUSTER_SECRET=0123456789abcdef0123456789abcdef >> "$SETTINGS"
  timeout "$READY_SECONDS" systemctl restart "$UNIT"
  eventually logged 'waiting for 127.0.0.2'
  has "$UNIT" StatusText 'Waiting for the cluster'
}

purge() {
  step "a purge stops the server, and keeps data and credentials"
  dpkg --purge predastore > /dev/null 2>&1
  has "$UNIT" ActiveState inactive
  [[ -f $SETTINGS && -d /srv/disk1/_predastore && ! -e /usr/lib/predastore ]]
  [[ ! -L /etc/systemd/system/multi-user.target.wants/$UNIT.service ]]
}

if [[ $EUID != 0 || ! -d /run/systemd/system || -e $SETTINGS || -e /etc/predastore || -e /etc/default/minio ]]; then
  echo "service.sh: run it as root of a disposable system with systemd, which has neither Predastore nor MinIO" >&2
  exit 2
fi
WORK=$(mktemp -d)
set -o errtrace
trap 'journalctl --no-pager --lines 40 --unit "predastore*"; echo "service.sh: failed at lines $LINENO ${BASH_LINENO[*]}"' ERR
head -c 3000000 /dev/urandom > "$WORK/object"
existing_installation
default_settings
wrong_settings
minio_settings
restarts
cluster_host
purge
step passed
