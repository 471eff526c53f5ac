#!/usr/bin/env python3
"""Tests the reverse-proxy recipes of the manual with the real proxies, on loopback."""

# Promise manual-works.

import argparse
import base64
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from http.client import HTTPMessage

import recipes

sys.path.append(str(recipes.ROOT / "tests/company"))
from dev import TIMEOUT_SECONDS, Dev, Json

USER = "bob"
# Both sizes exceed nginx's default limit of 1 MiB for a request body.
UPLOAD_BYTES = 32 << 20
SESSION_LINES = ["x" * 16_000] * 80
HOOK_BYTES = 1 << 20
# More than the wrong passwords that an account may have.
GUESSES = 12
# Longer than nginx's default timeouts of 60 s.
IDLE_SECONDS = 75


class Cluster(Dev):
    """Two routers with the recipe's settings. The methods of `Dev` bypass the proxy."""

    def __init__(self, hansard: pathlib.Path, data: pathlib.Path, port: int) -> None:
        super().__init__(hansard, data)
        size = ("--nodes=1", "--routers=2", "--shards=1", "--no-push", "--no-search")
        self.options = (*size, *recipes.router_options(port))

    def _start_dmz_router(self) -> str:
        return ""

    def wait_until_released(self, path: str, headers: dict[str, str]) -> None:
        self._wait_until("the file is released", lambda: self.http("HEAD", self.address, path, None, headers)[0] == 200)

    def wait_until_logged(self, client: "Client", text: str) -> None:
        self._wait_until("the proxy logs the request", lambda: text in client.logs())


class Client:
    """A user who reaches the cluster only through the proxy."""

    def __init__(self, cluster: Cluster, port: int, certificate: pathlib.Path) -> None:
        self.cluster, self.port, self.certificate = cluster, port, certificate
        self.origin = f"https://localhost:{port}"
        self.tls = ssl.create_default_context(cafile=certificate)
        self.bearer = {"authorization": f"Bearer {cluster.token(USER)}"}

    def http(
        self, status: int, method: str, path: str, headers: dict[str, str], body: bytes | None = None
    ) -> tuple[HTTPMessage, bytes]:
        found, response_headers, content = self.request(method, path, headers, body)
        assert found == status, f"{method} {path}: {found} {content[:300]!r}"
        return response_headers, content

    def request(
        self, method: str, path: str, headers: dict[str, str], body: bytes | None, source: str = "127.0.0.1"
    ) -> tuple[int, HTTPMessage, bytes]:
        connection = http.client.HTTPSConnection(
            "localhost", self.port, timeout=TIMEOUT_SECONDS, source_address=(source, 0), context=self.tls
        )
        with contextlib.closing(connection):
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, response.headers, response.read()

    def logs(self) -> str:
        return "".join(log.read_text() for log in self.certificate.parent.glob("*.log"))

    @contextlib.contextmanager
    def start(self, *arguments: str | pathlib.Path) -> Iterator[subprocess.Popen[str]]:
        """Starts a CLI command, which uses gRPC."""
        command = [self.cluster.hansard, *arguments, "--router", self.origin, "--ca", self.certificate]
        environment = {"HANSARD_TOKEN": self.cluster.token(USER)}
        pipe = subprocess.PIPE
        with subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def run(self, *arguments: str | pathlib.Path, stdin: str = "") -> str:
        with self.start(*arguments) as process:
            out, errors = process.communicate(stdin, TIMEOUT_SECONDS)
        assert process.returncode == 0, f"hansard {arguments[0]}: {errors}"
        return out.strip()

    def sessions_opened(self) -> int:
        """Counts the sessions of both routers. It reveals a reconnection, which the CLI would hide."""
        total = 0
        for router in self.cluster.ready["routers"]:
            page = self.cluster.http("GET", router["metrics"].split("/")[2], "/metrics")[2].decode()
            total += sum(
                int(line.split()[-1]) for line in page.splitlines() if line.startswith("hansard_router_tokens_admitted")
            )
        return total


class WebSocket:
    def __init__(self, client: Client) -> None:
        plain = socket.create_connection(("127.0.0.1", client.port), TIMEOUT_SECONDS)
        self.socket = client.tls.wrap_socket(plain, server_hostname="localhost")
        self.stream = self.socket.makefile("rb")
        self.socket.sendall(
            f"GET /v1/connect HTTP/1.1\r\nhost: localhost:{client.port}\r\norigin: {client.origin}\r\n"
            "connection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
            "sec-websocket-version: 13\r\nsec-websocket-protocol: hansard.v1.json\r\n\r\n".encode()
        )
        status = self.stream.readline()
        assert b" 101 " in status, status
        while self.stream.readline().strip():
            pass
        self.welcome = self.exchange({"hello": {"token": client.cluster.token(USER)}}, "welcome")

    def close(self) -> None:
        self.stream.close()
        self.socket.close()

    def write(self, opcode: int, data: bytes) -> None:
        # A mask of zeros leaves the payload unchanged.
        length = bytes([0x80 | len(data)]) if len(data) < 126 else struct.pack(">BH", 0xFE, len(data))
        self.socket.sendall(bytes([0x80 | opcode]) + length + bytes(4) + data)

    def read(self) -> Json:
        """Returns the next frame. Answers a ping as a browser does, and returns an empty object for it."""
        first, size = self.stream.read(2)
        data = self.stream.read(int.from_bytes(self.stream.read(2)) if size == 126 else size)
        if first == 0x89:
            self.write(0xA, data)
            return {}
        assert first == 0x81, f"the session ended: {data!r}"
        return json.loads(data)

    def exchange(self, frame: Json, expected: str) -> Json:
        self.write(0x1, json.dumps(frame).encode())
        while expected not in (response := self.read()):
            assert "refusal" not in response, response
        return response[expected]


