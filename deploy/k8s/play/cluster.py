"""An overlay as it is installed: Secrets, settings that every company makes its own, workloads, and an operator."""

from __future__ import annotations

import base64
import concurrent.futures
import hashlib
import json
import os
import pathlib
import subprocess
import typing

import manifests
from controllers import Deployment, StatefulSet
from load import check
from pods import Fault, Machine, Pod, run, wait

Json = typing.Any

HERE = pathlib.Path(__file__).resolve().parent
ISSUER = "https://play.hansard.internal"
# Where clients come in, by the Service of the routers.
ENTRY = "hansard-router.hansard"


def make_keys(folder: pathlib.Path) -> None:
    """A key that signs tokens, and its public half for the routers."""
    run(f"openssl genpkey -algorithm ed25519 -out {folder}/signing.key")
    run(f"openssl pkey -in {folder}/signing.key -pubout -outform DER -out {folder}/der")

    def text(value: bytes) -> str:
        return base64.urlsafe_b64encode(value).rstrip(b"=").decode()

    public = text((folder / "der").read_bytes()[-32:])
    thumbprint = hashlib.sha256(f'{{"crv":"Ed25519","kty":"OKP","x":"{public}"}}'.encode()).digest()
    key = {"kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "use": "sig", "kid": text(thumbprint), "x": public}
    (folder / "jwks.json").write_text(json.dumps({"keys": [key]}), encoding="utf-8")


class Cluster:
    """See the module."""

    def __init__(self, program: str, overlay: pathlib.Path, folder: pathlib.Path, first: str | None = None) -> None:
        """`program` is what people use, and what pods run unless there is another one for them at first."""
        folder.mkdir()
        self.program, self.folder = program, folder
        layout = manifests.read_layout(overlay)
        make_keys(folder)
        run(f"{HERE.parent}/make-secrets.sh {folder}/made {folder}/jwks.json {ENTRY}")
        manifests.write_secrets(folder / "made/secrets.yaml", folder / "secrets", layout.workloads[0].template.volume_group)
        for config in layout.configs.values():
            if "HANSARD_ISSUER" in config:
                config |= {
                    "HANSARD_ISSUER": ISSUER,
                    "HANSARD_AUDIENCE": "hansard",
                    "HANSARD_ADVERTISE_GRPC": f"https://{ENTRY}:443",
                }
        self.machine = Machine(folder, layout)
        self.apply(first or program)

    def apply(self, program: str) -> None:
        """All StatefulSets at once, as `kubectl apply` makes them; each begins with its pods."""
        workloads = self.machine.layout.workloads
        self.sets = [StatefulSet(self.machine, one, program) for one in workloads if one.kind == "StatefulSet"]
        self.routers = [Deployment(self.machine, one, program) for one in workloads if one.kind == "Deployment"]
        self.wait_ready()

    def wait_ready(self) -> None:
        """Until all pods are."""
        wait("all pods are ready", lambda: all(pod.ready for pod in self.machine.pods))

    def settings(self, subject: str, *options: str) -> dict[str, str]:
        """How a person's commands find the cluster."""
        issue = [self.program, "token", "issue", "--subject", subject, "--key", f"{self.folder}/signing.key", "--issuer", ISSUER]
        token = subprocess.run([*issue, *options], check=True, capture_output=True, text=True).stdout.strip()
        found = {"HANSARD_ROUTER": f"https://{ENTRY}:443", "HANSARD_CA": f"{self.folder}/made/public.crt", "HANSARD_TOKEN": token}
        return {"PATH": os.environ["PATH"], **found}

    def operate(self, *command: str) -> Json:
        """A command of an operator: `hansard cluster …`."""
        given = [self.program, "cluster", "--output", "json", *command]
        done = subprocess.run(given, env=self.settings("ann", "--role", "operator"), capture_output=True, text=True, check=False)
        if done.returncode:
            raise Fault(f"hansard cluster {' '.join(command)}: {done.stderr.strip()}")
        return json.loads(done.stdout or "{}")

    def ask(self, subject: str, *command: str) -> str:
        """A command of a person: what it prints."""
        done = subprocess.run([self.program, *command], env=self.settings(subject), capture_output=True, text=True, check=False)
        if done.returncode:
            raise Fault(f"hansard {' '.join(command)}: {done.stderr.strip()}")
        return done.stdout

    def nodes_at(self, pod: str, state: str) -> list[str]:
        """Ids of the nodes that the cluster knows at a pod's address, in this state."""
        nodes = self.operate("status")["nodes"]
        return [node["id"] for node in nodes if node["address"].startswith(f"{pod}.") and node["state"] == f"NODE_STATE_{state}"]

    def succeed(self, pod: str, old: str) -> None:
        """Replaces a pod's previous node with its new one, following docs/operate/replace-node.md."""
        wait(f"a new node in {pod} is known", lambda: self.nodes_at(pod, "STANDBY"))
        self.operate("join", self.nodes_at(pod, "STANDBY")[0])
        self.operate("decommission", old)
        wait(f"the old node of {pod} is decommissioned", lambda: old in self.nodes_at(pod, "DECOMMISSIONED"))

    def unequal(self) -> list[str]:
        """Shards of which some voter has not applied all that is committed."""
        found = []
        for shard in self.operate("status")["shards"]:
            applied = {replica["node"]: replica["appliedIndex"] for replica in shard.get("replicas", [])}
            if {applied.get(voter) for voter in shard["voters"]} != {shard["appliedIndex"]}:
                found.append(f"{shard['name']}: {shard['appliedIndex']} are applied, by {shard['voters']}: {applied}")
        return found

    def settle(self) -> Json:
        """Waits until all replicas have applied the same; the status then."""
        try:
            wait("all replicas are equal", lambda: not self.unequal())
        except Fault as fault:
            raise Fault(f"{fault}; {'; '.join(self.unequal())}") from None
        return self.operate("status")

    def stop(self) -> None:
        """Ends the nodes. Their volumes stay."""
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(Pod.delete, [pod for one in self.sets for pod in one.pods]))

    def folders(self, status: Json) -> dict[str, pathlib.Path]:
        """The data directories of the nodes that take part, by their ids."""
        found = {pod.name: pod.volume / "data" for one in self.sets for pod in one.pods}
        nodes = [node for node in status["nodes"] if node["state"] == "NODE_STATE_ACTIVE"]
        return {node["id"]: found[node["address"].split(".")[0]] for node in nodes}

    def check(self, status: Json, messages: int) -> str:
        """Has the checker look at the stopped nodes."""
        return check(pathlib.Path(self.program).parent, self.folder, status, self.folders(status), messages)

    def end(self, messages: int) -> str:
        """Waits until all replicas are equal, ends the nodes, and has the checker look at them."""
        status = self.settle()
        self.stop()
        return self.check(status, messages)
