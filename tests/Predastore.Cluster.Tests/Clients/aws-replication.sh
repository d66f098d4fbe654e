#!/usr/bin/env bash
# aws-cli sets replication rules between two "s3d server": S3_ENDPOINT sends, and FAR_ENDPOINT takes the copies.
# shellcheck source=tests/Predastore.Cluster.Tests/Clients/common.sh
source "$(dirname "$0")/common.sh"
export AWS_ACCESS_KEY_ID=$MINIO_ROOT_USER AWS_SECRET_ACCESS_KEY=$MINIO_ROOT_PASSWORD AWS_DEFAULT_REGION=us-east-1 AWS_PAGER=''
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true no_proxy='*' NO_PROXY='*'

near() { timeout 90 aws --endpoint-url "$S3_ENDPOINT" --output text s3api "$@"; }
far() { timeout 90 aws --endpoint-url "$FAR_ENDPOINT" --output text s3api "$@"; }
admin() { timeout 90 sh -c "exec $S3D_COMMAND \"\$@\"" s3d admin "$@"; }

rules() {
  near put-bucket-replication --bucket photos --replication-configuration '{
    "Role": "arn:aws:iam::123456789012:role/replication",
    "Rules": [{"Status": "Enabled", "Priority": 1, "Filter": {"Prefix": "in/"},
      "DeleteMarkerReplication": {"Status": "Enabled"}, "ExistingObjectReplication": {"Status": "Enabled"},
      "Destination": {"Bucket": "arn:aws:s3:::dr/copies", "StorageClass": "STANDARD_IA"}}]}'
}

has_status() {
  [[ $("$1" head-object --bucket "$2" --key "$3" --query ReplicationStatus) == "$4" ]]
}

near create-bucket --bucket photos
near put-bucket-versioning --bucket photos --versioning-configuration Status=Enabled
echo hello > file
version=$(near put-object --bucket photos --key in/old --body file --query VersionId)
refuses 'remote set --allow' rules

account=$(timeout 90 aws --endpoint-url "$S3_ENDPOINT" --output text sts get-caller-identity --query Account)
admin remote accept --name near --bucket copies --endpoint "$FAR_ENDPOINT" > accepted
sed -n 's/^Secret: //p' accepted > secret
admin remote set --name dr --address "$FAR_ENDPOINT" --plain-http --allow "$account:copies" --secret-file secret \
  --key-id "$(sed -n 's/.* --key-id \([^ ]*\) .*/\1/p' accepted)" --endpoint "$S3_ENDPOINT"
refuses 'bucket does not exist' rules
far create-bucket --bucket copies
refuses 'versioning' rules
far put-bucket-versioning --bucket copies --versioning-configuration Status=Enabled
rules
says arn:aws:s3:::dr/copies near get-bucket-replication --bucket photos

near put-object --bucket photos --key in/new --body file
near put-object --bucket photos --key out --body file
eventually has_status near photos in/old COMPLETED
eventually has_status near photos in/new COMPLETED
has_status near photos out None
says $'REPLICA\tSTANDARD_IA' far get-object --bucket copies --key in/old --version-id "$version" copy \
  --query '[ReplicationStatus, StorageClass]'
cmp file copy
marker=$(near delete-object --bucket photos --key in/new --query VersionId)
has_marker() { [[ $(far list-object-versions --bucket copies --query 'DeleteMarkers[0].VersionId') == "$marker" ]]; }
eventually has_marker

near delete-bucket-replication --bucket photos
refuses ReplicationConfigurationNotFoundError near get-bucket-replication --bucket photos
