#!/usr/bin/env bash
# Measures fresh clusters beside a reference in the same run, prints a table, and writes it to artifacts/bench.json.
#   scripts/bench.sh CLUSTER [--quick]         a cluster (3node, 5node or 7node) beside a bare web server and the raw disk
#   scripts/bench.sh against COMMIT [--quick]  three nodes beside the bare server and three nodes of an older commit
#   scripts/bench.sh minio [CLUSTER] [--quick] a cluster (default 3node) beside the MinIO of the PATH, with and without SSE-S3
#   scripts/bench.sh loads [CLUSTER] [--quick] the same with warp's default mix, and with 4 KiB range reads during uploads
#   scripts/bench.sh server                    one server with 12 disks and 64 clients beside MinIO, and listings
#   scripts/bench.sh reads                     GETs of 8 MiB beside MinIO: healthy, with plain reads, and with a node dead
#   scripts/bench.sh copies                    objects of 64 KiB and 1 MiB as shards and as copies
#   scripts/bench.sh compression [CLUSTER]     CPU time with and without compression, of a cluster (default 3node) or of "server"
#   scripts/bench.sh links                     QUIC beside TLS on BENCH_LINKS="0/0 10/0 0/1" (round trip ms/loss %); needs root
#   scripts/bench.sh ceph [--quick]            three nodes beside the Ceph gateway that runs at CEPH_URL; docs/internals/testing.md says what it needs
#   scripts/bench.sh other URL PID,PID...      another store on this machine beside the bare server; set its key and region in AWS_*
#   scripts/bench.sh features                  what metrics with the access log cost, and what 10,000 users with a bucket policy cost
#   scripts/bench.sh rewind                    what the rewind history costs; fails if a goal is missed
#   scripts/bench.sh goals [WORD]              times of failovers, restarts, restores and more; fails if a goal is missed
#   scripts/bench.sh lag [COMMIT]              replication lag of HEAD beside 0.3.0 or COMMIT; fails above 1.2 times; needs root
#   scripts/bench.sh memory                    a node's memory under large transfers, slow readers and idle connections
#   scripts/bench.sh disk                      raw writes with fsync
#   scripts/bench.sh scale [--share P] [N...]  the limits of scale of docs/reference/performance.md, or some of them, at a part of their size; fails if one is missed
#   scripts/bench.sh real OBJECTS [TEST]       Hundred: three nodes with so many objects against a hundredth; Backup: restore one; Sixteen: 16 nodes
#   scripts/bench.sh apply                     the stages of the metadata applier beside the one thread of 0.5.0; fails if a goal is missed
#   scripts/bench.sh policies                  decisions of the policy engine; fails if one costs over 10 us
# BENCH_DIR (default $PREDA_DIR/bench) is a folder on the disk to measure. BENCH_CELLS is a regular expression that chooses cells.
# BENCH_SECONDS and BENCH_ROUNDS are the time and the number of rounds of each cell.
# BENCH_WARM is the time of each step of the warm-up, in seconds.
# S3D_PROGRAM names an s3d executable or an s3d.dll to measure, so that no package is built. BENCH_BASELINE names a second one,
# which CLUSTER, minio, loads and server measure beside it.
# PREDASTORE_BENCHMARKS names a Predastore.Benchmarks.dll that is already built.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/old-state.sh
source "$ROOT/scripts/old-state.sh"
# shellcheck source=scripts/minio.sh
source "$ROOT/scripts/minio.sh"

BENCHMARKS=${PREDASTORE_BENCHMARKS:-$ROOT/tests/Predastore.Benchmarks/bin/Release/net11.0/Predastore.Benchmarks.dll}
S3D=${S3D_PROGRAM:-$ROOT/artifacts/s3d-packaged/s3d}
cells=. seconds=3 rounds=3 warm=30 idle=20 pids=() args=() net=20

usage() {
  sed -n 's/^#   //p' "${BASH_SOURCE[0]}" >&2
  exit 2
}

build_benchmark() {
  local log=$ROOT/artifacts/bench-build.log
  [[ -z ${PREDASTORE_BENCHMARKS:-} ]] || return 0
  compile build "$ROOT/tests/Predastore.Benchmarks" -c Release -v quiet > "$log" 2>&1 || {
    grep -E 'error|warn' "$log" | sort -u | head -n 20 >&2
    die "the build failed; all of it is in $log"
  }
}

