#!/usr/bin/env -S python3 -B
"""Verifies Hansard exports using only their public formats (docs/comply/entry-format.md). It shares no code with
Hansard, and needs only Python 3.11.

Usage: export.py FOLDER... [--known PATH...]

Exits with status 0 if every line matches the audit log, no line is missing, and the nodes have signed the log.
Otherwise it prints the problem and its location. `--known` names key files or earlier exports from a trusted source.
"""

import base64
import hashlib
import hmac
import json
import pathlib
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import ed25519
import record
import unhashed
from errors import VerificationError
from known import Known

META = "0" * 32
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
VALUES = {"text": 1, "name": 2, "topic": 3, "reason": 4, "reaction": 5, "mentions": 6, "groups": 7, "all": 8, "automatic": 9, "gone": 13,
          "files": 14, "verdict": 15, "confirmed": 16, "written": 17, "reviewer": 18, "rules": 19, "through": 20,
          "origin": 24, "branch": 25, "due": 26, "call": 27, "recovered": 28, "lost_office": 29, "lost_since": 30, "picture": 31,
          "hook": 32, "url": 33, "host": 34, "sent": 35, "withheld": 36, "also_in_room": 37, "previews": 38,
          "imported": 39, "attachment_bytes": 40}
ROLES = {"owner": 1, "member": 2, "guest": 3}
VISIBILITIES = {"public": 1, "private": 2, "direct": 3, "group": 4}
FIELDS = {"shard", "index", "time", "kind", "actor", "request_id", "level", "rule", "room", "seq", "person", "target_seq", "role", "visibility", "refused", "node",
          "subject_shard", "epoch", "state", "changed_by_seq", "blackened", "content", "content_hex", "content_text", "leaf", "kind_number", "salt", "commitment",
          "imported"}
MASKABLE_KINDS = {"message", "edit", "redaction", "scheduled", "draft", "room_created", "renamed", "topic", "branch_linked", "reaction", "reaction_ended", "removed", "erased",
                  "closed", "owner_named", "hook_added", "link_preview"}
PROFILE_KINDS = {"account_created", "account_changed", "face_set", "emoji_added", "emoji_removed", "custom_group_created", "custom_group_renamed", "contact_asked",
                 "notes_kept", "credential_created", "account_imported"}

Line = dict[str, Any]


def varint(value: int) -> bytes:
    out = bytearray()
    while value >= 0x80:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes(out + bytes([value]))


def micros(text: str) -> int:
    if text.endswith(" us"):
        return int(text[:-3])
    return (datetime.fromisoformat(text) - EPOCH) // timedelta(microseconds=1)


def content(line: Line) -> bytes:
    if "content_hex" in line:
        return bytes.fromhex(line["content_hex"])
    values = sorted((VALUES[name], text.encode()) for name, text in line.get("content", {}).items())
    return b"".join(bytes([number]) + varint(len(text)) + text for number, text in values)


def import_mark(line: Line) -> Line | None:
    """Derives a line's `imported` field from its hashed rule and content."""
    if line["rule"] != unhashed.IMPORT_RULE:
        return None

    def time(value: str) -> str:
        return (EPOCH + timedelta(microseconds=int(value))).isoformat(timespec="microseconds").replace("+00:00", "Z")

    values = line.get("content", {})
    source, number, edited, source_id, source_author = values.get("imported", "\n" * 4).split("\n")
    mark = {
        "claim": True,
        "source": source,
        "import_number": number and int(number),
        "source_id": source_id,
        "source_author": source_author,
        "original_time": "written" in values and time(values["written"]),
        "edited": edited and time(edited),
    }
    return {name: value for name, value in mark.items() if value}


