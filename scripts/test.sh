#!/usr/bin/env bash
# Builds and runs the tests. The last line is "N passed, N failed[, N skipped]", and the exit code is 0 only if none failed.
#   scripts/test.sh [WORD...]           the quick tests, of the projects whose name contains a word: Shards Http
#   scripts/test.sh --ci [WORD...]      the gate: also the analyzers, lint.sh, the planted bugs and the scenarios
#   scripts/test.sh --full [WORD...]    all but the long tests; needs root. Without words, whole-store.sh follows.
#   scripts/test.sh --long [WORD...]    the long tests whose name contains a word; prints a table
# The quick tests need no download, and the gate no root. Both have fixed seeds, and wait for anything until it counts as a hang.
# The other two draw a seed and print it; TEST_SEED names one. Except in the quick tests, a skipped test is a failure.
# Each project prints its failures when it ends. The cluster tests come last; only the gate lets the simulation go on beside them.
# TEST_JOBS (default 2): test projects at the same time, beside the simulation.
# With --full and --long the cluster tests run the native executable. S3D_PROGRAM names another executable, or an s3d.dll.
# They also build older releases, and fail without their commits. UPGRADE_FROM and UPGRADE_FROM_LEVEL_4 name programs instead.
# TEST_PART=2/8 runs the second of eight parts of the long tests.
# TEST_CONFIGURATION: default Release.
# TEST_ANALYZERS=true runs the analyzers as well, which makes the build half as long again.
# Two runs may be started at once, also in one clone. They keep their results apart, and take turns building and testing: the
# tests have deadlines, and two runs beside each other take no less time than one after the other.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/results.sh
source "$ROOT/scripts/results.sh"
# shellcheck source=scripts/old-state.sh
source "$ROOT/scripts/old-state.sh"
# shellcheck source=scripts/progress.sh
source "$ROOT/scripts/progress.sh"
# shellcheck source=scripts/tiers.sh
source "$ROOT/scripts/tiers.sh"

MODE=quick
CHOSEN_TIERS=(Quick)
JOBS=${TEST_JOBS:-2}
PART=${TEST_PART:-1/1}
CONFIGURATION=${TEST_CONFIGURATION:-Release}
ANALYZERS=${TEST_ANALYZERS:-false}
# The compiler cannot run the few style rules of .editorconfig without the editor's hints, which take a fifth of the build's time.
STYLE_RULES=false
# Ends a test that blocks without any deadline.
HANG_LIMIT=10m
# The simulation and the native compiler share what the other tests leave. The simulation has less to do, so it ends first.
COMPUTE_NICE=10
PROGRESS_SECONDS=10
case ${1:-} in
  --ci) MODE=gate CHOSEN_TIERS=(Quick Gate) ANALYZERS=${TEST_ANALYZERS:-true} PROGRESS_SECONDS=60 && shift ;;
  --full) MODE=full CHOSEN_TIERS=(Quick Gate Full) ANALYZERS=${TEST_ANALYZERS:-true} STYLE_RULES=true PROGRESS_SECONDS=120 && shift ;;
  --long) MODE=long CHOSEN_TIERS=(Long) HANG_LIMIT=70m PROGRESS_SECONDS=120 && shift ;;
esac
if [[ " $*" == *" -"* ]]; then
  sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
WORDS=$(printf '%s\n' "$@")
[[ $MODE == quick ]] || export CLIENT_RETRY=1
# Variables that were exported for another run must not change the gate's seeds, sizes or program, or let it write expected results.
[[ $MODE != gate ]] || unset TEST_SEED TEST_HANG_SECONDS S3D_PROGRAM PREDASTORE_{EXPLORE,FLIPS,SPEED_GOALS} FOREIGN_SEEDS \
  "${!PREDA_@}" "${!CHAOS_@}" "${!WRITE_@}" "${!GOLDEN_@}" "${!PREDASTORE_FUZZ_@}"
case $MODE in
  quick | gate) export TEST_HANG_SECONDS=${TEST_HANG_SECONDS:-180} ;;
  full) export PREDA_FULL=1 CHAOS_ROUNDS=${CHAOS_ROUNDS:-5} && use_fresh_seed ;;
  long) export CHAOS_LONG=1 CONSOLE_SHOTS=${CONSOLE_SHOTS:-$ROOT/artifacts/console} && use_fresh_seed ;;
