"""Checks the parts of an export that the entry hashes do not cover: entry states, memberships, attachments, e-mails and
checksums.
"""

import email
import email.policy
import hashlib
import json
import pathlib
import re
from typing import Any

from errors import VerificationError

FROM_NOW_RULES = (25, 130)
BRANCH_RULE = 160
SHARED_HISTORY_RULE = 172
IMPORT_RULE = 249
CHANGES = {"edit": "edited", "redaction": "redacted"}
PARTS_OF_MESSAGES = {"edit", "link_preview"}
USER_TEXT_MARK = re.compile(r"(\A|[\n\r\v\f\x85\u2028\u2029])\| ")
DESKTOP_METADATA = {"Thumbs.db", "desktop.ini"}


def seqs(text: str) -> list[int]:
    """Parses comma-separated numbers and ranges, such as 3,7-12."""
    parts = [part.partition("-") for part in text.split(",") if part]
    return [seq for first, _, last in parts for seq in range(int(first), int(last or first) + 1)]


class States:
    """Derives each entry's state from the later entries that changed it. Needs all entries of a room."""

    def __init__(self) -> None:
        self.entries: dict[tuple[str, int], tuple[str, dict[str, Any]]] = {}
        self.changed: dict[tuple[str, int], tuple[str, int]] = {}

    def add(self, location: str, line: dict[str, Any]) -> None:
        self.entries[line["room"], line["seq"]] = location, line
        if line["kind"] in CHANGES:
            self.changed[line["room"], line["target_seq"]] = CHANGES[line["kind"]], line["seq"]
        if line["kind"] in ("erased", "expired"):
            for seq in seqs(line["content"]["gone"]):
                if self.changed.get((line["room"], seq), ("", 0))[0] != "erased":
                    self.changed[line["room"], seq] = "erased", line["seq"]

    def check(self, settled: bool) -> None:
        """Checks the state that each line claims.

        If `settled`, lines give the state at the end of the export. Otherwise they give the state when the line was
        written.
        """
        last: dict[str, int] = {}
        for room, seq in self.entries:
            last[room] = max(seq, last.get(room, 0))
        for (room, seq), (number, line) in self.entries.items():
            state, changed_by = self.changed.get((room, seq), ("shown", 0))
            message_state = self.changed.get((room, line.get("target_seq", 0)), ("", 0))[0] if line["kind"] in PARTS_OF_MESSAGES else ""
            if line["state"] == "erased" and "erased" not in (state, message_state):
                # The text may have been erased during the export, by an entry that is not included.
                message = self.entries[room, line["target_seq"]][1] if line["kind"] in PARTS_OF_MESSAGES else line
                if settled or 0 < message.get("changed_by_seq", 0) <= last[room]:
                    raise VerificationError(f"{number}: the text is missing, but no entry records an erasure")
            if not settled:
                continue
            if line["kind"] not in ("message", "scheduled", "draft"):
                state, changed_by = message_state if message_state in ("redacted", "erased") else state, 0
            is_retained = state == "erased" and "commitment" not in line
            if not is_retained and (line["state"], line.get("changed_by_seq", 0)) != (state, changed_by):
                raise VerificationError(f"{number}: the state is {line['state']}, but the other entries imply {state}")


def members(lines: list[dict[str, Any]], layout: int) -> dict[str, list[dict[str, Any]]]:
    """Derives each room's membership periods from its entries. A period has the member's latest role."""
    rooms: dict[str, list[dict[str, Any]]] = {}
    # A room that is made private later is public until that entry.
    still_public = {line["room"] for line in lines if line["kind"] == "made_private"}
    if layout >= 1:
        still_public |= {line["room"] for line in lines if line["kind"] == "room_created" and line.get("visibility") == "public"}
    shared_from: dict[str, int] = {}
    for line in lines:
        periods, actor, person = rooms.setdefault(line["room"], []), line["actor"], line.get("person")
        newest = {period["person"]: period for period in periods}
        # An entry that reopens a direct message names the peer.
        peer = person if layout >= 1 else None
        joined = {"room_created": [actor, person], "joined": [actor, peer], "invited": [person]}.get(line["kind"], [])
        # An import creates a room without a role if it cannot admit any user.
        if line["rule"] == IMPORT_RULE and "role" not in line:
            joined = []
        departed = {"left": actor, "removed": person}.get(line["kind"])
        for member in filter(None, joined):
            last = newest.get(member)
            # Since feature level 2, a user who left voluntarily stays out when invited, until they rejoin.
            is_only_invited = line["kind"] == "invited" and line["level"] >= 2 and last and last.get("by") == "left"
            if not is_only_invited and (last is None or "to_seq" in last):
                role = line.get("role", "owner" if line["kind"] == "room_created" else "member")
                periods.append({"person": member, "role": role, "from_seq": line["seq"], "from": line["time"]})
                if line["room"] in still_public and line["seq"] > 1 and not (line["level"] >= 3 and line["rule"] in FROM_NOW_RULES):
                    periods[-1]["reads_from_seq"] = 1
                if layout >= 1 and line["seq"] > 1 and line["rule"] in (BRANCH_RULE, IMPORT_RULE):
                    periods[-1]["reads_from_seq"] = 1
                if line["rule"] == SHARED_HISTORY_RULE:
                    periods[-1]["reads_from_seq"] = shared_from[line["room"]]
        if line["kind"] == "history_shared":
            shared_from[line["room"]] = line["target_seq"]
        if line["kind"] == "made_private":
            still_public.discard(line["room"])
        if line["kind"] == "renamed" and actor in newest:
            newest[actor]["role"] = "owner"
        if departed in newest and "to_seq" not in newest[departed]:
            newest[departed] |= {"to_seq": line["seq"], "to": line["time"], "by": line["kind"]}
        if line["kind"] in ("role", "owner_named") and person in newest:
            newest[person]["role"] = line.get("role", "owner")
    return {room: [{name: value for name, value in period.items() if name != "by"} for period in periods] for room, periods in rooms.items()}


