"""What both tests of alerts share: the shipped rules made quick, waiting for exactly some alerts, and who causes which."""

from __future__ import annotations

import contextlib
import re
import threading
import time
import typing

from prometheus import RULES, Prometheus, wait

# alerts_nightly_test.py fails unless it has seen these firing, and alerts_test.py unless it has seen all others.
NIGHTLY = {
    *("FsyncSlow", "LogQueueLong", "ApplyBehind", "ReplicaStuck", "CheckpointsBehind", "DiskFillsUp"),
    *("NoBackupsForADay", "BackupMissing", "BackupDrillMissing", "UnitFailed"),
    *("FeedHoles", "ReleasesMixed", "ClocksNotBelieved", "SignaturesOld", "LeaversHeld"),
}
# What tells of the machine, which other tests use, too.
OF_THE_MACHINE = {"FsyncSlow", "DiskFillsUp"}


def all_alerts() -> set[str]:
    """The names of those that are shipped, without the `Hansard` that each begins with."""
    return set(re.findall(r"- alert: Hansard(\w+)", RULES.read_text(encoding="utf-8")))


def quick_rules(lower_bounds: dict[str, list[tuple[str, str]]]) -> str:
    """The shipped rules, for a test that has minutes. `lower_bounds`: what it can't wait for, and what stands in its place."""
    head, *rules = RULES.read_text(encoding="utf-8").split("- alert: Hansard")
    for number, rule in enumerate(rules):
        name = rule.split()[0]
        for bound, lower in lower_bounds.get(name, []):
            assert bound in rule, f"{name} has another bound than {bound} by now"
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
    """Prometheuses, each by what it sees, and the alerts that have fired in them when they should."""

    def __init__(self, running: contextlib.ExitStack, prometheus: dict[str, Prometheus]) -> None:
        self.prometheus, self.begun = prometheus, time.monotonic()
        self.seen: set[str] = set()
        self.passed_over = set(OF_THE_MACHINE)
        self.repeating: list[threading.Thread] = []
        self.is_over = threading.Event()
        running.callback(self.is_over.set)

    def await_alerts(self, step: str, wanted: dict[str, set[str]], maybe: str, texts: dict[str, str]) -> None:
        """Waits until each Prometheus has fired what is wanted of it, and no other alert is even pending. `maybe` may come
        with the fault. `texts`: what an alert's summary has."""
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
        """Does it again and again, be it refused or not, until the event is set."""
        is_done = threading.Event()

        def repeat() -> None:
            while not (is_done.wait(pause) or self.is_over.is_set()):
                refused(action)

        self.repeating.append(threading.Thread(target=repeat, daemon=True))
        self.repeating[-1].start()
        return is_done
