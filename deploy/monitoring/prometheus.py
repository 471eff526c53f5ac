"""A Prometheus for tests, which scrapes processes on this machine and evaluates alert rules."""

from __future__ import annotations

import contextlib
import json
import pathlib
import socket
import subprocess
import sys
import time
import typing
import urllib.parse
import urllib.request

RULES = pathlib.Path(__file__).parents[1] / "k8s/base/shared/alerts.yaml"
SCRAPE_SECONDS = 1
TIMEOUT_SECONDS = 120

Json = typing.Any

allocated_ports: set[int] = set()


def free_port() -> int:
    """Returns an unused port. No port is returned twice, since the process that got it may not have started yet."""
    while True:
        with socket.socket() as listener:
            listener.bind(("127.0.0.1", 0))
            port = int(listener.getsockname()[1])
        if port not in allocated_ports:
            allocated_ports.add(port)
            return port


def wait(description: str, condition: typing.Callable[[], object], diagnostics: typing.Callable[[], str] = str) -> None:
    """Polls until `condition` is true. On timeout, exits with the text that `diagnostics` returns."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        with contextlib.suppress(OSError, ValueError):
            if condition():
                return
        if time.monotonic() > deadline:
            sys.exit(
                f"{sys.argv[0]}: timed out after {TIMEOUT_SECONDS} s waiting until: {description}\n{diagnostics()}"
            )
        time.sleep(0.2)


class Prometheus:
    """A Prometheus process. It creates `folder` and stores all its files there."""

    def __init__(self, program: str, folder: pathlib.Path, targets: list[str], rules: str) -> None:
        folder.mkdir()
        (folder / "rules.yaml").write_text(rules, encoding="utf-8")
        config = {
            "global": {"scrape_interval": f"{SCRAPE_SECONDS}s", "evaluation_interval": f"{SCRAPE_SECONDS}s"},
            "rule_files": ["rules.yaml"],
            "scrape_configs": [{"job_name": "hansard", "static_configs": [{"targets": targets}]}],
        }
        (folder / "prometheus.yml").write_text(json.dumps(config), encoding="utf-8")
        port = free_port()
        self.url = f"http://127.0.0.1:{port}/api/v1"
        command = [program, f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/series"]
        command.append(f"--web.listen-address=127.0.0.1:{port}")
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def get(self, endpoint: str, **parameters: str) -> Json:
        """Calls the HTTP API and returns the response's data."""
        with urllib.request.urlopen(
            f"{self.url}/{endpoint}?{urllib.parse.urlencode(parameters)}", timeout=30
        ) as response:
            return json.load(response)["data"]

    def query(self, query: str) -> list[Json]:
        """Runs an instant query."""
        return list(self.get("query", query=query)["result"])

    def series(self, query: str, start_time: float) -> Json:
        """Runs a range query as a panel would. Returns the series that have at least one number."""
        response = self.get(
            "query_range", query=query, start=str(start_time), end=str(time.time()), step=str(SCRAPE_SECONDS)
        )
        return [series for series in response["result"] if any(value != "NaN" for _, value in series["values"])]

    def alerts(self) -> list[Json]:
        """Returns the firing and pending alerts."""
        return list(self.get("alerts")["alerts"])

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()