esac

# What each phase of the gate may take on two idle cores, in seconds. An excess fails no run, because a busy machine is no fault
# of the change. Never raise one: a new scenario that does not fit replaces an old one, which moves to the full tier.
BUDGETS=
[[ $MODE != gate ]] \
  || BUDGETS='lint and downloads=270,build with analyzers=270,quick tests=210,scenarios=270,all=900'

# Test processes live for seconds: the compiler that works for long-lived ones would take a third of the cores. (The threshold is hexadecimal.)
export DOTNET_TieredPGO=${DOTNET_TieredPGO:-0} DOTNET_TC_CallCountThreshold=${DOTNET_TC_CallCountThreshold:-100}
# The runtime maps all code twice so that no page is both writable and executable. That costs a short process an eighth of its time.
export DOTNET_EnableWriteXorExecute=${DOTNET_EnableWriteXorExecute:-0}
RESULTS=$ROOT/artifacts/test-results/$(date +%Y%m%d-%H%M%S)-$$
# The names of the chosen long tests.
LONG_TESTS=$RESULTS/long-tests
PHASES=$RESULTS/phases

# Gives way from here on: tests of another run may be waiting for real clocks. $1 is the nice value (default 19).
yield_cores() {
  # The bash of macOS does not know its subshells' ids.
  [[ -z ${BASHPID:-} ]] || renice -n "${1:-19}" -p "$BASHPID" > /dev/null 2>&1 || true
}