def header(line: Line) -> bytes:
    def number(value: int, size: int = 8) -> bytes:
        return value.to_bytes(size, "big", signed=value < 0)

    def refused(value: Line) -> bytes:
        parts = number(value["action_number"], 2) + number(value["reason_number"], 2) + number(value["count"])
        return parts + number(micros(value["first"])) + number(micros(value["last"]))

    optional = [
        ("room", bytes.fromhex),
        ("seq", number),
        ("person", bytes.fromhex),
        ("target_seq", number),
        ("role", lambda role: bytes([ROLES[role]])),
        ("visibility", lambda visibility: bytes([VISIBILITIES[visibility]])),
        ("refused", refused),
        ("node", lambda node: number(int(node))),
        ("subject_shard", bytes.fromhex),
        ("epoch", number),
    ]
    presence_bits = sum(1 << bit for bit, (name, _) in enumerate(optional) if name in line)
    fixed = b"\x01" + number(line["kind_number"], 2) + number(presence_bits, 2) + bytes.fromhex(line["shard"]) + number(line["index"])
    fixed += number(micros(line["time"])) + bytes.fromhex(line["actor"]) + bytes.fromhex(line["request_id"])
    fixed += number(line["level"]) + number(line["rule"], 2)
    return fixed + b"".join(write(line[name]) for name, write in optional if name in line)


def reject_duplicates(fields: list[tuple[str, Any]]) -> Line:
    line = dict(fields)
    if len(line) != len(fields):
        raise ValueError("a field appears twice")
    return line


def leaf(line: Line) -> bytes:
    if "salt" in line:
        commitment = hmac.digest(bytes.fromhex(line["salt"]), content(line), "sha256")
    else:
        commitment = bytes.fromhex(line["commitment"])
    return hashlib.sha256(b"\0" + header(line) + commitment).digest()


class Tree:
    """A Merkle tree of RFC 6962 that grows by complete subtrees."""

    def __init__(self) -> None:
        self.size = 0
        self.nodes: list[bytes] = []

    def push(self, height: int, node: bytes) -> None:
        position = self.size >> height
        while position & 1:
            node, position = hashlib.sha256(b"\1" + self.nodes.pop() + node).digest(), position >> 1
        self.nodes.append(node)
        self.size += 1 << height

    def fill(self, size: int, hashes: Iterator[bytes]) -> None:
        """Fills in omitted entries up to `size`. Each hash covers the widest subtree that fits, from left to right."""
        while self.size < size:
            height = (size - self.size).bit_length() - 1
            if self.size:
                height = min(height, (self.size & -self.size).bit_length() - 1)
            self.push(height, next(hashes, b""))

    def root(self) -> bytes:
        if not self.nodes:
            return hashlib.sha256(b"").digest()
        root = self.nodes[-1]
        for node in reversed(self.nodes[:-1]):
            root = hashlib.sha256(b"\1" + node + root).digest()
        return root


