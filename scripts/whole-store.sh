#!/usr/bin/env bash
# Drives real servers with random operations and faults, and compares them with a model. It exits with 0 only if everything held.
#   scripts/whole-store.sh                           new seeds for 5 minutes
#   scripts/whole-store.sh --minutes N [--seed S]    the seeds S, S+1, ... for N minutes
#   scripts/whole-store.sh --seed S [--steps 3,7,8]  one seed, or only some of its steps
#   --shrink-minutes N   how long failures are then replayed and reduced to the steps that they need (default 10; one seed: 0)
#   --failed             with --minutes: first the seeds of tests/failed-seeds.txt
#   --jobs N             seeds at the same time (default 3)
# It tests S3D_PROGRAM, or else builds the native executable. UPGRADE_FROM names the older program (default: the last release),
# WHOLE_STORE_TESTS the built assembly of the cluster tests, and WHOLE_STORE_RESULTS the directory for requests and logs.
# It needs root, loop and tun devices, a C compiler, iproute2, nftables, e2fsprogs, xfsprogs and btrfs-progs.
# clients.sh downloads MinIO.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/old-state.sh
source "$ROOT/scripts/old-state.sh"

minutes='' seed='' steps='' shrink='' jobs=3 failed=''
while (($# > 0)); do
  pattern='^[0-9]{1,9}$'
  case $1 in
    --failed) failed=1 && shift && continue ;;
    --minutes) minutes=${2:-} ;;
    --seed) seed=${2:-} ;;
    --steps) steps=${2:-} pattern='^[0-9]{1,4}(,[0-9]{1,4})*$' ;;
    --shrink-minutes) shrink=${2:-} ;;
    --jobs) jobs=${2:-} pattern='^[1-9][0-9]?$' ;;
    *) sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2 && exit 2 ;;
  esac
  [[ ${2:-} =~ $pattern ]] || die "'${2:-}' is no value for $1; see $0 --help"
  shift 2
done
[[ -z $steps || (-n $seed && -z $minutes) ]] || die "--steps belongs to one seed: give --seed, and no --minutes"
[[ -n $minutes || -n $seed ]] || minutes=5
[[ -z $failed || -n $minutes ]] || die "--failed does not go with one seed: give --minutes"

PATH=$PATH:/usr/sbin:/sbin
for need in cc ip nft nsenter mkfs.ext4 mkfs.xfs mkfs.btrfs; do
  command -v "$need" > /dev/null || die "the whole-store test needs $need; see $0 --help"
done
unshare --net --mount true || die "the whole-store test needs root, to make namespaces and mount drives"

require_dotnet
get_clients minio minio-2023
project=$ROOT/tests/Predastore.Cluster.Tests
assembly=${WHOLE_STORE_TESTS:-$project/bin/Release/net11.0/Predastore.Cluster.Tests.dll}
[[ -n ${WHOLE_STORE_TESTS:-} ]] \
  || with_lock "$ROOT/artifacts/build.lock" compile build "$project" -c Release -v quiet -p:RunAnalyzers=false
precompile_s3d
S3D_PROGRAM=$(realpath -e "$S3D_PROGRAM") || die "S3D_PROGRAM names no file"
if [[ -z ${UPGRADE_FROM:-} ]]; then
  has_commit "$LAST_RELEASE" || die "this clone lacks the last release; run 'git fetch --unshallow', or set UPGRADE_FROM"
  use_old_state "$LAST_RELEASE" quick
  export UPGRADE_FROM=$OLD_PROGRAM
fi

export WHOLE_STORE_SEED=${seed:-$((RANDOM * 30000 + RANDOM))} WHOLE_STORE_MINUTES=$minutes WHOLE_STORE_STEPS=$steps
export WHOLE_STORE_FAILED=$failed WHOLE_STORE_JOBS=$jobs WHOLE_STORE_SHRINK_MINUTES=${shrink:-${minutes:+10}}
export WHOLE_STORE_RESULTS=${WHOLE_STORE_RESULTS:-$ROOT/artifacts/whole-store/$(date +%Y%m%d-%H%M%S)-$$}
mkdir -p "$WHOLE_STORE_RESULTS"
echo "whole-store test of $S3D_PROGRAM from seed $WHOLE_STORE_SEED; results in $WHOLE_STORE_RESULTS"
# shellcheck disable=SC2016 # the inner shell expands it
exec unshare --net --mount sh -ec 'ip link set lo up; exec dotnet "$0"' "$assembly"
