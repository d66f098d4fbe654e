#!/usr/bin/env bash
# Starts 's3d server' on two directories, writes, kills it, restarts it with HTTPS, and reads.
#   scripts/smoke-test.sh S3D [PORT]
# It needs only curl, openssl and Bash 3, which macOS and Git for Windows have.
set -euo pipefail

[[ $# -ge 1 ]] || { echo "usage: scripts/smoke-test.sh S3D [PORT]" >&2; exit 2; }
s3d=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
address=127.0.0.1:${2:-19000}
server=("$s3d" server 'disk {1...2}' --address "$address" --console-address off)
export S3D_ROOT_USER=smoke-test S3D_ROOT_PASSWORD=smoke-test-secret
START_SECONDS_MAX=120
work=$(mktemp -d)
pid=

fail() {
  echo "smoke-test: $1" >&2
  cat ./*.log >&2
  exit 1
}

start() {
  : > server.log
  "${server[@]}" "$@" > server.log 2>&1 &
  pid=$!
  local deadline=$((SECONDS + START_SECONDS_MAX))
  until grep -q '^API:' server.log; do
    kill -0 "$pid" 2> /dev/null || fail "the server has exited"
    [[ $SECONDS -lt $deadline ]] || fail "the server is not ready after $START_SECONDS_MAX seconds"
    sleep 1
  done
}

stop() {
  [[ -z $pid ]] || { kill -9 "$pid" && wait "$pid"; } 2> /dev/null || true
  pid=
}

# The certificate is self-signed.
request() {
  curl --silent --show-error --fail --insecure --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 \
    --user "$S3D_ROOT_USER:$S3D_ROOT_PASSWORD" --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@" || fail "$* failed"
}

trap 'stop; cd /; rm -rf "$work"' EXIT
cd "$work"
openssl rand -out small 100
openssl rand -out large 20000000
printf '[req]\nprompt = no\ndistinguished_name = name\n[name]\nCN = localhost\n' > openssl.conf
openssl req -x509 -config openssl.conf -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem 2> /dev/null

start
request --request PUT "http://$address/smoke"
for name in small large; do
  request --upload-file "$name" "http://$address/smoke/$name"
done
"${server[@]}" > second.log 2>&1 || true
grep -q 'is in use by' second.log || fail "the directories are not locked against a second server"
stop

start --tls-cert cert.pem --tls-key key.pem
for name in small large; do
  request --output copy "https://$address/smoke/$name"
  cmp "$name" copy || fail "$name has changed"
  request --request DELETE "https://$address/smoke/$name"
done
request --request DELETE "https://$address/smoke"
echo "smoke-test: passed"
