# shellcheck shell=bash
# Functions that the scripts share. Source this file; do not run it.
# All files of a development cluster are in $PREDA_DIR/<cluster>: certs/, ca.pem, master.key, pids/, logs/, node-N/.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
PREDA_DIR=${PREDA_DIR:-/tmp/predastore}
# shellcheck disable=SC2034 # used by the scripts that source this
MARKER=.predastore-cluster
# clients.sh downloads the programs that tests and checks need into this folder.
CLIENTS=${PREDASTORE_CLIENTS:-${HOME:-}/.cache/predastore/clients}
PATH=$PATH:$CLIENTS/bin
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
# Servers that outlive a build would hold its lock.
export MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false DOTNET_CLI_USE_MSBUILD_SERVER=0

die() {
  echo "$(basename "$0"): $*" >&2
  exit 1
}

# Sets CLUSTER, CONFIG and DIR for the cluster named $1. With "new" as $2 it creates PREDA_DIR if that is missing.
use_cluster() {
  CLUSTER=${1:?}
  # The name becomes a folder that clean.sh removes, so it has neither slashes nor dots.
  [[ $CLUSTER =~ ^[A-Za-z0-9_-]+$ ]] || die "'$CLUSTER' is not a valid cluster name; use one of: $(cluster_names)"
  CONFIG=${PREDA_CONFIG_DIR:-$ROOT/config}/$CLUSTER.toml
  resolve_preda_dir
  # A cluster that start.sh created can be stopped and deleted after its cluster file is gone.
  [[ -f $CONFIG || (${2:-} != new && -f ${PREDA_DIR%/}/$CLUSTER/$MARKER) ]] || die "config/$CLUSTER.toml does not exist; use one of: $(cluster_names)"
  if [[ ${2:-} == new ]]; then
    mkdir -p "$PREDA_DIR"
    resolve_preda_dir
  fi
  DIR=${PREDA_DIR%/}/$CLUSTER
}

