#!/usr/bin/env bash
# Runs a command of s3d for a cluster that scripts/start.sh has started.
#   scripts/s3d.sh CLUSTER COMMAND...     e.g. scripts/s3d.sh 3node status
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

[[ $# -ge 2 && $1 != -* ]] || {
  sed -n '3s/^# *//p' "${BASH_SOURCE[0]}" >&2
  exit 2
}
use_cluster "$1"
shift
[[ -e ${S3D_PROGRAM:-$ROOT/artifacts/s3d/current/s3d.dll} && -e $DIR/ca.pem ]] || die "the cluster $CLUSTER was never started; run: scripts/start.sh -w $CLUSTER"
s3d "$@" --config "$CONFIG" --tls-ca "$DIR/ca.pem"