# One build of the named test projects, and of what they use.
build_projects() {
  local project stale=() started=$SECONDS phase=build log=$RESULTS/build.log
  # A build without the analyzers does not stand for one with them.
  local stamps=$ROOT/artifacts/built-$CONFIGURATION-analyzers-$ANALYZERS-style-$STYLE_RULES
  for project in "$@"; do
    if sources_newer_than "$stamps/${project##*/}" || [[ $ROOT/.editorconfig -nt $stamps/${project##*/} ]]; then
      stale+=("${project##*/}")
    fi
  done
  ((${#stale[@]} > 0)) || return 0
  echo "building ($CONFIGURATION): $(short_names "${stale[@]}")"
  yield_cores
  : > "$RESULTS/stamp"
  write_solution_filter "${stale[@]}" > "$RESULTS/tests.slnf"
  [[ $ANALYZERS != true ]] || phase+=" with analyzers"
  if ! timed "$phase" compile build "$RESULTS/tests.slnf" -c "$CONFIGURATION" -v minimal \
    -p:RunAnalyzers="$ANALYZERS" -p:EnforceCodeStyleInBuild="$STYLE_RULES" > "$log" 2>&1; then
    grep -E 'error|warn' "$log" | sort -u | head -n 40 >&2
    return 1
  fi
  mkdir -p "$stamps"
  for project in "${stale[@]}"; do
    cp -p "$RESULTS/stamp" "$stamps/$project"
  done
  echo "built in $((SECONDS - started)) s"
}

write_solution_filter() {
  local name projects=()
  for name in "$@"; do
    projects+=("\"tests/$name/$name.csproj\"")
  done
  printf '{"solution": {"path": "../../../Predastore.sln", "projects": [%s]}}\n' "$(IFS=, && echo "${projects[*]}")"
}

# Downloads and lint need no build, so they run beside it.
prepare() {
  local history=()
  case $MODE:${chosen[*]} in
    gate:*Cluster.Tests*) get_clients minio minio-mc ;;
    full:*Cluster.Tests* | full:*Host.Tests*) get_clients ;;
    long:*) get_clients && get_clients garage vault ;;
  esac
  [[ $MODE != full ]] || history=(--history)
  if [[ $MODE != long ]] && ! "$ROOT/scripts/lint.sh" ${history[@]+"${history[@]}"} 2>&1 | tee "$RESULTS/lint.log"; then
    failure_row lint scripts/lint.sh < "$RESULTS/lint.log" > "$RESULTS/lint.rows"
  fi
}

# Ends at once, and not after an hour, if the machine lacks what no script can download. Chosen tests may not need it.
check_long() {
  [[ $PART =~ ^[1-9][0-9]*/[1-9][0-9]*$ && ${PART%/*} -le ${PART#*/} ]] || die "TEST_PART is '$PART'; write it like 2/8"
  [[ -z $WORDS ]] || return 0
  has_msquic || die "the tests of QUIC need libmsquic. Install it from Microsoft's package feed, or set LD_LIBRARY_PATH."
  PATH=$PATH:/usr/lib/rabbitmq/bin command -v rabbitmq-server > /dev/null \
    || die "the tests of AMQP need RabbitMQ. Install the package rabbitmq-server, or put it on the PATH."
}

choose_long() {
  long_tests "$CONFIGURATION" "${chosen[@]}" > "$LONG_TESTS.all" || die "dotnet could not list the tests"
  grep -F -e "$WORDS" "$LONG_TESTS.all" | awk -v part="${PART%/*}" -v parts="${PART#*/}" 'NR % parts == part % parts' \
    > "$LONG_TESTS" || true
  [[ -s $LONG_TESTS ]] || die "no long test has '$*' in its name"
  if VAULT_PROGRAM=$(command -v "${VAULT_PROGRAM:-vault}"); then export VAULT_PROGRAM; else unset VAULT_PROGRAM; fi
}

run_project() {
  local project=$1 name phase filter settings=() code=0
  name=$(basename "$project")
  phase="$(short_names "$name") tests"
  filter=$(tier_filter "$name" "${CHOSEN_TIERS[@]}")
  if [[ $MODE == long ]]; then
    filter=$(sed -n "s/^$name\./FullyQualifiedName=&/p" "$LONG_TESTS" | paste -sd '|' -)
    [[ -n $filter ]] || return 0
  fi
  local log=$RESULTS/$name.log output=$RESULTS/$name.running rows=$RESULTS/$name.rows started=$SECONDS
  # It counts no time but its own, on all cores; the tests beside it have deadlines.
  if [[ $name == *Simulation.Tests ]]; then
    if [[ $MODE == full ]]; then yield_cores "$COMPUTE_NICE"; else yield_cores; fi
    # On a busy machine it may get no core until the other projects have ended.
    local HANG_LIMIT=30m
  fi
  # Most nodes that are not compiled ahead of time end before a second compilation pays.
  [[ $name != *Cluster.Tests || $MODE == long ]] || local -x DOTNET_TC_CallCountThreshold=4000
  case $MODE:$name in
    # Its slow classes wait for timeouts three quarters of their time, and xunit runs only one class per core.
    full:*Actors.Tests) (($(nproc) > 2)) || settings=(-- xUnit.MaxParallelThreads=3) ;;
    # With more clusters than cores, the product's own timeouts would decide.
    gate:*Cluster.Tests) phase=scenarios settings=(-- xUnit.MaxParallelThreads=2) ;;
  esac
  echo "The script ended while the tests ran; see $output" | failure_row "$name" "$name did not end" > "$rows"
  # --no-build: a build during the other script's run would replace assemblies it has loaded.
  timed "$phase" \
    dotnet test "$project" -c "$CONFIGURATION" --no-build --results-directory "$RESULTS/$name" --logger "trx;LogFileName=$name.trx" \
    --logger 'console;verbosity=normal' --filter "$filter" --blame-hang-timeout "$HANG_LIMIT" --blame-hang-dump-type none \
    ${settings[@]+"${settings[@]}"} > "$output" 2>&1 < /dev/null 9>&- || code=$?
  grep -av '^ *Passed ' "$output" > "$log" || true
  rm "$output"
  project_rows "$name" "$RESULTS/$name/$name.trx" "$log" "$code" | judge > "$rows.new"
  mv "$rows.new" "$rows"
  echo "$(count_rows < "$rows") ($((SECONDS - started)) s) $name"
  grep -sho 'Seeds of [^<&]*' "$RESULTS/$name/$name.trx" | sort -u || true
  print_failures < "$rows"
}

judge() {
  case $MODE in
    quick) cat ;;
    long) judge_skips '' ;;
    *) judge_skips "$(allowed_skip)" ;;
  esac
}

