#!/usr/bin/env bash
# Builds and runs all tests. The last line is "N passed, N failed[, N skipped]", and the exit code is 0 only if all passed.
#   scripts/test.sh [PROJECT-PATTERN...]     e.g. scripts/test.sh Shards Http
# TEST_JOBS (default 2): test projects at the same time; the cluster tests always run alone. TEST_CONFIGURATION: default Release.
# TEST_ANALYZERS=true runs the analyzers as well, which makes the build half as long again. dotnet build and continuous integration run them.
# Two runs may be started at once, also in one clone. They keep their results apart, and take turns building and testing: the tests have
# deadlines, and two runs beside each other take no less time than one after the other.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/results.sh
source "$ROOT/scripts/results.sh"

JOBS=${TEST_JOBS:-2}
CONFIGURATION=${TEST_CONFIGURATION:-Release}
ANALYZERS=${TEST_ANALYZERS:-false}
HANG_LIMIT=10m

# Test processes live for seconds: the compiler that works for long-lived ones would take a third of the cores. (The threshold is hexadecimal.)
export DOTNET_TieredPGO=${DOTNET_TieredPGO:-0} DOTNET_TC_CallCountThreshold=${DOTNET_TC_CallCountThreshold:-100}
RESULTS=$ROOT/artifacts/test-results/$(date +%Y%m%d-%H%M%S)-$$

# Gives way from here on: tests of another run may be waiting for real clocks.
yield_cores() {
  # The bash of macOS does not know its subshells' ids.
  [[ -z ${BASHPID:-} ]] || renice -n 19 -p "$BASHPID" > /dev/null 2>&1 || true
}

build_all() {
  # A build without the analyzers does not stand for one with them.
  local stamp=$ROOT/artifacts/tests-$CONFIGURATION-analyzers-$ANALYZERS.stamp log=$RESULTS/build.log
  if ! sources_newer_than "$stamp" && [[ ! $ROOT/.editorconfig -nt $stamp ]]; then
    return 0
  fi
  echo "building ($CONFIGURATION)"
  yield_cores
  : > "$RESULTS/stamp"
  if ! compile build "$ROOT/Predastore.sln" -c "$CONFIGURATION" -v quiet -p:RunAnalyzers="$ANALYZERS" > "$log" 2>&1; then
    grep -E 'error|warn' "$log" | sort -u | head -n 40 >&2
    return 1
  fi
  mv "$RESULTS/stamp" "$stamp"
}

run_project() {
  local project=$1 name
  name=$(basename "$project")
  local log=$RESULTS/$name.log started=$SECONDS
  # It counts no time but its own, on all cores; the tests beside it have deadlines.
  [[ $name != *Simulation.Tests ]] || yield_cores
  echo "The script ended while the tests ran; see $log" | failure_row "$name" "$name did not end" > "$RESULTS/$name.rows"
  # --no-build: a build during the other script's run would replace assemblies it has loaded.
  dotnet test "$project" -c "$CONFIGURATION" --no-build --results-directory "$RESULTS/$name" --logger "trx;LogFileName=$name.trx" \
    --blame-hang-timeout "$HANG_LIMIT" --blame-hang-dump-type none > "$log" 2>&1 < /dev/null 9>&- || true
  project_rows "$name" "$RESULTS/$name/$name.trx" "$log" > "$RESULTS/$name.rows"
  echo "$(count_rows < "$RESULTS/$name.rows") ($((SECONDS - started)) s) $name"
}

finish() {
  local rows log counts
  if ! grep -qsE '^(passed|failed)' "$RESULTS"/*.rows; then
    echo "The arguments match no test that runs here." | failure_row test.sh "no test ran" > "$RESULTS/none.rows"
  fi
  for rows in "$RESULTS"/Predastore*.rows; do
    log=${rows%.rows}.log
    grep -qs '^failed' "$rows" || continue
    echo "--- $(basename "$log" .log) (all of it in $log)"
    grep -vE '^\[xUnit|^ *Skipped ' "$log" | grep -E -A 25 '^ *Failed |Unhandled|aborted' | head -n 200 || true
  done
  cat "$RESULTS"/*.rows | print_failures
  counts=$(cat "$RESULTS"/*.rows | count_rows)
  echo "${counts%, 0 skipped}"
  [[ $counts == *" 0 failed"* ]]
}

require_dotnet
mkdir -p "$RESULTS"
if ! (with_lock "$ROOT/artifacts/build.lock" build_all); then
  echo "the build failed"
  echo "0 passed, 1 failed"
  exit 1
fi

alone=() together=()
for project in "$ROOT"/tests/*.Tests; do
  name=$(basename "$project")
  wanted=$(($# == 0))
  for pattern in "$@"; do
    [[ $name == *"$pattern"* ]] && wanted=1
  done
  ((wanted)) || continue
  case $name in
    *Cluster.Tests) alone+=("$project") ;;
    # It takes longest, and would run on alone at the end.
    *Simulation.Tests) together=("$project" ${together[@]+"${together[@]}"}) ;;
    *) together+=("$project") ;;
  esac
done

run_all() {
  local project
  for project in ${together[@]+"${together[@]}"}; do
    while (($(jobs -rp | wc -l) >= JOBS)); do
      wait -n 2> /dev/null || sleep 0.2
    done
    run_project "$project" &
  done
  wait
  if ((${#alone[@]} > 0)); then
    "$ROOT/scripts/clients.sh"
    # These tests start hundreds of processes, and each would compile the same code.
    if [[ $CONFIGURATION == Release && -z ${S3D_PROGRAM:-} ]]; then
      precompile_s3d > "$RESULTS/precompile.txt" 2>&1 || echo "s3d was not compiled ahead of time, so the cluster tests take longer; see $RESULTS/precompile.txt"
    fi
  fi
  for project in ${alone[@]+"${alone[@]}"}; do
    run_project "$project"
  done
}

with_lock "${TMPDIR:-/tmp}/predastore-tests-$(id -u).lock" run_all
finish
