"""boto3 through HAProxy without TLS, where it sends a Content-Length and waits for 100 Continue.

    haproxy_round.py URL

HAProxy's socket for statistics is the file "stats" in the current directory.
"""
import csv
import socket
import sys
import time

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError


def checks() -> list[str]:
    """The result of the last health check of each server."""
    with socket.socket(socket.AF_UNIX) as connection:
        if connection.connect_ex("stats"):
            return []
        connection.sendall(b"show stat\n")
        return [row["check_status"] for row in csv.DictReader(connection.makefile()) if row["svname"] == "node"]


end = time.monotonic() + 30
while (seen := checks()) != ["L7OK", "L7OK"]:
    assert time.monotonic() < end, seen
    time.sleep(0.1)

s3 = boto3.client("s3", endpoint_url=sys.argv[1], region_name="us-east-1",
                  config=Config(retries={"total_max_attempts": 1}, read_timeout=20))
s3.create_bucket(Bucket="photos")

# Each of these once broke the request after it.
s3.put_object(Bucket="photos", Key="a", Body=b"")
s3.put_object(Bucket="photos", Key="a", Body=b"first")
for size in (1, 17 << 20):
    try:
        s3.put_object(Bucket="photos", Key="a", Body=bytes(size), IfNoneMatch="*")
        raise AssertionError("the upload was accepted")
    except ClientError as error:
        assert error.response["Error"]["Code"] == "PreconditionFailed", error.response
    s3.put_object(Bucket="photos", Key="a", Body=str(size).encode())
    assert s3.get_object(Bucket="photos", Key="a")["Body"].read() == str(size).encode()
