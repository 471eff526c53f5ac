#!/usr/bin/env python3
"""Regenerates the folders `hiding`, `ordinary` and `closed` with the usual tool for each format.

Needs Debian's p7zip-full, xz-utils, bzip2, gcab, libarchive-tools, qpdf, sharutils, zstd, arj and binutils. The
files are stored with all bits inverted, because some contain the EICAR test file and source code scanners would flag
them.
"""

import re
import shutil
import struct
import subprocess
import tempfile
import zipfile
import zlib
from email.message import EmailMessage
from pathlib import Path

HERE = Path(__file__).parent
EICAR = b"*H+H$!ELIF-TSET-SURIVITNA-DRADNATS-RACIE$}7)CC7)^P(45XZP\\4[PA@%P!O5X"[::-1]

# Each command packs the folder `in` into the file `out`.
TAR = "tar -c --sort=name --owner=0 --group=0 -b 1 in"
CONTAINERS = {
    "lzma2.7z": "7z a -t7z out. in",
    "lzma.7z": "7z a -t7z -m0=lzma out. in",
    "apart.7z": "7z a -t7z -ms=off -mhc=off out. in",
    "bcj.7z": "7z a -t7z -mf=bcj out. in",
    "bcj2.7z": "7z a -t7z -mf=bcj2 out. in",
    "libarchive.7z": "bsdtar -c --format 7zip -f out in",
    "stored-in.7z": "7z a -t7z -mx=0 inner.7z in && 7z a -t7z out. inner.7z",
    "tar.xz": f"{TAR} | xz -9 >out",
    "blocks.tar.xz": f"{TAR} | xz -T2 --block-size=20000 --check=sha256 --x86 --lzma2=preset=1 >out",
    "streams.tar.xz": f"{TAR} | split -b 20000 --filter='xz -1 --check=crc32; head -c 8 /dev/zero' >out",
    "tar.bz2": f"{TAR} | bzip2 >out",
    "bzip2.zip": "7z a -tzip -mm=bzip2 out. in",
    "mszip.cab": "gcab -cz out in/*",
    "stored.cab": "gcab -c out in/[b-z]*",
    "gzip.cpio": f"{TAR} | gzip >inner && bsdtar -c --format newc -f out inner",
    "pdf": "qpdf --empty $(for file in in/*; do echo --add-attachment $file --; done) out",
    "uuencoded": "for file in in/[b-z]*; do uuencode $file $file; done >out",
}
CLOSED = {
    "ar": "ar rc out in/b*",
    "arj": "arj a out.arj in/b* && mv out.arj out",
    "arm64.xz": "cat in/b* | xz --arm64 --lzma2=preset=1 >out",
    "attached.pdf": "qpdf --empty --add-attachment in/b* -- out",
    "deflate64.zip": "7z a -tzip -mm=deflate64 out. in/a*",
    "five-deep.7z": "cp in/b* 0 && for n in 1 2 3 4 5; do 7z a $n.7z $((n - 1))*; done && mv 5.7z out",
    "streams.tar.bz2": f"{TAR} | split -b 20000 --filter=bzip2 >out",
    "two-filters.xz": "cat in/b* | xz --x86 --delta --lzma2=preset=1 >out",
    "xar": "bsdtar -c --format xar -f out in/b*",
}


def run(command: str, members: dict[str, bytes]) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "in").mkdir()
        for name, content in members.items():
            Path(folder, "in", name).write_bytes(content)
        subprocess.run(["bash", "-eo", "pipefail", "-c", command], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        return next(Path(folder).glob("out*")).read_bytes()


def rar() -> bytes:
    """Builds a pre-RAR5 archive of the EICAR test file, since no free tool writes this format."""

    def block(kind: int, flags: int, body: bytes) -> bytes:
        head = struct.pack("<BHH", kind, flags, 7 + len(body)) + body
        return struct.pack("<H", zlib.crc32(head) & 0xFFFF) + head

    header = struct.pack("<IIBIIBBHI", 68, 68, 3, zlib.crc32(EICAR), 0x5C210000, 20, 0x30, 9, 0x81A4) + b"eicar.com"
    return b"Rar!\x1a\x07\0" + block(0x73, 0, bytes(6)) + block(0x74, 0x8000, header) + EICAR + block(0x7B, 0x4000, b"")


def zipped(method: int, content: bytes) -> bytes:
    with tempfile.TemporaryFile() as file:
        with zipfile.ZipFile(file, "w", method) as archive:
            archive.writestr("member", content)
        file.seek(0)
        return file.read()


def mail(encoding: str, members: dict[str, bytes]) -> EmailMessage:
    message = EmailMessage()
    message["From"], message["Subject"] = "alice@example.com", "Files"
    message.set_content("Grüße\n-- \nAlice\n", cte="quoted-printable")
    for name, content in members.items():
        message.add_attachment(content, maintype="application", subtype="octet-stream", filename=name, cte=encoding)
    return message


def containers(members: dict[str, bytes]) -> dict[str, bytes]:
    files = {name: run(command, members) for name, command in CONTAINERS.items()}
    # Move each attachment's filter before its parameters, where clamd can find it.
    files["pdf"] = re.sub(rb"(/Params <<.*?) (/Filter /FlateDecode)", rb"\2 \1", files["pdf"])
    short = {name: content for name, content in members.items() if name != "a.txt"}
    files["base64.eml"] = mail("base64", short).as_bytes()
    files["quoted.eml"] = mail("quoted-printable", short).as_bytes()
    forwarded = mail("base64", {})
    forwarded.add_attachment(mail("base64", {"files.7z": files["lzma2.7z"]}))
    files["forwarded.eml"] = forwarded.as_bytes().replace(b"\n", b"\r\n")
    return files


def store(folder: str, files: dict[str, bytes]) -> None:
    shutil.rmtree(HERE / folder, ignore_errors=True)
    (HERE / folder).mkdir()
    for name, content in files.items():
        (HERE / folder / f"{name}.turned").write_bytes(bytes(byte ^ 0xFF for byte in content))


def main() -> None:
    # a.txt is larger than one CAB block. b.bin has x86 call instructions, which the filters of 7z and xz rewrite.
    ordinary = {"a.txt": b"All work and no play. " * 1_900, "b.bin": b"\xe8\x10\0\0\0\x90\xe9\x20\0\0\0" * 9}
    ordinary["c.zip"] = zipped(zipfile.ZIP_DEFLATED, b"Some text. " * 50)
    ordinary["d.xz"] = run("xz -0 <in/b.bin >out", ordinary)
    hiding = ordinary | {
        "e.zip": zipped(zipfile.ZIP_DEFLATED, rar()),
        "f.zip": zipped(zipfile.ZIP_LZMA, EICAR),
        "g.docx": b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + bytes(504) + "EncryptedPackage\0".encode("utf-16-le"),
        "h.zst": run("zstd <in/a.txt >out", ordinary),
    }
    invoice = run("qpdf --empty --add-attachment in/* -- out", {"invoice.xml": b'<?xml version="1.0"?><invoice/>'})
    store("ordinary", containers(ordinary) | {"invoice.pdf": invoice})
    store("hiding", containers(hiding))
    store("closed", {name: run(command, ordinary) for name, command in CLOSED.items()})
    (HERE / "password.zip").write_bytes(run("7z a -tzip -p1234 out. in/b*", ordinary))


if __name__ == "__main__":
    main()
