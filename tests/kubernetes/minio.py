"""A real MinIO with the claims, the secrets and the IDs that its chart or its operator would give it."""
import base64
import hashlib
import os
import random

from release import wait_for

ROOT_KEY = ("minio-admin", "the 'root' $password")
KMS_KEY = f"old-key:{base64.b64encode(os.urandom(32)).decode()}"
LABELS = {"app": "minio"}

# The time of the last change of an inode also shows a chown or a chmod.
LIST_FILES = """
shopt -s globstar dotglob nullglob
for path in /claims/*/$SUB_PATH/*; do [[ $path == */_predastore ]] || stat -c '%n %u %g %a %s %z' "$path" "$path"/**/*; done
"""


def secret(name, entries):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": entries}


def claim(name):
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}}}


class Minio:
    """With one pod, "volumes" are the names of claims. Otherwise they are those of the claim templates."""

    def __init__(self, release, image, name, pods, volumes, ids, sub_path=""):
        self.release, self.name, self.pods, self.ids, self.sub_path = release, name, pods, ids, sub_path
        self.claims = [volumes] if pods == 1 else [[f"{volume}-{name}-{pod}" for volume in volumes] for pod in range(pods)]
        self.digests = {}
        hosts = "" if pods == 1 else f"http://{name}-{{0...{pods - 1}}}.minio-nodes.{release.namespace}.svc.cluster.local"
        drives = "/export0" if len(volumes) == 1 else f"/export{{0...{len(volumes) - 1}}}"
        variables = {
            "MINIO_ROOT_USER": ROOT_KEY[0], "MINIO_ROOT_PASSWORD": ROOT_KEY[1], "MINIO_KMS_SECRET_KEY": KMS_KEY,
            "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_CI_CD": "1", "HOME": "/tmp",
        }
        pod = {"securityContext": ids | {"seccompProfile": {"type": "RuntimeDefault"}}, "containers": [{
            "name": "minio", "image": image, "command": ["minio", "server", f"{hosts}{drives}/{sub_path}"],
            "env": [{"name": variable, "value": value} for variable, value in variables.items()],
            "volumeMounts": [{"name": volume, "mountPath": f"/export{at}"} for at, volume in enumerate(volumes)],
            "readinessProbe": {"httpGet": {"path": "/minio/health/cluster", "port": 9000}, "periodSeconds": 1},
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        }]}
        spec = {"serviceName": "minio-nodes", "replicas": pods, "podManagementPolicy": "Parallel",
                "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}
        if pods == 1:
            release.apply(*map(claim, volumes))
            pod["volumes"] = [{"name": volume, "persistentVolumeClaim": {"claimName": volume}} for volume in volumes]
        else:
            spec["volumeClaimTemplates"] = [claim(volume) for volume in volumes]
        ports = {"selector": LABELS, "ports": [{"port": 9000}]}
        release.apply(
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": spec},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "minio"}, "spec": ports},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "minio-nodes"},
             "spec": ports | {"clusterIP": "None", "publishNotReadyAddresses": True}})
        self.wait_until_ready()
        self.saved = release.kubectl("get", "statefulset", name, "--output=yaml")
        self.fill()

    def wait_until_ready(self):
        wait_for("MinIO is ready", lambda: self.release.get("statefulset", self.name)["status"].get("readyReplicas") == self.pods)

    def s3(self):
        return self.release.s3(ROOT_KEY, pod=f"{self.name}-0")

    def fill(self):
        with self.s3() as s3:
            s3.create_bucket(Bucket="data")
            for number, size in enumerate([100, 20_000, 300_000, 2_500_000] * 3):
                body = random.randbytes(size)
                encryption = {"ServerSideEncryption": "AES256"} if number % 3 == 0 else {}
                s3.put_object(Bucket="data", Key=f"minio/{number}", Body=body, **encryption)
                self.digests[f"minio/{number}"] = hashlib.sha256(body).hexdigest()

    def stop(self):
        self.release.kubectl("delete", "statefulset", self.name, "--cascade=foreground")

    def restart_and_verify(self):
        self.release.kubectl("create", "--filename=-", text=self.saved)
        self.wait_until_ready()
        with self.s3() as s3:
            assert {one["Key"] for one in s3.list_objects_v2(Bucket="data")["Contents"]} == self.digests.keys()
            for key, digest in self.digests.items():
                assert hashlib.sha256(s3.get_object(Bucket="data", Key=key)["Body"].read()).hexdigest() == digest, key
        return f"MinIO serves its {len(self.digests)} objects"

    def files(self):
        """Lists MinIO's files on all claims, with a pod that has no fsGroup."""
        lines = []
        ids = {name: value for name, value in self.ids.items() if name != "fsGroup"}
        for claims in self.claims:
            self.release.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "files"}, "spec": {
                "restartPolicy": "Never", "securityContext": ids | {"seccompProfile": {"type": "RuntimeDefault"}},
                "volumes": [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims],
                "containers": [{
                    "name": "files", "image": self.release.image, "command": ["bash", "-ec", LIST_FILES],
                    "env": [{"name": "SUB_PATH", "value": self.sub_path}],
                    "volumeMounts": [{"name": name, "mountPath": f"/claims/{name}"} for name in claims],
                    "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
                }],
            }})
            self.release.kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/files", "--timeout=5m")
            lines += self.release.kubectl("logs", "files").splitlines()
            self.release.kubectl("delete", "pod", "files")
        assert any("/data/minio/0/xl.meta" in line for line in lines), lines
        return lines
