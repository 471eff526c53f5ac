"""Code shared by both alert tests: faster versions of the shipped rules, and waiting for an exact set of alerts."""

from __future__ import annotations

import contextlib
import re
import threading
import time
import typing

from prometheus import RULES, Prometheus, wait

# alerts_nightly_test.py must see these alerts fire, and alerts_test.py must see all others.
NIGHTLY = {
    *("FsyncSlow", "DiskStalled", "LogQueueLong", "ApplyBehind", "ReplicaStuck", "CheckpointsBehind", "DiskFillsUp"),
    *("NoBackupsForADay", "BackupMissing", "BackupDrillMissing", "UnitFailed", "WebhooksWaiting", "PushesFailing"),
    *("FeedHoles", "ReleasesMixed", "ClocksNotBelieved", "SignaturesOld", "LeaversHeld", "TooFewShards"),
    *("RedundancyLow", "ShardsForming", "DiskDamaged", "DiskRepaired", "ErasureOverdue", "BackupGap"),
    *("ArchiveUnreadable", "ArchiveFetchesFail", "ArchiveObjectsLost", "ArchiveCopiesRepaired", "ArchiveBehind"),
    "PolicyGroupLeft",
}
# Alerts that depend on the machine's disk, which other tests share.
MACHINE_ALERTS = {"FsyncSlow", "DiskStalled", "DiskFillsUp"}


def all_alerts() -> set[str]:
    """Returns the names of the shipped alerts, without the prefix `Hansard`."""
    return set(re.findall(r"- alert: Hansard(\w+)", RULES.read_text(encoding="utf-8")))


def quick_rules(thresholds: dict[str, list[tuple[str, str]]]) -> str:
    """Returns the shipped rules with their durations cut to seconds. `thresholds` lists further replacements by alert.
    """
    head, *rules = RULES.read_text(encoding="utf-8").split("- alert: Hansard")
    for number, rule in enumerate(rules):
        name = rule.split()[0]
        for threshold, replacement in thresholds.get(name, []):
            assert threshold in rule, f"{name} no longer has the threshold {threshold}"
            rule = rule.replace(threshold, replacement)
        window = {"Restarts": "[30m]", "ShardLeaderChanges": "[25s]"}.get(name, "[10s]")
        rule = re.sub(r"\[\d+[mh]\]", window, rule).replace("[7d:1h]", "[10m:1s]")
        rules[number] = re.sub(r"for: \d+[smhd]", "for: 1s", rule)
    return "- alert: Hansard".join([head, *rules])


def refused(action: typing.Callable[..., object], *arguments: object, **keywords: object) -> bool:
    try:
        action(*arguments, **keywords)
    except OSError:
        return True
    return False


class Watch:
    """Watches Prometheus servers, keyed by what they scrape, and records the expected alerts that have fired."""

    def __init__(self, cleanup: contextlib.ExitStack, prometheus: dict[str, Prometheus]) -> None:
        self.prometheus, self.start_time = prometheus, time.monotonic()
        self.seen: set[str] = set()
        self.ignored = set(MACHINE_ALERTS)
        self.repeating: list[threading.Thread] = []
        self.is_stopped = threading.Event()
        cleanup.callback(self.is_stopped.set)

    def await_alerts(self, step: str, expected: dict[str, set[str]], tolerated: str, summaries: dict[str, str]) -> None:
        """Waits until each Prometheus has fired its `expected` alerts, and no other alert is firing or pending.

        `tolerated` alerts are ignored. `summaries` maps an alert to text that its summary must contain.
        """
        ignored = self.ignored | set(tolerated.split())
        silent = {scope: set(names) for scope, names in expected.items()}
        unexpected: list[str] = []

        def alerts_match() -> bool:
            unexpected.clear()
            for scope, prometheus in self.prometheus.items():
                for alert in prometheus.alerts():
                    name = alert["labels"]["alertname"].removeprefix("Hansard")
                    summary = alert["annotations"]["summary"]
                    if name in expected[scope] and summaries.get(name, "") in summary:
                        silent[scope] -= {name} if alert["state"] == "firing" else set()
                    elif name not in ignored:
                        unexpected.append(f"{scope}: {name}: {summary}")
            return not (unexpected or any(silent.values()))

        wait(step, alerts_match, lambda: "\n".join([f"silent: {silent}", *unexpected]))
        fired = {name for names in expected.values() for name in names}
        self.seen |= fired
        self.report(step, " ".join(sorted(fired)) or "silence")

    def report(self, step: str, outcome: str) -> None:
        print(f"{time.monotonic() - self.start_time:4.0f} s  {step}: {outcome}", flush=True)

    def repeat_in_background(self, action: typing.Callable[[], object], pause: float) -> threading.Event:
        """Repeats an action in a thread, ignoring refusals, until the returned event is set."""
        is_done = threading.Event()

        def repeat() -> None:
            while not (is_done.wait(pause) or self.is_stopped.is_set()):
                refused(action)

        self.repeating.append(threading.Thread(target=repeat, daemon=True))
        self.repeating[-1].start()
        return is_done
