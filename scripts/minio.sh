#!/usr/bin/env bash
# Starts MinIO for a comparison. Source this file after lib.sh.

# start_minio FOLDER PORT ENCRYPTION: three processes with 2+1 and TLS, on the three ports after PORT. ENCRYPTION is on or off.
# They take their key and region from AWS_*. Sets MINIO_URLS and MINIO_PIDS; the CA is FOLDER/certs/public.crt.
start_minio() {
  local folder=$1 port=$2 encryption=$3 node disks=() key program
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
    HOME=/tmp MINIO_CI_CD=1 MINIO_BROWSER=off MINIO_UPDATE=off MINIO_SITE_REGION=$AWS_DEFAULT_REGION \
      MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
      MINIO_KMS_SECRET_KEY=bench:$key MINIO_KMS_AUTO_ENCRYPTION=$encryption \
      unshare --map-root-user --mount sh -c 'mount --rbind /proc "$0/proc" && exec chroot "$0" "$@"' "$folder" \
      /minio server --certs-dir /certs --address "127.0.0.1:$((port + node))" "${disks[@]}" >> "$folder/log" 2>&1 < /dev/null &
    MINIO_PIDS+=($!)
  done
}

# wait_for_minio FOLDER: waits until all processes of the last start_minio take writes.
wait_for_minio() {
  local url
  for url in "${MINIO_URLS[@]}"; do
    curl -sf --max-time 5 --retry 60 --retry-delay 1 --retry-all-errors --cacert "$1/certs/public.crt" \
      "$url/minio/health/cluster" || { tail -n 15 "$1/log" >&2 && die "MinIO did not start; see its log above"; }
  done
}