class Ledger:
    """The voters of each shard and the nodes' signing keys, derived from the `meta` audit log."""

    def __init__(self) -> None:
        self.cluster = ""
        self.keys: dict[int, bytes] = {}
        self.voters: dict[str, list[int]] = {}
        self.added: set[str] = set()

    def apply(self, line: Line) -> None:
        data = memoryview(content(line))

        def take(size: int) -> bytes:
            nonlocal data
            taken, data = bytes(data[:size]), data[size:]
            return taken

        def count() -> int:
            value, shift = 0, 0
            while (byte := take(1)[0]) & 0x80:
                value, shift = value | (byte & 0x7F) << shift, shift + 7
            return value | byte << shift

        def nodes() -> list[int]:
            return [int.from_bytes(take(8), "big") for _ in range(count())]

        match line["kind"]:
            case "cluster_founded":
                self.cluster = take(16).hex()
                for _ in range(count()):
                    take(8)
                    for _ in range(3):
                        take(count())
                self.voters[META] = nodes()
                for _ in range(count()):
                    shard = take(16).hex()
                    self.voters[shard] = nodes()
            case "restored":
                self.cluster, node = take(16).hex(), int.from_bytes(take(8), "big")
                self.voters = {shard: [node] for shard in self.voters}
            case "placement_set" | "replicas_set":
                shard = take(16).hex()
                self.voters[shard] = nodes()
            case "shard_opened":
                shard = take(16).hex()
                take(2)
                self.voters[shard] = nodes()
                self.added.add(shard)
            case "shard_rescued":
                take(count())
                shard = take(16).hex()
                self.voters[shard] = [int.from_bytes(take(8), "big")]
            case "node_key_set":
                node, key = int.from_bytes(take(8), "big"), take(32)
                if node in self.keys:
                    name = f"hansard/{self.cluster}/node/{node}"
                    text = f"hansard: the next key\n{name}\n{base64.b64encode(key).decode()}\n"
                    if not ed25519.verify(self.keys[node], text.encode(), bytes(data)):
                        raise VerificationError(f"node {node} has a new key that its old one did not sign")
                self.keys[node] = key

    def check(self, note: str, shard: str, known: Known) -> tuple[int, bytes]:
        """Checks that a majority of the shard's voters signed a checkpoint, and returns its size and root.

        If any keys are known, only their signatures count for `meta`. Its verified log vouches for all other keys.
        """
        text, _, lines = note.rpartition("\n\n")
        text += "\n"
        origin, size, root = text.splitlines()[:3]
        if origin != f"hansard/{self.cluster}/{shard}":
            raise VerificationError(f"the checkpoint of shard {shard} belongs to {origin}")
        if shard not in self.voters:
            raise VerificationError(f"shard {shard} was never opened")
        signatures = {name: base64.b64decode(data) for _, name, data in (line.split(" ") for line in lines.splitlines())}
        signed = 0
        for node in self.voters[shard]:
            name, key = f"hansard/{self.cluster}/node/{node}", self.keys.get(node, b"")
            identity = hashlib.sha256(name.encode() + b"\n\1" + key).digest()[:4]
            found = signatures.get(name, b"")
            counts = shard != META or not known.keys or key in known.keys
            signed += counts and found[:4] == identity and ed25519.verify(key, text.encode(), found[4:])
        if signed <= len(self.voters[shard]) // 2:
            raise VerificationError(f"the checkpoint of shard {shard}: {signed} of {len(self.voters[shard])} nodes have signed it")
        return int(size), base64.b64decode(root)


def lines(path: pathlib.Path) -> Iterator[tuple[str, Line]]:
    with open(path, encoding="utf-8") as file:
        for number, text in enumerate(file, 1):
            try:
                yield f"{path.name}, line {number}", json.loads(text, object_pairs_hook=reject_duplicates)
            except ValueError as error:
                raise VerificationError(f"{path.name}, line {number}: invalid JSON ({error})") from error


def check_readable_fields(location: str, line: Line) -> None:
    """Checks that the readable fields, which are not hashed, match the hashed values, and that the line has no extra
    fields.
    """
    if added := (line.keys() - FIELDS) | (line.get("refused", {}).keys() - {"reason", "count", "first", "last", "action_number", "reason_number"}):
        raise VerificationError(f"{location}: unknown fields: {', '.join(sorted(added))}")
    if (kind := record.numbers("`kind_number`").get(line["kind_number"])) != line["kind"]:
        raise VerificationError(f"{location}: the recorded kind is {kind}")
    if "refused" in line and record.numbers("`reason_number`").get(line["refused"]["reason_number"]) != line["refused"]["reason"]:
        raise VerificationError(f"{location}: the refusal reason does not match the recorded number")
    if "blackened" in line:
        if line["kind"] not in MASKABLE_KINDS or "commitment" not in line or "salt" in line or line["state"] in ("erased", "withheld"):
            raise VerificationError(f"{location}: the entry is marked as masked, but its kind or state does not allow that")
    elif bool(line.get("content")) + ("content_hex" in line) + ("commitment" in line) > 1:
        raise VerificationError(f"{location}: the entry has additional content that was not recorded")
    if unknown := line.get("content", {}).keys() - VALUES.keys():
        raise VerificationError(f"{location}: this reader is older than the export, and does not know what {', '.join(sorted(unknown))} is")
    if line.get("imported") != import_mark(line):
        raise VerificationError(f"{location}: the import mark does not match the entry")
    withheld = line["kind"] in ("refused", "claimed", "slot_claimed", "deferred") and line["level"] >= 2 and line["shard"] != META
    if "commitment" in line and "blackened" not in line and line["state"] != ("withheld" if withheld else "erased"):
        raise VerificationError(f"{location}: the text is missing, but the entry is not marked as erased")
    if "refused" in line:
        kind = record.numbers("`kind_number`").get(line["refused"]["action_number"])
    texts = []
    if line["shard"] == META and "commitment" in line:
        if kind not in PROFILE_KINDS or "salt" in line:
            raise VerificationError(f"{location}: the content is missing, but this entry cannot be erased")
    elif line["shard"] == META and (line["kind"] != "refused" or "content_text" in line):
        try:
            texts = record.user_text(kind, record.decode(kind, content(line)))
        except ValueError as error:
            raise VerificationError(f"{location}: {error}") from error
    if line.get("content_text", texts) != texts:
        raise VerificationError(f"{location}: content_text does not match the content")


