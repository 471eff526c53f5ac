"""Runs a `hansard dev` cluster, and calls it as a user, a SCIM directory or an operator."""

import base64
import http.client
import itertools
import json
import os
import pathlib
import secrets
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from types import TracebackType
from typing import Any, Self

Json = dict[str, Any]

# Seconds to wait for a cluster to start or stop, or for a response. It is generous, so that slow machines pass.
TIMEOUT_SECONDS = 120
SERVICES = {
    "AccountService": "AskAct ConfirmAct CreateBot SetPersonZone",
    "AuditService": "AskScope DecideReview EraseMessages ListReviews SaveCase",
    "MessageService": "EditMessage ListHistory MarkRead PinMessage React RedactMessage SendMessage",
    "PersonService": "FindPeople ListGroups ListPeople SetAbsence",
    "PolicyService": "AllowContact AskContact ProposePolicy",
    "RoomService": "CloseRoom CreateRoom InviteMember JoinRoom LeaveRoom ListRooms OpenDirectRoom SetRoomNotify",
}
SERVICE_OF = {method: service for service, methods in SERVICES.items() for method in methods.split()}


class Refused(Exception):
    """A refused call, with its error reason."""

    def __init__(self, action: str, status: int, error: Json) -> None:
        details = error.get("details") or [{}]
        self.reason = str(details[0].get("reason", ""))
        super().__init__(f"{action}: {status} {self.reason}: {error.get('message') or error.get('detail') or error}")


