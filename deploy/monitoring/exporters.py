"""A fake of two exporters that need systemd or Kubernetes, which the tests do not have.

It runs the real commands as a unit or a CronJob would, and reports the results with the metric names and labels of:
- node_exporter's collector `systemd`: collector/systemd_linux.go in github.com/prometheus/node_exporter;
- kube-state-metrics: cronjob-metrics.md in github.com/kubernetes/kube-state-metrics.
"""

from __future__ import annotations

import http.server
import time
import typing

from offices import Process
from services import serve

UNIT_STATES = ("active", "activating", "deactivating", "inactive", "failed")


def succeeds(process: Process) -> bool:
    """Runs the process, and returns whether it exited with status 0."""
    process.start()
    assert process.child
    return process.child.wait() == 0


class Exporters:
    """Serves the metrics of both exporters at `address`."""

    def __init__(self) -> None:
        self.metrics: dict[str, int] = {}
        metrics = self.metrics

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = "".join(f"{series} {value}\n" for series, value in sorted(metrics.copy().items())).encode()
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: typing.Any) -> None:
                pass

        self.address = f"127.0.0.1:{serve(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))}"

    def run_unit(self, name: str, process: Process) -> None:
        """Runs a `oneshot` unit. It has a series for each state, and the current state's value is 1."""
        final_state = "inactive" if succeeds(process) else "failed"
        series = f'node_systemd_unit_state{{name="{name}",type="oneshot",state='
        self.metrics |= {f'{series}"{state}"}}': int(state == final_state) for state in UNIT_STATES}

    def run_cronjob(self, name: str, cluster: str, process: Process) -> None:
        """A CronJob that has never succeeded has no last-success time. The label `cluster` identifies the office."""
        labels = f'{{cluster="{cluster}",namespace="hansard",cronjob="{name}"}}'
        self.metrics.setdefault(f"kube_cronjob_created{labels}", int(time.time()))
        if succeeds(process):
            self.metrics[f"kube_cronjob_status_last_successful_time{labels}"] = int(time.time())
