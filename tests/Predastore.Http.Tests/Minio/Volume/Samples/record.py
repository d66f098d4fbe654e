#!/usr/bin/env python3
"""Records a sample of MinIO's drives, with what MinIO itself responds about them. It needs boto3, mc and openssl.

    record.py MINIO-EXECUTABLE RELEASE      writes RELEASE.tar.gz beside this script

The archive has the drives d1 to d8, which are two sets of 2+2, and responses.json. Files that no test reads are left out.
"""
import base64, datetime, glob, hashlib, io, json, os, socket, subprocess, sys, tarfile, tempfile, time

import boto3, botocore.config

MIB = 1 << 20
KMS_KEY = "my-key:" + base64.b64encode(bytes(range(32))).decode()
CLIENT_KEY = dict(SSECustomerAlgorithm="AES256", SSECustomerKey=b"k" * 32)
ENCRYPTIONS = {
    "s3": dict(ServerSideEncryption="AES256"),
    "kms": dict(ServerSideEncryption="aws:kms", SSEKMSKeyId="my-key"),
    "client": CLIENT_KEY,
}


def repeated(size):
    """It compresses to almost nothing, and its period divides no block."""
    line = b"".join(b"%d ok " % (n * n) for n in range(23)) + b"\n"
    return (line * (size // len(line) + 1))[:size]


def fill(s3):
    def put(bucket, key, body, **more):
        s3.put_object(Bucket=bucket, Key=key, Body=body, **more)

    s3.create_bucket(Bucket="plain")
    for key in "p", "p-x", "folder/", "folder/a", "a b+c%20é中":
        put("plain", key, b"" if key.endswith("/") else key.encode())
    put("plain", "described", b"described", Metadata={"colour": "red"}, Tagging="a=1&b=x+y", ChecksumAlgorithm="CRC32")
    put("plain", "reduced", repeated(100), StorageClass="REDUCED_REDUNDANCY")
    put("plain", "replaced", repeated(101))
    s3.copy_object(Bucket="plain", Key="replaced", CopySource="plain/replaced", MetadataDirective="REPLACE", Metadata={"n": "2"})
    put("plain", "blocks", bytes(MIB - 50) + repeated(151))
    put("plain", "small.txt", repeated(5000))
    put("plain", "indexed.txt", repeated(8 * MIB + 5000))

    s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    put("locked", "history", b"held", ObjectLockLegalHoldStatus="ON", ChecksumAlgorithm="CRC32")
    put("locked", "history", b"retained", ObjectLockMode="COMPLIANCE", ChecksumAlgorithm="CRC32",
        ObjectLockRetainUntilDate=datetime.datetime(2099, 1, 1, tzinfo=datetime.timezone.utc))
    s3.delete_object(Bucket="locked", Key="history")

    s3.create_bucket(Bucket="secret")
    for kind, sse in ENCRYPTIONS.items():
        put("secret", f"{kind}/a&b<é>\u2028", b"escaped in the context", ChecksumAlgorithm="SHA256", **sse)
    put("secret", "kms/context", b"context", **ENCRYPTIONS["kms"],
        SSEKMSEncryptionContext=base64.b64encode(b'{"team":"a","A":"b"}').decode())
    put("secret", "s3/empty", b"", **ENCRYPTIONS["s3"])
    put("secret", "s3/indexed.txt", repeated(8 * MIB + 5000), **ENCRYPTIONS["s3"])
    upload = dict(Bucket="secret", Key="s3/parts.txt")
    upload["UploadId"] = s3.create_multipart_upload(**upload, **ENCRYPTIONS["s3"])["UploadId"]
    parts = [{"PartNumber": number, "ETag": s3.upload_part(**upload, PartNumber=number, Body=repeated(size))["ETag"]}
             for number, size in ((2, 5 * MIB), (7, 6000))]
    s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})

    # Only the last package of this object is kept, because encrypted data does not compress.
    s3.create_bucket(Bucket="packages")
    put("packages", "five", bytes(4 * 65536) + b"the fifth package", **ENCRYPTIONS["s3"])


