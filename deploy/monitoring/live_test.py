#!/usr/bin/env python3
# Promise faults-are-visible: Every dashboard panel shows data from a real cluster.
"""Tests that every dashboard panel shows data from a real cluster, and that every alert rule can be evaluated.

    deploy/monitoring/live_test.py HANSARD PROMETHEUS [--save FILE]

Runs a cluster under load, kills and restarts a node and a router, and sends some requests that are refused. Then it
runs each panel's queries in Prometheus. `--save` writes the series to a file for plotting.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import dashboards
from prometheus import RULES, Json, Prometheus, wait

# Prometheus needs four scrapes within a rate's window.
WINDOW = "5s"


class Cluster:
    """A cluster run by `hansard dev`."""

    def __init__(self, program: str, folder: pathlib.Path) -> None:
        self.program, self.data, self.ready_file = program, folder / "data", folder / "ready.json"
        command = [program, "dev", "--nodes", "3", "--routers", "2", "--shards", "3", "--data", str(self.data)]
        command += ["--archive", "90d", "--ready-file", str(self.ready_file), "--exit-with-parent"]
        with open(folder / "dev.log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        wait("the cluster is ready", self.ready_file.exists)
        self.ready: Json = json.loads(self.ready_file.read_text(encoding="utf-8"))

    def run(self, user: str, *command: str) -> subprocess.CompletedProcess[bytes]:
        """Runs a command as a user."""
        token = self.ready["tokens"].get(user, user)
        env = {**os.environ, "HANSARD_ROUTER": self.ready["routers"][0]["grpc"], "HANSARD_TOKEN": token}
        return subprocess.run([self.program, *command], env=env, capture_output=True, check=False)

    def dev(self, *command: str) -> None:
        """Runs `hansard dev …` on this cluster."""
        subprocess.run([self.program, "dev", *command, "--data", str(self.data)], check=True, capture_output=True)

    def stop(self) -> None:
        """Stops the cluster and all its processes."""
        self.process.terminate()
        self.process.wait()


def exercise(cluster: Cluster) -> None:
    """Generates enough load and faults to put data in every panel."""
    load = [cluster.program, "load", "append", "--ready-file", str(cluster.ready_file), "--seconds", "25", "--rate", "300"]
    load_process = subprocess.Popen(load, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    cluster.run("bob", "cluster", "join", "1")
    cluster.run("bob", "history", "0" * 32)
    cluster.run("no token", "people")
    time.sleep(6)
    cluster.dev("kill", "node2")
    time.sleep(4)
    cluster.dev("restart", "node2")
    cluster.dev("kill", "router2")
    cluster.dev("restart", "router2")
    load_process.wait()


def check(prometheus: Prometheus, start_time: float) -> tuple[list[str], Json]:
    """Returns the problems, and the series of each query."""
    missing, results = [], {}
    for dashboard in dashboards.ALL:
        for panel in (panel for row in dashboard.rows.values() for panel in row):
            for legend, query in panel.queries.items():
                series = prometheus.series(query.replace(dashboards.RATE, WINDOW), start_time)
                results[f"{dashboard.title}: {panel.title} ({legend})"] = series
                if not series:
                    missing.append(f"{dashboard.title}: {panel.title}: {query}")
                for label in re.findall(r"{{(\w+)}}", legend):
                    if not all(sample["metric"].get(label) for sample in series):
                        missing.append(f"{dashboard.title}: {panel.title}: series without {label}")
    for group in prometheus.get("rules")["groups"]:
        missing += [f"{rule['name']}: {rule['lastError']}" for rule in group["rules"] if rule["health"] != "ok"]
    return missing, results


def main(hansard: str, prometheus: str, save: str | None = None) -> int:
    with tempfile.TemporaryDirectory(prefix="hansard-live") as scratch, contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(scratch)
        cluster = Cluster(hansard, folder)
        cleanup.callback(cluster.stop)
        targets = [process["metrics"].split("/")[2] for process in cluster.ready["nodes"] + cluster.ready["routers"]]
        server = Prometheus(prometheus, folder / "prometheus", targets, RULES.read_text(encoding="utf-8"))
        cleanup.callback(server.stop)
        wait("all processes are scraped", lambda: len(server.query("up == 1")) == len(targets))
        start_time = time.time()
        exercise(cluster)
        missing, results = check(server, start_time)
        if save:
            pathlib.Path(save).write_text(json.dumps(results), encoding="utf-8")
    print("\n".join(missing), end="\n" if missing else "", file=sys.stderr)
    if not missing:
        print(f"dashboards: {len(results)} queries return data, and all alert rules can be evaluated")
    return int(bool(missing))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 5) or len(sys.argv) == 5 and sys.argv[3] != "--save":
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:3], *sys.argv[4:]))
