"""A one-node cluster with a mock virus scanner, and its exports."""

import base64
import email
import email.policy
import io
import json
import pathlib
import socket
import socketserver
import struct
import sys
import tempfile
import time
import tomllib
import zipfile
from collections.abc import Callable
from typing import Any

import protos

sys.path.append(str(protos.ROOT / "tests/company"))
from dev import TIMEOUT_SECONDS, Dev, Json, Refused

GUEST = "guest"
MEETING_HOST = "meet.example.com"
# The target of slash commands. The cluster runs no webhook worker, so it is never contacted.
HOOK_HOST = "receiver.example.com"
VIRUS = "infected"
FORMATS = ("jsonl", "eml", "html", "rsmf")


class Scanner(socketserver.StreamRequestHandler):
    """Speaks clamd's protocol, and reports files that contain VIRUS."""

    def handle(self) -> None:
        if self.rfile.read(9) == b"zVERSION\0":
            self.wfile.write(b"ClamAV 1.4.6\0")
            return
        self.rfile.read(1)
        is_infected = False
        while size := int.from_bytes(self.rfile.read(4)):
            chunk = self.rfile.read(size)
            # Hansard first tests the scanner with the EICAR file, and with very large archives that contain it.
            is_infected = is_infected or b"EICAR" in chunk or VIRUS.encode() in chunk
        self.wfile.write(b"stream: Test FOUND\0" if is_infected else b"stream: OK\0")


def wait(description: str, condition: Callable[[], Any], seconds: float = TIMEOUT_SECONDS, pause: float = 0.05) -> None:
    """Polls until `condition` is true. A timeout stops the run, because each later cell of the matrix would wait as
    long.
    """
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s for {description}")
        time.sleep(pause)


def decoded(path: pathlib.Path) -> bytes:
    """Returns everything that a recipient can read in an exported file, including attachments."""
    parts = [path.read_bytes()]
    if path.suffix in (".eml", ".rsmf"):
        for part in email.message_from_bytes(parts[0], policy=email.policy.compat32).walk():
            parts.append(part.get_payload(decode=True) or b"")
            if part.get_filename() == "rsmf.zip":
                with zipfile.ZipFile(io.BytesIO(parts[-1])) as archive:
                    parts += [archive.read(name) for name in archive.namelist()]
    return b"\n".join(parts)


def slack_refusal(action: str, status: int, word: str, detail: str) -> Refused:
    """Converts one of Slack's error words. They do not say which rule refused a message, so tests need a control."""
    reason = "CONTENT_REFUSED" if word in ("action_prohibited", "restricted_action") else word.upper()
    if reason == "CONTENT_REFUSED" and "to send this file" in detail:
        reason = "FILE_BARRED"
    return Refused(action, status, {"message": detail, "details": [{"reason": reason}]})


