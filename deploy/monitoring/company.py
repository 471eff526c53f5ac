"""The small cluster that each step of alerts_nightly_test.py starts and watches."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import pathlib
import tempfile
import threading

from offices import Offices
from prometheus import Json, Prometheus, wait
from watch import Watch, quick_rules

# Thresholds that take too long to reach in a test, each with its replacement.
TEST_THRESHOLDS = {
    "ApplyBehind": [("> 10000", "> 20")],
    "CheckpointsBehind": [("> 60", "> 5")],
    "DiskFillsUp": [("+ 86400", "+ 600"), ("+ 7 * 86400", "+ 1200"), ("[1d]", "[1h]")],
    "NoBackupsForADay": [("[2d:10m]) > 144", "[20s:1s]) > 10"), ("[1d]", "[1h]")],
    "BackupMissing": [("> 3600", "> 10")],
    "BackupsStopped": [("> 6 * 3600", "> 10")],
    "BackupDrillMissing": [("> 8 * 86400", "> 10")],
    "WebhooksWaiting": [("> 300", "> 5")],
    "PolicyGroupLeft": [("< 3600", "< 15")],
    "ArchiveBehind": [("> 86400", "> 15")],
    "ArchiveCopiesRepaired": [("[1d]", "[1h]"), ("offset 1d", "offset 10s")],
    "ArchiveFetchesFail": [("> 5", "> 0")],
}
# The rule that the runbook recommends to a company that does not monitor backups.
BACKUPS_UNWATCHED = """
  - name: own
    rules:
      - {record: "hansard:backups_unwatched", expr: vector(1)}
"""
ROUTER = "boston-router"


@dataclasses.dataclass
class Programs:
    hansard: str
    older: str
    prometheus: str
    scanners: str
    slapd: str


class Company(Watch):
    """Nodes, a router and a Prometheus. A step adjusts their settings, and then calls `start`."""

    def __init__(self, cleanup: contextlib.ExitStack, programs: Programs, nodes: list[str]) -> None:
        super().__init__(cleanup, {})
        self.cleanup, self.programs, self.nodes = cleanup, programs, nodes
        self.folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="hansard-alerts")))
        self.offices = Offices(programs.hansard, self.folder, nodes, [ROUTER])
        self.process = self.offices.processes
        if len(nodes) == 1:
            self.ignored.add("RedundancyLow")
        for node in nodes:
            self.process[node].settings["shards"] = "2"

    def start(self, *exporters: str, extra_rules: str = BACKUPS_UNWATCHED) -> None:
        self.cleanup.callback(self.stop)
        scraped = [process.settings.get("metrics_listen") for process in self.process.values()]
        self.targets = [*filter(None, scraped), *exporters]
        rules = quick_rules(TEST_THRESHOLDS) + extra_rules
        self.prometheus["all"] = Prometheus(self.programs.prometheus, self.folder / "prometheus", self.targets, rules)
        self.cleanup.callback(self.prometheus["all"].stop)
        self.offices.start(*self.nodes, ROUTER)

    def stop(self) -> None:
        """Stops the repeating actions first, so that they cannot start a process or write a file afterwards."""
        self.is_stopped.set()
        for thread in self.repeating:
            thread.join()
        self.offices.stop()

    def query(self, query: str) -> list[Json]:
        return self.prometheus["all"].query(query)

    def expect(self, step: str, alerts: str, tolerated: str = "", **summaries: str) -> None:
        self.await_alerts(step, {"all": set(alerts.split())}, tolerated, summaries)

    def expect_silence(self, step: str) -> None:
        """Waits for three seconds without alerts in which every process was scraped. A process that is briefly down
        would also raise no alert.
        """
        others = f'ALERTS{{alertname!~"Hansard({"|".join(self.ignored)})"}}'
        scraped = f"count(min_over_time(up[3s]) == 1 and up offset 3s) == {len(self.targets)}"
        quiet = f"{scraped} unless on () count_over_time({others}[3s])"
        wait(step, lambda: self.query(quiet), lambda: str(self.query(f"{others} or up == 0")))
        self.report(step, "silence")

    def activate_policy(self, text: str) -> None:
        offices, policy = self.offices, self.folder / "policy.toml"
        policy.write_text(text)
        approval = json.loads(offices.run("policy", "propose", str(policy), "--output", "json"))["id"]
        router = f"http://{self.process[ROUTER].settings['grpc_listen']}"
        second_operator = {"HANSARD_ROUTER": router, "HANSARD_TOKEN": offices.issue("olga", "--role", "operator")}
        offices.output("operator", "confirm", approval, env=second_operator)

    def keep_sending(self, room: str, pause: float) -> threading.Event:
        return self.repeat_in_background(lambda: self.offices.send(room, "Is all well?"), pause)