def responses(s3):
    for bucket in "locked", "plain", "secret":
        page = s3.list_object_versions(Bucket=bucket)
        entries = page.get("Versions", []) + page.get("DeleteMarkers", [])
        for entry in sorted(entries, key=lambda one: (one["Key"].encode(), -one["LastModified"].timestamp())):
            name = dict(Bucket=bucket, Key=entry["Key"], VersionId=entry["VersionId"])
            row = name | {"ModifiedMs": round(entry["LastModified"].timestamp() * 1000)}
            if "ETag" in entry:
                got = s3.get_object(**name, ChecksumMode="ENABLED", **(CLIENT_KEY if entry["Key"].startswith("client/") else {}))
                tags = s3.get_object_tagging(**name)["TagSet"] if got.get("TagCount") else []
                row |= {
                    "Etag": got["ETag"].strip('"'), "Size": got["ContentLength"],
                    "Sha256": hashlib.sha256(got["Body"].read()).hexdigest(),
                    "Checksum": got.get("ChecksumCRC32") or got.get("ChecksumSHA256"),
                    "Tags": "&".join(sorted(f"{tag['Key']}={tag['Value']}" for tag in tags)),
                    "IsHeld": got.get("ObjectLockLegalHoldStatus") == "ON", "IsRetained": "ObjectLockMode" in got,
                }
            yield row


def write_archive(root, path, rows):
    files = {"responses.json": json.dumps(rows, indent=1).encode()}
    system = "format.json", "pool.bin/**", "config/iam/users/**"
    patterns = [f".minio.sys/{name}" for name in system] + ["plain/**", "locked/**", "secret/**", "packages/five/xl.meta"]
    for name in (name for pattern in patterns for name in glob.glob(f"d?/{pattern}", root_dir=root, recursive=True)):
        if os.path.isfile(f"{root}/{name}"):
            files[name] = open(f"{root}/{name}", "rb").read()
    for name in glob.glob("d?/packages/five/*/part.1", root_dir=root):
        files[f"tails/{name[:2]}"] = open(f"{root}/{name}", "rb").read()[-64:]

    # The copies of one file are neighbours, so that they compress well.
    with tarfile.open(path, "w:gz", format=tarfile.GNU_FORMAT) as archive:
        for name in sorted(files, key=lambda name: (name[2:], name)):
            info = tarfile.TarInfo(name)
            info.size = len(files[name])
            archive.addfile(info, io.BytesIO(files[name]))


def record(executable, path, root):
    os.mkdir(f"{root}/certs")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", "private.key", "-out", "public.crt"],
                   cwd=f"{root}/certs", check=True, stderr=subprocess.DEVNULL)
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    env = dict(
        PATH=os.environ["PATH"], HOME=root, MINIO_ROOT_USER="admin", MINIO_ROOT_PASSWORD="a-long-secret", MINIO_UPDATE="off",
        MINIO_BROWSER="off", MINIO_CI_CD="1", MINIO_ERASURE_SET_DRIVE_COUNT="4", MINIO_KMS_SECRET_KEY=KMS_KEY,
        MINIO_COMPRESSION_ENABLE="on", MINIO_COMPRESSION_ALLOW_ENCRYPTION="on", MINIO_COMPRESSION_EXTENSIONS=".txt",
        MINIO_COMPRESSION_MIME_TYPES="text/plain", MC_UPDATE="off", MC_HOST_old=f"https://admin:a-long-secret@{address}")
    s3 = boto3.client(
        "s3", endpoint_url=f"https://{address}", region_name="us-east-1", aws_access_key_id="admin",
        aws_secret_access_key="a-long-secret", verify=f"{root}/certs/public.crt", config=botocore.config.Config(
            proxies={}, request_checksum_calculation="when_required", response_checksum_validation="when_required"))

    # After an empty upload with this header, the next request to MinIO stalls.
    s3.meta.events.register("before-sign.s3", lambda request, **_: request.headers.__delitem__("Expect"))

    # Relative paths, because pool.bin records the command line.
    minio = subprocess.Popen(
        [executable, "server", "--quiet", "--certs-dir", "certs", "--address", address, "d{1...8}"], env=env, cwd=root)
    try:
        add_user = ["mc", "--insecure", "admin", "user", "add", "old", "reader", "secret-of-reader"]
        while subprocess.run(add_user, env=env, capture_output=True).returncode != 0:
            if minio.poll() is not None:
                sys.exit("MinIO does not start")
            time.sleep(1)
        fill(s3)
        rows = list(responses(s3))
    finally:
        minio.kill()
        minio.wait()
    write_archive(root, path, rows)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    with tempfile.TemporaryDirectory() as directory:
        record(sys.argv[1], f"{os.path.dirname(os.path.abspath(__file__))}/{sys.argv[2]}.tar.gz", directory)
