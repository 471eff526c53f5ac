"""A one-node cluster with users, rooms and files for generated requests to refer to."""

import base64
import datetime
import functools
import pathlib
import sys
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "company"))
from dev import Dev, Json, Refused

OPERATOR, APPROVER, AUDITOR = "alice", "approver", "auditor"
CASE = "openapi"
INCOMING, SECRET_HASH = "HOOK_KIND_INCOMING", base64.b64encode(bytes(32)).decode()
# Acceptable values that are the same for all operations, by field name.
CONSTANTS: Json = {
    "address": "https://chat.example.com",
    "case": CASE,
    "count": 1,
    "days": 1,
    "extent": {"from": "2000-01-01T00:00:00Z"},
    "look": {"case": CASE, "reason": "test"},
    "position": 1,
    "rootSeq": 2,
    "seq": 2,
    "targetSeq": 2,
}


def tomorrow() -> str:
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).isoformat()


class Cluster(Dev):
    # The push and webhook workers are the only parts of this cluster that would connect to an address from a request.
    options = (
        *("--nodes=1", "--routers=1", "--shards=2", "--no-push", "--no-webhooks"),
        '--router-setting=call_url = "https://meet.example.com/{meeting}"',
    )

    def post(self, caller: str, method: str, **body: Any) -> Json:
        """Calls `SERVICE/METHOD`, and adds a request id if the method changes state."""
        if "/Get" not in method:
            body["requestId"] = self.request_id()
        headers = {"authorization": f"Bearer {self.token(caller)}"}
        status, response = self.request("POST", self.address, f"/v1/call/{method}", body, headers)
        if status != 200:
            raise Refused(f"{method} by {caller}", status, response)
        return response

    def set_up(self) -> None:
        """Gives the auditor a scope. The approver makes no other call, so no generated request is ever approved."""
        token = self.command("token", "issue", "--subject", APPROVER, "--role=operator", "--data", self.data)
        self.set_token(APPROVER, token)
        self.post(OPERATOR, "AuditService/SaveCase", number=CASE, title="OpenAPI")
        asked = self.post(
            OPERATOR,
            "AuditService/AskScope",
            case=CASE,
            auditor=self.post(AUDITOR, "PersonService/GetPeople")["people"][0]["id"],
            extent=CONSTANTS["extent"],
            ends=tomorrow(),
        )
        self.post(APPROVER, "AccountService/ConfirmAct", id=asked["act"]["id"])

    def accept_notice(self) -> None:
        version = self.post(OPERATOR, "AuditService/GetNotice")["notice"]["version"]
        for caller in (OPERATOR, AUDITOR):
            self.post(caller, "AuditService/AcceptNotice", version=version)


class Objects:
    """The objects of one operation, which is free to destroy them. Each is created on first use."""

    def __init__(self, cluster: Cluster, operation: str) -> None:
        self._cluster, self._operation = cluster, operation

    @functools.cached_property
    def person(self) -> str:
        """A user who never calls, so that locking this user out does not affect the test."""
        resolved = self._cluster.post(OPERATOR, "PersonService/ResolvePerson", subject=f"user-{self._operation}")
        return resolved["person"]["id"]

    @functools.cached_property
    def room(self) -> str:
        """A room whose second event is a message with a file."""
        room = self._cluster.post(OPERATOR, "RoomService/CreateRoom", name=self._operation)["room"]["id"]
        # The spam throttle would block the same content in many rooms.
        file = self._cluster.upload(OPERATOR, f"{room}.txt", room.encode())
        self._cluster.post(OPERATOR, "MessageService/SendMessage", room=room, text=self._operation, files=[file])
        if self._operation != "InviteMember":
            self._cluster.post(OPERATOR, "RoomService/InviteMember", room=room, person=self.person)
        return room

    @functools.cached_property
    def hook(self) -> str:
        """An incoming webhook, which has no target."""
        fields = {"room": self.room, "name": self._operation, "kind": INCOMING, "secretHash": SECRET_HASH}
        return self._cluster.post(OPERATOR, "HookService/CreateHook", **fields)["hook"]["id"]

    @functools.cached_property
    def upload(self) -> str:
        """An upload that has not received any bytes."""
        headers = {"authorization": f"Bearer {self._cluster.token(OPERATOR)}", "tus-resumable": "1.0.0"}
        created = self._cluster.http("POST", self._cluster.address, "/v1/files", b"", headers | {"upload-length": "99"})
        return created[1]["location"].rsplit("/", 1)[1]

    def value(self, field: str) -> Any:
        """Returns a value of the field that the router would accept, or None if there is none for its name."""
        match field:
            case "requestId":
                return self._cluster.request_id()
            case "room":
                return self.room
            case "person" | "other" | "auditor":
                return self.person
            case "hook":
                return self.hook
            case "kind" if self._operation == "CreateHook":
                return INCOMING
            case "secretHash" if self._operation.endswith("Hook"):
                return SECRET_HASH
            case "upload":
                return self.upload
            case "expires" | "ends" | "accountEnds" | "sendAt":
                return tomorrow()
            case "name" | "text" | "reason" | "ground" | "reaction" | "query" | "subject" | "label" | "number":
                return self._operation.lower()
        return CONSTANTS.get(field)
