#!/usr/bin/env bash
# The AWS CLI uploads a sparse file of FILE_MEBIBYTES with its default settings. The store must report the checksum that the
# file has, and return its bytes.
# shellcheck source=tests/Predastore.Cluster.Tests/Clients/common.sh
source "$(dirname "$0")/common.sh"
export AWS_EC2_METADATA_DISABLED=true AWS_PAGER=''
s3() { aws --endpoint-url "$S3_ENDPOINT" s3 "$@"; }

# Each part of 8 MiB has its number, so that no two are equal. Prints the CRC32 of the file, and the composite one of its parts.
read -r parts whole composite < <(python3 - "$FILE_MEBIBYTES" <<'END'
import base64, sys, zlib
size, part = int(sys.argv[1]) << 20, 8 << 20
with open("sparse", "wb") as file:
    file.truncate(size)
    for offset in range(0, size, part):
        file.seek(offset)
        file.write(b"part %d" % (offset // part))
whole, parts = 0, b""
with open("sparse", "rb") as file:
    while block := file.read(part):
        whole, parts = zlib.crc32(block, whole), parts + zlib.crc32(block).to_bytes(4, "big")
print(len(parts) // 4, *(base64.b64encode(crc.to_bytes(4, "big")).decode() for crc in (whole, zlib.crc32(parts))))
END
)
((parts > 1 && parts <= 10000)) || fail "FILE_MEBIBYTES must be above 8 and at most 80000"

s3 mb "s3://$S3_BUCKET"
s3 cp sparse "s3://$S3_BUCKET/sparse" --only-show-errors
read -r etag type stored < <(aws --endpoint-url "$S3_ENDPOINT" s3api head-object --bucket "$S3_BUCKET" --key sparse \
  --checksum-mode ENABLED --query '[ETag, ChecksumType, ChecksumCRC32]' --output text)
[[ $etag == *"-$parts\"" ]] || fail "the ETag $etag does not have $parts parts"
[[ "$type $stored" == "COMPOSITE $composite-$parts" || "$type $stored" == "FULL_OBJECT $whole" ]] \
  || fail "the checksum is $type $stored, but the file has $whole, and its parts $composite"
s3 cp "s3://$S3_BUCKET/sparse" - | cmp - sparse
echo "$parts parts, checksum $type $stored"
