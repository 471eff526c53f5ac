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
    *("FsyncSlow", "LogQueueLong", "ApplyBehind", "ReplicaStuck", "CheckpointsBehind", "DiskFillsUp"),
    *("NoBackupsForADay", "BackupMissing", "BackupDrillMissing", "UnitFailed"),
    *("FeedHoles", "ReleasesMixed", "ClocksNotBelieved", "SignaturesOld", "LeaversHeld"),
}
# Alerts that depend on the machine's disk, which other tests share.
OF_THE_MACHINE = {"FsyncSlow", "DiskFillsUp"}


def all_alerts() -> set[str]:
    """Returns the names of the shipped alerts, without the prefix `Hansard`."""
    return set(re.findall(r"- alert: Hansard(\w+)", RULES.read_text(encoding="utf-8")))


def quick_rules(lower_bounds: dict[str, list[tuple[str, str]]]) -> str:
    """Returns the shipped rules with their durations cut to seconds. `thresholds` lists further replacements by alert.
    """
    head, *rules = RULES.read_text(encoding="utf-8").split("- alert: Hansard")
    for number, rule in enumerate(rules):
        name = rule.split()[0]
        for bound, lower in lower_bounds.get(name, []):
            assert bound in rule, f"{name} no longer has the threshold {bound}"
            rule = rule.replace(bound, lower)
        window = {"Restarts": "[30m]", "ShardLeaderChanges": "[25s]"}.get(name, "[10s]")
        rule = re.sub(r"\[\d+[mh]\]", window, rule).replace("[7d:1h]", "[10m:1s]")
        rules[number] = re.sub(r"for: \d+[smhd]", "for: 1s", rule)
    return "- alert: Hansard".join([head, *rules])


def refused(action: typing.Callable[..., object], *arguments: object, **named: object) -> bool:
    try:
        action(*arguments, **named)
    except OSError:
        return True
    return False


class Watch:
    """Watches Prometheus servers, keyed by what they scrape, and records the expected alerts that have fired."""

    def __init__(self, running: contextlib.ExitStack, prometheus: dict[str, Prometheus]) -> None:
        self.prometheus, self.begun = prometheus, time.monotonic()
        self.seen: set[str] = set()
        self.passed_over = set(OF_THE_MACHINE)
        self.repeating: list[threading.Thread] = []
        self.is_over = threading.Event()
        running.callback(self.is_over.set)

    def await_alerts(self, step: str, wanted: dict[str, set[str]], maybe: str, texts: dict[str, str]) -> None:
        """Waits until each Prometheus has fired its `expected` alerts, and no other alert is firing or pending.

        `tolerated` alerts are ignored. `summaries` maps an alert to text that its summary must contain.
        """
        passed_over = self.passed_over | set(maybe.split())
        silent = {sees: set(names) for sees, names in wanted.items()}
        others: list[str] = []

        def holds() -> bool:
            others.clear()
            for sees, prometheus in self.prometheus.items():
                for alert in prometheus.alerts():
                    name = alert["labels"]["alertname"].removeprefix("Hansard")
                    summary = alert["annotations"]["summary"]
                    if name in wanted[sees] and texts.get(name, "") in summary:
                        silent[sees] -= {name} if alert["state"] == "firing" else set()
                    elif name not in passed_over:
                        others.append(f"{sees}: {name}: {summary}")
            return not (others or any(silent.values()))

        wait(step, holds, lambda: "\n".join([f"silent: {silent}", *others]))
        fired = {name for names in wanted.values() for name in names}
        self.seen |= fired
        self.tell(step, " ".join(sorted(fired)) or "silence")

    def tell(self, step: str, outcome: str) -> None:
        print(f"{time.monotonic() - self.begun:4.0f} s  {step}: {outcome}", flush=True)

    def keep_doing(self, action: typing.Callable[[], object], pause: float) -> threading.Event:
        """Repeats an action in a thread, ignoring refusals, until the returned event is set."""
        is_done = threading.Event()

        def repeat() -> None:
            while not (is_done.wait(pause) or self.is_over.is_set()):
                refused(action)

        self.repeating.append(threading.Thread(target=repeat, daemon=True))
        self.repeating[-1].start()
        return is_done
