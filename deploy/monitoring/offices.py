"""Runs a cluster on one machine. By default it has two routers, and five nodes in four offices, named like Kubernetes
pods.
"""

from __future__ import annotations

import dataclasses
import glob
import json
import os
import pathlib
import subprocess
import typing
import urllib.request

from prometheus import Json, free_port, wait
from services import Provider, configure_clamd

# Maps each node's alias in the tests to its office and its name. The first three are the initial nodes.
NODES = {
    "boston": ("boston", "hansard-node-0"),
    "denver": ("denver", "hansard-node-0"),
    "bangalore": ("bangalore", "hansard-node-0"),
    "london": ("london", "hansard-node-0"),
    "boston-second": ("boston", "hansard-node-1"),
}
ROUTERS = {"boston-router": "boston", "denver-router": "denver"}


def address() -> str:
    return f"127.0.0.1:{free_port()}"


def clock_ahead(seconds: int) -> list[str]:
    """Returns a command prefix that runs a program with its clock ahead."""
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
    return ["env", f"LD_PRELOAD={library}", f"FAKETIME=+{seconds}", "FAKETIME_DONT_FAKE_MONOTONIC=1"]


@dataclasses.dataclass
class Process:
    """A command, and the settings that it receives as environment variables."""

    command: list[str]
    log: pathlib.Path
    settings: dict[str, str]
    child: subprocess.Popen[bytes] | None = None

    def start(self, *wrapper: str, **overrides: str) -> None:
        """Starts or restarts the process through the command `wrapper`. `overrides` are settings for this run only."""
        self.kill()
        settings = {f"HANSARD_{name.upper()}": value for name, value in (self.settings | overrides).items()}
        with open(self.log, "ab") as log:
            self.child = subprocess.Popen([*wrapper, *self.command], env=os.environ | settings, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.child:
            self.child.kill()
            self.child.wait()

    def is_ready(self) -> bool:
        with urllib.request.urlopen(f"http://{self.settings['metrics_listen']}/readyz", timeout=10):
            return True


class Offices:
    """The cluster's processes. The constructor configures them, but does not start them."""

    def __init__(
        self,
        program: str,
        folder: pathlib.Path,
        nodes: typing.Collection[str] = tuple(NODES),
        routers: typing.Collection[str] = tuple(ROUTERS),
    ) -> None:
        self.program, self.folder = program, folder
        self.processes: dict[str, Process] = {}
        make_secrets = pathlib.Path(__file__).parents[1] / "k8s/make-secrets.sh"
        subprocess.run([make_secrets, folder, "localhost"], check=True, capture_output=True)
        self.provider = Provider(self.output("token", "keys", f"{folder}/signing.key"))
        self.tokens = {"ann": self.issue("ann", "--role", "operator"), "bob": self.issue("bob")}
        listen = {node: address() for node in nodes}
        initial_nodes = list(nodes)[:3]
        self.seeds = ",".join(listen[node] for node in initial_nodes)
        for node in nodes:
            site, name = NODES[node]
            (folder / node).mkdir()
            identity = {"name": name, "site": site, "listen": listen[node], "data": f"{folder}/{node}/data"}
            bootstrap = {"seeds": self.seeds, "bootstrap_expect": str(len(initial_nodes) if node in initial_nodes else 0)}
            self.add(node, ["node"], metrics_listen=address(), **identity, **bootstrap, **self.certificate("node"))
        for router in routers:
            self.add_router(router, ROUTERS[router])

    def certificate(self, role: str) -> dict[str, str]:
        prefix = f"{self.folder}/{role}"
        return {"tls_cert": f"{prefix}.crt", "tls_key": f"{prefix}.key", "tls_ca": f"{self.folder}/ca.crt"}

    def add(self, alias: str, arguments: list[str], **settings: str) -> Process:
        self.processes[alias] = Process([self.program, *arguments], self.folder / f"{alias}.log", settings)
        return self.processes[alias]

    def add_router(self, name: str, site: str) -> Process:
        ports = {f"{purpose}_listen": address() for purpose in ("grpc", "ws", "metrics")}
        sign_in = {"issuer": self.provider.url, "jwks": f"{self.provider.url}/keys"}
        cluster = {"nodes": self.seeds, "files": f"{self.folder}/files", **self.certificate("router")}
        return self.add(name, ["router"], name=name, site=site, **ports, **sign_in, **cluster)

    def add_worker(self, alias: str, arguments: list[str], **settings: str) -> Process:
        return self.add(alias, ["worker", *arguments], nodes=self.seeds, **self.certificate("worker"), **settings)

    def add_scanner(self, scanners: str) -> None:
        """Adds the process `clamd` and the worker `scan`. `scanners` is the output of `scripts/tools.sh scanners`."""
        folder = self.folder
        clamd = ["env", f"LD_LIBRARY_PATH={scanners}/usr/lib/machine", f"{scanners}/usr/sbin/clamd", "-c"]
        self.processes["clamd"] = Process([*clamd, str(configure_clamd(folder))], folder / "clamd.log", {})
        scan = {"scanner": f"{folder}/clamd.sock", "files": f"{folder}/files", "files_max_bytes": "1000000"}
        self.add_worker("scan", ["scan"], metrics_listen=address(), **scan)

    def start(self, *names: str) -> None:
        """Starts or restarts these processes, and waits until the nodes and routers among them are ready."""
        for name in names:
            self.processes[name].start()
        self.await_ready(*set(names) & {*NODES, *ROUTERS})

    def await_ready(self, *names: str) -> None:
        for name in names:
            wait(f"{name} is ready", self.processes[name].is_ready, self.processes[name].log.read_text)

    def output(self, *arguments: str, env: dict[str, str] | None = None) -> str:
        result = subprocess.run([self.program, *arguments], env=env, capture_output=True, text=True, check=False)
        if result.returncode:
            raise ChildProcessError(f"hansard {' '.join(arguments)}: {result.stderr}")
        return result.stdout.strip()

    def issue(self, person: str, *options: str) -> str:
        """Issues a token signed with the provider's key."""
        signed = ["--key", f"{self.folder}/signing.key", "--issuer", self.provider.url]
        return self.output("token", "issue", "--subject", person, *signed, *options)

    def sign_in(self, person: str) -> str:
        """Signs in as a demo user in a new browser session, through Boston's router. Returns the session's token."""
        origin = f"http://{self.processes['boston-router'].settings['ws_listen']}"
        headers = {"Origin": origin, "Content-Type": "application/json"}
        request = urllib.request.Request(f"{origin}/v1/sign-in/demo", json.dumps({"name": person}).encode(), headers)
        with urllib.request.urlopen(request, timeout=20) as response:
            headers["Cookie"] = response.headers["Set-Cookie"].split(";")[0]
        request = urllib.request.Request(f"{origin}/v1/session/token", b"{}", headers)
        with urllib.request.urlopen(request, timeout=20) as response:
            return str(json.load(response)["token"])

    def run(self, *arguments: str) -> str:
        """Runs a command as an operator, through Boston's router."""
        router = f"http://{self.processes['boston-router'].settings['grpc_listen']}"
        credentials = {"HANSARD_ROUTER": router, "HANSARD_TOKEN": self.tokens["ann"]}
        return self.output(*arguments, env=os.environ | credentials)

    def post(self, path: str, body: Json, token: str, router: str = "boston-router", method: str = "POST") -> Json:
        """Sends a JSON request. Raises `OSError` if it is refused."""
        url = f"http://{self.processes[router].settings['ws_listen']}{path}"
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        request = urllib.request.Request(url, json.dumps(body).encode(), headers, method=method)
        with urllib.request.urlopen(request, timeout=20) as response:
            return json.loads(response.read() or "{}")

    def call(self, method: str, caller: str = "ann", router: str = "boston-router", **body: typing.Any) -> Json:
        return self.post(f"/v1/call/{method}", body, self.tokens[caller], router)

    def create_room(self, name: str, caller: str = "ann") -> str:
        response = self.call("RoomService/CreateRoom", caller, requestId=os.urandom(16).hex(), name=name)
        return str(response["room"]["id"])

    def send(self, room: str, text: str, caller: str = "ann", router: str = "boston-router") -> None:
        self.call("MessageService/SendMessage", caller, router, requestId=os.urandom(16).hex(), room=room, text=text)

    def stop(self) -> None:
        for process in self.processes.values():
            process.kill()