def check_erasures(path: pathlib.Path) -> None:
    """Checks that each erased entry outside rooms has a later entry that erased it. Needs a complete export."""
    missing = {}
    for location, line in lines(path):
        if line["state"] == "erased" and "seq" not in line:
            missing[line["index"]] = location
        elif line["kind"] in ("profile_erased", "entry_erased"):
            missing.pop(line["target_seq"], None)
    if missing:
        raise VerificationError(f"{missing[min(missing)]}: the content is missing, but no entry records an erasure")


def check_record(
    path: pathlib.Path, shard: str, fill: Iterator[bytes], has_complete_rooms: bool, ledger: Ledger | None, known: list[bytes], settled: bool
) -> tuple[Tree, int]:
    tree, rooms, count, states = Tree(), dict[str, int](), 0, unhashed.States()
    for location, line in lines(path):
        if line["shard"] != shard or line["index"] < tree.size:
            raise VerificationError(f"{location}: entry {line['index']} of shard {line['shard']} is out of place; expected entry {tree.size} of {shard}")
        check_readable_fields(location, line)
        computed_leaf = leaf(line)
        if computed_leaf.hex() != line["leaf"]:
            raise VerificationError(f"{location}: the entry does not match its leaf hash")
        if has_complete_rooms and "room" in line and "seq" in line:
            last = rooms.get(line["room"], 0)
            # A restore lost the entries in between, and this entry records that.
            restored = line["kind"] == "room_restored" and line.get("target_seq") == last
            if line["seq"] != last + 1 and not restored:
                raise VerificationError(f"{location}: expected seq {last + 1} of room {line['room']}, but found {line['seq']}")
            rooms[line["room"]] = line["seq"]
            states.add(location, line)
        if ledger:
            ledger.apply(line)
        tree.fill(line["index"], fill)
        tree.push(0, computed_leaf)
        count += 1
        if line["index"] < len(known) and known[line["index"]] != computed_leaf:
            raise VerificationError(f"{location}: an earlier export has a different entry here, so the history was rewritten")
    states.check(settled)
    return tree, count


def check_ends(folder: pathlib.Path, manifest: Line, complete: set[str], known: Known) -> None:
    """Checks against earlier exports that the log of no shard in `complete` is truncated.

    Each log must have all entries from before the cluster recorded this export, and may end at most a minute before
    another log.
    """
    requests = [(line["request_id"], micros(line["time"])) for shard in manifest["shards"] for _, line in lines(folder / f"{shard}.jsonl")]
    until = max([time - 60_000_000 for _, time in requests] + [time for request, time in requests if request == manifest.get("noted")])
    for shard in sorted(complete):
        end = sum(1 for _ in lines(folder / f"{shard}.jsonl"))
        earlier = known.entry_times.get((manifest["cluster"], shard), [])
        if any(index >= end and micros(time) <= until for index, time in earlier):
            raise VerificationError(f"{shard}.jsonl ends after {end} entries, but more existed: the file is stale or truncated")


