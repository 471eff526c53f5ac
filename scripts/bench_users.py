"""Measures the cost of simulated users, from idle sessions to a million users. Used by scripts/bench.py."""

import contextlib
import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from bench_cluster import Cluster, Row, dev_cluster, run, scratch

Report = dict[str, Any]
REPORTS = pathlib.Path("target/bench")
# The exit status of a run that missed a threshold or found a violation.
FAILED = 99
# A scenario needs rooms, so a few users have one.
IDLE_SCENARIO = """
count = 0
sockets = 10000
duration = "10s"
client = "minimal"

[[rooms]]
share = 0.001
"""


def simulate(hansard: str, name: str, *flags: object) -> Report:
    """Runs a scenario and saves its report. A missed threshold is a result, but a violation ends the benchmarks."""
    output, _ = run(hansard, "load", "users", "--quiet", "--output=json", *flags, allowed_status=FAILED)
    REPORTS.mkdir(parents=True, exist_ok=True)
    path = REPORTS / f"{name}.json"
    path.write_text(output)
    report: Report = json.loads(output)
    if any(violations["count"] for violations in report["correctness"].values()):
        sys.exit(f"bench: {name} found violations; see {path}")
    return report


def phase_summary(report: Report, phase: Report) -> str:
    """Describes a phase's duration, its mean CPU usage and its operations."""
    end = phase["at"] + phase["seconds"]
    samples = [sample for sample in report["timeline"] if phase["at"] <= sample["at"] + sample["seconds"] / 2 < end]
    cpu_seconds = dict.fromkeys(("node", "router", "generator"), 0.0)
    for sample in samples:
        for role, usage in {**sample["servers"], "generator": sample["generator"]}.items():
            cpu_seconds[role] += usage["cores"] * sample["seconds"]
    cores = ", ".join(f"{role} {seconds / phase['seconds']:.2f}" for role, seconds in cpu_seconds.items())
    parts = [f"{phase['seconds']:,.0f} s", f"cores: {cores}"]
    for name, operation in phase["operations"].items():
        if latency := operation.get("latency"):
            parts.append(f"{name} {operation['rate']:,.0f}/s, p50 {latency['p50_ms']:,.0f} ms, p99 {latency['p99_ms']:,.0f} ms")
    return "; ".join(parts)


def scenario_rows(hansard: str, scenario: str, *flags: str) -> Iterator[Row]:
    with scratch() as folder:
        report = simulate(hansard, scenario, "--dev", "--data", folder, "--scenario", scenario, *flags)
    for phase in report["phases"]:
        if phase["name"] in ("join", "follow", "run"):
            yield f"{scenario}, phase `{phase['name']}`", phase_summary(report, phase)
    memory = dict.fromkeys(("node", "router", "generator"), 0.0)
    for process in report["servers"] + report["workers"]:
        memory[process.get("role", "generator")] += process["peak_rss_bytes"] / 1e9
    yield f"{scenario}, peak memory", ", ".join(f"{role} {gigabytes:.1f} GB" for role, gigabytes in memory.items())
    yield f"{scenario}, failures and warnings", "; ".join(report["failures"] + report["warnings"]) or "none"


@contextlib.contextmanager
def router_with_tls(hansard: str, cluster: Cluster, folder: pathlib.Path) -> Iterator[list[str]]:
    """Replaces the cluster's router with one that serves TLS. Yields the flags with which a load test reaches it."""
    certificate, key, ready_file = folder / "router.pem", folder / "router.key", folder / "ready-tls.json"
    run("openssl", "req", "-x509", "-newkey=ec", "-pkeyopt=ec_paramgen_curve:P-256", "-nodes", "-subj=/CN=router",
        "-addext=subjectAltName=IP:127.0.0.1", "-addext=basicConstraints=CA:FALSE", "-out", certificate, "-keyout", key)
    ready = json.loads(cluster.ready_file.read_text())
    router = ready["routers"][0]
    run(hansard, "dev", "kill", "router1", "--data", cluster.data)
    command = [hansard, "router", f"--config={cluster.data}/dev/router1.toml", "--log=error"]
    with subprocess.Popen([*command, f"--client-tls-cert={certificate}", f"--client-tls-key={key}"]) as process:
        try:
            run("curl", "--fail", "--noproxy", "*", "--retry", 5, "--retry-connrefused", router["metrics"].replace("metrics", "readyz"))
            router |= {"pid": process.pid} | {name: router[name].replace("://", "s://") for name in ("grpc", "ws")}
            ready_file.write_text(json.dumps(ready))
            yield [f"--ready-file={ready_file}", f"--ca={certificate}"]
        finally:
            process.terminate()


def idle_sessions(hansard: str, transport: str) -> Row:
    with scratch() as folder, dev_cluster(hansard, folder, "--for-load-tests") as cluster:
        scenario = folder / "idle.toml"
        scenario.write_text(IDLE_SCENARIO)
        plaintext = contextlib.nullcontext([f"--ready-file={cluster.ready_file}"])
        with router_with_tls(hansard, cluster, folder) if transport == "wss" else plaintext as target:
            costs = simulate(hansard, f"idle-{transport}", "--scenario", scenario, *target)["costs"]
    memory, cpu = costs["router_bytes_per_session"], costs["server_cpu_us_per_connect"]
    return f"10,000 idle sessions on {transport}://", f"{memory:,.0f} bytes of router memory each; server CPU {cpu:,.0f} us per connect"


def rows(hansard: str) -> Iterator[Row]:
    yield idle_sessions(hansard, "ws")
    yield idle_sessions(hansard, "wss")
    yield from scenario_rows(hansard, "peak-hour", "--count=0", "--sockets=20000")
    yield from scenario_rows(hansard, "reconnect-storm", "--count=0", "--sockets=10000")
    yield from scenario_rows(hansard, "million-users")
