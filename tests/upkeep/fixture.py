"""A development cluster with a backup store, and access to its nodes' files and metrics."""

import collections
import json
import pathlib
import subprocess
import sys
import tomllib
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "governance"))
from cluster import Cluster, Refused, Scanner, wait

__all__ = ["Fixture", "Refused", "Scanner", "wait"]


class Fixture(Cluster):
    def __init__(self, hansard, data, nodes=1, shards=1, flags=(), **settings):
        super().__init__(hansard, data, scanner_port=0)
        self.store, self.ready_file = data / "backups", data / "company/ready.json"
        self.options = (
            *(f"--nodes={nodes}", f"--shards={shards}", "--routers=1", "--for-load-tests"),
            *("--no-push", "--no-webhooks", "--no-search", *flags),
            *(f"--node-setting={name} = {value}" for name, value in settings.items()),
        )

    def file_store(self):
        return pathlib.Path(tomllib.loads((self.data / "dev/router1.toml").read_text())["files"])

    def room(self):
        return self.call("alice", "CreateRoom", name=self.request_id(), visibility="VISIBILITY_PRIVATE")["room"]["id"]

    def send(self, room, text, **more):
        return self.call("alice", "SendMessage", room=room, text=text, **more)["commit"]["seq"]

    def erase(self, room, seq):
        self.command("audit", "erase", room, seq, "--ground=GDPR 17", caller="alice")

    def load(self, *options):
        report = self.command(
            "load", "append", f"--ready-file={self.ready_file}", "--warmup=0", "--output=json", *options
        )
        return json.loads(report)["acked"]

    def preload(self, messages, rooms):
        sizes = f"--preload-messages={messages}", f"--preload-rooms={rooms}", "--bytes=100"
        self.load(*sizes, "--rooms=1", "--seconds=1", "--rate=4")

    def approved(self, *command):
        """Runs a command that needs a second operator."""
        self.set_token("bea", self.command("token", "issue", "--subject=bea", "--role=operator", "--data", self.data))
        self.id("bea")
        self.call("bea", "ConfirmAct", id=json.loads(self.command(*command, "--output=json", caller="alice"))["id"])

    def worker_lags(self):
        """Returns the number of entries that each worker has yet to read."""
        lags = collections.Counter()
        for row in self.command("worker", "cursors", f"--config={self.data}/dev/worker.toml").splitlines()[1:]:
            lags[row.split()[0]] += int(row.split()[3])
        return lags

    def backup(self, action, *options, status=0):
        """Runs a backup command, and returns all its output."""
        fixed = {
            "create": [f"--config={self.data}/dev/worker.toml"],
            "verify": [f"--scratch={self.data}"],
            "restore": ["--by=Ann", "--by=Ben", "--name=restored", f"--data={self.data}/{self.request_id()}"],
        }
        command = [self.hansard, "backup", action, f"--store={self.store}", *fixed[action], *options]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == status, (done.returncode, done.stdout)
        return done.stdout

    def newest_manifest(self):
        return json.loads(max(self.store.glob("*/*/manifest.json")).read_text())

    def shard_ids(self):
        status = json.loads(self.command("cluster", "status", "--output=json", caller="alice"))
        return [shard["id"] for shard in status["shards"]]

    def nodes(self):
        return {node["name"]: node for node in json.loads(self.ready_file.read_text())["nodes"]}

    def metric(self, name, node="node1"):
        with urllib.request.urlopen(self.nodes()[node]["metrics"]) as page:
            return sum(float(line.split()[-1]) for line in page if line.startswith(f"hansard_node_{name}".encode()))
