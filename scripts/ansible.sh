#!/usr/bin/env bash
# Runs tests/ansible/playbook.yml against a new server: create, no change, update, no change.
#   scripts/ansible.sh PROGRAM COLLECTION
# PROGRAM is s3d or minio. COLLECTION is a checkout of dubzland/ansible-collection-minio. It needs ansible-playbook, whose
# Python must have a minio package that the collection can call: 7.2.7 works, and 7.2.20 does not.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ADDRESS=127.11.72.1:9000

[[ $# == 2 ]] || die "usage: scripts/ansible.sh PROGRAM COLLECTION"
[[ -f $2/plugins/modules/minio_user.py ]] || die "$2 is not a checkout of dubzland/ansible-collection-minio"
command -v ansible-playbook > /dev/null || die "ansible-playbook is not on the PATH"

work=$(mktemp -d)
export S3_ENDPOINT=http://$ADDRESS MINIO_ROOT_USER=root-user MINIO_ROOT_PASSWORD=root-password MINIO_UPDATE=off MINIO_BROWSER=off
export ANSIBLE_HOME=$work LC_ALL=C.UTF-8 no_proxy='*'
mkdir -p "$work/collections/ansible_collections/dubzland"
cp -R "$2/." "$work/collections/ansible_collections/dubzland/minio"
"$1" server "$work/data" --address "$ADDRESS" > "$work/server.log" 2>&1 &
server=$!
trap 'kill "$server" && wait "$server" || true; rm -rf "$work"' EXIT
curl -fs --max-time 5 --retry 90 --retry-delay 1 --retry-all-errors -o "$work/health" "$S3_ENDPOINT/minio/health/cluster" \
  || die "the server did not start: $(cat "$work/server.log")"

#   play EXPECTED_CHANGES VARIABLES
play() {
  timeout 300 ansible-playbook -e "$2" "$ROOT/tests/ansible/playbook.yml" < /dev/null > "$work/play.log" 2>&1 || true
  grep "changed=$1 .*failed=0" "$work/play.log" || die "expected $1 changes: $(cat "$work/play.log")"
}

play 4 'allowed_action=s3:GetObject intern_state=present'
play 0 'allowed_action=s3:GetObject intern_state=present'
play 2 'allowed_action=s3:* intern_state=disabled'
play 0 'allowed_action=s3:* intern_state=disabled'
