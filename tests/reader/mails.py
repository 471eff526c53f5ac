#!/usr/bin/env -S python3 -B
"""Lists the attachments of exported e-mails as a mail client sees them (docs/comply/export-formats.md). It shares no
code with Hansard.

Usage: mails.py FILE...

Prints a JSON line for each attachment in these .eml and .rsmf files. Exits with status 1 if a file is malformed, or
lists an attachment that it does not contain.
"""

import email
import email.policy
import io
import json
import sys
import zipfile
from collections.abc import Iterator
from typing import Any


def archived(content: bytes) -> Iterator[dict[str, Any]]:
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        broken = archive.testzip()
        manifest = json.loads(archive.read("rsmf_manifest.json"))
        attachments = [attached for event in manifest["events"] for attached in event.get("attachments", [])]
        expected = ["rsmf_manifest.json", *(attached["id"] for attached in attachments)]
        if broken or archive.namelist() != expected:
            sys.exit(f"the archive contains {archive.namelist()}, expected {expected}; damaged: {broken}")
        for attached in attachments:
            yield attached | {"held": archive.read(attached["id"]).hex()}


def files(path: str) -> Iterator[dict[str, Any]]:
    with open(path, "rb") as file:
        mail = email.message_from_binary_file(file, policy=email.policy.default)
    for part in mail.iter_attachments():
        name, content = part.get_filename(), part.get_payload(decode=True)
        if path.endswith(".rsmf") and name == "rsmf.zip":
            yield from archived(content)
        else:
            yield {"name": name, "type": part.get_content_type(), "held": content.hex()}
    defects = [defect for part in mail.walk() for defect in part.defects]
    if defects:
        sys.exit(f"{path} is a malformed e-mail: {defects}")


for path in sys.argv[1:]:
    for file in files(path):
        print(json.dumps(file))