def web_client_signs_in_only_from_its_origin(client: Client, _: str) -> None:
    assert b"<script" in client.http(200, "GET", "/", {})[1]
    own, name = {"origin": client.origin, "content-type": "application/json"}, json.dumps({"name": USER}).encode()
    cookie = client.http(204, "POST", "/v1/sign-in/demo", own, name)[0]["set-cookie"]
    assert cookie.startswith("__Host-") and "Secure" in cookie, cookie
    client.cluster.command("dev", "wait", "--data", client.cluster.data)
    session = {"cookie": cookie.split(";")[0]}
    assert json.loads(client.http(200, "POST", "/v1/session/token", own | session, b"{}")[1])["token"]
    foreign = own | session | {"origin": "https://other.example"}
    assert b"FOREIGN_ORIGIN" in client.http(403, "POST", "/v1/session/token", foreign, b"{}")[1]


def websocket_sends_and_is_offered_only_the_proxy(client: Client, room: str) -> None:
    with contextlib.closing(WebSocket(client)) as session:
        assert set(session.welcome.get("alternates", [])) <= {f"wss://localhost:{client.port}/v1/connect"}
        send = {"requestId": client.cluster.request_id(), "room": room, "text": "hello"}
        assert session.exchange({"send": send}, "ack")["room"] == room


def grpc_session_has_no_size_limit(client: Client, room: str) -> None:
    before = client.sessions_opened()
    client.run("send", room, "-", stdin="\n".join(SESSION_LINES))
    assert client.sessions_opened() == before + 1, "the proxy interrupted the session"
    assert client.run("history", room, "--limit", "100", "--output", "json").count(SESSION_LINES[0]) == 80


def large_file_is_transferred_and_its_key_is_not_logged(client: Client, room: str) -> None:
    content, tus = os.urandom(UPLOAD_BYTES), client.bearer | {"tus-resumable": "1.0.0"}
    metadata = {"upload-length": str(len(content)), "upload-metadata": f"filename {base64.b64encode(b'a').decode()}"}
    upload = client.http(201, "POST", "/v1/files", tus | metadata, b"")[0]["location"]
    patch = {"upload-offset": "0", "content-type": "application/offset+octet-stream"}
    client.http(204, "PATCH", upload, tus | patch, content)
    send = json.dumps({"requestId": client.cluster.request_id(), "room": room, "files": [upload.split("/")[-1]]})
    sent = client.http(200, "POST", "/v1/call/MessageService/SendMessage", client.bearer, send.encode())[1]
    download = f"/v1/files/{room}/{json.loads(sent)['commit']['seq']}/1"
    client.cluster.wait_until_released(download, client.bearer)
    assert client.http(200, "GET", download, client.bearer)[1] == content
    # The CLI uploads over HTTP/2.
    file = client.certificate.with_name("upload")
    file.write_bytes(content[: 3 << 20])
    client.run("send", room, "--file", file)
    logs = client.logs()
    assert download in logs, "the proxy logs requests"
    assert upload.rsplit(".", 1)[1] not in logs, "the proxy logs the file's key"


def webhook_takes_a_large_body_and_its_secret_is_not_logged(client: Client, room: str) -> None:
    secret = os.urandom(32)
    digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
    hook = {"room": room, "kind": "HOOK_KIND_INCOMING", "name": "Alerts", "secretHash": digest}
    create = json.dumps({"requestId": client.cluster.request_id()} | hook).encode()
    client.http(200, "POST", "/v1/call/HookService/CreateHook", client.bearer, create)
    path = f"/hooks/{room}{secret.hex()}"
    body = json.dumps({"text": "firing"}).encode().ljust(HOOK_BYTES)
    assert client.http(200, "POST", path, {}, body)[1] == b"ok"
    client.http(413, "POST", path, {}, body + b" ")
    client.http(404, "POST", path.replace("/hooks/", "/hooks/responses/"), {}, b"{}")
    # A proxy may write a log line after its response, so wait for that of a later request.
    marker = f"/after-{room}"
    client.http(200, "GET", f"/?{marker}", {})
    client.cluster.wait_until_logged(client, marker)
    assert secret.hex() not in client.logs(), "the proxy logs the webhook's secret"


