#!/usr/bin/env bash
# Runs ceph/s3-tests against a fresh cluster of three nodes (config/s3-tests.toml). Fails if a test of tests/s3-conformance/passing.txt no
# longer passes.
#   scripts/s3-conformance.sh [-s] [-u] [-k EXPRESSION] CHECKOUT
# CHECKOUT is your checkout of github.com/ceph/s3-tests. The script does not change it. Install its requirements.txt for $PYTHON (python3) first.
# -s uses HTTPS with the cluster's CA instead of plain HTTP. -u writes the list again. -k runs only a part, with the syntax of pytest.
# JOBS (default 2) is the number of tests at a time. SUITE_SECONDS (default 7200) limits the run. The cluster and the reports go to PREDA_DIR.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

PYTHON=${PYTHON:-python3}
JOBS=${JOBS:-2}
SUITE_SECONDS=${SUITE_SECONDS:-7200}
HOST=127.11.13.1
SUITE=(s3tests/functional/test_s3.py s3tests/functional/test_iam.py s3tests/functional/test_sts.py)
HEADERS=s3tests/functional/test_headers.py
# These run at the end, when no other does. The first ones look at all buckets of an account. The last one fails right after its neighbour in the
# suite, whose clean-up leaves a user behind: as on AWS, a user who is still in a group cannot be deleted.
ALONE='test_list_buckets|test_buckets_|test_account_managed_group_policy_allow'
# These make users of the same names, and take rights from the user that all other tests need. So they run one by one, after the others.
USERS='test_iam|test_sts|deny_self'
# Tests that need three storage classes. With these, the suite makes nine of every test of copies, so only these tests get them.
CLASSES='_transition'
# Of one test for every two classes, these are left out.
OTHER_CLASSES='_IA-|GLACIER-|-STANDARD_IA]'
# Buckets in us-east-1 have no location, as on Amazon S3. So this test gets a second cluster, in another region.
LOCATED='test_bucket_get_location'
OTHER_REGION=eu-central-1
# Of the headers only what holds for every signature version: the others are made for version 2.
HEADERS_MARK=auth_common

usage() {
  echo "usage: scripts/s3-conformance.sh [-s] [-u] [-k EXPRESSION] CHECKOUT" >&2
  exit 2
}

