#!/usr/bin/env bash
# aws-cli, rclone and mc read a deleted tree through a bucket alias.
# shellcheck source=tests/Predastore.Cluster.Tests/Clients/common.sh
source "$(dirname "$0")/common.sh"
export AWS_EC2_METADATA_DISABLED=true AWS_PAGER='' MC_CONFIG_DIR=$PWD/mc MC_UPDATE=off
export RCLONE_CONFIG=/dev/null RCLONE_CA_CERT=$S3_CA RCLONE_S3_PROVIDER=Other RCLONE_S3_ENV_AUTH=true
export RCLONE_S3_ENDPOINT=$S3_ENDPOINT RCLONE_S3_REGION=$AWS_DEFAULT_REGION
cli() { aws --endpoint-url "$S3_ENDPOINT" --ca-bundle "$S3_CA" "$@"; }
has_begun() { (($(date +%s) >= $1)); }
mkdir -p mc/certs/CAs
cp "$S3_CA" mc/certs/CAs/
minio-mc alias set store "$S3_ENDPOINT" "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" --api S3v4

make_tree tree
rclone mkdir ":s3:$S3_BUCKET"
cli s3 sync --quiet tree "s3://$S3_BUCKET"
second=$(($(date +%s) + 1))
eventually has_begun "$second"
past=$S3_BUCKET-$(date -u -d "@$second" +%Y%m%dt%H%M%Sz)-s3alias
rclone delete ":s3:$S3_BUCKET"

cli s3 sync --quiet "s3://$past" by-aws
rclone copy ":s3:$past" by-rclone
minio-mc mirror --quiet "store/$past" by-mc
for copy in by-aws by-rclone by-mc; do diff -r tree "$copy"; done
refuses read-only minio-mc cp tree/plain.bin "store/$past/new"
refuses 'The earliest time is' minio-mc ls "store/$S3_BUCKET-20200101t000000z-s3alias"

# The largest file is copied in parts.
cli s3 cp --quiet --recursive "s3://$past" "s3://$S3_BUCKET"
rclone check --download tree ":s3:$S3_BUCKET"