class Cluster(Dev):
    def __init__(self, hansard: pathlib.Path, data: pathlib.Path, scanner_port: int) -> None:
        super().__init__(hansard, data)
        self.options = (
            *("--nodes=1", "--routers=1", "--shards=2", "--no-push", f"--scanner=clamd://127.0.0.1:{scanner_port}"),
            "--no-webhooks",
            f'--router-setting=call_link_hosts = ["{MEETING_HOST}"]',
            "--router-setting=call_with_outsiders = true",
        )
        self._schema = protos.load()
        self._methods = {method: (service, request) for (service, method), request in self._schema.requests.items()}
        self._ids: dict[str, str] = {}

    def _access(self, caller: str) -> tuple[str, dict[str, str]]:
        return self.outside if caller == GUEST else self.address, {"authorization": f"Bearer {self.token(caller)}"}

    def call(self, caller: str, method: str, **body: Any) -> Json:
        """Calls any method of the .proto files."""
        (service, request), (address, headers) = self._methods[method], self._access(caller)
        if "request_id" in self._schema.messages[request]:
            body.setdefault("requestId", self.request_id())
        status, response = self.request("POST", address, f"/v1/call/{service}/{method}", body, headers)
        if status != 200:
            raise Refused(f"{method} by {caller}", status, response)
        return response

    def attempt(self, caller: str, method: str, **body: Any) -> Json:
        """Like `call`, but returns the error if the user has no access."""
        try:
            return self.call(caller, method, **body)
        except Refused as refused:
            if refused.reason not in ("ROOM_UNKNOWN", "NOT_MEMBER", "KEPT_APART", "CONTACT_NEEDED"):
                raise
            return {"error": str(refused)}

    def id(self, caller: str) -> str:
        if caller not in self._ids:
            self._ids[caller] = self.call(caller, "GetPeople")["people"][0]["id"]
        return self._ids[caller]

    def download(self, caller: str, room: str, seq: str) -> bytes:
        address, headers = self._access(caller)
        return self.http("GET", address, f"/v1/files/{room}/{seq}/1", None, headers)[2]

    def send_frame(self, caller: str, **send: Any) -> None:
        """Sends a message in a WebSocket session."""
        host, port = self.address.rsplit(":", 1)
        with (
            socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection,
            connection.makefile("rb") as stream,
        ):

            def exchange(frame: Json, expected: str) -> None:
                # The frame is padded so that its length takes two bytes, and its mask is zero.
                data = json.dumps(frame).encode().ljust(126)
                connection.sendall(struct.pack(">BBHI", 0x81, 0xFE, len(data), 0) + data)
                response: Json = {}
                while expected not in response:
                    opcode, size = stream.read(2)
                    data = stream.read(int.from_bytes(stream.read(2)) if size == 126 else size)
                    response = json.loads(data) if opcode == 0x81 else {}
                    if "refusal" in response:
                        raise Refused(f"frame by {caller}", 0, response["refusal"]["status"])

            connection.sendall(
                f"GET /v1/connect HTTP/1.1\r\nhost: {self.address}\r\nconnection: upgrade\r\nupgrade: websocket\r\n"
                f"sec-websocket-key: {base64.b64encode(bytes(16)).decode()}\r\nsec-websocket-version: 13\r\n"
                "sec-websocket-protocol: hansard.v1.json\r\n\r\n".encode()
            )
            while stream.readline().strip():
                pass
            exchange({"hello": {"token": self.token(caller)}}, "welcome")
            exchange({"send": send | {"requestId": self.request_id()}}, "ack")

    def post_to_hook(self, path: str, body: Json) -> None:
        """Posts to an incoming webhook, and retries with one delivery id until the outcome is known."""
        headers = {"idempotency-key": self.request_id()}

        def is_posted() -> bool:
            status, response_headers, word = self.http("POST", self.address, path, json.dumps(body).encode(), headers)
            detail = response_headers.get("hansard-detail", "")
            if status in (429, 503):
                return False
            if status != 200 or detail:
                raise slack_refusal("webhook", status, "held_for_review" if status == 200 else word.decode(), detail)
            return True

        wait("a webhook's response", is_posted)

    def call_slack_api(self, caller: str, method: str, **body: Any) -> Json:
        address, headers = self._access(caller)
        status, response = self.request(
            "POST", address, f"/api/{method}", body, headers | {"idempotency-key": self.request_id()}
        )
        if not response["ok"]:
            raise slack_refusal(f"{method} by {caller}", status, response["error"], str(response))
        return response

    def settle(self) -> None:
        self.command("dev", "wait", "--data", self.data)

    def export(self, *options: str) -> "Export":
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.data, prefix="export"))
        files = tomllib.loads((self.data / "dev/router1.toml").read_text())["files"]
        target = f"--folder={folder}", f"--name=export{self.request_id()[-8:]}", f"--files={files}"
        self.command("worker", "export", "--config", self.data / "dev/worker.toml", *target, *options)
        return Export(folder)


class Export:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        files = {path.relative_to(folder): decoded(path) for path in folder.rglob("*") if path.is_file()}
        self.everything = b"\n".join(files.values())

        def format_of(path: pathlib.Path) -> str:
            return "jsonl" if path.suffix == ".jsonl" or path.parts[0] == "files" else path.parts[0]

        self.formats = {name: b"\n".join(files[path] for path in files if format_of(path) == name) for name in FORMATS}
