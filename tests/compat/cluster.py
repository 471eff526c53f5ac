"""Runs `hansard dev` on a data directory, and reads what its users see."""

import json
import os
import pathlib
import signal
import subprocess
import tarfile
import time

# Seconds to wait for a cluster to start or stop. It is generous, so that slow machines pass.
TIMEOUT_SECONDS = 180
# The users whose output is recorded for each release.
PEOPLE = ("alice", "bob")


class Cluster:
    """A context manager that runs a cluster. `cli` is the binary that users run; the default is the servers' binary."""

    def __init__(self, hansard, folder, cli=None, flags=()):
        self.flags = flags
        self.hansard = pathlib.Path(hansard).resolve()
        self.cli = pathlib.Path(cli or hansard).resolve()
        self.folder = pathlib.Path(folder)
        self.data = self.folder / "data"

    def __enter__(self):
        ready = self.folder / "ready.json"
        ready.unlink(missing_ok=True)
        with open(self.folder / "dev.log", "a") as log:
            command = [self.hansard, "dev", "--data", self.data, "--ready-file", ready, *self.flags]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.process.kill()
                raise SystemExit(f"the cluster did not start; its log:\n{(self.folder / 'dev.log').read_text()[-2000:]}")
            time.sleep(0.05)
        self.ready = json.loads(ready.read_text())
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        self.process.wait(TIMEOUT_SECONDS)

    def run(self, caller, *arguments):
        """Runs a command as a user, and returns its JSON lines."""
        credentials = {"HANSARD_TOKEN": self.ready["tokens"][caller], "HANSARD_ROUTER": self.ready["routers"][0]["grpc"]}
        command = [self.cli, *arguments, "--output", "json"]
        result = subprocess.run(command, env=os.environ | credentials, capture_output=True, text=True, check=False)
        if result.returncode:
            return [f"exit {result.returncode}"]
        return [json.loads(line) for line in result.stdout.splitlines() if line]

    def observe(self, rooms):
        """Returns each user's output, by the name of the file that stores it. It includes rooms that the user cannot
        read.
        """
        outputs = {}
        for caller in PEOPLE:
            outputs[f"{caller}.history"] = [line for room in rooms for line in self.run(caller, "history", room, "--after", "0")]
            outputs[f"{caller}.rooms"] = self.run(caller, "room", "list")
            outputs[f"{caller}.unread"] = self.run(caller, "unread")
        return outputs


def unpack(archive, folder):
    """Extracts an archive. Sparse files stay sparse, which matters because most of a node's log is zeros."""
    with tarfile.open(archive) as files:
        files.extractall(folder)
