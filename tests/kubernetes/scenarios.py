"""What operators do with the chart. Each scenario yields its steps as they pass."""
import base64
import os
import ssl
import subprocess
import tempfile

from client import Client
from release import NAME, ROOT, image_values, wait_for

OLD_COMMIT = "ccff4c1797f9946de28a86ff094cf8ddceb60e1f"
ANN = ("ann", "a $(secret) 'of' ann")
TYPO = "stop_grace_second = 3"


def permissions(prefix, action="s3:GetObject"):
    statement = {"Effect": "Allow", "Action": action, "Resource": f"arn:aws:s3:::data/{prefix}*"}
    return {"policies": [{"name": "reader", "document": {"Version": "2012-10-17", "Statement": [statement]}}],
            "users": [{"name": "ann", "accessKey": ANN[0], "secretKey": ANN[1], "policies": ["reader"]}]}


def require_text(part, text):
    assert part in (text or ""), f"'{part}' is missing in: {text}"


def lose_volumes(release, node, *volumes):
    claims = [f"{volume}-{release.stateful_set}-{node}" for volume in volumes]
    before = {release.get("pvc", claim)["spec"]["volumeName"] for claim in claims}
    release.kubectl("delete", "pvc", *claims, "--wait=false")
    release.kubectl("delete", "pod", f"{release.stateful_set}-{node}")
    release.wait_until_healed()
    assert before.isdisjoint(release.get("pvc", claim)["spec"]["volumeName"] for claim in claims)
    wait_for("the metadata has all its voters", lambda: release.status()["raft"]["votersReachable"] >= 3)


def scale(release, nodes):
    before = release.pod_ids()
    release.upgrade(nodes=nodes)
    assert before < release.pod_ids(), "scaling up has replaced a pod"
    wait_for("all nodes hold shards",
             lambda: len({one["node"] for one in release.status()["storages"] if one["shards"]}) == nodes)
    release.wait_until_healed()


def drain(release, client):
    machine = release.pods()[f"{NAME}-3"]["spec"]["nodeName"]
    release.kubectl("label", "pod", f"{NAME}-3", f"drained={release.namespace}")
    try:
        release.kubectl("drain", machine, f"--pod-selector=drained={release.namespace}", "--delete-emptydir-data", "--timeout=5m")
        client.upload("drained", 300)
    finally:
        release.kubectl("uncordon", machine)
    wait_for("the pod is back", release.is_ready)
    backlog = release.status()["maintenance"]["healBacklog"]
    wait_for("the next pod may be evicted", lambda: release.may_evict(2))
    assert release.fetch("/_/health/stoppable", node=2)[0] == 200, "the eviction did not wait for healing"
    return backlog


def rotate_master_key(release):
    [old] = release.status()["masterKeys"]["keys"]
    require_text("nobody has saved it", release.refused(masterKeys=[2, 1]))
    release.upgrade(masterKeys=[1, 2])
    require_text(f"still needs master key {old['id']}", release.refused(masterKeys=[2]))
    release.upgrade(masterKeys=[2, 1])
    release.upgrade(masterKeys=[1, 2])
    assert release.status()["masterKeys"]["keys"][0]["id"] != old["id"], "the store has returned to the old key"
    release.upgrade(masterKeys=[2])
    [new] = [key for key in release.status()["masterKeys"]["keys"] if key["nodes"]]
    assert (new["state"], len(new["nodes"])) == ("current", release.values["nodes"]) and new["id"] != old["id"], new


def install_old_chart(release, options, **values):
    with tempfile.TemporaryDirectory() as chart:
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", f"{OLD_COMMIT}:deploy/helm/predastore"])
        subprocess.run(["tar", "-xC", chart], input=archive, check=True)
        release.upgrade(chart=chart, image=image_values(options.old_image), **values)
    release.wait_until_healed()
    wait_for("the old version has its feature level", lambda: release.status()["featureLevel"] == 4)


