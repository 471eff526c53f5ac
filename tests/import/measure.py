#!/usr/bin/env python3
"""Imports a generated export into `hansard dev`, and measures the importer's time and memory.

The importer is killed midway and run again. The exported audit log must then match the generator's manifest.
"""

import argparse
import collections
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

import generate

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "company"))
from dev import Dev

REQUESTER, APPROVER = "alice", "olga"
MAX_SECONDS_PER_MILLION = 300
MAX_MEGABYTES = 500


@dataclasses.dataclass
class Run:
    seconds: float
    megabytes: float
    is_killed: bool


class Cluster(Dev):
    def create_users(self) -> None:
        """Creates the second operator, and accounts for nine in ten of the export's users."""
        issue = "token", "issue", "--subject", APPROVER, "--role=operator", "--data", self.data
        self.set_token(APPROVER, self.command(*issue))
        bot = self.call(REQUESTER, "CreateBot", name="Directory")["person"]["id"]
        create = "token", "create", "directory", "--for", bot, "--scope=provision"
        self.set_token("directory", self.command(*create, caller=REQUESTER))
        for address in map(generate.email, range(generate.USERS * 9 // 10)):
            self.scim("POST", "Users", {"userName": address, "emails": [{"value": address}]})

    def run_importer(self, *arguments: str | pathlib.Path, kill_when: Callable[[], bool] = lambda: False) -> Run:
        environment = {"HANSARD_TOKEN": self.token(REQUESTER), "HANSARD_ROUTER": self.ready["routers"][0]["grpc"]}
        started = time.monotonic()
        process = subprocess.Popen([self.hansard, "import", *arguments], env=os.environ | environment)
        megabytes, is_killed = 0.0, False
        while process.poll() is None:
            # The peak in getrusage would include this script's memory at the time of the fork.
            peak = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())
            megabytes = int(peak[1]) * 1024 / 1e6 if peak else megabytes
            if is_killed := kill_when():
                process.kill()
                process.wait()
            else:
                time.sleep(0.1)
        if process.returncode and not is_killed:
            raise SystemExit(f"hansard import failed with exit code {process.returncode}")
        return Run(time.monotonic() - started, megabytes, is_killed)

    def entries(self) -> int:
        """Returns the number of entries in the audit logs of all shards."""
        status = json.loads(self.command("cluster", "status", "--output=json", caller=REQUESTER))
        return sum(int(shard.get("recordSize", 0)) for shard in status["shards"])

    def summaries(self, folder: pathlib.Path) -> dict[str, dict[str, int | str]]:
        """Exports and verifies the audit log, and returns the summary of each imported room by name."""
        self.command("worker", "export", "--config", self.data / "dev/worker.toml", f"--folder={folder}")
        print(self.command("audit", "verify", folder))
        names: dict[str, str] = {}
        rooms: dict[str, generate.Summary] = collections.defaultdict(generate.Summary)
        for path in folder.glob("*.jsonl"):
            with open(path, "rb") as lines:
                for entry in filter(lambda entry: "imported" in entry, map(json.loads, lines)):
                    content = entry["content"]
                    if entry["kind"] == "room_created":
                        names[entry["room"]] = content["name"]
                    elif entry["kind"] in ("message", "reply"):
                        is_reply = "target_seq" in entry
                        rooms[entry["room"]].add_message(int(content["written"]), content["text"], is_reply)
                    elif entry["kind"] == "reaction":
                        rooms[entry["room"]].reactions += 1
        return {name: rooms[room].to_json() for room, name in names.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path, help="the hansard binary")
    parser.add_argument("--source", choices=generate.WRITERS, default="slack")
    parser.add_argument("--messages", type=int, default=1_000_000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        export = folder / "export.zip"
        manifest = generate.generate(export, options.source, options.messages, options.seed)
        with Cluster(options.hansard, folder / "data") as cluster:
            cluster.create_users()
            check = cluster.run_importer("check", export)
            request = json.loads(cluster.command("import", "request", export, "--output=json", caller=REQUESTER))
            cluster.command("operator", "approve", request["number"], caller=APPROVER)
            midway = cluster.entries() + options.messages // 2
            killed = cluster.run_importer(export, kill_when=lambda: cluster.entries() > midway)
            resumed = cluster.run_importer(export)
            found = cluster.summaries(folder / "audit-log")
    for label, run in (("check", check), ("until killed", killed), ("second run", resumed)):
        print(f"{options.source}, {options.messages} messages, {label}: {run.seconds:.1f} s, {run.megabytes:.0f} MB")
    problems = [
        f"{name}: expected {manifest.get(name)}, found {found.get(name)}"
        for name in sorted(manifest.keys() | found.keys())
        if manifest.get(name) != found.get(name)
    ]
    if not killed.is_killed:
        problems.append("the import finished before it was killed: use more messages")
    if killed.seconds + resumed.seconds > MAX_SECONDS_PER_MILLION * max(1, options.messages / 1e6):
        problems.append(f"the import took more than {MAX_SECONDS_PER_MILLION} s per million messages")
    if max(run.megabytes for run in (check, killed, resumed)) > MAX_MEGABYTES:
        problems.append(f"the importer used more than {MAX_MEGABYTES} MB")
    if problems:
        raise SystemExit("\n".join(problems))
    print(f"all {len(manifest)} rooms match the manifest")


if __name__ == "__main__":
    main()
