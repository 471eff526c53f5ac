"""Nodes and routers on the loopback interface, at any sites and with certificates that name them."""

import base64
import json
import os
import secrets
import socket
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")
TIMEOUT_S = 180
# Below the ports that the kernel gives to outgoing connections.
PORTS = range(12_000, 20_000)


class NotYet(Exception):
    """A step has failed, and may succeed later."""


def retry(step: Callable[[], T]) -> T:
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            return step()
        except NotYet:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


@dataclass
class Server:
    role: str
    name: str
    site: str
    address: str
    process: subprocess.Popen[bytes] | None = None

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()


class Cluster:
    def __init__(self, program: Path, folder: Path) -> None:
        self.program, self.folder = program, folder
        self.nodes: list[Server] = []
        self.routers: dict[str, Server] = {}
        self.grpc: dict[str, str] = {}
        self.ports: set[int] = set()
        self.http = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.make_certificate("ca")
        self.openssl("genpkey", "-algorithm", "ed25519", "-out", "signing.key")
        issue = ("token", "issue", "--key", "signing.key", "--role", "operator", "--subject")
        self.tokens = [self.run(*issue, name).strip() for name in ("ann", "ben")]
        header = json.loads(base64.urlsafe_b64decode(self.tokens[0].split(".")[0] + "=="))
        der = self.openssl("pkey", "-in", "signing.key", "-pubout", "-outform", "DER")
        public = base64.urlsafe_b64encode(der[-32:])
        key = {"kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "kid": header["kid"], "x": public.decode().rstrip("=")}
        (folder / "jwks.json").write_text(json.dumps({"keys": [key]}))

    def openssl(self, *args: str) -> bytes:
        return subprocess.run(["openssl", *args], cwd=self.folder, capture_output=True, check=True).stdout

    def make_certificate(self, name: str, *args: str) -> None:
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{name}.key")
        self.openssl("req", "-x509", *key, "-subj", f"/CN={name}", "-out", f"{name}.pem", *args)

    def free_address(self) -> str:
        while True:
            port = secrets.choice(PORTS)
            with socket.socket() as probe:
                try:
                    probe.bind(("127.0.0.1", port))
                except OSError:
                    continue
            if port not in self.ports:
                self.ports.add(port)
                return f"127.0.0.1:{port}"

    def configure(self, role: str, stem: str, site: str, **settings: object) -> None:
        """Writes the settings file `stem.toml` and its certificate."""
        names = f"subjectAltName=DNS:{role}.hansard.internal,DNS:{site}.office.hansard.internal"
        extensions = ("-addext", names, "-addext", "basicConstraints=CA:FALSE")
        self.make_certificate(stem, "-CA", "ca.pem", "-CAkey", "ca.key", *extensions)
        settings.update(site=site, tls_cert=f"{stem}.pem", tls_key=f"{stem}.key", tls_ca="ca.pem")
        lines = [f"{key} = {json.dumps(value)}\n" for key, value in settings.items()]
        (self.folder / f"{stem}.toml").write_text("".join(lines))

    def addresses(self) -> list[str]:
        return [node.address for node in self.nodes]

    def add_nodes(self, sites: list[str], **settings: object) -> list[Server]:
        """Configures one node at each of `sites`, without starting it. Its data directory has its name."""
        added = [Server("node", f"{site}{len(self.ports)}", site, self.free_address()) for site in sites]
        self.nodes += added
        for node in added:
            settings.update(name=node.name, data=node.name, listen=node.address, metrics_listen="127.0.0.1:0")
            self.configure("node", node.name, node.site, seeds=self.addresses(), **settings)
        return added

    def start(self, *servers: Server) -> None:
        for server in servers:
            with (self.folder / f"{server.name}.log").open("a") as log:
                command = [str(self.program), server.role, "--config", f"{server.name}.toml"]
                server.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def start_router(self, site: str) -> None:
        router = self.routers[site] = Server("router", f"router-{site}", site, self.free_address())
        self.grpc[site] = self.free_address()
        listen = {"ws_listen": router.address, "grpc_listen": self.grpc[site], "metrics_listen": "127.0.0.1:0"}
        identity = {"jwks": "jwks.json", "issuer": "https://dev.hansard.internal", "audience": "hansard"}
        self.configure("router", router.name, site, name=router.name, nodes=self.addresses(), **listen, **identity)
        self.start(router)

    def stop(self, site: str | None = None) -> list[Server]:
        """Kills and forgets the servers of one site, or of all. Returns the nodes among them."""
        stopped = [node for node in self.nodes if site in (None, node.site)]
        for server in stopped + [self.routers.pop(at) for at in list(self.routers) if site in (None, at)]:
            server.kill()
        self.nodes = [node for node in self.nodes if node not in stopped]
        return stopped

    def run(self, *args: str, status: int = 0, env: dict[str, str] | None = None) -> str:
        """Runs a command that must exit with `status`. Returns its output, which includes stderr unless that is 0."""
        done = subprocess.run(
            [str(self.program), *args],
            cwd=self.folder,
            env={**os.environ, **(env or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )
        if done.returncode != status:
            raise NotYet(f"hansard {' '.join(args)}: status {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout + (done.stderr if status else "")

    def operate(self, *args: str, operator: int = 0) -> str:
        return retry(lambda: self.operate_once(*args, operator=operator))

    def operate_once(self, *args: str, operator: int = 0) -> str:
        router = self.grpc[next(iter(self.routers))]
        env = {"HANSARD_ROUTER": f"http://{router}", "HANSARD_TOKEN": self.tokens[operator]}
        return self.run(*args, "--output", "json", env=env)

    def approve(self, *args: str) -> None:
        """Makes a request, and has the second operator approve it."""
        self.operate("operator", "approve", json.loads(self.operate(*args))["id"], operator=1)

    def call(self, method: str, site: str | None = None, **body: object) -> Any:
        """Repeats a call until it succeeds."""
        url = f"http://{self.routers[site or next(iter(self.routers))].address}/v1/call/{method}"
        headers = {"authorization": f"Bearer {self.tokens[0]}", "content-type": "application/json"}

        def attempt() -> Any:
            try:
                with self.http.open(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=30) as got:
                    return json.load(got)
            except urllib.error.HTTPError as error:
                raise NotYet(f"{method}: {error.read().decode()}") from error
            except OSError as error:
                raise NotYet(f"{method}: {error}") from error

        return retry(attempt)
