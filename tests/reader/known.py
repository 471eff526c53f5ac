"""Trusted information from outside the export that is being verified."""

import base64
import json
import pathlib

# Entries that the cluster adds by itself, also after every export.
HOUSEKEEPING = {"cursor_begun", "cursor_ended", "holds_followed"}


class Known:
    """Trusted signing keys, and the entries of earlier exports."""

    def __init__(self, paths: list[str]) -> None:
        self.keys: set[bytes] = set()
        self.leaves: dict[tuple[str, str], list[bytes]] = {}
        self.entry_times: dict[tuple[str, str], list[tuple[int, str]]] = {}
        for path in map(pathlib.Path, paths):
            if path.is_file():
                # Each line of `hansard audit keys` has a name, a four-byte key id, a type and the key.
                self.keys |= {base64.b64decode(line.split("+", 2)[2])[1:] for line in path.read_text().splitlines()}
                continue
            manifest = json.loads((path / "manifest.json").read_text())
            for shard in manifest["shards"]:
                log, lines = (manifest["cluster"], shard), (path / f"{shard}.jsonl").read_text(encoding="utf-8").split("\n")
                entries = [json.loads(line) for line in lines if line]
                self.leaves[log] = [bytes.fromhex(entry["leaf"]) for entry in entries]
                self.entry_times[log] = [(entry["index"], entry["time"]) for entry in entries if entry["kind"] not in HOUSEKEEPING]
