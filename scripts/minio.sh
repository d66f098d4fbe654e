#!/usr/bin/env bash
# Starts MinIO for a comparison. Source this file after lib.sh.

# exec_minio HOME KMS_KEY COMMAND...: replaces the shell with a command that starts MinIO. With the key, a bucket can have SSE-S3.
exec_minio() {
  HOME=$1 MINIO_KMS_SECRET_KEY=bench:$2 MINIO_CI_CD=1 MINIO_BROWSER=off MINIO_UPDATE=off MINIO_SITE_REGION=$AWS_DEFAULT_REGION \
    MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY exec "${@:3}"
}

# start_minio_server FOLDER PORT: one process with 12 disks and plain HTTP. Sets MINIO_URLS and MINIO_PIDS.
start_minio_server() {
  mkdir -p "$1"
  exec_minio "$1" "$(openssl rand -base64 32)" minio server --address "127.0.0.1:$2" "$1"/disk-{1..12} \
    > "$1/log" 2>&1 < /dev/null &
  MINIO_URLS=("http://127.0.0.1:$2") MINIO_PIDS=($!)
}

# start_minio FOLDER PORT: three processes with 2+1 and TLS, on the three ports after PORT.
# They take their key and region from AWS_*. Sets MINIO_URLS and MINIO_PIDS; the CA is FOLDER/certs/public.crt.
start_minio() {
  local folder=$1 port=$2 node disks=() key program
  mkdir -p "$folder"/{certs/CAs,proc,dev,etc,tmp,disk-{1,2,3}}
  # The chroot needs the executable itself, and scripts/clients.sh installs a script that starts it.
  program=$(command -v minio)
  [[ $(head -c 2 "$program") != '#!' ]] || program=$(sed -n 's/^exec "\([^"]*\)".*/\1/p' "$program")
  [[ -x $program ]] || die "the minio on the PATH is a script; put the directory of the executable first on the PATH"
  cp "$program" "$folder/minio"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=minio-$port" \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$folder/certs/private.key" -out "$folder/certs/public.crt" 2> /dev/null
  cp "$folder/certs/public.crt" "$folder/certs/CAs"
  key=$(openssl rand -base64 32)
  MINIO_URLS=() MINIO_PIDS=()
  for node in 1 2 3; do
    MINIO_URLS+=("https://127.0.0.1:$((port + node))")
    disks+=("https://127.0.0.1:$((port + node))/disk-$node")
  done
  for node in 1 2 3; do
    # In a container MinIO refuses loopback addresses. In a root folder of its own it sees no sign of one.
    # shellcheck disable=SC2016 # The inner shell expands these.
    exec_minio /tmp "$key" \
      unshare --map-root-user --mount sh -c 'mount --rbind /proc "$0/proc" && exec chroot "$0" "$@"' "$folder" \
      /minio server --certs-dir /certs --address "127.0.0.1:$((port + node))" "${disks[@]}" >> "$folder/log" 2>&1 < /dev/null &
    MINIO_PIDS+=($!)
  done
}

# wait_for_health FOLDER URL...: waits until the servers take writes. Predastore has MinIO's health check too.
wait_for_health() {
  local url
  for url in "${@:2}"; do
    CURL_CA_BUNDLE=$1/certs/public.crt curl -sf --max-time 5 --retry 60 --retry-delay 1 --retry-all-errors --output /dev/null \
      "$url/minio/health/cluster" || { tail -n 15 "$1/log" >&2 && die "$url did not start; see its log above"; }
  done
}