# Begins to build the release of commit $2, and names its program in the variable $1, unless that is set. $3 is for use_old_state.
# If the build fails, so do the tests that need it.
build_release() {
  [[ -z ${!1:-} ]] || return 0
  if ! has_commit "$2"; then
    echo "This clone lacks the commit $2. Run 'git fetch --unshallow', or name its s3d in $1." \
      | failure_row upgrade "the release ${2:0:7} is missing" > "$RESULTS/$1.rows"
    return 0
  fi
  name_old_state "$2" "${3:-}"
  export "$1=$OLD_PROGRAM"
  (yield_cores && timed "build of the release ${2:0:7}" use_old_state "$2" "${3:-}") >> "$RESULTS/releases.log" 2>&1 &
}

# These have sources of their own, so they can use the time in which the build of the tests leaves a core idle.
build_releases() {
  case $MODE in
    full) build_release UPGRADE_FROM "$LAST_RELEASE" quick ;;
    long)
      build_release UPGRADE_FROM "$LAST_RELEASE"
      build_release UPGRADE_FROM_LEVEL_4 "$LEVEL_4_RELEASE"
      ;;
  esac
}

# Builds the programs of these sources that the cluster tests run.
build_programs() {
  # Akka.NET does not promise to work with Native AOT, so the cluster tests run the program that the packages ship.
  [[ $CONFIGURATION != Release || -n ${S3D_PROGRAM:-} ]] || build_program native "$ROOT/scripts/native.sh"
  if [[ $MODE == long ]]; then
    build_program planted \
      with_lock "$ROOT/artifacts/build.lock" compile build "$ROOT/Predastore.Host" -c Release -v quiet -p:PlantedBugs=true
  fi
}

name_programs() {
  [[ ! -e $RESULTS/native.log || -e $RESULTS/native.rows ]] || export S3D_PROGRAM=${NATIVE_DIR:-$ROOT/artifacts/native}/s3d
  [[ ! -e $RESULTS/planted.log ]] || export S3D_PLANTED_PROGRAM=$ROOT/Predastore.Host/bin/PlantedRelease/net11.0/s3d.dll
}

# Runs the command after $1. If it fails, that is a failure of the run.
build_program() {
  local log=$RESULTS/$1.log rows=$RESULTS/$1.rows
  timed "$1 build" "${@:2}" > "$log" 2>&1 && return
  tail -n 20 "$log" | failure_row "$1" "the $1 build failed" | tee "$rows" | print_failures
}