def check(folder: pathlib.Path, known: Known) -> str:
    manifest = json.loads((folder / "manifest.json").read_text())
    if not manifest["complete"]:
        raise VerificationError("the export is not complete")
    proof, ledger, count = folder / "proof", Ledger(), 0
    has_complete_rooms = manifest.get("person") is None and manifest.get("collection") is None
    is_unfiltered = has_complete_rooms and not manifest["rooms"]
    is_complete = is_unfiltered and not manifest.get("skipped")
    # The shards that must have every entry. Skipping one shard excuses no omission in another.
    skipped = set(manifest.get("skipped", [])) - {META}
    complete: set[str] = set(manifest["shards"]) - skipped if is_unfiltered else set()
    for shard, part in manifest["shards"].items():
        if part["lines"] and shard not in manifest["proved"]:
            raise VerificationError(f"no checkpoint proves the audit log of shard {shard}")
    if unlisted := set(manifest["proved"]) - set(manifest["shards"]):
        raise VerificationError(f"the audit logs of these shards are missing: {', '.join(sorted(unlisted))}")
    for shard in sorted(manifest["proved"], key=lambda shard: shard != META):
        path = folder / f"{shard}.jsonl"
        if shard == META and not is_unfiltered:
            chosen, path = path, proof / "meta.jsonl"
            # An entry may have been erased between the writing of the two files, which leaves its hash unchanged.
            proved = {line["leaf"] for _, line in lines(path)}
            for location, line in lines(chosen):
                check_readable_fields(location, line)
                if leaf(line).hex() != line["leaf"] or line["leaf"] not in proved:
                    raise VerificationError(f"{location}: no checkpoint proves this entry")
        elif is_complete:
            check_erasures(path)
        hashes = proof / f"{shard}.hashes"
        # In a complete log, gap hashes could only hide entries.
        data = hashes.read_bytes() if hashes.exists() and shard not in complete else b""
        fill = iter([data[offset : offset + 32] for offset in range(0, len(data), 32)])
        before = known.leaves.get((manifest["cluster"], shard), [])
        tree, entries = check_record(path, shard, fill, has_complete_rooms and shard != META, ledger if shard == META else None, before, "release" in manifest)
        try:
            size, root = ledger.check((proof / f"{shard}.checkpoint").read_text(encoding="utf-8"), shard, known)
        except FileNotFoundError as error:
            raise VerificationError(f"{error.filename} is missing") from error
        tree.fill(size, fill)
        if (tree.size, tree.root()) != (size, root):
            raise VerificationError(f"{path.name}: the entries do not match the signed checkpoint")
        count += entries
    # An added shard is never empty, so a full export must prove it.
    unproved = (ledger.added & complete) - set(manifest["proved"])
    if missing := (ledger.voters.keys() - manifest["shards"].keys()) | unproved:
        raise VerificationError(f"the audit logs of these shards are missing: {', '.join(sorted(missing))}")
    if complete and known.entry_times:
        check_ends(folder, manifest, complete, known)
    masked = unhashed.check(folder, manifest)
    summary = f"{count} entries match the audit log, and are signed" + ("" if known.keys else " with keys that were not checked against --known")
    summary += f"; {masked} of them have masked passages, and nothing proves the rest of their texts" if masked else ""
    claims = sum("imported" in line for shard in manifest["proved"] for _, line in lines(folder / f"{shard}.jsonl"))
    summary += f"; {claims} of them are imported claims, which Hansard did not witness" if claims else ""
    return summary if is_complete else f"{summary}; they are a selection, not the complete audit log"


def main() -> None:
    folders, _, known_paths = (" ".join(sys.argv[1:]) + " ").partition("--known ")
    if not folders.strip():
        raise SystemExit(__doc__)
    known, failed = Known(known_paths.split()), False
    for folder in folders.split():
        try:
            summary = check(pathlib.Path(folder), known)
            print(f"{folder}: {summary}" if len(folders.split()) > 1 else summary)
        except (VerificationError, KeyError, OSError, ValueError) as error:
            failed = True
            print(f"{folder}: {error!r}", file=sys.stderr)
    if failed:
        raise SystemExit(1)


if __name__ == "__main__":
    main()