secure=False port=8000 compare=() only=()
while getopts suk: flag; do
  case $flag in
    s) secure=True port=8443 ;;
    u) compare+=(--update) ;;
    k)
      only=(-k "$OPTARG")
      compare+=(--partial)
      ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[[ $# == 1 ]] || usage
checkout=$(cd "$1" && pwd -P) || die "the folder $1 does not exist"
[[ -f $checkout/${SUITE[0]} ]] || die "$checkout is not a checkout of ceph/s3-tests"
[[ $JOBS =~ ^[1-9]$ ]] || die "JOBS must be 1 to 9"
"$PYTHON" -c 'import pytest, boto3' 2> /dev/null \
  || die "$PYTHON cannot import pytest and boto3: install $checkout/requirements.txt, or set PYTHON to a Python that has them"
use_cluster s3-tests

out=${PREDA_DIR%/}/s3-tests-run
rm -rf "$out"
mkdir -p "$out"
tidy() {
  "$ROOT/scripts/stop.sh" "$CLUSTER" > /dev/null || true
  "$ROOT/scripts/clean.sh" "$CLUSTER" > /dev/null || true
}
trap tidy EXIT
# The suite gives policies to a user whose name is the canonical id of [s3 alt].
alt=56789abcdef0123456789abcdef0123456789abcdef0123456789abcdef01234
printf nopqrstuvwxyzabcdefghijklmnabcdefghijklm > "$out/alt-secret"
admin() {
  s3d admin "$@" --config "$CONFIG" --tls-ca "$DIR/ca.pem" > "$out/admin.log" 2>&1 || {
    cat "$out/admin.log" >&2
    die "s3d admin $1 $2 failed"
  }
}
start_fresh() {
  tidy
  "$ROOT/scripts/start.sh" -w "$CLUSTER" > "$out/start.log" 2>&1 || {
    cat "$out/start.log" >&2
    die "the cluster did not start"
  }
  # The suite expects public ACLs to work, which a new store ignores.
  admin public-access set --acls honour
  admin user add --account 222222222222 --name "$alt" --policy AmazonS3FullAccess
  admin encryption-key add --account 222222222222 --name testkey-1
  admin encryption-key add --account 222222222222 --name testkey-2
  admin key add --account 222222222222 --user "$alt" --id NOPQRSTUVWXYZABCDEFG --secret-file "$out/alt-secret"
}
start_fresh
sed -e "s/@HOST@/$HOST/; s/@PORT@/$port/; s/@SECURE@/$secure/" "$ROOT/tests/s3-conformance/s3tests.conf.in" > "$out/s3tests.conf"
sed '/^kms_keyid2/a storage_classes = STANDARD_IA, GLACIER' "$out/s3tests.conf" > "$out/classes.conf"
export S3TEST_CONF=$out/s3tests.conf AWS_CA_BUNDLE=$DIR/ca.pem AWS_DEFAULT_REGION=us-east-1 PYTHONDONTWRITEBYTECODE=1
export AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
cd "$checkout"

collect() {
  "$PYTHON" -m pytest -p no:cacheprovider --collect-only -q "$@" 2> /dev/null | grep -F '::' || true
}
{
  for file in "${SUITE[@]}"; do
    collect "$file" ${only[@]+"${only[@]}"}
  done | { grep -v "$CLASSES" || true; }
  S3TEST_CONF=$out/classes.conf collect "${SUITE[0]}" ${only[@]+"${only[@]}"} | { grep "$CLASSES" || true; } | { grep -vE "$OTHER_CLASSES" || true; }
  collect -m "$HEADERS_MARK" "$HEADERS" ${only[@]+"${only[@]}"}
} > "$out/names"
[[ -s $out/names ]] || die "pytest found no tests"
echo "$(wc -l < "$out/names") tests against $([[ $secure == True ]] && echo https || echo http)://$HOST:$port, $JOBS at a time"

# Runs the names of standard input. pytest's own exit code says only that something failed: what counts is the list.
run() {
  local names
  mapfile -t names
  ((${#names[@]})) || return 0
  timeout "$SUITE_SECONDS" "$PYTHON" -m pytest -p no:cacheprovider -q --junitxml="$out/report-$1.xml" -o junit_logging=no "${names[@]}" \
    > "$out/run-$1.log" 2>&1 || true
}
# These mostly wait.
{ grep "$CLASSES" "$out/names" || true; } | S3TEST_CONF=$out/classes.conf run classes &
for ((job = 0; job < JOBS; job++)); do
  { grep -vE "$ALONE|$USERS|$CLASSES|$LOCATED" "$out/names" || true; } | awk -v jobs="$JOBS" -v job="$job" 'NR % jobs == job' | run "$job" &
done
wait
{ grep -E "$USERS" "$out/names" | grep -vE "$ALONE" || true; } | run users
{ grep -E "$ALONE" "$out/names" || true; } | run alone
if grep -q "$LOCATED" "$out/names"; then
  sed "s/^region = .*/region = \"$OTHER_REGION\"/" "$CONFIG" > "$out/$CLUSTER.toml"
  sed "/^\[s3 main\]/a api_name = $OTHER_REGION" "$out/s3tests.conf" > "$out/located.conf"
  PREDA_CONFIG_DIR=$out CONFIG=$out/$CLUSTER.toml start_fresh
  grep "$LOCATED" "$out/names" | S3TEST_CONF=$out/located.conf AWS_DEFAULT_REGION=$OTHER_REGION run located
fi
ls "$out"/report-*.xml > /dev/null 2>&1 || {
  tail -n 20 "$out"/run-*.log >&2
  die "the suite did not run"
}
"$PYTHON" "$ROOT/tests/s3-conformance/compare.py" "$ROOT/tests/s3-conformance/passing.txt" "$out"/report-*.xml ${compare[@]+"${compare[@]}"}