finish() {
  local rows log counts missing
  if ! grep -qsE '^(passed|failed)' "$RESULTS"/*.rows; then
    echo "The arguments match no test that runs here." | failure_row test.sh "no test ran" > "$RESULTS/none.rows"
  fi
  for rows in "$RESULTS"/Predastore*.Tests.rows; do
    log=${rows%.rows}.log
    grep -qs '^failed' "$rows" || continue
    echo "--- $(basename "$log" .log) (all of it in $log)"
    grep -vE '^\[xUnit|^ *Skipped ' "$log" | grep -E -A 25 '^ *Failed |Unhandled|aborted' | head -n 200 || true
  done
  if [[ $MODE == long ]]; then
    missing=$(cat "$RESULTS"/*.rows | missing_tests "$LONG_TESTS")
    [[ -z $missing ]] || echo "$missing" > "$RESULTS/missing.rows"
    cat "$RESULTS"/*.rows | print_table
  else
    cat "$RESULTS"/*.rows | print_slowest
  fi
  case $MODE in
    quick) echo "These were the quick tests. .ci/run adds the rest of the gate, and .ci/run --full the slow tests." ;;
    full | long) echo "TEST_SEED=$TEST_SEED runs these seeds again. Add a seed that has failed to tests/failed-seeds.txt." ;;
  esac
  print_phases "$BUDGETS" < "$PHASES"
  cat "$RESULTS"/*.rows | print_failures
  counts=$(cat "$RESULTS"/*.rows | count_rows)
  echo "${counts%, 0 skipped}"
  [[ $counts == *" 0 failed"* ]]
}

require_dotnet
mkdir -p "$RESULTS"
: > "$PHASES"
# .ci/run says how long it has installed packages. All times count from its start.
if [[ -n ${TEST_PACKAGES_SECONDS:-} ]]; then
  SECONDS=$TEST_PACKAGES_SECONDS
  phase_row packages 0 >> "$PHASES"
fi
[[ $MODE != long ]] || check_long

alone=() together=() beside=()
for project in "$ROOT"/tests/*.Tests; do
  name=$(basename "$project")
  [[ $MODE == long ]] || grep -qF -e "$WORDS" <<< "$name" || continue
  case $MODE:$name in
    # The quick tier has one cluster test, which needs no machine of its own.
    quick:*Cluster.Tests) together+=("$project") ;;
    *Cluster.Tests) alone+=("$project") ;;
    *Simulation.Tests) beside+=("$project") ;;
    *) together+=("$project") ;;
  esac
done

chosen=(${together[@]+"${together[@]}"} ${beside[@]+"${beside[@]}"} ${alone[@]+"${alone[@]}"})
((${#chosen[@]} > 0)) || die "no test project has '$*' in its name; there are: $(short_names "$ROOT"/tests/*.Tests)"
# No test uses the benchmarks, but they must keep compiling.
[[ $MODE == quick || $MODE == long || $# != 0 ]] || chosen+=("$ROOT/tests/Predastore.Benchmarks")

start_progress "$RESULTS" "$PROGRESS_SECONDS"
trap stop_progress EXIT
((${#alone[@]} == 0)) || build_releases
if [[ $MODE != quick ]]; then
  timed "lint and downloads" prepare &
  preparing=$!
fi
if ! (with_lock "$ROOT/artifacts/build.lock" build_projects "${chosen[@]}"); then
  stop_progress
  wait
  print_phases "$BUDGETS" < "$PHASES"
  echo "the build failed"
  echo "0 passed, 1 failed"
  exit 1
fi
[[ -z ${preparing:-} ]] || wait "$preparing" \
  || echo "See the output above." | failure_row lint "lint or the downloads broke off" > "$RESULTS/prepare.rows"
[[ $MODE != long ]] || choose_long "$@"

run_together() {
  local project
  for project in ${together[@]+"${together[@]}"}; do
    while (($(jobs -rp | wc -l) >= JOBS)); do
      wait -n 2> /dev/null || sleep 0.2
    done
    run_project "$project" &
  done
  wait
}

# These take only the time in which the other tests wait.
start_beside() {
  local project
  for project in ${beside[@]+"${beside[@]}"}; do
    run_project "$project" &
  done
}

# Runs all but the cluster tests, and builds the programs that those need.
run_with_builds() {
  ((${#alone[@]} == 0)) || (yield_cores "$COMPUTE_NICE" && build_programs) 9>&- &
  (
    start_beside
    (run_together)
    wait
  )
  if [[ $MODE != long ]] && ((${#alone[@]} > 0 && ${#together[@]} + ${#beside[@]} > 0)); then
    echo "--- after $SECONDS s, all but the cluster tests: $(cat "$RESULTS"/*.rows | count_rows)"
  fi
  # The older releases, too.
  wait
  cat "$RESULTS/releases.log" 2> /dev/null || true
  name_programs
}

run_whole_store() {
  local log=$RESULTS/whole-store.log rows=$RESULTS/whole-store.rows code=0
  [[ ! -e $RESULTS/native.rows ]] || return 0
  WHOLE_STORE_TESTS=$ROOT/tests/Predastore.Cluster.Tests/bin/$CONFIGURATION/net11.0/Predastore.Cluster.Tests.dll \
    WHOLE_STORE_RESULTS=$RESULTS/whole-store timed "whole-store test" \
    timeout 45m "$ROOT/scripts/whole-store.sh" --failed --minutes 5 --shrink-minutes 3 --seed "$TEST_SEED" \
    > "$log" 2>&1 9>&- || code=$?
  cat "$log"
  whole_store_rows "$code" "$log" > "$rows"
}

run_all() {
  local project started=$SECONDS
  if [[ $MODE == gate ]]; then
    start_beside
    timed "quick tests" run_together
  else
    run_with_builds
  fi
  for project in ${alone[@]+"${alone[@]}"}; do
    run_project "$project"
  done
  wait
  [[ $MODE != full || -n $WORDS ]] || run_whole_store
  stop_progress
  echo "tested in $((SECONDS - started)) s"
}

with_lock "${TMPDIR:-/tmp}/predastore-tests-$(id -u).lock" run_all
finish
