"""The chart takes over the claims of a real MinIO, as docs/guides/kubernetes.md describes it."""
import json

from client import Client
from minio import KMS_KEY, ROOT_KEY, Minio, secret
from release import NAME, wait_for
from scenarios import lose_volumes, require_text

MINIO_IDS = {"runAsNonRoot": True, "runAsUser": 1000, "runAsGroup": 1000, "fsGroup": 1000}
CONFIRM_KEY = "umask 077; base64 -d > /dev/shm/key; s3d admin master-key confirm-saved --file /dev/shm/key && rm /dev/shm/key"


def use_claims(release, minio, **values):
    release.key = ROOT_KEY
    if minio.pods > 1:
        release.stateful_set = values["statefulSet"] = minio.name
    release.values |= {"nodes": minio.pods, "disks": len(minio.claims[0]), "buckets": [],
                       "minio": {"claims": minio.claims[0]} | values}


def changed(release, **values):
    return {"minio": release.values["minio"] | values}


def in_pod(release, *words, text=None):
    return release.kubectl("exec", "--stdin", f"{release.stateful_set}-1", "--", *words, text=text)


def client_of(release, minio):
    """It writes to MinIO's Service, and also checks MinIO's objects."""
    release.kubectl("set", "selector", "service", "minio", "app.kubernetes.io/name=predastore,app.kubernetes.io/instance=s3")
    client = Client(release, service="minio")
    client.digests |= minio.digests
    return client


def go_back(release, minio, files):
    release.require("helm", "uninstall", "s3")
    release.kubectl("wait", "--for=delete", "pods", "--selector=app.kubernetes.io/name=predastore", "--timeout=5m")
    assert minio.files() == files, "MinIO's files have changed"
    return f"{len(files)} files are unchanged, and {minio.restart_and_verify()}"


def minio_chart(release, options):
    release.apply(secret("minio", {"rootUser": ROOT_KEY[0], "rootPassword": ROOT_KEY[1]}), secret("kms", {"key": KMS_KEY}))
    minio = Minio(release, options.minio_image, "minio", 4, ["export"], MINIO_IDS)
    # If Kubernetes applied this wrong fsGroup, it would change every file.
    use_claims(release, minio, rootSecret={"name": "minio"}, kmsSecret={"name": "kms", "key": "key"}, fsGroup=2000)
    require_text("StatefulSet minio still exists", release.failed())
    minio.stop()
    require_text("also has the claim export-minio-3", release.failed(nodes=3))
    files = minio.files()
    release.upgrade()
    client = client_of(release, minio)
    drives = json.loads(in_pod(release, "s3d", "admin", "migrate", "status", "--json"))["drives"]
    assert (drives["drives"], drives["offline"]) == (4, 0), drives
    yield "take over four pods", client.verify()

    require_text("still need MinIO's files: data", release.refused(**changed(release, **{"import": False})))
    before = release.pod_ids()
    release.upgrade(podAnnotations={"restarted": "once"})
    assert before.isdisjoint(release.pod_ids())
    wait_for("a pod may be evicted", lambda: release.may_evict(0))
    yield "replace the pods one at a time", client.verify(0)

    yield "uninstall, and go back", go_back(release, minio, files)


def minio_tenant(release, options):
    variables = {"MINIO_ROOT_USER": ROOT_KEY[0], "MINIO_ROOT_PASSWORD": ROOT_KEY[1], "MINIO_KMS_SECRET_KEY": KMS_KEY}
    release.apply(secret("config", {"config.env": "".join(f'export {name}="{value}"\n' for name, value in variables.items())}))
    minio = Minio(release, options.minio_image, "tenant-pool-0", 3, ["data0", "data1"], MINIO_IDS, sub_path="data")
    minio.stop()
    use_claims(release, minio, configSecret="config")
    require_text('minio.subPath: set it to \\"data\\"', release.failed())
    release.upgrade(**changed(release, subPath="data"), buckets=[{"name": "added"}])
    client = client_of(release, minio)
    yield "take over a tenant, after a mistake in the values", client.verify()

    in_pod(release, "sh", "-c", CONFIRM_KEY, text=release.get("secret", f"{NAME}-master-key")["data"]["master.key"])
    in_pod(release, "s3d", "admin", "migrate", "reclaim", "--all", "--yes")
    in_pod(release, "s3d", "admin", "migrate", "finish", "--remote", "minio-volume", "--wait")
    release.upgrade(**changed(release, applyFsGroup=True, **{"import": False}))
    for pod in release.pods():
        release.kubectl("exec", pod, "--", "sh", "-c", "rm -r /disks/*/data/.minio.sys /disks/*/data/_reclaiming")
    yield "convert, and clean up", client.verify(0)

    lose_volumes(release, 0, "data0", "data1")
    yield "delete the volumes of a pod", client.verify(0)


def minio_standalone(release, options):
    release.kubectl("label", "--overwrite", "namespace", release.namespace, "pod-security.kubernetes.io/enforce=baseline")
    release.apply(secret("old", {"user": ROOT_KEY[0], "password": ROOT_KEY[1], "MINIO_KMS_SECRET_KEY": KMS_KEY}))
    minio = Minio(release, options.minio_image, "minio", 1, ["minio"], {"runAsUser": 0, "runAsGroup": 0})
    root = {"name": "old", "userKey": "user", "passwordKey": "password"}
    use_claims(release, minio, rootSecret=root, kmsSecret={"name": "old"})
    require_text("the pod minio-0 still uses minio", release.failed())
    minio.stop()
    files = minio.files()
    require_text("belong to user 0 and group 0", release.failed())
    release.upgrade(**changed(release, runAsUser=0, runAsGroup=0, fsGroup=0))
    yield "take over a MinIO that ran as root, after a mistake in the values", client_of(release, minio).verify()

    require_text("keeps that", release.refused(minio={}))
    yield "uninstall, and go back", go_back(release, minio, files)


TAKEOVERS = {scenario.__name__: scenario for scenario in (minio_chart, minio_tenant, minio_standalone)}
