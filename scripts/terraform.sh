#!/usr/bin/env bash
# Runs Terraform's AWS provider against a fresh cluster of three nodes: apply, empty plan, change, empty plan, destroy.
#   scripts/terraform.sh PLUGINS
# PLUGINS is a folder with HOST/hashicorp/aws in it, as `tofu providers mirror` makes one. TOFU is the program
# (default tofu). The provider needs host names, so it runs in a mount namespace with a hosts file of its own. That needs Linux.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

TOFU=${TOFU:-tofu}
NET=127.11.14
DOMAIN=s3.test
ACCOUNT=123456789012

[[ $# == 1 ]] || die "usage: scripts/terraform.sh PLUGINS"
plugins=$(cd "$1" && pwd -P) || die "the folder $1 does not exist"
provider=$(cd "$plugins" && compgen -G '*/hashicorp/aws' | head -n 1) || die "$plugins has no folder HOST/hashicorp/aws"
command -v "$TOFU" > /dev/null || die "$TOFU is not installed; put it on the PATH, or name it in TOFU"
unshare --map-root-user --mount true || die "this user cannot make a mount namespace; run the script as root"

work=$(mktemp -d)
export PREDA_CONFIG_DIR=$work
sed "s/127\.11\.12\./$NET./; /^\[s3\]/a domains = [\"$DOMAIN\"]" "$ROOT/config/3node.toml" > "$work/terraform.toml"
use_cluster terraform new
far=
tidy() {
  [[ -z $far ]] || { kill "$far" && wait "$far"; } || true
  "$ROOT/scripts/stop.sh" "$CLUSTER" > /dev/null || true
  "$ROOT/scripts/clean.sh" "$CLUSTER" > /dev/null || true
  rm -rf "$work"
}
trap tidy EXIT
"$ROOT/scripts/start.sh" -w "$CLUSTER" > /dev/null
# A notification needs a target. Nobody reads its events, so it is a closed port of the first node.
s3d admin events set --name hook --kind webhook --address "http://$NET.1:9/" --skip-test --config "$CONFIG" --tls-ca "$DIR/ca.pem"

# Replication rules need a store that takes the copies.
FAR=(env MINIO_ROOT_USER=far-user MINIO_ROOT_PASSWORD=far-password "S3D_BUCKETS=copies,copies-cold")
[[ ${S3D_PROGRAM:-.dll} != *.dll ]] || FAR+=(dotnet)
FAR+=("${S3D_PROGRAM:-$ROOT/artifacts/s3d/current/s3d.dll}")
"${FAR[@]}" server "$work/far" --address "$NET.9:9000" > "$work/far.log" 2>&1 9>&- &
far=$!
end=$((SECONDS + 60))
until grep -qs 'To try it' "$work/far.log"; do
  ((SECONDS < end)) || die "the second store did not start: $(tail -n 5 "$work/far.log")"
  sleep 0.2
done
"${FAR[@]}" admin remote accept --name terraform --bucket 'copies*' --deletes --endpoint "http://$NET.9:9000" > "$work/accepted"
sed -n 's/^Secret: //p' "$work/accepted" > "$work/secret"
s3d admin remote set --name dr --address "http://$NET.9:9000" --plain-http --allow "$ACCOUNT:copies*" --deletes \
  --key-id "$(sed -n 's/.* --key-id \([^ ]*\) .*/\1/p' "$work/accepted")" --secret-file "$work/secret" \
  --config "$CONFIG" --tls-ca "$DIR/ca.pem"

sed "s|\"hashicorp/aws\"|\"$provider\"|" "$ROOT/tests/terraform/main.tf" > "$work/main.tf"
echo "$NET.1 $DOMAIN" {"$ACCOUNT",site,logs,vault}".$DOMAIN" > "$work/hosts"
echo "hosts: files" > "$work/nsswitch.conf"
AWS_ACCESS_KEY_ID=$(sed -n 's/^access_key_id = "\(.*\)"/\1/p' "$CONFIG")
AWS_SECRET_ACCESS_KEY=$(sed -n 's/^secret_access_key = "\(.*\)"/\1/p' "$CONFIG")
export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_CA_BUNDLE=$DIR/ca.pem TF_VAR_endpoint=https://$DOMAIN:8443 NO_PROXY='*'
export AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null CHECKPOINT_DISABLE=1
export AWS_MAX_ATTEMPTS=3 TF_INPUT=0 TF_IN_AUTOMATION=1

run() {
  echo "== $*"
  # shellcheck disable=SC2016 # the inner shell expands them
  timeout 900 unshare --map-root-user --mount bash -ec \
    'mount --bind "$0/hosts" /etc/hosts; mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf; cd "$0"; exec "$@"' \
    "$work" "$TOFU" "$@" -no-color > "$work/log" 2>&1 || {
    tail -n 100 "$work/log" >&2
    die "$TOFU $* failed"
  }
  grep -E '^(Apply complete|Destroy complete|No changes)' "$work/log" || true
}
run init -plugin-dir="$plugins"
for round in 1 2; do
  run apply -auto-approve -var round=$round
  run plan -detailed-exitcode -var round=$round
done
run destroy -auto-approve -var round=2