def wrong_passwords_count_against_the_real_client_address(client: Client, room: str) -> None:
    secret, name, password = os.urandom(32), f"user-{room}", "a sentence to remember"
    digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
    invitation = json.dumps({"requestId": client.cluster.request_id(), "secretHash": digest}).encode()
    operator = {"authorization": f"Bearer {client.cluster.token('alice')}"}
    client.http(200, "POST", "/v1/call/AccountService/CreateInvitation", operator, invitation)
    own = {"origin": client.origin}
    link = {"authorization": f"Bearer hansard_{base64.urlsafe_b64encode(secret).decode().rstrip('=')}"}
    account = json.dumps({"user_name": name, "name": "Priya", "password": password}).encode()
    client.http(204, "POST", "/v1/invitation", own | link, account)

    def sign_in(source: str, given: str) -> int:
        # Every request claims to come from the user's usual address.
        headers, body = own | {"x-forwarded-for": "127.0.0.2"}, json.dumps({"name": name, "password": given}).encode()
        return client.request("POST", "/v1/sign-in/password", headers, body, source)[0]

    assert sign_in("127.0.0.2", password) == 204
    assert any(sign_in("127.0.0.3", "a wrong guess") == 429 for _ in range(GUESSES))
    assert sign_in("127.0.0.2", password) == 204, "another client's guesses block the user"


def grpc_port_accepts_the_proxy_protocol(client: Client, room: str) -> None:
    router = f"http://{recipes.BALANCER_GRPC}:{client.port}"
    command = [client.cluster.hansard, "send", room, "hello", "--router", router]
    subprocess.check_output(command, env={"HANSARD_TOKEN": client.cluster.token(USER)}, timeout=TIMEOUT_SECONDS)


def idle_sessions_stay_open(client: Client, room: str) -> None:
    before = client.sessions_opened()
    with (
        client.start("tail", room, "--from", "now", "--count", "1") as tail,
        contextlib.closing(WebSocket(client)) as ws,
    ):
        deadline = time.monotonic() + IDLE_SECONDS
        while time.monotonic() < deadline:
            ws.read()
        ws.exchange({"send": {"requestId": client.cluster.request_id(), "room": room, "text": "still here"}}, "ack")
        assert "still here" in tail.communicate(timeout=TIMEOUT_SECONDS)[0]
    assert client.sessions_opened() == before + 2, "the proxy interrupted a session"


def one_router_is_enough(client: Client, room: str) -> None:
    # Several rounds, so that the proxy also picks the stopped router.
    for _ in range(3):
        client.http(200, "GET", "/", {})
        websocket_sends_and_is_offered_only_the_proxy(client, room)
        client.run("send", room, "hello")


def check_load_balancer(client: Client, folder: pathlib.Path) -> None:
    create = json.dumps({"requestId": client.cluster.request_id(), "name": recipes.BALANCER}).encode()
    with recipes.running(recipes.BALANCER, folder, client.port, client.cluster.ready["routers"]):
        created = client.http(200, "POST", "/v1/call/RoomService/CreateRoom", client.bearer, create)[1]
        for check in (
            websocket_sends_and_is_offered_only_the_proxy,
            grpc_port_accepts_the_proxy_protocol,
            wrong_passwords_count_against_the_real_client_address,
        ):
            check(client, json.loads(created)["room"]["id"])
            print(f"ok: {recipes.BALANCER}: {check.__name__}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path, help="the program to test")
    parser.add_argument("--only", choices=[*recipes.FILES, recipes.BALANCER], help="test only this proxy")
    parser.add_argument("--idle", action="store_true", help=f"also leave sessions idle for {IDLE_SECONDS} s per proxy")
    args = parser.parse_args()
    checks = [
        web_client_signs_in_only_from_its_origin,
        websocket_sends_and_is_offered_only_the_proxy,
        grpc_session_has_no_size_limit,
        large_file_is_transferred_and_its_key_is_not_logged,
        webhook_takes_a_large_body_and_its_secret_is_not_logged,
        wrong_passwords_count_against_the_real_client_address,
        *([idle_sessions_stay_open] if args.idle else []),
    ]
    # A bound socket that does not listen keeps the port from being assigned to another process.
    with tempfile.TemporaryDirectory() as temporary, socket.socket() as reservation:
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        folder, port = pathlib.Path(temporary), reservation.getsockname()[1]
        recipes.create_certificate(folder)
        with Cluster(args.hansard, folder / "data", port) as cluster:
            client = Client(cluster, port, folder / "public.crt")

            def run_behind_each_proxy(selected: list) -> None:
                for name in (name for name in recipes.FILES if args.only in (None, name)):
                    with recipes.running(name, folder, port, cluster.ready["routers"]):
                        room = client.run("room", "create", name)
                        for check in selected:
                            check(client, room)
                            print(f"ok: {name}: {check.__name__}", flush=True)

            run_behind_each_proxy(checks)
            if args.only in (None, recipes.BALANCER):
                check_load_balancer(client, folder)
            cluster.command("dev", "kill", "router1", "--data", cluster.data)
            run_behind_each_proxy([one_router_is_enough])


if __name__ == "__main__":
    main()
