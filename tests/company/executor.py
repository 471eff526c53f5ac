"""Executes the planned steps against the cluster, and records the results."""

import threading
import time
from typing import Any

from dev import TIMEOUT_SECONDS, Json, Refused
from plan import TARGET_FIELDS, Room
from staff import Staff


class Maker:
    """Runs calls, and tracks each room's id, newest seq and members by room name."""

    def __init__(self, staff: Staff, files: dict[str, bytes]) -> None:
        self.staff, self.dev, self.files = staff, staff.dev, files
        self.ids: dict[str, str] = {}
        self.heads: dict[str, int] = {}
        self.members: dict[str, list[str]] = {}
        self.special: dict[str, Json] = {}
        self._lock = threading.Lock()

    def call(self, caller: str, method: str, **body: Any) -> Json:
        """Calls a method, after replacing the names of users, groups and files with their ids."""
        ids = self.staff.ids
        if "person" in body:
            body["person"] = ids[body["person"]]
        if "mentions" in body:
            body["mentions"] = [ids[person] for person in body["mentions"]]
        if "mentionGroups" in body:
            body["mentionGroups"] = [self.staff.groups[group] for group in body["mentionGroups"]]
        if "files" in body:
            body["files"] = [self.dev.upload(caller, name, self.files[name]) for name in body["files"]]
        person = self.staff.people.get(caller)
        return self.dev.call(caller, method, outside=person is not None and person.zone == "outside", **body)

    def call_in_room(self, caller: str, method: str, name: str, target: int | None = None, **body: Any) -> int:
        """Calls a method in a room, and returns the seq of the new entry."""
        if target is not None:
            body[TARGET_FIELDS.get(method, "targetSeq")] = str(target)
        response = self.call(caller, method, room=self.ids[name], **body)
        seq = int(response.get("commit", {}).get("seq", 0))
        self.heads[name] = max(self.heads[name], seq)
        if method in ("InviteMember", "JoinRoom"):
            self.members[name].append(body.get("person", caller))
        elif method == "LeaveRoom":
            self.members[name].remove(caller)
        if "files" in body:
            self._wait_for_verdicts(caller, name, seq, len(body["files"]))
        return seq

    def _wait_for_verdicts(self, caller: str, name: str, seq: int, files: int) -> None:
        """Waits for the virus scan verdicts. Each is a separate entry, so waiting keeps the seqs the same in every run.
        """
        self.wait_for_entry(caller, name, seq + files - 1, "file_judged")

    def wait_for_entry(self, caller: str, name: str, after: int, kind: str) -> int:
        """Waits for an entry that the servers add by themselves, and returns its seq."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            page = self.call(caller, "ListHistory", room=self.ids[name], afterSeq=str(after), pageSize=100)
            self.heads[name] = max(self.heads[name], int(page.get("headSeq", 0)))
            for event in page.get("events", []):
                if event["kind"] == kind:
                    return int(event["seq"])
            time.sleep(0.02)
        raise SystemExit(f"{name} got no {kind} entry after seq {after}")

    def expect_refusal(self, reason: str, caller: str, method: str, name: str, **body: Any) -> None:
        """Calls a method in a room, and expects a refusal with this reason."""
        try:
            self.call_in_room(caller, method, name, **body)
        except Refused as refused:
            if refused.reason == reason:
                return
            raise
        raise SystemExit(f"{method} in {name} is not refused with {reason}")

    def note(self, label: str, name: str, seq: int, **details: Any) -> int:
        """Records an example message for company.json, and returns its seq."""
        with self._lock:
            self.special[label] = {"room": name, "seq": seq} | details
        return seq

    def open(self, room: Room) -> None:
        if room.direct:
            created = self.call(room.owner, "OpenDirectRoom", person=room.members[1])["room"]
        else:
            visibility = "VISIBILITY_PUBLIC" if room.public else "VISIBILITY_PRIVATE"
            created = self.call(room.owner, "CreateRoom", name=room.name, topic=room.topic, visibility=visibility)["room"]
        self.ids[room.name], self.heads[room.name] = created["id"], int(created["headSeq"])
        self.members[room.name] = list(room.members) if room.direct else [room.owner]

    def _invite_guest(self, room: Room, guest: str) -> None:
        """Approves the guest for the room, then invites them. Retries, since the room's leader may learn of the
        approval late.
        """
        self.call("ruth.abelard", "AllowContact", room=self.ids[room.name], person=guest)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            try:
                self.call_in_room(room.owner, "InviteMember", room.name, person=guest, role="ROLE_GUEST")
                return
            except Refused as refused:
                if refused.reason != "CONTACT_NEEDED" or time.monotonic() > deadline:
                    raise
            time.sleep(0.1)

    def fill(self, room: Room) -> None:
        """Invites the members and runs the room's steps sequentially, so the order within a room is always the same."""
        if room.name not in self.ids:
            self.open(room)
        for member in () if room.direct else room.members[1:]:
            if self.staff.people[member].zone == "outside":
                self._invite_guest(room, member)
            else:
                self.call_in_room(room.owner, "InviteMember", room.name, person=member, role="ROLE_MEMBER")
        seqs: list[int] = []
        for step in room.steps:
            target = None if step.target is None else seqs[step.target]
            seqs.append(self.call_in_room(step.sender, step.method, room.name, target, **step.body))
