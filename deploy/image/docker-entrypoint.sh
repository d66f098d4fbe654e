#!/bin/sh
# Starts s3d with the arguments of the container's command. Commands that were written for MinIO may begin with "minio".
set -eu

[ "${1:-}" != minio ] || shift

# The built-in cluster keeps its data here. A volume that has such data keeps serving it.
built_in=/var/lib/predastore/.local/share/predastore
if [ "$*" = 'server /data' ] && [ -f "$built_in/cluster.toml" ] && [ -z "$(ls -A /data)" ]; then
  set -- server "$built_in"
fi

# MinIO loads a certificate from this directory without a flag.
if [ -z "${S3D_CERTS_DIR:-}" ] && [ -f /root/.minio/certs/public.crt ]; then
  export S3D_CERTS_DIR=/root/.minio/certs
fi

exec s3d "$@"
