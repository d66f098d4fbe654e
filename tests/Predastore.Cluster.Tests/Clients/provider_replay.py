"""Sends the calls of MinIO's Terraform and Crossplane providers, and checks what they compare. It passes on MinIO too.

    provider_replay.py minio|predastore URL USER SECRET TARGET_URL TARGET_USER TARGET_SECRET

The server must be empty. The target is a MinIO, which receives replicas and supplies exports.
"""
import datetime
import hashlib
import http.server
import io
import json
import queue
import sys
import threading
import time
import traceback
import urllib.parse
from typing import Any, Callable

import urllib3
from minio import Minio, S3Error, crypto, signer
from minio.credentials import Credentials
from minio.notificationconfig import NotificationConfig, QueueConfig
from minio.sseconfig import Rule, SSEConfig
from minio.versioningconfig import VersioningConfig

SEALED_REQUESTS = {"add-user", "add-service-account", "update-service-account", "idp/builtin/policy/attach",
                   "idp/builtin/policy/detach", "set-config-kv", "del-config-kv", "set-remote-target"}
SEALED_RESPONSES = {"list-users", "add-service-account", "info-service-account", "idp/builtin/policy/attach",
                    "idp/builtin/policy/detach", "get-config-kv"}
HTTP = urllib3.PoolManager(timeout=60, retries=False)


class Refusal(Exception):
    """An error response. Its one argument is the body."""


class Server:
    def __init__(self, url: str, user: str, secret: str) -> None:
        self.url, self.host, self.user, self.secret = url, url.split("//")[1], user, secret
        self.s3 = Minio(self.host, access_key=user, secret_key=secret, secure=False, http_client=HTTP)

    def send(self, method: str, path: str, body: bytes = b"") -> Any:
        now, digest = datetime.datetime.now(datetime.timezone.utc), hashlib.sha256(body).hexdigest()
        headers = {"Host": self.host, "User-Agent": "MinIO (linux; amd64) minio-py/7", "x-amz-content-sha256": digest,
                   "x-amz-date": now.strftime("%Y%m%dT%H%M%SZ"), "Content-Type": "application/octet-stream"}
        signer.sign_v4_s3(method=method, url=urllib.parse.urlsplit(self.url + path), region="us-east-1", headers=headers,
                          credentials=Credentials(self.user, self.secret), content_sha256=digest, date=now)
        response = HTTP.request(method, self.url + path, body=body or None, headers=headers, preload_content=False)
        if response.status == 426:  # madmin falls back to the older API
            return self.send(method, path.replace("/v4/", "/v3/"), body)
        if response.status >= 300:
            raise Refusal(response.data.decode())
        return response

    def admin(self, line: str, body: Any = b"") -> Any:
        """Sends a call such as 'GET group?group=a'."""
        method, path = line.split(" ")
        name = path.split("?")[0]
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        response = self.send(method, ("/minio/kms/v1/" if name.startswith("key/") else "/minio/admin/v4/") + path.replace(
            ":", "%3A"), crypto.encrypt(data, self.secret) if name in SEALED_REQUESTS else data)
        data = crypto.decrypt(response, self.secret) if name in SEALED_RESPONSES else response.data
        return json.loads(data) if data[:1] in (b"{", b"[", b'"') or data == b"null" else data


def same(found: Any, wanted: Any) -> None:
    assert found == wanted, f"{found!r} is not {wanted!r}"


def has(found: dict, **wanted: Any) -> None:
    same({key: found.get(key) for key in wanted}, wanted)


def refusal(line: str, body: Any = b"") -> dict:
    try:
        admin(line, body)
    except Refusal as error:
        return json.loads(error.args[0])
    raise AssertionError(f"{line} was accepted")


def wait_for(condition: Callable[[], Any]) -> None:
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "timed out"
        time.sleep(0.1)


def apply_config(*, has_target: bool) -> None:
    """MinIO shows and uses a changed target only after a restart."""
    def is_applied() -> bool:
        try:
            server.send("GET", "/minio/health/cluster")
            return bool(admin("GET info").get("sqsARN")) == has_target
        except (Refusal, urllib3.exceptions.HTTPError):
            return False

    if IS_MINIO:
        admin("POST service?action=restart&type=2")
        wait_for(is_applied)


def policy_of(action: str, *resources: str) -> dict:
    arns = [f"arn:aws:s3:::{one}" for one in resources or ["photos/*"]]
    return {"Version": "2012-10-17", "Statement": [{"Sid": "app-1", "Effect": "Allow", "Action": [action], "Resource": arns}]}


def policies() -> None:
    for document in policy_of("s3:GetObject"), policy_of("s3:*", "photos/", "photos/*"):
        admin("PUT add-canned-policy?name=app", document)
        for found in admin("GET info-canned-policy?name=app&v=2")["Policy"], admin("GET list-canned-policies")["app"]:
            found["Statement"][0]["Resource"].sort()
            same(found, document)
    admin("DELETE remove-canned-policy?name=app")
    has(refusal("GET info-canned-policy?name=app&v=2"), Code="XMinioAdminNoSuchPolicy")


