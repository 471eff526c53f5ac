"""A one-node cluster with two operators, a SCIM directory and an information barrier."""

import base64
import hashlib
import json
import pathlib
import re
import secrets
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "governance"))
from cluster import HOOK_HOST, Cluster, Refused, wait

__all__ = ["APPROVER", "HOOK_HOST", "OPERATOR", "Browser", "Company", "Refused", "in_days", "new_secret", "wait"]

OPERATOR, APPROVER = "alice", "approver"
# This name never resolves.
PUSH_HOST = "push.invalid"
POLICY = f"""
outside_talks_to = ["dmz"]

[guests]
invited_by = ["dmz"]
url = "https://partners.example.com"

[segments.research]
groups = ["Research"]

[segments.trading]
groups = ["Trading"]

[[wall]]
name = "Research and trading"
between = ["research", "dmz"]
and = ["trading"]

[[content]]
name = "Code names"
words = ["project falcon"]
answer = "refuse"

[[webhook_targets]]
host = "{HOOK_HOST}"
"""


def in_days(days):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + days * 86_400))


def new_secret():
    """Returns a random secret, its form as a token, and its hash."""
    secret = secrets.token_bytes(32)
    token = "hansard_" + base64.urlsafe_b64encode(secret).decode().rstrip("=")
    return secret, token, base64.b64encode(hashlib.sha256(secret).digest()).decode()


class Company(Cluster):
    def __init__(self, hansard, data):
        super().__init__(hansard, data, scanner_port=0)
        self.options = (
            "--nodes=1",
            "--routers=1",
            "--shards=2",
            f'--push-setting=push_hosts = ["{PUSH_HOST}"]',
            "--no-webhooks",
            "--no-search",
        )
        self.scim_deactivations = threading.Semaphore(8)
        # The callers that must use the DMZ router.
        self.guests = set()

    def _access(self, caller):
        address, headers = super()._access(caller)
        return self.outside if caller in self.guests else address, headers

    def set_up(self):
        self.set_token(
            APPROVER, self.command("token", "issue", "--subject", APPROVER, "--role=operator", "--data", self.data)
        )
        self.id(APPROVER)
        bot = self.call(OPERATOR, "CreateBot", name="Directory")["person"]["id"]
        self.set_token("directory", self.create_token(OPERATOR, bot, "provision"))
        self.groups = {
            name: self.scim("POST", "Groups", {"displayName": name})["id"] for name in ("Research", "Trading")
        }
        self.activate_policy()

    def activate_policy(self, settings=""):
        self.call(APPROVER, "ConfirmAct", id=self.call(OPERATOR, "ProposePolicy", text=settings + POLICY)["act"]["id"])
        self.settle()

    def hire(self, name):
        return self.scim("POST", "Users", {"userName": f"{name}@example.com", "externalId": name, "displayName": name})[
            "id"
        ]

    def patch(self, resource, **operation):
        self.scim(
            "PATCH", resource, {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [operation]}
        )

    def create_token(self, owner, account, scope="chat"):
        """Returns the token, which also serves as the name of a caller."""
        _, token, digest = new_secret()
        self.call(
            owner, "CreateToken", person=account, label="test", scopes=[scope], secretHash=digest, expires=in_days(1)
        )
        self.set_token(token, token)
        return token

    def create_link(self, user):
        """Returns the secret of an invitation to an existing account, which a second operator approves if needed."""
        _, link, digest = new_secret()
        try:
            self.call(OPERATOR, "CreateInvitation", person=user, secretHash=digest)
        except Refused as refused:
            if refused.reason != "SECOND_PERSON":
                raise
            self.call(APPROVER, "ConfirmAct", id=re.search(r"approve (\d+)", str(refused))[1])
            self.call(OPERATOR, "CreateInvitation", person=user, secretHash=digest)
        return link

    def sign_in_with_push(self, name, user):
        """Returns a browser that has a session and a push subscription."""
        browser = Browser(self)
        assert not browser.post("invitation", self.create_link(user), user_name=name, password=secrets.token_hex())[0]
        keys = {"p256dh": base64.b64encode(b"\4" * 65).decode(), "auth": base64.b64encode(bytes(16)).decode()}
        self.call(browser.caller(), "SubscribePush", endpoint=f"https://{PUSH_HOST}/{name}", **keys)
        return browser

    def create_hook(self, owner, room, name, url=""):
        """Returns the webhook's id and, if it is incoming, its path."""
        secret, _, digest = new_secret()
        kind = (
            {"kind": "HOOK_KIND_OUTGOING", "signingSecret": digest}
            if url
            else {"kind": "HOOK_KIND_INCOMING", "secretHash": digest}
        )
        return self.call(owner, "CreateHook", room=room, name=name, url=url, **kind)["hook"][
            "id"
        ], f"/hooks/{room}{secret.hex()}"

    def create_room(self, owner, visibility="PRIVATE"):
        return self.call(owner, "CreateRoom", name=secrets.token_hex(4), visibility=f"VISIBILITY_{visibility}")["room"][
            "id"
        ]

    def refusal(self, caller, method, **body):
        """Returns the reason for which a call is refused, or an empty string."""
        try:
            self.call(caller, method, **body)
        except Refused as refused:
            return refused.reason
        return ""


class Browser:
    def __init__(self, company, address=""):
        self.company, self.address, self.cookie = company, address or company.address, ""

    def post(self, path, link="", **body):
        """Returns the refusal's reason, and the response or the refusal's metadata."""
        address = self.address
        headers = {"origin": f"http://{address}", "cookie": self.cookie, "authorization": f"Bearer {link}"}
        status, headers, response = self.company.http(
            "POST", address, f"/v1/{path}", json.dumps(body).encode(), headers
        )
        self.cookie, response = headers.get("set-cookie", self.cookie).split(";")[0], json.loads(response or "{}")
        assert status < 300 or "set-cookie" not in headers
        return (
            ("", response)
            if status < 300
            else (response["details"][0]["reason"], response["details"][0].get("metadata"))
        )

    def caller(self):
        """Returns a token of the session, which also serves as the name of a caller."""
        token = (self.post("session/token")[1] or {}).get("token", "ended")
        self.company.set_token(token, token)
        if self.address == self.company.outside:
            self.company.guests.add(token)
        return token
