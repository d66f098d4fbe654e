"""A client that uploads through the Service all the time, and a check of every object that was acknowledged."""
import hashlib
import random

from release import NAME, wait_for

# Inline objects, copies and erasure-coded objects. It does not retry, and ends after an hour or two.
UPLOADS = """
sizes=(100 20000 300000 1200000)
for number in {1..3600}; do
  head -c "${sizes[number % 4]}" /dev/urandom > /tmp/object
  read -r digest _ < <(sha256sum /tmp/object)
  if curl -fsS --max-time 30 --aws-sigv4 aws:amz:us-east-1:s3 --user "$KEY" -H "x-amz-content-sha256: $digest" \
    -T /tmp/object "$URL/$number"; then echo "stored $number $digest"; else echo "failed $number"; fi
  sleep 2
done
"""


class Client:
    def __init__(self, release, service=NAME):
        self.release = release
        self.digests = {}
        variables = {"KEY": ":".join(release.root_key()), "URL": f"http://{service}:9000/data"}
        release.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "client"}, "spec": {
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 0,
            "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "client", "image": release.image, "command": ["bash", "-c", UPLOADS],
                "env": [{"name": name, "value": value} for name, value in variables.items()],
                "resources": release.values["resources"],
                "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            }],
        }})
        release.kubectl("wait", "--for=condition=Ready", "pod/client", "--timeout=5m")
        self.upload("first", 40)

    def upload(self, prefix, count):
        with self.release.s3() as s3:
            for number in range(count):
                body = random.randbytes(200_000)
                s3.put_object(Bucket="data", Key=f"{prefix}/{number}", Body=body)
                self.digests[f"{prefix}/{number}"] = hashlib.sha256(body).hexdigest()

    def lines(self, word):
        return [line.split()[1:] for line in self.release.kubectl("logs", "client").splitlines() if line.startswith(word)]

    def verify(self, node=1):
        before = len(self.lines("stored"))
        wait_for("the client stores another object", lambda: len(self.lines("stored")) > before)
        self.digests |= dict(self.lines("stored"))
        with self.release.s3(node=node) as s3:
            for key, digest in self.digests.items():
                assert hashlib.sha256(s3.get_object(Bucket="data", Key=key)["Body"].read()).hexdigest() == digest, key
        return f"{len(self.digests)} objects are intact, {len(self.lines('failed'))} uploads have failed so far"
