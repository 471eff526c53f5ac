#!/usr/bin/env -S python3 -B
"""Tampers with the real exports of earlier releases, and requires `audit verify` to name each affected file.

    tampered.py HANSARD

Like a careful forger, it updates SHA256SUMS and the manifest after each change. It needs no cluster.
"""

import base64
import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from compare import Release

HERE = pathlib.Path(__file__).resolve().parent
BASE64_BODY = re.compile(rb"(?<=base64\r\n\r\n)[A-Za-z0-9+/=\r\n]+")

# Each row has a format, a pattern and its replacement. Patterns also apply inside base64 bodies.
EDITS = [
    ("eml", rb"^From: [^<]+", b"From: Mallory "),
    ("eml", rb"\nTo: ", b"\nTo: mallory@example.com, "),
    ("eml", rb"\nDate: ", b"\nCc: mallory@example.com\r\nDate: "),
    ("eml", rb" \+0000\r", b" +0100\r"),
    ("eml", rb"\nSubject: ", b"\nSubject: Re "),
    ("eml", rb"State: redacted", b"State: shown"),
    ("eml", rb"now reads\] ", b"now reads] not "),
    ("eml", rb"\x89PNG", b"\x89GIF"),
    ("eml", rb'filename="', b'filename="old '),
    ("html", rb"&middot; <bdi>[^<]+", b"&middot; <bdi>Mallory"),
    ("html", rb"<time>20", b"<time>19"),
    ("html", rb"</p>", b"\n[deleted]</p>"),
    ("html", rb'class="redacted"', b'class="shown"'),
    ("html", rb"(?s)<article.*?</article>\n", b""),
    ("html", rb"</style>", b"article{display:none}</style>"),
    ("rsmf", rb'"participant":"....', b'"participant":"zzzz'),
    ("rsmf", rb'"participants":\["....', b'"participants":["zzzz'),
    ("rsmf", rb'"timestamp":"20', b'"timestamp":"19'),
    ("rsmf", rb'"body":"\[', b'"body":"('),
    ("rsmf", rb'"deleted":false', b'"deleted":true '),
    ("rsmf", rb": \[created", b": [deleted"),
    ("rsmf", rb"\x89PNG", b"\x89GIF"),
    ("files", rb"\x89PNG", b"\x89GIF"),
]


def files(folder):
    return sorted(path for path in folder.rglob("*") if path.is_file())


def edited(content, pattern, replacement):
    def in_body(match):
        plain = re.sub(pattern, replacement, base64.b64decode(match[0]), count=1)
        return base64.encodebytes(plain).replace(b"\n", b"\r\n")

    return BASE64_BODY.sub(in_body, re.sub(pattern, replacement, content, count=1))


class Export:
    def __init__(self, folder):
        self.folder = folder
        self.manifest = json.loads((folder / "manifest.json").read_text())

    def verify(self, *flags, **fields):
        """Updates the checksums, overrides these fields of the manifest, and runs the command."""
        manifest = self.manifest | fields
        if manifest.get("release"):
            listed = [path for path in files(self.folder) if path.name not in ("SHA256SUMS", "manifest.json")]
            sums = "".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {self.name(path)}\n" for path in listed)
            (self.folder / "SHA256SUMS").write_text(sums)
            manifest["sums"] = hashlib.sha256(sums.encode()).hexdigest()
        else:
            (self.folder / "SHA256SUMS").unlink(missing_ok=True)
            manifest.pop("sums", None)
        (self.folder / "manifest.json").write_text(json.dumps(manifest))
        command = [sys.argv[1], "audit", "verify", self.folder, "--known", self.folder.parent / "keys", *flags]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def name(self, path):
        return str(path.relative_to(self.folder))

    def expect(self, code, *flags, **fields):
        result = self.verify(*flags, **fields)
        assert result.returncode == code, f"expected exit code {code} with {fields}: {result}"
        return result

    def rejects(self, path, content, **fields):
        """Writes the file, or deletes it if `content` is None. Restores it after the check."""
        before = path.read_bytes() if path.exists() else None
        put = lambda data: path.unlink() if data is None else path.write_bytes(data)
        put(content)
        result = self.verify(**fields)
        assert result.returncode == 3 and self.name(path) in result.stderr, f"{path} is not reported with {fields}: {result}"
        put(before)


def changed_files_fail(export):
    for name, pattern, replacement in EDITS:
        path = next(
            path
            for path in files(export.folder / name)
            if edited(path.read_bytes(), pattern, replacement) != path.read_bytes()
        )
        export.rejects(path, edited(path.read_bytes(), pattern, replacement))


def added_and_removed_files_fail(export):
    for name in ("eml", "html", "rsmf", "files"):
        path = files(export.folder / name)[-1]
        export.rejects(path, None)
        export.rejects(path.with_stem("000009999"), path.read_bytes())


def no_manifest_disables_the_check(export):
    mail = files(export.folder / "eml")[0]
    original = mail.read_bytes()
    mail.write_bytes(b"Cc: mallory@example.com\r\n" + original)
    for release in ("", "0.2.0", "0.3.0", "9.0.0"):
        assert export.name(mail) in export.expect(3, release=release).stderr, release
    for layout in (1, 99):
        export.expect(3, layout=layout)
    mail.write_bytes(original)
    if (export.folder / "people.json").exists():
        export.rejects(export.folder / "people.json", None, release="")


def unchecked_parts_are_reported(export):
    for name in ("eml", "html", "rsmf"):
        shutil.rmtree(export.folder / name)
    export.rejects(files(export.folder / "files")[0], None)
    shutil.rmtree(export.folder / "files")
    last = export.expect(0).stdout.splitlines()[-1]
    assert "attachments are absent" in last and "complete and verified" not in last, last
    for code, flags in ((0, []), (3, ["--strict"])):
        report = json.loads(export.expect(code, "--output", "json", *flags).stdout)
        assert report["passed"] == (code == 0) and "attachments are absent" in report["unchecked"][0], report


def selected_rooms_verify_in_each_format(export):
    """Declares a full export to be one of selected rooms, for which 0.2.0 has names only in the rendered files."""
    meta = next(path for path in export.folder.glob("*.jsonl") if '"seq":' not in path.read_text())
    shutil.copy(meta, export.folder / "proof/meta.jsonl")
    export.manifest["rooms"] = list(export.manifest["last_seqs"])
    assert "user names" in export.expect(0).stdout.splitlines()[-1]
    for name in ("eml", "html", "rsmf"):
        (export.folder / name).rename(export.folder.parent / name)
    for name in ("eml", "html", "rsmf"):
        (export.folder.parent / name).rename(export.folder / name)
        export.expect(0)
        path = files(export.folder / name)[0]
        export.rejects(path, path.read_bytes() + b"forged")
        shutil.rmtree(export.folder / name)


def main():
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    for release in ("60b0943", "5bf2861"):
        with tempfile.TemporaryDirectory(prefix=f"hansard-{release}-") as folder:
            Release(HERE / release).unpack("evidence", pathlib.Path(folder))
            export = Export(pathlib.Path(folder) / "evidence/export")
            assert "is complete and verified" in export.expect(0, "--strict").stdout.splitlines()[-1]
            selected_rooms_verify_in_each_format(Export(shutil.copytree(export.folder, export.folder.with_name("rooms"))))
            changed_files_fail(export)
            added_and_removed_files_fail(export)
            no_manifest_disables_the_check(export)
            unchecked_parts_are_reported(export)
        print(f"compatibility: the export of {release} verifies, and tampered copies do not")


if __name__ == "__main__":
    main()
