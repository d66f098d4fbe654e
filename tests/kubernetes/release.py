"""A release of the chart in a namespace of its own, driven with helm and kubectl."""
import base64
import contextlib
import json
import pathlib
import re
import secrets
import select
import subprocess
import time
import urllib.request

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy/helm/predastore"
NAME = "s3-predastore"
WAIT_SECONDS = 900


def wait_for(what, test):
    end = time.monotonic() + WAIT_SECONDS
    while not (result := test()):
        assert time.monotonic() < end, f"timed out waiting until {what}"
        time.sleep(1)
    return result


def image_values(image):
    repository, tag = image.rsplit(":", 1)
    return {"repository": repository, "tag": tag}


class Release:
    def __init__(self, image):
        self.namespace = f"predastore-test-{secrets.token_hex(3)}"
        self.image = image
        self.secret = self.stateful_set = NAME
        self.key = None
        self.values = {
            "image": image_values(image), "nodes": 3, "oneNodePerMachine": False, "updateSecondsPerNode": 400,
            "storage": {"size": "2Gi", "metadataSize": "2Gi"}, "buckets": [{"name": "data"}],
            "resources": {"requests": {"cpu": "10m", "memory": "256Mi"}, "limits": {"memory": "1Gi"}},
        }
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")

    def run(self, program, *words, text=None):
        return subprocess.run([program, "--namespace", self.namespace, *map(str, words)], input=text or "", text=True,
                              capture_output=True, timeout=2 * WAIT_SECONDS)

    def require(self, *words, text=None):
        done = self.run(*words, text=text)
        assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
        return done.stdout

    def kubectl(self, *words, text=None):
        return self.require("kubectl", *words, text=text)

    def get(self, *words):
        return json.loads(self.kubectl("get", *words, "--output=json"))

    def apply(self, *manifests):
        self.kubectl("apply", "--filename=-", text=yaml.safe_dump_all(manifests))

    def upgrade(self, *flags, chart=CHART, **values):
        self.values |= values
        self.require("helm", "upgrade", "--install", "s3", chart, "--values=-", f"--timeout={WAIT_SECONDS}s", *flags,
                     text=json.dumps(self.values))

    def failed(self, **values):
        """Returns what Helm prints for an install or an upgrade that must fail."""
        done = self.run("helm", "upgrade", "--install", "s3", CHART, "--values=-", f"--timeout={WAIT_SECONDS}s",
                        text=json.dumps(self.values | values))
        assert done.returncode != 0, f"the upgrade to {values} succeeded"
        return done.stdout + done.stderr

    def refused(self, **values):
        """The same for an upgrade that must also change nothing."""
        before = self.state()
        printed = self.failed(**values)
        assert self.state() == before, "a refused upgrade has changed the release"
        return printed

    def sync(self, **values):
        """Applies the output of "helm template" in the phases of Argo CD. Returns the log of a failed job, or None."""
        text = self.require("helm", "template", "s3", CHART, "--values=-", text=json.dumps(self.values | values))
        phases = {"PreSync": [], "Sync": []}
        for one in filter(None, yaml.safe_load_all(text)):
            phases[(one["metadata"].get("annotations") or {}).get("argocd.argoproj.io/hook", "Sync")].append(one)
        for manifests in phases.values():
            [job] = [f"job/{one['metadata']['name']}" for one in manifests if one["kind"] == "Job"]
            self.kubectl("delete", job, "--ignore-not-found", "--cascade=foreground")
            self.apply(*manifests)
            if wait_for(f"{job} ends", lambda: self.get(job)["status"].keys() & {"succeeded", "failed"}) != {"succeeded"}:
                return self.kubectl("logs", job)
        return None

    def pods(self):
        pods = self.get("pods", "--selector=app.kubernetes.io/name=predastore")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def pod_ids(self):
        return {pod["metadata"]["uid"] for pod in self.pods().values()}

    def state(self):
        files = self.get("secrets", "--selector=app.kubernetes.io/name=predastore,app.kubernetes.io/component!=check")["items"]
        return self.pod_ids(), self.get("statefulset", self.stateful_set)["spec"], [one["data"] for one in files]

    def is_ready(self):
        ready = [pod for pod in self.pods().values() if "deletionTimestamp" not in pod["metadata"]
                 and any((one["type"], one["status"]) == ("Ready", "True") for one in pod["status"].get("conditions", []))]
        return len(ready) == self.values["nodes"]

    def wait_until_healed(self):
        wait_for("all pods are ready", self.is_ready)
        wait_for("the store has healed", lambda: self.status()["health"] in ("ok", "warning"))

    def may_evict(self, node):
        pod = f"{self.stateful_set}-{node}"
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        path = f"/api/v1/namespaces/{self.namespace}/pods/{pod}/eviction?dryRun=All"
        done = self.run("kubectl", "create", "--raw", path, "--filename=-", text=json.dumps(eviction))
        assert done.returncode == 0 or "disruption budget" in done.stderr, done.stderr
        return done.returncode == 0

    def entry(self, name):
        return base64.b64decode(self.get("secret", self.secret)["data"][name]).decode()

    def root_key(self):
        return self.key or (self.entry("root-user"), self.entry("root-password"))

    @contextlib.contextmanager
    def forward(self, port=9000, node=1, pod=None):
        pod = pod or f"{self.stateful_set}-{node}"
        words = ["kubectl", "--namespace", self.namespace, "port-forward", "--address=127.0.0.1", pod, f":{port}"]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                assert select.select([process.stdout], [], [], 60)[0], "the port was not forwarded"
                yield re.search(r"127\.0\.0\.1:\d+", process.stdout.readline())[0]
            finally:
                process.kill()

    @contextlib.contextmanager
    def s3(self, key=None, node=1, pod=None):
        user, password = key or self.root_key()
        with self.forward(node=node, pod=pod) as address:
            yield boto3.client("s3", "us-east-1", endpoint_url=f"http://{address}", aws_access_key_id=user,
                               aws_secret_access_key=password, config=botocore.config.Config(proxies={}))

    def fetch(self, path, port=9000, headers=None, key=None, tls=None, node=1):
        """Returns the status code and the body."""
        with self.forward(port, node) as address:
            request = botocore.awsrequest.AWSRequest("GET", f"{'https' if tls else 'http'}://{address}{path}", headers)
            if key:
                botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(*key), "s3", "us-east-1").add_auth(request)
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
            try:
                return 200, opener.open(urllib.request.Request(request.url, headers=dict(request.headers)), timeout=60).read()
            except urllib.error.HTTPError as error:
                return error.code, error.read()

    def status(self):
        code, body = self.fetch("/_/status", key=self.root_key())
        assert code == 200, body
        return json.loads(body)