class Dev:
    """A context manager that runs a cluster. With `ready`, it attaches to a running cluster and leaves it running."""

    # Extra options for `hansard dev`.
    options: tuple[str, ...] = ()

    def __init__(self, hansard: pathlib.Path, data: pathlib.Path, ready: pathlib.Path | None = None) -> None:
        self.hansard, self.data, self._ready = hansard.resolve(), data.resolve(), ready
        self._tokens: dict[str, str] = {}
        self._issuing: dict[str, threading.Lock] = {}
        self._processes: list[subprocess.Popen[bytes]] = []
        self._connections = threading.local()
        # After a failure no more requests are sent, so that all threads finish.
        self.has_failed = False
        # Request ids are a random prefix plus a counter. They are unique, and ascending ids are cheaper for the nodes.
        self._id_prefix, self._count = secrets.token_hex(10), itertools.count()

    def __enter__(self) -> Self:
        ready = self._ready
        if ready is None:
            if not self.hansard.is_file():
                raise SystemExit(f"there is no program {self.hansard}: `make up` builds target/release/hansard")
            ready = self.data / "company" / "ready.json"
            ready.unlink(missing_ok=True)
            self._start("dev", "--data", self.data, "--ready-file", ready, *self.options)
            self._wait_until("the cluster is ready", ready.exists)
        cluster = json.loads(ready.read_text())
        self.ready: Json = cluster
        self.address = cluster["routers"][0]["ws"].split("/")[2]
        self.outside = self._start_dmz_router()
        return self

    def __exit__(self, _: type[BaseException] | None, __: BaseException | None, ___: TracebackType | None) -> None:
        for process in reversed(self._processes):
            process.send_signal(signal.SIGINT)
            try:
                process.wait(TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
        if self._ready is None:
            (self.data / "company" / "ready.json").unlink()

    def _start(self, *arguments: str | pathlib.Path) -> pathlib.Path:
        """Starts a process that exits with this script. Returns the path of its log."""
        log = self.data / "company" / f"{arguments[0]}.log"
        log.parent.mkdir(parents=True, exist_ok=True)
        with open(log, "wb") as out:
            command = [self.hansard, *arguments, "--exit-with-parent"]
            self._processes.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=out))
        return log

    def _wait_until(self, description: str, condition: Callable[[], Any], pause: float = 0.05) -> Any:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not (value := condition()):
            if self._processes and self._processes[-1].poll() is not None or time.monotonic() > deadline:
                logs = "\n".join(path.read_text()[-2000:] for path in (self.data / "company").glob("*.log"))
                raise SystemExit(f"gave up waiting until: {description}\n{logs}")
            time.sleep(pause)
        return value

    def _start_dmz_router(self) -> str:
        """Starts a DMZ router for external users, which `hansard dev` lacks. Returns its address."""
        listen = [f"--{protocol}-listen=127.0.0.1:0" for protocol in ("grpc", "ws", "metrics")]
        log = self._start("router", "--config", self.data / "dev/router1.toml", "--zone=dmz", *listen)

        def addresses() -> Json | None:
            lines = log.read_bytes().splitlines(keepends=True)
            runs = [json.loads(line) for line in lines if b'"router runs"' in line and line.endswith(b"\n")]
            return runs[0] if runs else None

        started: Json = self._wait_until("the DMZ router runs", addresses)
        self._wait_until("the DMZ router is ready", lambda: self.http("GET", started["metrics"], "/readyz")[0] == 200)
        return str(started["ws"])

    def command(self, *arguments: str | pathlib.Path, caller: str | None = None) -> str:
        """Runs a CLI command, optionally as a user, and returns its output."""
        credentials = (
            {"HANSARD_TOKEN": self.token(caller), "HANSARD_ROUTER": self.ready["routers"][0]["grpc"]} if caller else {}
        )
        result = subprocess.run(
            [self.hansard, *arguments], env=os.environ | credentials, capture_output=True, text=True, check=False
        )
        if result.returncode:
            raise Refused(
                f"hansard {arguments[0]} {arguments[1]}", result.returncode, {"message": result.stderr or result.stdout}
            )
        return result.stdout.strip()

    def token(self, caller: str) -> str:
        """Returns the token stored by `set_token`, or else a token from the development issuer."""
        with self._issuing.setdefault(caller, threading.Lock()):
            if caller not in self._tokens:
                known = self.ready["tokens"].get(caller)
                self._tokens[caller] = known or self.command("token", "issue", "--subject", caller, "--data", self.data)
        return self._tokens[caller]

    def set_token(self, caller: str, token: str) -> None:
        self._tokens[caller] = token

    def wait_until_readmitted(self, caller: str) -> None:
        """Waits until a new token of a reactivated user is accepted.

        Routers allow for an issuer whose clock is ahead, so they also refuse tokens issued just after a revocation.
        """

        def admitted() -> bool:
            self._tokens.pop(caller, None)
            try:
                self.call(caller, "ListRooms")
            except Refused as refused:
                if refused.reason not in ("TOKEN_REVOKED", "PERSON_INACTIVE"):
                    raise
                return False
            return True

        self._wait_until(f"{caller} can sign in again", admitted, pause=0.5)

    def request_id(self) -> str:
        return f"{self._id_prefix}{next(self._count):012x}"

    def http(
        self, method: str, address: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None
    ) -> tuple[int, http.client.HTTPMessage, bytes]:
        """Sends a request on this thread's connection. Reconnects if the connection was closed; all requests are safe
        to retry.
        """
        connections: dict[str, http.client.HTTPConnection] = self._connections.__dict__
        for _ in range(3):
            if self.has_failed:
                break
            connection = connections.setdefault(address, http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS))
            try:
                connection.request(method, path, body, headers or {})
                response = connection.getresponse()
                return response.status, response.headers, response.read()
            except (http.client.HTTPException, ConnectionError):
                connections.pop(address).close()
        raise SystemExit(f"http://{address} does not respond")

    def request(self, method: str, address: str, path: str, body: Any, headers: dict[str, str]) -> tuple[int, Json]:
        """Sends a JSON request, and retries it with the same request id until it gets a final response.

        After 429 the request had no effect, and after 503 or 504 its outcome is unknown. A user whose role has
        changed gets 401 and must authenticate again.
        """
        data = None if body is None else json.dumps(body).encode()
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            status, response_headers, response = self.http(method, address, path, data, headers)
            retryable = status in (429, 503, 504) or status == 401 and b"PERSON_EPOCH_STALE" in response
            if not retryable or time.monotonic() > deadline:
                return status, json.loads(response) if response else {}
            time.sleep(float(response_headers.get("retry-after") or 0.1))

    def call(self, caller: str, method: str, outside: bool = False, **body: Any) -> Json:
        """Calls an API method as a user and returns the response. Adds a request id if the method changes state."""
        if not method.startswith(("Get", "List", "Find")):
            body.setdefault("requestId", self.request_id())
        path = f"/v1/call/{SERVICE_OF[method]}/{method}"
        headers = {"authorization": f"Bearer {self.token(caller)}"}
        status, response = self.request("POST", self.outside if outside else self.address, path, body, headers)
        if status != 200:
            raise Refused(f"{method} by {caller}", status, response)
        return response

    def pages(self, caller: str, method: str, items: str, **body: Any) -> list[Json]:
        """Returns the items of all pages of a list method."""
        all_items: list[Json] = []
        token = ""
        while True:
            page = self.call(caller, method, pageSize=1000, pageToken=token, **body)
            all_items += page.get(items, [])
            token = page.get("nextPageToken", "")
            if not token:
                return all_items

    def scim(self, method: str, path: str, body: Json | None = None) -> Json:
        """Sends a SCIM request as the company's directory."""
        headers = {"authorization": f"Bearer {self.token('directory')}", "content-type": "application/scim+json"}
        status, response = self.request(method, self.address, f"/scim/v2/{path}", body, headers)
        if status >= 300:
            raise Refused(f"{method} {path}", status, response)
        return response

    def upload(self, caller: str, name: str, content: bytes) -> str:
        """Uploads a file and returns its id. The file is not attached to a message yet."""
        headers = {"authorization": f"Bearer {self.token(caller)}", "tus-resumable": "1.0.0"}
        metadata = f"filename {base64.b64encode(name.encode()).decode()}"
        create_headers = headers | {"upload-length": str(len(content)), "upload-metadata": metadata}
        status, response_headers, response = self.http("POST", self.address, "/v1/files", b"", create_headers)
        if status != 201:
            raise Refused(f"upload of {name}", status, json.loads(response))
        location = str(response_headers["location"])
        if content:
            patch_headers = headers | {"upload-offset": "0", "content-type": "application/offset+octet-stream"}
            status, _, response = self.http("PATCH", self.address, location, content, patch_headers)
            if status != 204:
                raise Refused(f"upload of {name}", status, json.loads(response))
        return location.rsplit("/", 1)[1]
