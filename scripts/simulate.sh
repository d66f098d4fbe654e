#!/usr/bin/env bash
# Runs simulations from many seeds, and names each seed that fails. -s runs and shrinks one.
# -r: Raft groups. -c: whole clusters. -l: two clusters that replicate. -o: operator actions. -w: rewind.
# -m: the reconciler. -g: the times to recover. By default, all run.
#   scripts/simulate.sh [KIND] [FROM TO]           seeds FROM to TO (default 1 10000)
#   scripts/simulate.sh [-l] -s SEED               one seed; PREDA_BUG, PREDA_TROUBLES and PREDA_UNTIL change the run
#   scripts/simulate.sh [-l] --planted [FROM TO]   count the seeds (default 1 200) that find each planted bug
#   scripts/simulate.sh --crash [WORKLOADS]        cut the power at every I/O step of this many workloads (default 200)
#   scripts/simulate.sh --flips [COUNT]            flip this many bits, in every kind of file (default 1000000)
# SIMULATE_SECONDS (a day): no new seed starts after this time. PREDA_THREADS (2): threads. Every hundredth seed runs twice.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

SIMULATION=$ROOT/tests/Predastore.Simulation.Tests
SHARDS=$ROOT/tests/Predastore.Shards.Tests
export PREDA_SECONDS=${SIMULATE_SECONDS:-86400}

run() {
  local project=$1 filter=$2
  dotnet test "$project" -c Release --no-build --filter "FullyQualifiedName~$filter" --logger 'console;verbosity=detailed' |
    { grep -vE '^(Test run for|VSTest|Starting test|A total of|\[xUnit)' || true; }
}

require_dotnet
what=all
one=ClusterSimulationSpecs.Cluster_should
planted=PlantedBugSpecs
if [[ ${1:-} == -l ]]; then
  what=links
  one=ReplicationSimulationSpecs.Two_clusters_should
  planted=PlantedBugSpecs.Planted_bug_of_links
  shift
fi
case ${1:-} in
  -r) what=raft; shift ;;
  -c) what=cluster; shift ;;
  -o) what=recovery; shift ;;
  -w) what=rewind; shift ;;
  -m) what=members; shift ;;
  -g) what=goals; shift ;;
  -s) what=one; shift ;;
  --planted) what=planted; shift ;;
  --crash) what=crash; shift ;;
  --flips) what=flips; shift ;;
  -*) sed -n '2,10p' "${BASH_SOURCE[0]}" | cut -c3-; exit 2 ;;
esac

compile build "$SIMULATION" -c Release -v quiet -nologo
case $what in
  one) PREDA_SEED=${1:?a seed} run "$SIMULATION" "$one" ;;
  planted) PREDA_SEEDS=${1:-1}-${2:-200} PREDA_HUNT=1 run "$SIMULATION" "$planted" ;;
  crash)
    compile build "$SHARDS" -c Release -v quiet -nologo
    PREDA_WORKLOADS=${1:-200} run "$SHARDS" Every_crash_point
    ;;
  flips) PREDA_FLIPS=${1:-1000000} run "$SIMULATION" BitFlipSpecs ;;
  *)
    export PREDA_SEEDS=${1:-1}-${2:-10000}
    code=0
    if [[ $what == all || $what == raft ]]; then run "$SIMULATION" RaftSimulationSpecs.Group_should || code=1; fi
    if [[ $what == all || $what == cluster ]]; then run "$SIMULATION" ClusterSimulationSpecs.Cluster_should || code=1; fi
    if [[ $what == all || $what == links ]]; then run "$SIMULATION" ReplicationSimulationSpecs.Two_clusters_should || code=1; fi
    if [[ $what == all || $what == recovery ]]; then run "$SIMULATION" RecoverySimulationSpecs.Store_should || code=1; fi
    if [[ $what == all || $what == rewind ]]; then run "$SIMULATION" RewindSimulationSpecs.History_should || code=1; fi
    if [[ $what == all || $what == members ]]; then run "$SIMULATION" ReconcilerSimulationSpecs.Reconciler_should || code=1; fi
    if [[ $what == all || $what == goals ]]; then run "$SIMULATION" RecoveryGoalSpecs || code=1; fi
    exit "$code"
    ;;
esac
