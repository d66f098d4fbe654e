#!/usr/bin/env bash
# Starts the nodes of a development cluster that are not running, on loopback. Builds the program first if its sources have changed.
#   scripts/start.sh [-w] CLUSTER    CLUSTER is 3node, 5node or 7node
# -w waits until every node is ready, then prints endpoint, CA file, keys, metrics and commands to try. READY_SECONDS (default 60) limits the wait.
# Clusters are stored in PREDA_DIR (default /tmp/predastore). S3D_ARGS is added to the command line of every node.
# S3D_PROGRAM names an s3d executable or an s3d.dll to run instead, and then nothing is built.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

READY_SECONDS=${READY_SECONDS:-60}

usage() {
  echo "usage: scripts/start.sh [-w] CLUSTER    CLUSTER is one of: $(cluster_names)" >&2
  exit 2
}

prepare() {
  mkdir -p "$DIR/pids" "$DIR/logs"
  : > "$DIR/$MARKER"
  local fresh=1 node
  for node in "$DIR"/node-*; do
    [[ -d $node ]] && fresh=0
  done
  if [[ ! -f $DIR/master.key ]]; then
    [[ $fresh == 1 ]] || die "$DIR/master.key is missing, but $DIR holds data that only this key can open; put the key back, or delete the data with scripts/clean.sh $CLUSTER"
    s3d keygen --out "$DIR/master.key" > /dev/null
  fi
  local certificates
  certificates=$(s3d certs --config "$CONFIG" --out "$DIR/certs")
  # Only those that were replaced or do not fit: their lines say why.
  grep -F '(' <<< "$certificates" || true
  cp -f "$DIR/certs/ca.pem" "$DIR/ca.pem"
}

start_node() {
  local node=$1 host=$2 pid
  local detach=(nohup)
  command -v setsid > /dev/null && detach=(setsid nohup)
  if pid=$(running_pid "$node"); then
    echo "node $node is already running (pid $pid)"
    return
  fi
  add_loopback_alias "$host"
  # shellcheck disable=SC2086 # S3D_ARGS is a list of words
  "${detach[@]}" "${PROGRAM[@]}" --config "$CONFIG" --node "$node" --base-path "$DIR" --tls-ca "$DIR/ca.pem" \
    --tls-cert "$DIR/certs/node-$node.pem" --tls-key "$DIR/certs/node-$node-key.pem" \
    --encryption-key-file "$DIR/master.key" ${S3D_ARGS:-} >> "$DIR/logs/node-$node.log" 2>&1 < /dev/null 9>&- &
  pid=$!
  echo "$pid" > "$DIR/pids/node-$node.pid.new"
  mv "$DIR/pids/node-$node.pid.new" "$DIR/pids/node-$node.pid"
  echo "node $node started (pid $pid), log $DIR/logs/node-$node.log"
}

start_all() {
  choose_program
  prepare
  local node host
  while read -r node host <&3; do
    start_node "$node" "$host"
  done 3< <(s3d check --config "$CONFIG" --list-nodes)
}

# Sets PROGRAM to the words that run s3d. They have the real folder, because the next build moves the link "current".
choose_program() {
  local file=${S3D_PROGRAM:-$ROOT/artifacts/s3d/current/s3d.dll}
  [[ -n ${S3D_PROGRAM:-} ]] || publish_s3d_locked
  [[ -f $file && (-x $file || $file == *.dll) ]] || die "$file is neither an executable nor an s3d.dll; correct S3D_PROGRAM"
  PROGRAM=("$(cd "$(dirname "$file")" && pwd -P)/${file##*/}")
  [[ $file == *.dll ]] || return 0
  require_dotnet
  PROGRAM=(dotnet "${PROGRAM[@]}")
}

publish_s3d_locked() {
  # Two clusters share one build, so it has a lock of its own.
  (with_lock "$ROOT/artifacts/build.lock" publish_s3d)
}

show_log() {
  echo "--- last lines of $DIR/logs/node-$1.log" >&2
  tail -n 15 "$DIR/logs/node-$1.log" >&2 || true
}

wait_ready() {
  local deadline=$((SECONDS + READY_SECONDS)) answer node
  while :; do
    if answer=$(s3d wait --config "$CONFIG" --tls-ca "$DIR/ca.pem" --timeout 2 --guide "$DIR" 2>&1); then
      printf '%s\n' "$answer"
      return
    fi
    for node in $(nodes_with_pid_file); do
      running_pid "$node" > /dev/null && continue
      show_log "$node"
      die "node $node has ended; see its log above"
    done
    if ((SECONDS >= deadline)); then
      for node in $(nodes_with_pid_file); do
        show_log "$node"
      done
      die "the cluster is not ready after $READY_SECONDS s: ${answer#s3d: }"
    fi
  done
}

WAIT=0
while getopts w flag; do
  case $flag in
    w) WAIT=1 ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[[ $# == 1 ]] || usage
use_cluster "$1" new
with_lock "$DIR/.lock" start_all
[[ $WAIT == 0 ]] || wait_ready
