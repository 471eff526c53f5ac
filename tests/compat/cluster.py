"""Runs `hansard dev` on a data directory, and reads what its users see."""

import json
import os
import pathlib
import signal
import subprocess
import tarfile
import time

# Seconds to wait for a cluster to start or stop. It is generous, so that slow machines pass.
PATIENCE = 180
# The users whose output is recorded for each release.
PEOPLE = ("alice", "bob")


class Cluster:
    """A context manager that runs a cluster. `cli` is the binary that users run; the default is the servers' binary."""

    def __init__(self, hansard, folder, commands=None):
        self.hansard = pathlib.Path(hansard).resolve()
        self.commands = pathlib.Path(commands or hansard).resolve()
        self.folder = pathlib.Path(folder)
        self.data = self.folder / "data"

    def __enter__(self):
        ready = self.folder / "ready.json"
        ready.unlink(missing_ok=True)
        with open(self.folder / "dev.log", "a") as log:
            command = [self.hansard, "dev", "--data", self.data, "--ready-file", ready]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        until = time.monotonic() + PATIENCE
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > until:
                self.process.kill()
                raise SystemExit(f"the cluster did not start; its log:\n{(self.folder / 'dev.log').read_text()[-2000:]}")
            time.sleep(0.05)
        self.ready = json.loads(ready.read_text())
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        self.process.wait(PATIENCE)

    def run(self, who, *arguments):
        """Runs a command as a user, and returns its JSON lines."""
        names = {"HANSARD_TOKEN": self.ready["tokens"][who], "HANSARD_ROUTER": self.ready["routers"][0]["grpc"]}
        command = [self.commands, *arguments, "--output", "json"]
        done = subprocess.run(command, env=os.environ | names, capture_output=True, text=True, check=False)
        if done.returncode:
            return [f"exit {done.returncode}"]
        return [json.loads(line) for line in done.stdout.splitlines() if line]

    def seen(self, rooms):
        """Returns each user's output, by the name of the file that stores it. It includes rooms that the user cannot
        read.
        """
        seen = {}
        for who in PEOPLE:
            seen[f"{who}.history"] = [line for room in rooms for line in self.run(who, "history", room, "--after", "0")]
            seen[f"{who}.rooms"] = self.run(who, "room", "list")
            seen[f"{who}.unread"] = self.run(who, "unread")
        return seen


def unpack(archive, folder):
    """Extracts an archive. Sparse files stay sparse, which matters because most of a node's log is zeros."""
    with tarfile.open(archive) as files:
        files.extractall(folder)