def files(folder: pathlib.Path) -> set[str]:
    """Returns the paths of all files in an export, except the manifest and the checksums."""
    roots = [*folder.glob("*.jsonl"), folder / "people.json"]
    below = [path for name in ("eml", "files", "html", "proof", "rsmf") for path in (folder / name).rglob("*")]
    exported = [path for path in roots + below if path.is_file() and not path.name.startswith(".") and path.name not in DESKTOP_METADATA]
    return {path.relative_to(folder).as_posix() for path in exported}


def check(folder: pathlib.Path, manifest: dict[str, Any]) -> int:
    """Checks that attachments and e-mails match their entries, and that no file was changed, added or removed.

    Returns the number of masked entries.
    """
    lines = {}
    for path in (folder / f"{shard}.jsonl" for shard in manifest["shards"]):
        for text in path.read_text(encoding="utf-8").split("\n") if path.exists() else []:
            # Split only at newlines, because `splitlines` also splits at characters that users can type.
            line = json.loads(text or "{}")
            if "seq" in line:
                lines[line["room"], line["seq"]] = line
    if manifest.get("person") is None and manifest.get("collection") is None and members(list(lines.values()), manifest.get("layout", 0)) != manifest["members"]:
        raise VerificationError("manifest.json: the room memberships do not match the entries")
    if dict(sorted(lines.keys())) != manifest["last_seqs"]:
        raise VerificationError("manifest.json: the rooms' last seqs do not match the entries")
    for (room, seq), line in lines.items():
        for number, file in enumerate(line.get("content", {}).get("files", "").split("\n"), 1):
            for path in (folder / "files" / room).glob(f"{seq:09}-{number}*"):
                if hashlib.sha256(path.read_bytes()).hexdigest() not in file:
                    raise VerificationError(f"{path}: the file does not match the message's attachment")
    masked = sum("blackened" in line for line in lines.values())
    if masked and manifest.get("collection") is None:
        raise VerificationError("passages are masked, which is allowed only in collections")
    if not manifest.get("release"):
        return masked
    for path in folder.glob("eml/*/*.eml"):
        mail = email.message_from_bytes(path.read_bytes(), policy=email.policy.default)
        line = lines.get((path.parent.name, int(path.stem)))
        text = (mail.get_body(("plain",)) or mail).get_content().replace("\r\n", "\n")
        if manifest.get("layout", 0) >= 1:
            text = USER_TEXT_MARK.sub(r"\1", text)
        if line is None or mail["X-Hansard-Leaf"] != line["leaf"]:
            raise VerificationError(f"{path}: it corresponds to no entry")
        if mail["X-Hansard-Imported"] != (line["time"] if "imported" in line else None):
            raise VerificationError(f"{path}: its import mark does not match the entry")
        content = line.get("content", {})
        if any(content.get(field, "").replace("\r\n", "\n") not in text for field in ("text", "name", "topic", "reason", "reaction", "host")):
            raise VerificationError(f"{path}: its text does not match the entry")
        if "picture" in content and bytes.fromhex(content["picture"]) not in [part.get_payload(decode=True) for part in mail.iter_attachments()]:
            raise VerificationError(f"{path}: its picture does not match the entry")
    sums = folder / "SHA256SUMS"
    if not sums.exists() or hashlib.sha256(sums.read_bytes()).hexdigest() != manifest["sums"]:
        raise VerificationError("SHA256SUMS does not match the manifest")
    known = {path: known for known, path in (line.split("  ", 1) for line in sums.read_text().splitlines())}
    if mismatched := known.keys() ^ files(folder):
        raise VerificationError(f"these files were added or removed: {', '.join(sorted(mismatched))}")
    for path, known_sum in known.items():
        if hashlib.sha256((folder / path).read_bytes()).hexdigest() != known_sum:
            raise VerificationError(f"{path} was changed")
    return masked
