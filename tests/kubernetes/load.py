"""Sends messages throughout a scenario, and checks the ack latency of each step."""

import contextlib
import json
import os
import subprocess
import uuid
from collections.abc import Iterator
from typing import Self

from commands import TIMEOUT_SECONDS, Json, log
from namespace import Namespace

RATE = int(os.environ.get("K8S_RATE", "20"))
# The bound for planned operations holds on an idle machine. Other runs allow ten times as long.
PLANNED_SECONDS = 1 if os.environ.get("TIMES_COUNT") else 10
# A client abandons a silent router after 6 s. The Service may then send it to other lost routers, for 2 s each.
FAILURE_SECONDS = 15


class Load:
    """Runs `hansard-chaos load` in the client pod. Use it in a `with` statement."""

    def __init__(self, namespace: Namespace, rate: int = RATE) -> None:
        self.namespace, self.name = namespace, f"load-{uuid.uuid4().hex[:8]}"
        command = f"{namespace.as_user(self.name)} hansard-chaos load --rate {rate} --name {self.name} --out /tmp"
        self.process = subprocess.Popen(command.split(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.too_slow: list[str] = []

    def __enter__(self) -> Self:
        self.end_interval()
        return self

    def __exit__(self, error: object, *_: object) -> None:
        if error:
            self.process.kill()
            return
        output, _ = self.process.communicate(timeout=TIMEOUT_SECONDS)
        assert self.process.returncode == 0, f"the load failed: {output}"
        self.namespace.fetch_histories("client")
        assert not self.too_slow, "; ".join(self.too_slow)

    def end_interval(self) -> Json:
        print(file=self.process.stdin, flush=True)
        totals = json.loads(self.process.stdout.readline())
        assert totals["failed"] == 0, f"sends failed: {totals}"
        return totals

    @contextlib.contextmanager
    def step(self, name: str, seconds: float = PLANNED_SECONDS) -> Iterator[None]:
        """Checks the ack latency of all sends since the previous step."""
        yield
        totals = self.end_interval()
        log(f"  {name}: {totals['acked']} acked, 0 failed, slowest ack {totals['slowest']:.2f} s")
        assert totals["acked"] > 0
        if totals["slowest"] > seconds:
            self.too_slow.append(f"{name}: an ack took more than {seconds} s")
