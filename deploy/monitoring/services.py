"""External services that tests can make unavailable: an identity provider, a mail server and clamd."""

from __future__ import annotations

import hashlib
import http.server
import io
import json
import pathlib
import socketserver
import tarfile
import threading
import time
import typing

# The EICAR test file, reversed so that scanners do not flag this source file.
EICAR = b"*H+H$!ELIF-TSET-SURIVITNA-DRADNATS-RACIE$}7)CC7)^P(45XZP\\4[PA@%P!O5X"[::-1]


def serve(server: socketserver.ThreadingTCPServer | http.server.ThreadingHTTPServer) -> int:
    """Serves requests until this process exits. Returns the port."""
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


class Provider:
    """Serves the issuer and its keys, unless `is_down`. Other requests get a 403, so it also acts as a bucket that
    rejects the credentials.
    """

    def __init__(self, keys: str) -> None:
        self.is_down = False
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if provider.is_down or not self.path.endswith(("/keys", "/openid-configuration")):
                    self.send_error(403)
                    return
                body = json.dumps({"issuer": provider.url, **json.loads(keys)}).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: typing.Any) -> None:
                pass

        self.url = f"http://127.0.0.1:{serve(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))}"


class MailServer:
    """Accepts e-mails, unless `is_down`."""

    def __init__(self) -> None:
        self.is_down = False
        server = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                if server.is_down:
                    return
                self.wfile.write(b"220 mail\r\n")
                for line in self.rfile:
                    if line.startswith(b"DATA"):
                        self.wfile.write(b"354 continue\r\n")
                        while self.rfile.readline() not in (b".\r\n", b""):
                            pass
                    self.wfile.write(b"250 well\r\n")

        self.url = f"smtp://127.0.0.1:{serve(socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler))}"


def configure_clamd(folder: pathlib.Path) -> pathlib.Path:
    """Writes the settings of a clamd that detects the test file and listens on `clamd.sock` in this folder."""
    (folder / "signatures").mkdir()
    (folder / "signatures/test.ndb").write_text(f"Eicar-Test-Signature:0:0:{EICAR.hex()}\n")
    settings = folder / "clamd.conf"
    settings.write_text(
        f"DatabaseDirectory {folder}/signatures\nTemporaryDirectory {folder}\nLocalSocket {folder}/clamd.sock\n"
        "FixStaleSocket yes\nForeground yes\nAlertExceedsMax yes\nAlertEncrypted yes\n"
    )
    return settings


def publish_signatures(folder: pathlib.Path, version: int, age_seconds: int) -> None:
    """Writes clamd's daily signatures in ClamAV's unsigned container format. clamd reports their date as its database
    age.
    """
    built = int(time.time()) - age_seconds
    date = time.strftime("%d %b %Y %H-%M +0000", time.gmtime(built))
    header = f"ClamAV-VDB:{date}:{version}:1:1:X:X:test:{built}"
    signatures = f"Daily-Test-Signature:0:0:{b'in no file at all'.hex()}\n".encode()
    contents = f"{header}\ndaily.ndb:{len(signatures)}:{hashlib.sha256(signatures).hexdigest()}\n".encode()
    with open(folder / "signatures/daily.cud", "wb") as container:
        container.write(header.ljust(512).encode())
        with tarfile.open(fileobj=container, mode="w|gz", format=tarfile.USTAR_FORMAT) as archive:
            for name, content in {"daily.info": contents, "daily.ndb": signatures}.items():
                member = tarfile.TarInfo(name)
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
