#!/usr/bin/env bash
# MinIO's mc listens at one node, and hears once of what happens at the others.
# shellcheck source=tests/Predastore.Cluster.Tests/Clients/common.sh
source "$(dirname "$0")/common.sh"
export MC_CONFIG_DIR=$PWD/mc MC_UPDATE=off SSL_CERT_FILE=$S3_CA no_proxy='*' NO_PROXY='*'
for node in 1 2 3; do
  minio-mc alias set "node$node" "${S3_ENDPOINT/.1:/.$node:}" "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY"
done
echo hello > file
minio-mc mb "node1/$S3_BUCKET"
timeout 120 minio-mc watch --json "node1/$S3_BUCKET" > events &
trap 'kill $!' EXIT

# It says nothing when it has begun to listen.
reads_are_heard() {
  minio-mc cat "node3/$S3_BUCKET/first" && grep 'first.*s3:ObjectAccessed:Get' events
}
minio-mc cp file "node2/$S3_BUCKET/first"
eventually reads_are_heard
minio-mc cp file "node2/$S3_BUCKET/second"
minio-mc rm "node3/$S3_BUCKET/second"
eventually grep s3:ObjectRemoved:Delete events
[[ $(grep -c 'second.*s3:ObjectCreated:Put' events) == 1 ]] || fail "one upload is not one event: $(cat events)"

# The removal of the bucket would end the listener, and there might be no process left to stop.
kill $!
trap - EXIT
minio-mc rb --force "node1/$S3_BUCKET"