def cluster(release, _):
    release.kubectl("create", "quota", "all", "--hard=requests.cpu=1,requests.memory=4Gi,limits.memory=12Gi")
    release.upgrade(networkPolicy={"enabled": True}, ingress={"hosts": [f"{release.namespace}.test"]}, **permissions("first/"))
    client = Client(release)
    assert release.status()["startedAs"] == "server-cluster"
    authority = ssl.create_default_context(cadata=release.entry("ca.pem"))
    assert release.fetch("/data/first/0", 8443, key=ANN, tls=authority)[0] == 200
    assert release.fetch("/metrics", 9464, {"Authorization": f"Bearer {release.entry('metrics-token')}"})[0] == 200
    assert release.fetch("/metrics", 9464)[0] == 401
    yield "install under a ResourceQuota", client.verify()

    pods = release.pod_ids()
    release.upgrade(buckets=[{"name": "data", "public": True}])
    assert release.fetch("/data/first/0")[0] == 200
    release.upgrade(buckets=[{"name": "data", "public": False}], **permissions("other/"))
    assert [release.fetch("/data/first/0", key=key)[0] for key in (None, ANN)] == [403, 403]
    release.require("helm", "rollback", "s3", "1")
    assert release.fetch("/data/first/0", key=ANN)[0] == 200
    assert release.pod_ids() == pods
    yield "change buckets, policies and users, and roll back", client.verify()

    require_text("stop_grace_second", release.refused(s3Settings=TYPO))
    require_text("s3:GetObjekt", release.refused(**permissions("", "s3:GetObjekt")))
    release.refused(image={"repository": "predastore", "tag": "missing", "pullPolicy": "Never"}, checkSeconds=10)
    yield "upgrade with a typo in the settings, a policy and the image", client.verify()

    release.kubectl("delete", "pod", f"{NAME}-2")
    release.wait_until_healed()
    yield "delete a pod", client.verify(2)

    # With 2+1, the objects survive each step only if the one before has healed.
    for node, *volumes in (2, "disk-1"), (3, "metadata"), (1, "disk-1", "metadata"):
        lose_volumes(release, node, *volumes)
        yield f"delete {' and '.join(volumes)} of pod {node}", client.verify(node)

    yield f"drain, with {drain(release, client)} objects to heal when the pod was ready", client.verify(3)

    rotate_master_key(release)
    yield "rotate the master key", client.verify()

    scale(release, 5)
    require_text(f"stops {NAME}-5, which holds data", release.refused(nodes=4, removedNodes=[5]))
    yield "scale from 3 to 5", client.verify(5)


def old_cluster(release, options):
    install_old_chart(release, options, buckets=[{"name": "data", "public": True}])
    client = Client(release)
    require_text("stop_grace_second", release.refused(image=image_values(options.image), s3Settings=TYPO))
    assert release.fetch("/data")[0] == 200
    release.upgrade("--reuse-values", image=image_values(options.image), buckets=[{"name": "data", "public": False}])
    assert release.fetch("/data")[0] == 403
    assert release.status()["featureLevel"] == 4
    yield "upgrade from the 0.4.0 chart", client.verify()

    version = release.status()["version"].split("+")[0]
    release.require("helm", "rollback", "s3", "1", "--timeout=15m")
    assert release.status()["version"].startswith("0.4.0")
    wait_for("the budget works without the guard", lambda: release.may_evict(1))
    yield "roll back to the 0.4.0 chart", client.verify()

    release.upgrade(finishUpgrade=version)
    assert release.status()["featureLevel"] > 4
    lose_volumes(release, 2, "disk-1", "metadata")
    yield "finish the upgrade, and delete the volumes of a pod", client.verify(2)

    rotate_master_key(release)
    scale(release, 4)
    yield "rotate the master key, and add a node", client.verify(4)


def old_single_node(release, options):
    install_old_chart(release, options, nodes=1)
    client = Client(release)
    require_text("would open it", release.refused(image=image_values(options.image), buckets=[{"name": "data", "public": True}]))
    release.upgrade(image=image_values(options.image), buckets=[{"name": "added", "public": True}], **permissions("first/"))
    assert release.fetch("/added")[0] == 200
    rotate_master_key(release)
    yield "upgrade from the 0.4.0 chart, and rotate the master key", client.verify()

    with tempfile.TemporaryDirectory() as directory:
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=s3.example.com".split(),
                       cwd=directory, check=True, capture_output=True)
        release.kubectl("create", "secret", "tls", "public", f"--cert={directory}/cert", f"--key={directory}/key")
        authority = ssl.create_default_context(cafile=f"{directory}/cert")
    authority.check_hostname = False
    require_text("this drops key 2", release.refused(tlsSecret="public", masterKeys=[1]))
    release.upgrade(tlsSecret="public", **permissions("first/1"))
    assert [release.fetch(f"/data/first/{number}", key=ANN, tls=authority)[0] for number in (0, 1)] == [403, 200]
    yield "add a certificate for a public name", "the job has changed the policy over HTTPS"


def rendered(release, _):
    entries = {name: os.urandom(16).hex().encode() for name in ("root-user", "root-password", "cluster-secret")}
    data = {name: base64.b64encode(value).decode() for name, value in (entries | {"master.key": os.urandom(32)}).items()}
    release.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "data": data})
    release.secret = "own"
    release.values |= {"existingSecret": "own", "service": {"https": False}, "disks": 2, "shards": "2+2"}
    assert (log := release.sync()) is None, log
    assert [release.status()["ring"][name] for name in ("data", "parity")] == [2, 2]
    client = Client(release)
    before = release.state()
    require_text("stop_grace_second", release.sync(s3Settings=TYPO))
    assert release.state() == before
    yield "install with helm template, and sync a typo", client.verify()

    # Only a node finds out that it cannot write there.
    require_text(f"{NAME}-3 keeps crashing", release.sync(s3Settings='access_log = "/usr/access.log"'))
    assert len(before[0] & release.pod_ids()) == 2
    assert (log := release.sync()) is None, log
    release.wait_until_healed()
    yield "sync a setting that breaks a pod, and its fix", client.verify(3)

    lose_volumes(release, 2, "disk-1", "disk-2")
    yield "delete both disks of a pod", client.verify(2)


SCENARIOS = {scenario.__name__: scenario for scenario in (cluster, old_cluster, old_single_node, rendered)}
