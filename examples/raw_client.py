"""A Hansard client in 100 lines, using only the Python standard library. See docs/integrate/tutorial.md.

    HANSARD_TOKEN=… python3 examples/raw_client.py ROOM ws://127.0.0.1:7501/v1/connect

Sends each line of standard input to the room and prints the room's events. If the connection fails, it resumes at
another router without losing or duplicating messages. It exits when input has ended and every send has a response."""
import base64
import json
import os
import random
import secrets
import select
import socket
import ssl
import sys
import time
import urllib.parse
import uuid
from collections.abc import Iterator
from typing import Any

RETRYABLE = {1, 2, 4, 8, 10, 13, 14}  # gRPC codes after which the frame is resent


class Session:
    """A minimal WebSocket connection that carries one JSON frame per message."""
    def __init__(self, url: str) -> None:
        at = urllib.parse.urlsplit(url)
        self.sock = socket.create_connection((at.hostname, at.port or (443 if at.scheme == "wss" else 80)), 10)
        if at.scheme == "wss":
            self.sock = ssl.create_default_context().wrap_socket(self.sock, server_hostname=at.hostname)
        key, self.buffer = base64.b64encode(secrets.token_bytes(16)).decode(), b""
        self.sock.sendall(f"GET {at.path} HTTP/1.1\r\nHost: {at.netloc}\r\nUpgrade: websocket\r\n"
                          f"Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n"
                          f"Sec-WebSocket-Protocol: hansard.v1.json\r\n\r\n".encode())
        while b"\r\n\r\n" not in self.buffer:
            self.read()
        head, _, self.buffer = self.buffer.partition(b"\r\n\r\n")
        if b" 101 " not in head:
            raise ConnectionError(head.decode())

    def read(self) -> None:
        if not (more := self.sock.recv(65536)):
            raise ConnectionError("the connection was closed")
        self.buffer += more

    def write(self, opcode: int, data: bytes) -> None:
        mask = secrets.token_bytes(4)
        size = bytes([128 | len(data)]) if len(data) < 126 else b"\xfe" + len(data).to_bytes(2, "big")
        self.sock.sendall(bytes([128 | opcode]) + size + mask + bytes(b ^ mask[at % 4] for at, b in enumerate(data)))

    def send(self, **frame: object) -> None:
        self.write(1, json.dumps(frame).encode())

    def frames(self) -> Iterator[tuple[str, Any]]:
        """Yields the received frames as (kind, fields), and answers the router's Pings."""
        while len(self.buffer) > 1:
            size, start = self.buffer[1] & 127, 2
            if size > 125:
                start = 4 if size == 126 else 10
                size = int.from_bytes(self.buffer[2:start], "big")
            if len(self.buffer) < start + size:
                return
            opcode, data, self.buffer = self.buffer[0] & 15, self.buffer[start:start + size], self.buffer[start + size:]
            if opcode == 1:
                yield next(iter(json.loads(data).items()))
            elif opcode == 9:
                self.write(10, data)


def chat(room: str, urls: list[str], token: str) -> None:
    unanswered: dict[str, dict[str, str]] = {}
    cursor, typed, typing = 0, b"", True
    while typing or unanswered:
        try:
            session, last_received, welcome = Session(urls[0]), time.monotonic(), False
            session.send(hello={"token": token, "agent": "chat/1", "cursors": [{"room": room, "afterSeq": cursor}]})
            while typing or unanswered:
                ready = select.select([session.sock.fileno()] + [0] * (typing and welcome), [], [], 1)[0]
                if 0 in ready:
                    more = os.read(0, 65536)
                    typing, (*lines, typed) = bool(more), (typed + more).split(b"\n")
                    for text in filter(None, lines):
                        send = {"requestId": str(uuid.uuid4()), "room": room, "text": text.decode(errors="replace")}
                        unanswered[send["requestId"]] = send
                        session.send(send=send)
                if session.sock.fileno() in ready:
                    session.read()
                    last_received = time.monotonic()
                elif time.monotonic() > last_received + 60:
                    raise ConnectionError("received nothing from the router for 60 s")
                for kind, frame in session.frames():
                    status = frame.get("status", {})
                    if kind == "welcome":
                        welcome, urls = True, urls + [url for url in frame.get("alternates", []) if url not in urls]
                        for send in unanswered.values():
                            session.send(send=send)
                    elif kind in ("event", "gap") and int(frame.get("seq", frame.get("toSeq"))) > cursor:
                        cursor = int(frame.get("seq", frame.get("toSeq")))
                        print(cursor, frame.get("sender"), frame.get("text", frame.get("kind", kind)), flush=True)
                    elif "requestId" in frame and status.get("code") in RETRYABLE:
                        time.sleep(0.1)
                        session.send(send=unanswered[frame.get("requestIdAsSent", frame["requestId"])])
                    elif "requestId" in frame:  # acked, or permanently refused
                        del unanswered[frame.get("requestIdAsSent", frame["requestId"])]
                        print(end=f"refused: {status['message']}\n" if status else "", file=sys.stderr)
                    elif status and (kind != "reconnect" or status["code"] == 16):
                        sys.exit(status["message"])  # no access to the room, or a new token is needed
        except OSError as error:
            print(f"{urls[0]}: {error}; trying the next router", file=sys.stderr)
            urls = urls[1:] + urls[:1]
            time.sleep(random.uniform(0.05, 1))


chat(sys.argv[1], sys.argv[2:], os.environ["HANSARD_TOKEN"])