# Makes PREDA_DIR a real path: a running node is recognised by the folder in its command line, so the spelling must always be the same.
resolve_preda_dir() {
  [[ $PREDA_DIR == /* ]] || die "PREDA_DIR must be an absolute path, but it is '$PREDA_DIR'"
  [[ ! -d $PREDA_DIR ]] || PREDA_DIR=$(cd "$PREDA_DIR" && pwd -P)
  [[ $PREDA_DIR != / ]] || die "PREDA_DIR must not be the root of the file system"
}

# The names of all clusters that start.sh created in PREDA_DIR and clean.sh has not removed.
existing_clusters() {
  local marker
  resolve_preda_dir
  for marker in "${PREDA_DIR%/}"/*/"$MARKER"; do
    [[ -f $marker ]] || continue
    basename "$(dirname "$marker")"
  done
}

# Runs the script that sources this once for each existing cluster. Goes on after a failure and fails at the end.
for_each_cluster() {
  local names name code=0
  names=$(existing_clusters) || exit
  [[ -n $names ]] || echo "there are no clusters in $PREDA_DIR"
  for name in $names; do
    echo "cluster $name:"
    "$0" "$name" || code=1
  done
  return "$code"
}

cluster_names() {
  local file
  for file in "$ROOT"/config/*.toml; do
    printf '%s ' "$(basename "$file" .toml)"
  done
}

add_loopback_alias() {
  # On Linux all of 127.0.0.0/8 is loopback; macOS has 127.0.0.1 alone.
  [[ $(uname) == Darwin ]] || return 0
  ifconfig lo0 | grep -q "inet $1 " || sudo ifconfig lo0 alias "$1" up
}

# Gives the tests random inputs that they have not had before, unless TEST_SEED names some.
use_fresh_seed() {
  export TEST_SEED=${TEST_SEED:-$((RANDOM * 30000 + RANDOM))}
  [[ $TEST_SEED =~ ^[0-9]{1,9}$ ]] || die "TEST_SEED is '$TEST_SEED'; set it to a number of at most nine digits, or unset it"
  echo "TEST_SEED=$TEST_SEED"
}

require_dotnet() {
  command -v dotnet > /dev/null || die "dotnet is not on the PATH; install the .NET 11 SDK"
}

# The command line of a process, words separated by spaces; nothing if there is no such process or it is a zombie.
command_of() {
  if [[ -d /proc/self ]]; then
    # The process may end at any moment, so errors are silenced before the file is opened.
    tr '\0' ' ' 2> /dev/null < "/proc/$1/cmdline" || true
  else
    ps -ww -o args= -p "$1" 2> /dev/null
  fi
  return 0
}

# The process of node $1 as its pid file says, if it runs and is that node: a pid is reused after a reboot or a crash.
running_pid() {
  local pid words
  pid=$(cat "$DIR/pids/node-$1.pid" 2> /dev/null) || return 1
  [[ $pid =~ ^[0-9]+$ ]] || return 1
  words=$(command_of "$pid")
  [[ $words == *" --config "*" --node $1 --base-path $DIR "* ]] || return 1
  echo "$pid"
}

# Node numbers that have a pid file.
nodes_with_pid_file() {
  local file
  for file in "$DIR"/pids/node-*.pid; do
    [[ -e $file ]] || continue
    file=${file##*/node-}
    echo "${file%.pid}"
  done | sort -n
}

# Runs the rest of the arguments while holding the lock file $1; without flock (macOS) it just runs them.
with_lock() {
  local file=$1
  shift
  mkdir -p "$(dirname "$file")"
  if command -v flock > /dev/null; then
    # Children that outlive the script must not inherit the lock: they close descriptor 9.
    {
      flock -w 1200 9 || die "another script has held the lock $file for 20 minutes; end that script, then try again"
      "$@"
    } 9> "$file"
  else
    "$@"
  fi
}

# Runs clients.sh, one run at a time.
get_clients() {
  with_lock "$CLIENTS/download.lock" "$ROOT/scripts/clients.sh" "$@"
}

# True if a file that a build reads or copies is newer than the file $1, or one was removed: then its folder is newer. Folders of
# projects, whose names have a dot, are newer after every first build.
sources_newer_than() {
  [[ -e $1 ]] || return 0
  [[ -n $(find "$ROOT" -mindepth 1 \( -name bin -o -name obj -o -name artifacts -o -name '.*' -o -name __pycache__ \
    -o -name scripts -o -name config -o -name deploy -o -name docs -o -name '*.md' \) -prune -o \( -type f -o -type d ! -name '*.*' \) -newer "$1" -print 2> /dev/null | head -n 1) ]]
}

# Runs a command that builds, unless its product exists and no source has changed since. The caller must have "set -e" in force,
# or the command must return its failure.
#   build_if_stale PRODUCT STAMP COMMAND...
build_if_stale() {
  local product=$1 stamp=$2 code
  shift 2
  [[ ! -e $product ]] || sources_newer_than "$stamp" || return 0
  mkdir -p "$(dirname "$stamp")"
  # The stamp is as old as the start of the build, so files that were edited meanwhile are built next time.
  : > "$stamp.new"
  "$@"
  code=$?
  ((code == 0)) && mv "$stamp.new" "$stamp"
}

# True if a process runs from the build in folder $1.
runs_from() {
  local pid
  for pid in "$PREDA_DIR"/*/pids/*.pid; do
    [[ -e $pid ]] && [[ $(command_of "$(cat "$pid")") == *" $1/s3d.dll "* ]] && return 0
  done
  return 1
}

BUILDS_KEPT=3
# Flags of dotnet publish that compile a program ahead of time.
PRECOMPILED=(--use-current-runtime --self-contained false -p:PublishReadyToRun=true -p:RunAnalyzers=false)

# Runs a command of dotnet that builds, with one compiler process for all projects, which has a name of its own and ends with the build.
compile() {
  local name=predastore-${BASHPID:-$$} code=0 pid words
  # The compiler lives for a minute, and with the runtime's defaults it spends much of that in slow, instrumented code. So optimize
  # its hot methods early and once, add no threads that compete with that, and collect garbage rarely. (The numbers are hexadecimal.)
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=100 DOTNET_TC_CallCountingDelayMs=0 DOTNET_EnableWriteXorExecute=0 \
    DOTNET_HillClimbing_Disable=1 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_GCgen0size=8000000 DOTNET_gcConcurrent=0 \
    UseSharedCompilation=true SharedCompilationId=$name dotnet "$@" 9>&- || code=$?
  while read -r pid words; do
    if [[ $words == *VBCSCompiler*"$name" ]]; then kill "$pid" 2> /dev/null || true; fi
  done < <(ps -axww -o pid=,args= 2> /dev/null)
  rm -f "${TMPDIR:-/tmp}/$name"
  return "$code"
}

# Publishes s3d in Release below artifacts/ unless the newest build is newer than the sources. Every build has a folder of its own:
# running nodes load assemblies from theirs until they end.
publish_s3d() {
  build_if_stale "$ROOT/artifacts/s3d/current/s3d.dll" "$ROOT/artifacts/s3d/stamp" publish_new_s3d
}

publish_new_s3d() {
  local builds=$ROOT/artifacts/s3d new log
  require_dotnet
  new=$builds/$(date +%Y%m%d-%H%M%S)-$$
  log=$builds/build.log
  echo "building s3d (Release)"
  if ! compile publish "$ROOT/Predastore.Host" -c Release -o "$new" -v quiet > "$log" 2>&1; then
    grep -E 'error|warn' "$log" | sort -u | head -n 20 >&2
    die "the build failed; its whole output is in $log"
  fi
  ln -sfn "$new" "$builds/current"
  find "$builds" -mindepth 1 -maxdepth 1 -type d | sort -r | tail -n +$((BUILDS_KEPT + 1)) | while read -r old; do
    runs_from "$old" || rm -rf "$old"
  done
}

# Lets the cluster tests and scripts run the native executable, unless S3D_PROGRAM already names a program.
precompile_s3d() {
  [[ -n ${S3D_PROGRAM:-} ]] || S3D_PROGRAM=$("$ROOT/scripts/native.sh" 9>&-) || return
  export S3D_PROGRAM
}

# Runs s3d of S3D_PROGRAM, or else of the newest build.
s3d() {
  local program=("${S3D_PROGRAM:-$ROOT/artifacts/s3d/current/s3d.dll}")
  [[ ${program[0]} != *.dll ]] || program=(dotnet "${program[0]}")
  "${program[@]}" "$@" 9>&-
}

# Builds a test project and runs those of its tests whose full name contains FILTER; what they print goes to the terminal.
#   run_specs PROJECT FILTER [VERBOSITY]
run_specs() {
  local project=$ROOT/tests/$1
  require_dotnet
  compile build "$project" -c Release -v quiet
  dotnet test "$project" -c Release --no-build --filter "FullyQualifiedName~$2" --logger "console;verbosity=${3:-detailed}"
}
