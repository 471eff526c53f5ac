"""Tests the guards on imported history, which an operator writes in the name of other users."""

import base64
import datetime
import os
import subprocess
import sys
from collections.abc import Callable

import protos
from cluster import FORMATS, VIRUS, Cluster, Export, Json, wait
from drivers import COLLEAGUE, TRADER, unique

YEAR_2019 = datetime.datetime(2019, 4, 1, tzinfo=datetime.UTC)
MARK = b"a claim that Hansard did not witness"


def item(kind: str, author: str, minute: int, **fields: str) -> Json:
    time_us = str((int(YEAR_2019.timestamp()) + 60 * minute) * 1_000_000)
    item_id = base64.b64encode(os.urandom(16)).decode()
    return {"id": item_id, "kind": f"IMPORT_ITEM_KIND_{kind}", "author": author, "timeUs": time_us} | fields


class ImportedHistory:
    """An imported room in which an author without an account wrote a message, edited it and reacted to it."""

    def __init__(self, cluster: Cluster, operator: str, approver: str) -> None:
        self.cluster, self.operator = cluster, operator
        manifest = {"source": "slack", "workspace": "T1", "fileName": "export.zip", "unmatchedUsers": "1"}
        manifest |= {"sha256": "ab" * 32, "mappingSha256": "cd" * 32}
        self.number = cluster.call(operator, "RequestImport", manifest=manifest)["import"]["number"]
        cluster.call(approver, "ConfirmAct", id=self.number)
        # A content rule would refuse the first text, and logs the second.
        self.text, self.edit = unique("refuse"), unique("flagged")
        self.name, self.source_author, self.reaction = unique(), unique(), unique()
        self.author = self.call("ImportUsers", users=[{"sourceId": self.source_author, "name": self.name}])["people"][0]
        self.room = self.create_room("C1", COLLEAGUE)
        message = item("MESSAGE", self.author, 0, text=self.text, sourceAuthor=self.source_author)
        reaction = item("REACTION", self.author, 1, text=self.reaction, target=message["id"])
        assert self.call("ImportItems", room=self.room, items=[message, reaction]).get("added") == [0, 1]
        edited = message | {"text": self.edit, "editedUs": reaction["timeUs"]}
        assert self.call("ImportItems", room=self.room, items=[edited]).get("edited") == [0]
        self.file = ImportedFile(self, self.author)

    def call(self, method: str, **body: object) -> Json:
        return self.cluster.call(self.operator, method, importNumber=self.number, **body)

    def create_room(self, conversation: str, owner: str) -> str:
        members = [{"person": self.cluster.id(owner), "role": "ROLE_OWNER"}]
        room = {"conversation": conversation, "visibility": "VISIBILITY_PRIVATE", "name": unique(), "members": members}
        return str(self.call("ImportRoom", **room)["room"])

    def check_files(self, barred_author: str) -> None:
        assert self.file.is_readable(), "control: an imported file is not readable"
        infected = ImportedFile(self, self.author, unique(VIRUS))
        assert infected.seq and not infected.is_readable(), "an infected imported file is readable"
        barred = ImportedFile(self, self.cluster.id(barred_author))
        assert not barred.seq and "FILE_BARRED" in str(barred.response.get("refused")), barred.response

    def values(self) -> list[str]:
        return [self.text, self.edit, self.reaction, self.name, self.source_author, self.file.name]

    def check_barrier(self, researcher: str) -> None:
        room, hidden, shown = self.create_room("C2", TRADER), unique(), unique()
        authors = {hidden: self.cluster.id(researcher), shown: self.cluster.id(COLLEAGUE)}
        items = [item("MESSAGE", author, 0, text=text) for text, author in authors.items()]
        self.call("ImportItems", room=room, items=items)
        history = self.cluster.command("history", room, caller=TRADER)
        assert shown in history and hidden not in history, history

    def check_exports(self, export: Callable[..., Export]) -> None:
        everything, own = export("--format=eml,html,rsmf"), export(f"--person={self.author}", "--format=html")
        for found, names in ((everything, FORMATS), (own, ("jsonl", "html"))):
            for name in names:
                missing = [value for value in self.values() if value.encode() not in found.formats[name]]
                assert not missing, f"the {name} export lacks the imported values {missing}"
                assert name == "jsonl" or MARK in found.formats[name], f"the {name} export has no import mark"
            assert self.file.is_exported_in(found), "an export lacks an imported file"
            reader = [sys.executable, "-B", str(protos.ROOT / "tests/reader/export.py"), str(found.folder)]
            read = subprocess.run(reader, capture_output=True, text=True, check=False)
            assert "imported claims" in read.stdout, read

    def check_erasure(self, export: Callable[..., Export]) -> None:
        self.cluster.command("audit", "forget", self.author, "--ground=GDPR 17", caller=self.operator)
        found = export("--format=eml,html,rsmf")
        kept = [value for value in self.values() if value.encode() in found.everything]
        assert not kept, f"imported values survive their author's erasure: {kept}"
        assert not self.file.is_readable() and not self.file.has_trace_in(found), "an imported file survives erasure"
        assert b'"imported":{"claim":true},' in found.formats["jsonl"], "an erased entry has lost its import mark"


class ImportedFile:
    """A file that a later import adds to a message. It has a room of its own, which no other hold covers."""

    def __init__(self, history: ImportedHistory, author: str, content: str = "") -> None:
        cluster = self.cluster = history.cluster
        self.name, self.content = unique(), (content or unique()).encode()
        self.room = history.create_room(unique(), COLLEAGUE)
        message = item("MESSAGE", author, 0, text="attached")
        assert history.call("ImportItems", room=self.room, items=[message]).get("added") == [0]
        upload = cluster.upload(history.operator, f"{self.name}.txt", self.content)
        files = item("FILES", author, 0, target=message["id"]) | {"files": [upload]}
        self.response = history.call("ImportItems", room=self.room, items=[files])
        wait(
            "the scanner", lambda: "FILE_STATE_WAITING" not in str(cluster.call(COLLEAGUE, "ListFiles", room=self.room))
        )
        events = cluster.call(COLLEAGUE, "ListHistory", room=self.room)["events"]
        # Empty if the file was refused.
        self.seq = next((event["seq"] for event in events if self.name in str(event)), "")

    def is_readable(self) -> bool:
        return self.content in self.cluster.download(COLLEAGUE, self.room, self.seq)

    def has_trace_in(self, export: Export) -> bool:
        return self.name.encode() in export.everything or self.content in export.everything

    def is_exported_in(self, export: Export) -> bool:
        return self.name.encode() in export.formats["jsonl"] and self.content in export.formats["jsonl"]