# Users run the program of the packages, so measure that one.
unpack_program() {
  local folder=${S3D%/*} tarball
  [[ -z ${S3D_PROGRAM:-} ]] || return 0
  sources_newer_than "$folder.stamp" || return 0
  echo "building the package; this takes a few minutes" >&2
  : > "$folder.stamp.new"
  tarball=$("$ROOT/scripts/package.sh" tarball "$WORK") || die "the package could not be built; see above"
  rm -rf "$folder"
  mkdir "$folder"
  tar -xf "$tarball" -C "$folder" --strip-components 1 && mv "$folder.stamp.new" "$folder.stamp"
}

# Replaces the shell with program $1, so that the pid of a background job is that of the node.
exec_program() {
  [[ $1 != *.dll ]] || exec dotnet "$@"
  exec "$(cd "$(dirname "$1")" && pwd -P)/${1##*/}" "${@:2}"
}

s3d() {
  (exec_program "$S3D" "$@")
}

tidy() {
  ((${#pids[@]} == 0)) || kill "${pids[@]}" 2> /dev/null || true
  wait
  rm -rf "$WORK"
}

# Makes the folder $dir with the files of cluster $2, on addresses that no other cluster has. Older programs know neither console nor metrics.
prepare() {
  [[ -f $ROOT/config/$2.toml ]] || die "config/$2.toml does not exist; use one of: $(cluster_names)"
  with_lock "$ROOT/artifacts/build.lock" unpack_program
  dir=$WORK/$((++net))
  mkdir -p "$dir"
  sed -e "${EDIT:-}" -e "s/127\.11\.12\./127.11.$net./; s/^port = 999/port = ${net}99/; /^console_port/d; /^\[metrics\]/,/^$/d" "$ROOT/config/$2.toml" > "$dir/cluster.toml"
  s3d keygen --out "$dir/master.key" > /dev/null
  s3d certs --config "$dir/cluster.toml" --out "$dir" > /dev/null
  cat "$dir/ca.pem" >> "$WORK/ca.pem"
  echo "starting $1" >&2
}

start_bare() {
  prepare bare 3node
  add_loopback_alias "127.11.$net.1"
  dotnet "$BENCHMARKS" bare "127.11.$net.1:8443" "$dir/node-1.pem" "$dir/node-1-key.pem" "$dir/files" &
  pids+=($!)
  args+=(--folder "$WORK" --server "bare=https://127.11.$net.1:8443@$!")
  local deadline=$((SECONDS + 60))
  until (: < "/dev/tcp/127.11.$net.1/8443") 2> /dev/null; do
    ((SECONDS < deadline)) || die "the bare server does not listen after 60 s"
    sleep 0.1
  done
}

# start_cluster NAME CLUSTER [FLAG...]; HOST in a flag stands for the address of each node, and PROGRAM names another s3d.
# EDIT is a script of sed for the cluster file.
start_cluster() {
  local name=$1 node host urls='' own=''
  prepare "$1" "$2"
  shift 2
  while read -r node host; do
    add_loopback_alias "$host"
    exec_program "${PROGRAM:-$S3D}" --config "$dir/cluster.toml" --node "$node" --base-path "$dir" \
      --tls-ca "$dir/ca.pem" --tls-cert "$dir/node-$node.pem" \
      --tls-key "$dir/node-$node-key.pem" --encryption-key-file "$dir/master.key" "${@/HOST/$host}" > "$dir/node-$node.log" 2>&1 < /dev/null &
    pids+=($!)
    urls+=,https://$host:8443 own+=,$!
  done < <(s3d check --config "$dir/cluster.toml" --list-nodes)
  s3d wait --config "$dir/cluster.toml" --tls-ca "$dir/ca.pem" --timeout 120 > /dev/null || {
    tail -n 15 "$dir"/node-*.log >&2
    die "the cluster did not start; see its logs above"
  }
  args+=(--server "$name=${urls#,}@${own#,}")
  use_development_key
}

start_with_baseline() {
  [[ -z ${BENCH_BASELINE:-} ]] || PROGRAM=$BENCH_BASELINE start_cluster baseline "$1"
  start_cluster predastore "$1"
}

use_development_key() {
  export AWS_DEFAULT_REGION=ap-southeast-2 AWS_ACCESS_KEY_ID=AKIAIOSFODNN7EXAMPLE AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY
}

# start_server NAME PORT PROGRAM: one process with 12 disks and plain HTTP.
start_server() {
  echo "starting $1" >&2
  mkdir -p "$WORK/$1"
  S3D_ROOT_USER=$AWS_ACCESS_KEY_ID S3D_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY S3D_REGION=$AWS_DEFAULT_REGION \
    exec_program "$3" server "$WORK/$1"/disk-{1..12} --address "127.0.0.1:$2" --console-address off \
    > "$WORK/$1/log" 2>&1 < /dev/null &
  pids+=($!)
  args+=(--server "$1=http://127.0.0.1:$2@$!")
  wait_for_health "$WORK/$1" "http://127.0.0.1:$2"
}

# add_minio NAME PORT [START_FUNCTION]. The load generator turns on SSE-S3 for the name minio-sealed.
add_minio() {
  command -v minio > /dev/null || die "minio is not on the PATH. Install it, for example the package minio-server of conda-forge."
  with_lock "$ROOT/artifacts/build.lock" unpack_program
  echo "starting $1" >&2
  use_development_key
  "${3:-start_minio}" "$WORK/$1" "$2"
  pids+=("${MINIO_PIDS[@]}")
  wait_for_health "$WORK/$1" "${MINIO_URLS[@]}"
  [[ ${MINIO_URLS[0]} != https:* ]] || cat "$WORK/$1/certs/public.crt" >> "$WORK/ca.pem"
  args+=(--server "$1=$(IFS=, && echo "${MINIO_URLS[*]}@${MINIO_PIDS[*]}")")
}

[[ ${1:-} != minio ]] || cells='(put|get)-(4k-16|64k|1m-16|8m-6$)|list' rounds=5
[[ ${1:-} != loads ]] || cells='mixed-10m|block' seconds=10 idle=0
if [[ $# -gt 1 && ${!#} == --quick ]]; then
  [[ $1 == minio || $1 == loads ]] || cells='(put|get)-(4k-16|1m-16|64m)'
  rounds=3 seconds=1 warm=6 idle=5
  set -- "${@:1:$#-1}"
fi
case ${1:-}/$# in
  compression/2 | goals/2 | lag/2 | against/2 | minio/2 | loads/2 | other/3 | scale/* | real/2 | real/3) ;;
  against/* | other/* | real/* | -*) usage ;;
  */1) ;;
  *) usage ;;
esac
for program in "${S3D_PROGRAM:-}" "${BENCH_BASELINE:-}"; do
  [[ -z $program || (-f $program && (-x $program || $program == *.dll)) ]] ||
    die "$program is neither an executable nor an s3d.dll; correct S3D_PROGRAM or BENCH_BASELINE"
done
[[ -z ${BENCH_BASELINE:-} || $1 == minio || $1 == loads || $1 == server || $1 == links || -f $ROOT/config/$1.toml ]] ||
  die "'$1' measures no baseline; unset BENCH_BASELINE, or use minio, loads, server, links or the name of a cluster"
require_dotnet
export PREDASTORE_SPEED_GOALS=1
if [[ $1 == goals ]]; then
  precompile_s3d
  log=$ROOT/artifacts/bench-goals.log
  for project in Http Cluster; do
    CHAOS_LONG=1 run_specs "Predastore.$project.Tests" "${2:-Specs}&Speed=Goal" || echo "FAILED: $project"
  done | tee "$log"
  ! grep -q '^FAILED: ' "$log" || exit 1
  grep -q '^ *Passed ' "$log" || die "no benchmark with '${2:-}' in its name has run"
  exit
fi
if [[ $1 == lag ]]; then
  # Each version is compiled as its packages are.
  precompile_s3d
  use_old_state "${2:-8fa66ff}"
  CHAOS_LONG=1 LAG_BASELINE=$OLD_PROGRAM run_specs Predastore.Cluster.Tests ReplicationSpeedSpecs.Lag_
  exit
fi
if [[ $1 == rewind ]]; then
  precompile_s3d
  PREDASTORE_REWIND_COST=1 run_specs Predastore.Cluster.Tests RewindCostSpecs
  exit
fi
if [[ $1 == memory ]]; then
  precompile_s3d
  export MEMORY_MEBIBYTES=${MEMORY_MEBIBYTES:-1024} SLOW_READERS=${SLOW_READERS:-1000} IDLE_CONNECTIONS=${IDLE_CONNECTIONS:-10000}
  # The classes would share one cluster, and one load would hide the memory of the next.
  status=0
  for class in MemorySpecs SlowReaderSpecs IdleConnectionSpecs; do
    run_specs Predastore.Cluster.Tests ".$class" || status=1
  done
  exit "$status"
fi
if [[ $1 == real ]]; then
  [[ $2 =~ ^[1-9][0-9]{3,8}$ ]] || usage
  # A node of the packages is compiled ahead of time too, and the times of starts are compared.
  precompile_s3d
  (with_lock "$ROOT/artifacts/build.lock" build_benchmark)
  PREDASTORE_BENCHMARKS=$BENCHMARKS PREDASTORE_SCALE_OBJECTS=$2 run_specs Predastore.Cluster.Tests "ManyObjectsSpecs.${3:-}"
  exit
fi
BENCH_DIR=${BENCH_DIR:-${PREDA_DIR%/}/bench}
mkdir -p "$BENCH_DIR"
WORK=$(mktemp -d "$(cd "$BENCH_DIR" && pwd -P)/run-XXXXXX")
trap tidy EXIT
(with_lock "$ROOT/artifacts/build.lock" build_benchmark)

case $1 in
  scale)
    dotnet "$BENCHMARKS" scale --folder "$WORK" "${@:2}"
    exit
    ;;
  links)
    # shellcheck source=scripts/links.sh
    source "$ROOT/scripts/links.sh"
    compare_links
    exit
    ;;
  compression)
    # shellcheck source=scripts/compression.sh
    source "$ROOT/scripts/compression.sh"
    compare_cpu "${2:-3node}"
    exit
    ;;
  apply)
    use_old_state "$LEVEL_5_RELEASE" quick
    # Both versions get the young generation of a host with 16 cores. (The number is hexadecimal.)
    DOTNET_GCgen0size=10000000 dotnet "$BENCHMARKS" apply "${OLD_PROGRAM%/*}" "$WORK"
    exit
    ;;
  policies)
    dotnet "$BENCHMARKS" policies
    exit
    ;;
  disk) args=(--folder "$WORK") idle=0 ;;
  against)
    use_old_state "$2"
    start_bare
    PROGRAM=$OLD_PROGRAM start_cluster "$2" 3node
    start_cluster predastore 3node
    ;;
  other)
    start_bare
    [[ -z ${AWS_CA_BUNDLE:-} ]] || cat "$AWS_CA_BUNDLE" >> "$WORK/ca.pem"
    args+=(--server "other=$2@$3")
    ;;
  minio | loads)
    add_minio minio-sealed 9010
    add_minio minio 9020
    start_with_baseline "${2:-3node}"
    ;;
  server)
    cells='-64$|list' idle=0
    add_minio minio-sealed 9010 start_minio_server
    add_minio minio 9020 start_minio_server
    [[ -z ${BENCH_BASELINE:-} ]] || start_server baseline 9030 "$BENCH_BASELINE"
    start_server predastore 9040 "$S3D"
    ;;
  reads)
    cells='get-8m-6$' rounds=9 seconds=2 warm=15 idle=0
    add_minio minio-sealed 9010
    start_cluster healthy 3node
    EDIT='$a [transport]\nplain_reads_port = 6661' start_cluster plain-reads 3node
    start_cluster node-dead 3node

    # Its clients and its count of processor time leave the third node out.
    urls=${args[-1]%@*} own=${args[-1]#*@}
    args[-1]=${urls%,*}@${own%,*}
    args+=(--kill "${own##*,}")
    disown "${own##*,}"
    ;;
  copies)
    cells='(put|get)-(64k|1m)-16' rounds=7 seconds=1 idle=0
    EDIT='/^\[s3\]/a copies_up_to_kib = 0' start_cluster shards 3node
    EDIT='/^\[s3\]/a copies_up_to_kib = 1024' start_cluster copies 3node
    ;;
  ceph)
    daemons=$(pgrep -d, -x 'radosgw|ceph-(osd|mon|mgr)') || die "no Ceph daemon runs on this machine; docs/internals/testing.md says what this comparison needs"
    start_bare
    start_cluster predastore 3node
    [[ -z ${AWS_CA_BUNDLE:-} ]] || cat "$AWS_CA_BUNDLE" >> "$WORK/ca.pem"
    args+=(--server "ceph=${CEPH_URL:-https://127.13.0.1:8443}@$daemons")
    ;;
  features)
    # Many short rounds, because the differences are smaller than the drift of a machine.
    cells='(put|get)-4k-16' seconds=0.3 rounds=101 idle=0
    start_cluster plain 3node
    start_cluster watched 3node --metrics HOST:9464 --access-log "$WORK/HOST.log"
    start_cluster team 3node
    args+=(--team team)
    ;;
  *)
    start_bare
    start_with_baseline "$1"
    ;;
esac
dotnet "$BENCHMARKS" load "${args[@]}" --ca "$WORK/ca.pem" --json "$ROOT/artifacts/bench.json" --cells "${BENCH_CELLS:-$cells}" \
  --seconds "${BENCH_SECONDS:-$seconds}" --rounds "${BENCH_ROUNDS:-$rounds}" --warm "${BENCH_WARM:-$warm}" --idle "$idle"
