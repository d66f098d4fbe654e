#!/usr/bin/env python3
"""Tests the Helm chart on the Kubernetes cluster of a kubeconfig. It needs helm, kubectl, openssl, boto3 and PyYAML.

The cluster needs the three images and 45 volumes of its default class. Use a test cluster: one machine is cordoned for a minute.
The namespace of a failed scenario stays for inspection.
"""
import argparse
import os
import sys
import time
import traceback

from release import Release
from scenarios import SCENARIOS
from takeovers import TAKEOVERS

ALL = SCENARIOS | TAKEOVERS

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--kubeconfig", required=True)
parser.add_argument("--image", required=True, help="the image under test, as REPOSITORY:TAG")
parser.add_argument("--old-image", required=True, help="the image of version 0.4.0")
parser.add_argument("--minio-image", required=True, help="an image with minio on its PATH")
parser.add_argument("--only", nargs="+", choices=ALL, default=list(ALL))
options = parser.parse_args()
os.environ |= {"KUBECONFIG": options.kubeconfig, "AWS_EC2_METADATA_DISABLED": "true"}

passed = failed = 0
for name in options.only:
    release, started = Release(options.image), time.monotonic()
    try:
        for step, result in ALL[name](release, options):
            passed += 1
            print(f"ok {name}, after {time.monotonic() - started:.0f} s: {step}: {result}", flush=True)
        release.kubectl("delete", "namespace", release.namespace)
    except Exception:
        failed += 1
        print(f"FAILED {name} in namespace {release.namespace}\n{traceback.format_exc()}")
        for words in ["get", "pods"], ["logs", "--prefix", "--tail=15", "--selector=app.kubernetes.io/instance=s3"]:
            print(release.run("kubectl", *words).stdout, flush=True)
print(f"{passed} passed, {failed} failed")
sys.exit(1 if failed else 0)
