"""Enables every worker on a running Helm release, and uses each of them."""

import json
import re
import uuid

import histories
import install
import servers
from commands import Json, failure, run, wait
from load import Load
from namespace import HOST, Namespace

SITE = f"https://{HOST}:8443"
PUSH_HOST = "push.example.com"


class Browser:
    """An invited user who has an e-mail address and a session cookie."""

    def __init__(self, namespace: Namespace) -> None:
        self.address = namespace.address("hansard-router")
        secret = re.search(r"/join#(\S+)", namespace.hansard("people invite User --email user@example.com"))[1]
        account = {"name": "User", "user_name": "user@example.com", "password": uuid.uuid4().hex}
        self.post("invitation", account, secret)
        self.token = self.post("session/token", {})["token"]

    def post(self, path: str, body: Json, token: str = "") -> Json:
        options = f"--cacert public.crt --resolve {HOST}:8443:{self.address} -b cookies -c cookies"
        headers = f"-H 'origin: {SITE}'" + (f" -H 'authorization: Bearer {token}'" if token else "")
        command = f"curl -sS --fail-with-body {options} {headers} --json @- {SITE}/v1/{path}"
        return json.loads(run(command, json.dumps(body)) or "{}")

    def call(self, method: str, **body: Json) -> Json:
        return self.post(f"call/{method}", {"requestId": uuid.uuid4().hex, **body}, self.token)


def enable(namespace: Namespace) -> Json:
    """Enables all workers, and returns the Helm values."""
    install.store_s3_credentials("hansard-backup-keys")
    install.store_s3_credentials("hansard-files-keys")
    run("hansard key vapid vapid.key")
    namespace.kubectl("create secret generic hansard-push-keys --from-file vapid.key --from-file push/public.crt")
    digest = {
        "HANSARD_SMTP_URL": f"smtp://{servers.ADDRESS}:25",
        "HANSARD_SMTP_PLAINTEXT": "true",
        "HANSARD_MAIL_FROM": "first@example.com",
        "HANSARD_PUBLIC_URL": SITE,
        "HANSARD_LOOK_SECONDS": "2",
    }
    push = {
        "HANSARD_CONTACT": "mailto:it@example.com",
        "HANSARD_PUSH_HOSTS": PUSH_HOST,
        "HANSARD_PUSH_CA": "/etc/hansard/push/public.crt",
    }
    values = {
        "antivirus": {"files": servers.bucket("first-files"), "scanner": servers.clamd()},
        "backup": {"store": servers.bucket("backup")},
        "search": {"enabled": True},
        "digest": {"settings": digest},
        "push": {"settings": push},
    }
    install.helm_upgrade(**values)
    namespace.wait_for_rollouts()
    return values


def use_files(namespace: Namespace) -> None:
    namespace.put("/data/clean.txt", "quarterly figures")
    namespace.put("/data/infected.txt", servers.EICAR)
    clean = histories.send(namespace, "user", "general", "clean", "--file /data/clean.txt")
    infected = histories.send(namespace, "user", "general", "infected", "--file /data/infected.txt")
    wait("the scanner", lambda: "WAITING" not in namespace.hansard("file list general --output json", "user"))
    namespace.hansard(f"file get general {clean} --to /data/copy", "user")
    assert namespace.kubectl("exec client -- cat /data/copy") == "quarterly figures"
    error = failure(lambda: namespace.hansard(f"file get general {infected} --to /data/other", "user"))
    assert "FILE_INFECTED" in error, error
    assert "<Key>" in servers.s3_request("GET", "files")


def use_notifications(namespace: Namespace, room: str, seq: int, mails: list[bytes], pushes: list[str]) -> None:
    browser = Browser(namespace)
    key = run("openssl ecparam -name prime256v1 -genkey | openssl ec -pubout -outform DER | tail -c 65 | base64 -w 0")
    browser.call("AccountService/SubscribePush", endpoint=f"https://{PUSH_HOST}/1", p256dh=key, auth="A" * 22 + "==")
    browser.call("AccountService/TestPush")
    assert wait("a push", lambda: pushes)[0].startswith("vapid ")
    namespace.hansard(f"room join {room} --token {browser.token}")
    namespace.hansard(f"save {room} {seq} --remind 3s --token {browser.token}")
    assert b"From: second@example.com" in wait("an e-mail", lambda: mails)[0], mails


def test() -> None:
    namespace = install.with_client()
    mails, pushes = servers.mail_server(), servers.push_service(PUSH_HOST)
    with Load(namespace) as load:
        with load.step("enable and reconfigure all workers"):
            values = enable(namespace)
            values["antivirus"]["files"] = servers.bucket("files")
            values["digest"]["settings"]["HANSARD_MAIL_FROM"] = "second@example.com"
            install.helm_upgrade(**values)
            namespace.wait_for_rollouts()
        with load.step("use files, search, notifications and backups"):
            room = json.loads(namespace.hansard("room create general --public --output json", "user"))["id"]
            seq = histories.send(namespace, "user", room, "aardvark")
            use_files(namespace)
            wait("the search index", lambda: room in namespace.hansard("search aardvark --output json", "user"))
            use_notifications(namespace, room, seq, mails, pushes)
            for job in ("hansard-backup", "hansard-backup-drill"):
                namespace.kubectl(f"create job {job} --from cronjob/{job}")
                namespace.wait_for_job(job)
    # Creating and accepting the invitation each record a name as a profile history message.
    histories.check(namespace, generated=2)
