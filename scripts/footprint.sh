#!/usr/bin/env bash
# Measures what "PROGRAM server DIR" costs: until its first PUT, when idle, and at its stop. Each runs five times.
#   scripts/footprint.sh PROGRAM...     such as the s3d of the tarball, and minio
# The idle time is that of the last round: 30 s, a minute after the start. It needs Linux and curl.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ROUNDS=5
HOST=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1)).1
export MINIO_ROOT_USER=footprint MINIO_ROOT_PASSWORD=a-long-secret MINIO_UPDATE=off

request() {
  curl -sf -o /dev/null --noproxy '*' --max-time 10 --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --user "$MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD" "${@:2}" "http://$HOST:9000/$1"
}

cpu_ms() {
  awk -v ticks="$(getconf CLK_TCK)" '{ print ($14 + $15) * 1000 / ticks }' "/proc/$PID/stat"
}

#   megabytes FIELDS-OF-THE-STATUS
megabytes() {
  awk -v fields="^($1):" '$1 ~ fields { sum += $2 } END { printf "%.0f", sum * 1.024 / 1000 }' "/proc/$PID/status"
}

measure() {
  local end=$((SECONDS + 60)) disk line before
  HOME=$WORK "$1" server "$WORK/data" --address "$HOST:9000" --console-address "$HOST:9001" > "$WORK/log" 2>&1 &
  PID=$!
  until request minio/health/cluster; do
    ((SECONDS < end)) || die "$1 is not ready: $(tail -n 5 "$WORK/log")"
    sleep 0.1
  done
  disk=$(du -sk "$WORK/data" | cut -f 1)
  request bucket -X PUT
  request bucket/object -T "$ROOT/LICENSE"
  line="${1##*/}: CPU $(cpu_ms) ms, resident $(megabytes VmRSS) MB, $(megabytes 'RssAnon|RssShmem') MB without files"
  line+=", disk $disk KiB"
  if [[ $2 == "$ROUNDS" ]]; then
    sleep 60
    before=$(cpu_ms)
    sleep 30
    line+=", idle $((($(cpu_ms) - before) / 30)) ms a second"
  fi
  before=$(date +%s%3N)
  kill "$PID"
  wait "$PID"
  PID=
  echo "$line, stop $(($(date +%s%3N) - before)) ms"
  rm -rf "$WORK/data"
}

(($# > 0)) || die "usage: scripts/footprint.sh PROGRAM..."
WORK=$(mktemp -d)
trap '[[ -z ${PID:-} ]] || kill "$PID"; wait; rm -rf "$WORK"' EXIT
for round in $(seq "$ROUNDS"); do
  for program in "$@"; do measure "$program" "$round"; done
done
