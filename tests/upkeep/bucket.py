"""A bucket with object lock on SeaweedFS, which is a real S3-compatible server. It listens only on loopback."""

import contextlib
import hashlib
import hmac
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import time
from typing import Self
from unittest import mock

from fixture import wait

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "scripts/tools.sh"
KEY, SECRET = "testkey", "testsecret"
AWS_TIME = "%Y%m%dT%H%M%SZ"
LOCK = (
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
    "<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
)


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def signature(method: str, path: str, query: str, headers: dict[str, str]) -> str:
    """Returns the authorisation header of AWS Signature Version 4. The query must be sorted."""
    now, names = headers["x-amz-date"], ";".join(sorted(headers))
    lines = [f"{name}:{headers[name]}" for name in sorted(headers)]
    request = "\n".join([method, path, query, *lines, "", names, headers["x-amz-content-sha256"]])
    scope, key = f"{now[:8]}/us-east-1/s3/aws4_request", f"AWS4{SECRET}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{sha256(request)}"):
        key = hmac.digest(key, part.encode(), "sha256")
    return f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"


class Bucket:
    """A context manager that runs the server. Meanwhile, child processes inherit the bucket's credentials."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self._stack = folder, contextlib.ExitStack()
        self._program = subprocess.check_output([TOOLS, "seaweedfs"], text=True).strip() + "/bin/weed"
        self._ports = {
            f"{service}.port{protocol}": self._reserve_port()
            for service in ("master", "volume", "filer", "s3")
            for protocol in ("", ".grpc")
        }
        self.store = f"s3://chat/archive?region=us-east-1&endpoint=http://127.0.0.1:{self._ports['s3.port']}"

    def _reserve_port(self) -> int:
        """The socket does not listen. It keeps other programs from drawing the port while the server is down."""
        reserved = self._stack.enter_context(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return int(reserved.getsockname()[1])

    def __enter__(self) -> Self:
        self.folder.mkdir(parents=True)
        identity = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
        (self.folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        with self._stack:
            self._stack.enter_context(mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET))
            self._launch()
            self._stack.callback(self.kill)
            wait("the bucket", lambda: self.request("PUT", "", x_amz_bucket_object_lock_enabled="true")[0] == 200)
            status, response = self.request("PUT", "", "object-lock=", LOCK)
            assert status == 200, response
            wait("a test object", lambda: self.request("PUT", "/test", body="test")[0] == 200)
            self._stack = self._stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def _launch(self) -> None:
        command = [
            *(self._program, "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={self.folder}", "-filer", "-s3"),
            *(f"-s3.config={self.folder}/s3.json", "-s3.port.iceberg=0", "-s3.port.lance=0", "-master.telemetry=false"),
            *(f"-s3.localSocket={self.folder}/s3.sock", f"-filer.localSocket={self.folder}/filer.sock"),
            *("-master.volumeSizeLimitMB=1024", "-volume.max=100"),
            *(f"-{name}={port}" for name, port in self._ports.items()),
        ]
        with open(self.folder / "server.log", "ab") as log:
            self._server = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        self._server.kill()
        self._server.wait()

    def restart(self) -> None:
        """Starts the killed server, and waits until it serves objects."""
        self._launch()
        wait("the S3 server", lambda: self.request("GET", "/test") == (200, "test"), pause=0.2)

    def request(self, method: str, path: str, query: str = "", body: str = "", **headers: str) -> tuple[int, str]:
        """Returns the status and the body of a response. The status is 0 if the server does not respond."""
        host, path, now = f"127.0.0.1:{self._ports['s3.port']}", f"/chat{path}", time.strftime(AWS_TIME, time.gmtime())
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        headers |= {"host": host, "x-amz-date": now, "x-amz-content-sha256": sha256(body)}
        headers["authorization"] = signature(method, path, query, headers)
        try:
            with contextlib.closing(http.client.HTTPConnection(host, timeout=10)) as connection:
                connection.request(method, f"{path}?{query}", body, headers)
                response = connection.getresponse()
                return response.status, response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException):
            return 0, ""

    def versions(self) -> list[tuple[str, str]]:
        """Returns the key and the version id of the first thousand objects of archived history."""
        status, listing = self.request("GET", "", "prefix=archive&versions=")
        assert status == 200, listing
        return re.findall(r"<Version>.*?<Key>(.*?)</Key>.*?<VersionId>(.*?)</VersionId>", listing, re.DOTALL)
