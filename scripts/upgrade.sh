#!/usr/bin/env bash
# Moves loaded clusters from an older state of this repository to today's, node by node, and fails if anything acknowledged was lost or a
# request failed that the retries of an ordinary client do not cover.
#   scripts/upgrade.sh [COMMIT] [PLANS] [FIRST-SEED]     default: efac825, the oldest released state; 20 plans from seed 1 on
# A plan is drawn from its seed: the order of the nodes, which are stopped in order and which are killed, and in every second plan which go back
# to the old program on the way. A seed repeats its plan. The old state is built below ~/.cache/predastore and kept for the next run.
# Figures go to the terminal and are added to $CHAOS_REPORT (default artifacts/upgrade.txt). CHAOS_NODES=5 takes five nodes and RS(3,2).
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/old-state.sh
source "$ROOT/scripts/old-state.sh"

usage() {
  sed -n '4s/^# *//p' "${BASH_SOURCE[0]}" >&2
  exit 2
}

old=${1:-efac825}
export UPGRADE_PLANS=${2:-20} UPGRADE_SEED=${3:-1}
[[ $# -le 3 && $old != -* && $UPGRADE_PLANS =~ ^[1-9][0-9]*$ && $UPGRADE_SEED =~ ^[0-9]+$ ]] || usage
require_dotnet
use_old_state "$old"
precompile_s3d
export UPGRADE_FROM=$OLD_PROGRAM CHAOS_LONG=1
export CHAOS_REPORT=${CHAOS_REPORT:-$ROOT/artifacts/upgrade.txt} CHAOS_ORPHAN_SECONDS=${CHAOS_ORPHAN_SECONDS:-300}
run_specs Predastore.Cluster.Tests Upgrades.UpgradeSpecs normal