def users() -> None:
    admin("PUT add-user?accessKey=ann", {"secretKey": "ann-secret", "status": "disabled"})
    has(admin("GET user-info?accessKey=ann"), status="disabled", policyName=None)
    admin("PUT set-user-status?accessKey=ann&status=enabled")
    try:
        Server(server.url, "ann", "ann-secret").s3.list_buckets()
        raise AssertionError("a user without a policy may list buckets")
    except S3Error as error:
        same(error.message, "Access Denied.")
    admin("POST idp/builtin/policy/attach", {"user": "ann", "policies": ["readonly", "writeonly"]})
    has(admin("GET list-users")["ann"], status="enabled", policyName="readonly,writeonly")
    admin("POST idp/builtin/policy/detach", {"user": "ann", "policies": ["readonly"]})
    has(admin("GET user-info?accessKey=ann"), policyName="writeonly")
    admin("DELETE remove-user?accessKey=ann")
    has(refusal("GET user-info?accessKey=ann"), Code="XMinioAdminNoSuchUser")


def groups() -> None:
    admin("PUT add-user?accessKey=bob", {"secretKey": "bob-secret", "status": "enabled"})
    for members in [], ["bob"]:
        admin("PUT update-group-members", {"group": "team", "members": members, "groupStatus": "", "isRemove": False})
    admin("POST idp/builtin/policy/attach", {"group": "team", "policies": ["readonly"]})
    has(admin("GET group?group=team"), name="team", status="enabled", members=["bob"], policy="readonly")
    admin("PUT set-group-status?group=team&status=disabled")
    has(admin("GET group?group=team"), status="disabled")
    has(admin("GET user-info?accessKey=bob"), memberOf=["team"])
    for members in ["bob"], []:
        admin("PUT update-group-members", {"group": "team", "members": members, "isRemove": True})
    assert "group does not exist" in refusal("GET group?group=team")["Message"]


def service_accounts() -> None:
    document, texts = policy_of("s3:GetObject"), {"name": "ci: web", "description": "owner: ops"}
    key = admin("PUT add-service-account", {"targetUser": server.user, "policy": document, **texts})["credentials"]["accessKey"]
    found = admin(f"GET info-service-account?accessKey={key}")
    same(json.loads(found["policy"]), document)
    has(found, parentUser=server.user, accountStatus="on", impliedPolicy=False, **texts)
    end = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=1)
    admin(f"POST update-service-account?accessKey={key}",
          {"newStatus": "off", "newPolicy": {"Version": "", "Statement": None}, "newExpiration": end.isoformat()})
    found = admin(f"GET info-service-account?accessKey={key}")
    has(found, accountStatus="off", impliedPolicy=True, **texts)
    same(datetime.datetime.fromisoformat(found["expiration"]), end)
    admin(f"DELETE delete-service-account?accessKey={key}")
    has(refusal(f"GET info-service-account?accessKey={key}"),
        Message="The specified service account is not found (Specified service account does not exist)")


def buckets() -> None:
    server.s3.make_bucket("photos")
    document = policy_of("s3:GetObject")
    document["Statement"][0]["Principal"] = {"AWS": ["*"]}
    server.s3.set_bucket_policy("photos", json.dumps(document))
    same(json.loads(server.s3.get_bucket_policy("photos")), document)
    admin("PUT set-bucket-quota?bucket=photos", {"size": 1 << 20, "quotatype": "hard"})
    has(admin("GET get-bucket-quota?bucket=photos"), size=1 << 20, quotatype="hard")
    server.s3.remove_bucket("photos")
    assert "does not exist" in refusal("GET get-bucket-quota?bucket=photos")["Message"]


def webhooks() -> None:
    events: queue.Queue = queue.Queue()

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            if key := json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get("Key"):
                events.put((self.path, self.headers["Authorization"], key))
            self.send_response_only(200)
            self.end_headers()

    receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    endpoint = f"http://127.0.0.1:{receiver.server_port}/events?code=7"
    admin("PUT set-config-kv", f'notify_webhook:app endpoint={endpoint} auth_token="Bearer t0" queue_limit=9 enable=on'.encode())
    apply_config(has_target=True)
    name, *words = admin("GET get-config-kv?key=notify_webhook:app").decode().split()
    same(name, "notify_webhook:app")
    has(dict(word.split("=", 1) for word in words), endpoint=endpoint, queue_limit="9", auth_token=None)
    server.s3.make_bucket("watched")
    rule = QueueConfig(queue="arn:minio:sqs::app:webhook", events=["s3:ObjectCreated:*"])
    server.s3.set_bucket_notification("watched", NotificationConfig(queue_config_list=[rule]))
    server.s3.put_object("watched", "a", io.BytesIO(b"a"), 1)
    same(events.get(timeout=60), ("/events?code=7", "Bearer t0", "watched/a"))
    server.s3.delete_bucket_notification("watched")
    if not IS_MINIO:  # a target with queued events cannot be removed
        wait_for(lambda: json.loads(server.send("GET", "/_/admin/events/list").data)["targets"][0]["waiting"] == 0)
    admin("DELETE del-config-kv", b"notify_webhook:app")
    apply_config(has_target=False)
    message = refusal("GET get-config-kv?key=notify_webhook:app")["Message"]
    assert "does not exist" in message or "there is no target" in message, message


