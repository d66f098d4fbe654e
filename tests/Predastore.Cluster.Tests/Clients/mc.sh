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
says "$(hostname -s):/" mc admin info root --json
refuses 's3d admin trace' mc admin trace root
refuses 's3d admin replication status' mc replicate status root/one
mc admin kms key create root app-key
says app-key mc admin kms key list root
refuses 'config notify_redis' mc admin config set root notify_redis:1 key=events
refuses 'docs/reference/metrics.md' mc admin prometheus metrics root
refuses 's3d admin backup' mc admin cluster iam export root
refuses 's3d admin backup' mc admin cluster bucket export root
refuses 's3d admin backup' mc --json admin cluster iam export root
refuses 'Stop or upgrade the process' mc admin service stop root
refuses 'Access Denied' mc --json admin service restart ann
refuses "no tiering" mc ilm tier ls root
refuses "s3d admin site" mc admin replicate info root
refuses replicationSync mc replicate add root/one --remote-bucket ann/two --sync

AWS_REGION=us-east-1 refuses 'signature' mc alias set wrong "$S3_ENDPOINT" ann wrong-secret
mc alias set v2 "$S3_ENDPOINT" ann ann-secret --api S3v2
mc pipe v2/two/piped < file

mc admin user disable root ann
says disabled mc admin user info root ann
refuses 'does not exist' mc cat service/two/a
mc admin user enable root ann
mc admin group add root team ann
mc admin policy attach root readonly --group team
says team mc admin group list root
says '"policy":"of-two","users":["ann"]' mc --json admin policy entities root
says '"group":"team","policies":["readonly"]' mc --json admin policy entities root --user ann
mc admin group disable root team
says disabled mc admin group info root team
refuses 'does not exist' mc cat ann/two/a
mc admin group enable root team
refuses 'has members' mc admin group remove root team
mc admin group remove root team ann
mc admin group remove root team

says service mc admin accesskey list root
mc admin user svcacct disable root service
refuses 'does not exist' mc cat service/two/a
mc admin accesskey enable root service
mc admin accesskey edit root service --description nightly --secret-key second-secret --expiry-duration 24h
refuses 'signature' mc cat service/two/a
MC_HOST_service=${MC_HOST_service/service-secret/second-secret}
says '"description":"nightly","expiration":"2' mc --json admin accesskey info root service
refuses 'permission' mc cp file service/two/b
mc admin user svcacct edit root service --policy all.json
mc cp file service/two/b

mc quota set root/one --size 13B
says '13 B' mc quota info root/one
refuses 'quota' mc cp file root/one/more
mc quota clear root/one
mc cp file root/one/more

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

kill $!
mc mb --with-lock root/locked
mc cp file root/locked/a
timeout 90 minio-mc watch --json --events put,ilm root/locked > locks &
hears_hold() {
  mc legalhold set root/locked/a && grep s3:ObjectCreated:PutLegalHold locks
}
eventually hears_hold
mc retention set governance 1d root/locked/a
eventually grep s3:ObjectCreated:PutRetention locks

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
