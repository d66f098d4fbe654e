#!/usr/bin/env bash
# MinIO's mc against "s3d server" on the folder ./data: what the jobs of compose files do, and what programs made for MinIO ask.
# shellcheck source=tests/Predastore.Cluster.Tests/Clients/common.sh
source "$(dirname "$0")/common.sh"
export MC_CONFIG_DIR=$PWD/mc MC_UPDATE=off no_proxy='*' NO_PROXY='*'

mc() {
  timeout 90 minio-mc "$@"
}

mc alias set root "$S3_ENDPOINT" "$MINIO_ROOT_USER" "$MINIO_ROOT_PASSWORD"
says 'is ready' mc ready root
for check in live ready cluster; do curl -fsS "$S3_ENDPOINT/minio/health/$check"; done
mkdir data/folder
mc mb root/one root/two
echo hello > file
mc cp --attr colour=red --tags kind=note file root/one/red
mc cp file root/one/plain
mc anonymous set download root/one
says hello curl -fsS "$S3_ENDPOINT/one/red"
says 'Access-Control-Allow-Origin' curl -fsSi -X OPTIONS -H 'Origin: http://app.test' -H 'Access-Control-Request-Method: PUT' \
  "$S3_ENDPOINT/two/upload"
[[ $(mc find root/one --metadata colour=red) == root/one/red ]] || fail 'a listing lacks the metadata'
[[ $(mc find root/one --tags kind=note) == root/one/red ]] || fail 'a listing lacks the tags'

policy() {
  echo "{\"Version\": \"2012-10-17\", \"Statement\": [{\"Effect\": \"Allow\", \"Action\": [\"$1\"],
    \"Resource\": [\"arn:aws:s3:::two/*\"]}]}"
}
policy 's3:*' > all.json
policy s3:GetObject > read.json
export MC_HOST_ann=${S3_ENDPOINT/\/\////ann:ann-secret@} MC_HOST_service=${S3_ENDPOINT/\/\////service:service-secret@}
mc admin user add root ann ann-secret
refuses 'permission' mc cp file ann/two/a
mc admin policy create root of-two all.json
mc admin policy attach root of-two --user ann
mc cp file ann/two/a
refuses 'permission' mc cp file ann/one/a
refuses 'Access Denied' mc admin policy attach ann readwrite --user ann
says 'Access Denied' mc watch ann/one
mc admin user svcacct add root ann --access-key service --secret-key service-secret --policy read.json
says hello mc cat service/two/a
refuses 'permission' mc cp file service/two/b
says of-two mc admin user list root
says 'PolicyName: of-two' mc admin user info root ann
says of-two mc admin policy list root
says 'two/*' mc admin policy info root of-two
says service mc admin user svcacct list root ann
says 'no-expiry' mc admin user svcacct info root service
says '1 drive online' mc admin info root
refuses "s3d admin group" mc admin group list root
refuses "no tiering" mc ilm tier ls root
refuses "s3d admin site" mc admin replicate info root
refuses "s3d admin remote set" mc replicate add root/one --remote-bucket ann/two

# It says nothing when it has begun to listen.
timeout 90 minio-mc watch --json ann/two --suffix .log > events &
trap 'kill $!' EXIT
hears() {
  mc cp file root/two/other && mc cp file 'root/two/a b.log' && grep 'a b.log.*s3:ObjectCreated:Put' events
}
eventually hears
mc cat 'root/two/a b.log'
mc rm 'root/two/a b.log'
eventually grep s3:ObjectAccessed:Get events
eventually grep s3:ObjectRemoved:Delete events
! grep other events || fail 'the suffix has no effect'

mc mb root/kept
mc version enable root/kept
for key in a a a/b; do mc cp --preserve file "root/kept/$key"; done
mc mv root/kept/a/b root/kept/a/c
mc undo root/kept/a/b
refuses 'does not extract archives' mc ls --zip root/kept/a.zip/
refuses 'no Object Lock' mc mb --with-lock root/kept
mc rm --purge --force root/kept/a
[[ -z $(mc ls --recursive --versions root/kept) ]] || fail 'the purge has left versions'
mc rb --force root/kept

mc admin user svcacct remove root service
refuses 'does not exist' mc cat service/two/a
refuses 'in use' mc admin policy remove root of-two
mc admin user remove root ann
mc admin policy remove root of-two
refuses 'does not exist' mc cat ann/two/a
eventually mc cp file root/folder/