def kms_keys() -> None:
    if not IS_MINIO:  # without a KES server, MinIO has only the key from its environment
        admin("POST key/create?key-id=old-key")
        has(refusal("DELETE key/delete?key-id=old-key"), Code="NotImplemented")
        admin("POST key/create?key-id=old-key")
        has(refusal("GET key/status?key-id=absent"), Code="kms:KeyNotFound")
    same(admin("GET key/status?key-id=old-key"), {"key-id": "old-key"})
    server.s3.make_bucket("secret")
    server.s3.set_bucket_encryption("secret", SSEConfig(Rule.new_sse_kms_rule("old-key")))
    written = server.s3.put_object("secret", "a", io.BytesIO(b"a"), 1)
    assert written.http_headers["x-amz-server-side-encryption-aws-kms-key-id"].endswith("old-key")


def replication() -> None:
    copies = f"copies-{sys.argv[1]}"
    for store, bucket in (server, "source"), (target, copies):
        store.s3.make_bucket(bucket)
        store.s3.set_bucket_versioning(bucket, VersioningConfig("Enabled"))
    settings = {"endpoint": target.host, "targetbucket": copies, "secure": False, "path": "auto", "api": "s3v4",
                "type": "replication", "healthCheckDuration": 30 * 10**9, "replicationSync": False, "disableProxy": False}
    key = {"accessKey": target.user, "secretKey": target.secret}
    arn = admin("PUT set-remote-target?bucket=source", {**settings, "credentials": key})
    off = "<Status>Disabled</Status>"
    server.send("PUT", "/source?replication=", f"""<ReplicationConfiguration><Rule><ID>a</ID><Status>Enabled</Status>
        <Priority>1</Priority><DeleteMarkerReplication>{off}</DeleteMarkerReplication><DeleteReplication>{off}</DeleteReplication>
        <Destination><Bucket>{arn}</Bucket></Destination><Filter><And></And><Tag></Tag></Filter>
        <SourceSelectionCriteria><ReplicaModifications><Status>Enabled</Status></ReplicaModifications></SourceSelectionCriteria>
        <ExistingObjectReplication>{off}</ExistingObjectReplication></Rule><Role></Role></ReplicationConfiguration>""".encode())
    assert f"<Bucket>{arn}</Bucket>" in server.send("GET", "/source?replication=").data.decode()
    [found] = admin("GET list-remote-targets?bucket=source&type=")
    update = {**found, "credentials": key, "bandwidthlimit": 2 * 10**8}
    same(admin("PUT set-remote-target?bandwidth=true&bucket=source&creds=true&update=true", update), arn)
    [found] = admin("GET list-remote-targets?bucket=source&type=replication")
    has(found, arn=arn, bandwidthlimit=2 * 10**8, **settings)
    has(found["credentials"], accessKey=target.user, secretKey=None)
    server.s3.put_object("source", "a", io.BytesIO(b"a"), 1)
    wait_for(lambda: list(target.s3.list_objects(copies)))
    refusal(f"DELETE remove-remote-target?arn={arn}&bucket=source")
    same(server.send("DELETE", "/source?replication=").status, 200)
    assert not admin("GET list-remote-targets?bucket=source&type=")
    arn = admin("PUT set-remote-target?bucket=source", {**settings, "credentials": key})
    admin(f"DELETE remove-remote-target?arn={arn}&bucket=source")
    assert not admin("GET list-remote-targets?bucket=source&type=")


def imports() -> None:
    name, document = f"old-{sys.argv[1]}", policy_of("s3:GetObject")
    target.admin(f"PUT add-canned-policy?name={name}", document)
    target.admin(f"PUT add-user?accessKey={name}", {"secretKey": "old-secret", "status": "enabled"})
    key = target.admin("PUT add-service-account", {"targetUser": name, "policy": document, "description": "no name"})
    assert name in admin("PUT import-iam-v2", target.admin("GET export-iam"))["added"]["users"]
    same(admin("GET list-canned-policies")[name], document)
    found = admin(f"GET info-service-account?accessKey={key['credentials']['accessKey']}")
    same((json.loads(found["policy"]), found.get("name", ""), found["description"]), (document, "", "no name"))
    target.s3.make_bucket(name)
    target.s3.set_bucket_versioning(name, VersioningConfig("Enabled"))
    report = admin(f"PUT import-bucket-metadata?bucket={name}", target.admin(f"GET export-bucket-metadata?bucket={name}"))
    same((report["buckets"][name].get("error", ""), server.s3.get_bucket_versioning(name).status), ("", "Enabled"))


IS_MINIO = sys.argv[1] == "minio"
server, target = Server(*sys.argv[2:5]), Server(*sys.argv[5:8])
admin, failures = server.admin, 0
for case in policies, users, groups, service_accounts, buckets, webhooks, kms_keys, replication, imports:
    try:
        case()
        print("ok", case.__name__)
    except Exception:
        failures += 1
        traceback.print_exc()
sys.exit(failures)
