#!/usr/bin/env python3
"""Runs `peak-hour` on years of history, with every worker and routine operations. See docs/contribute/soak.md."""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import socketserver
import statistics
import subprocess
import sys
import tempfile
import time

import history
from fixture import Fixture, Scanner, wait

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "deploy/monitoring"))
from prometheus import RULES, Prometheus
from services import MailServer, serve

MB = 1_000_000
MAX_NODE_MEMORY = 600 * MB
# The default of `log_bytes`, one active segment and two spare ones.
MAX_LOG_BYTES = (512 + 3 * 64) << 20
# A message of `peak-hour` with its read marks, before compaction.
MAX_BYTES_PER_MESSAGE = 2_000
# The size of the state includes every write since the last flush.
UNFLUSHED_BYTES = 32 * MB
CACHES = "hansard_node_block_cache_bytes + hansard_node_write_buffer_bytes + hansard_node_log_cache_bytes"
# The load generator, three nodes, the router, all workers and Prometheus share the machine.
USERS_PER_CORE = 1_000
RESTARTED = "node2"


class Soak:
    def __init__(self, options, data):
        self.options, self.data = options, data
        self.cluster = Fixture(options.hansard, data)
        scanner = serve(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Scanner))
        self.cluster.options = (*history.LAYOUT, f"--scanner=clamd://127.0.0.1:{scanner}")
        self.config = f"--config={data}/dev/worker.toml"
        self.failures = []
        # The texts that were acknowledged in `self.room`, by seq, and those that were erased afterwards.
        self.room, self.acked, self.erased = None, {}, []

    def check(self, name, holds, value):
        print(f"{name}: {value}\ntest {name.replace(' ', '_')} ... {'ok' if holds else 'FAILED'}", flush=True)
        self.failures += [] if holds else [name]

    @contextlib.contextmanager
    def timed(self, name):
        started = time.monotonic()
        yield
        print(f"{name}: {time.monotonic() - started:.1f} s", flush=True)

    @contextlib.contextmanager
    def process(self, name, *arguments):
        with open(self.data / f"logs/{name}.log", "wb") as log:
            process = subprocess.Popen([self.cluster.hansard, *arguments], stdout=log, stderr=log)
        try:
            yield process
        finally:
            process.terminate()
            process.wait()

    def witness(self):
        self.cluster.command("worker", "witness", self.config, f"--folder={self.data}/witness", "--once")

    def backup(self):
        self.cluster.backup("create", f"--files={self.cluster.file_store()}")

    def prepare(self):
        """Brings the workers up to date, as they would be in a cluster of this age."""
        with self.timed("first copy by the witness"):
            self.witness()
        with self.timed("other workers' first pass"):
            wait("the workers", lambda: self.cluster.worker_lags().total() < 1_000, 7_200, pause=10)
        with self.timed("full backup"):
            self.backup()

    def start_workers(self, stack):
        """Starts the workers that the first node does not host."""
        mail = "--smtp-plaintext", "--mail-from=chat@example.com", "--public-url=https://chat.example.com"
        workers = {
            "backup": (f"--store={self.cluster.store}", f"--files={self.cluster.file_store()}"),
            "witness": (f"--folder={self.data}/witness",),
            "digest": (f"--smtp-url={MailServer().url}", *mail),
            "export": (f"--folder={self.data}/live-{self.room}", "--live", f"--rooms={self.room}"),
        }
        return {
            name: stack.enter_context(self.process(name, "worker", name, self.config, *options))
            for name, options in workers.items()
        }

    def operate(self, step):
        """Runs one of 45 steps, which are spread evenly over the load."""
        cluster, text = self.cluster, self.cluster.request_id()
        seq = cluster.send(self.room, text, files=[cluster.upload("alice", "plan.bin", os.urandom(100_000))])
        if step % 5 == 1:
            cluster.erase(self.room, seq)
            self.erased.append(text)
        else:
            self.acked[seq] = text
        if step == 0:
            cluster.approved("audit", "retention", "set", f"{history.RETENTION_DAYS}d")
        if step % 15 == 10:
            for scope in (f"--rooms={self.room}", f"--person={cluster.id('bob')}"):
                with self.timed(f"export {scope.split('=')[0]}"):
                    folder = cluster.export(scope).folder
                cluster.command("audit", "verify", folder)
        if step == 12:
            cluster.command("dev", "kill", RESTARTED, "--data", self.data)
            with self.timed("restart after a crash"):
                cluster.command("dev", "restart", RESTARTED, "--data", self.data)

    def play(self, stack):
        cluster, seconds = self.cluster, self.options.minutes * 60
        self.room, earlier = cluster.room(), set(cluster.store.glob("*/*/manifest.json"))
        targets = [process["metrics"].split("/")[2] for process in cluster.ready["nodes"] + cluster.ready["routers"]]
        monitor = Prometheus(self.options.prometheus, self.data / f"metrics-{self.room}", targets, RULES.read_text())
        stack.callback(monitor.stop)
        workers = self.start_workers(stack)
        scenario = "--scenario=peak-hour", f"--count={self.options.users}", f"--duration={seconds}s"
        load = stack.enter_context(
            self.process("load", "load", "users", *scenario, f"--ready-file={cluster.ready_file}")
        )
        report = self.data / "logs/load.log"
        with self.timed("all users sign in"):
            wait("the load to begin", lambda: " run: " in report.read_text() or load.poll() is not None, 1_800, pause=1)
        assert load.poll() is None, report.read_text()[-5_000:]
        started = time.time()
        for step in range(45):
            time.sleep(max(0, started + seconds * (step + 1) / 45 - time.time()))
            self.operate(step)
        # The load test ends by reading all its rooms, which is not part of the steady state.
        self.check_resources(monitor, started, seconds)
        self.check("load test passes", load.wait(1_800) == 0, report.read_text().rpartition("peak-hour:")[2])
        ended = [name for name, worker in workers.items() if worker.poll() is not None]
        self.check("workers keep running", not ended, ended)
        alerts = {series["metric"]["alertname"] for series in monitor.series('ALERTS{alertstate="firing"}', started)}
        self.check("no alerts", not alerts, alerts)
        snapshots = monitor.series('{__name__=~"hansard_node_snapshot_taken_bytes.*"}', started)
        sent = max(float(value) for series in snapshots for _, value in series["values"])
        self.check("no snapshots", sent == 0, sent)
        self.check_backups(set(cluster.store.glob("*/*/manifest.json")) - earlier)
        logs = (self.data / "logs").glob("*.log")
        errors = [line for log in logs for line in log.read_text().splitlines() if "ERROR" in line[:60]]
        self.check("no errors are logged", not errors, errors[:5])

    def check_resources(self, monitor, started, seconds):
        def samples(query):
            found = monitor.series(f"({query}) * on (instance) group_left (name) hansard_build_info", started)
            assert found, query
            return {series["metric"]["name"]: [float(value) for _, value in series["values"]] for series in found}

        def check_steady(name, query, noise):
            """Compares the last fifth of the run with the middle fifth."""
            for process, values in samples(query).items():
                fifth = len(values) // 5
                before, after = statistics.median(values[2 * fifth : 3 * fifth]), statistics.median(values[-fifth:])
                self.check(f"{name} of {process} steady", after <= before * 1.1 + noise, f"{before:.0f}, {after:.0f}")

        caches = f"({CACHES}) or hansard_router_rings_bytes"
        check_steady("memory outside caches", f"(process_resident_memory_bytes - ({caches})) / {MB}", 32)
        check_steady("descriptors", "process_open_fds", 16)
        memory = {name: round(max(values) / MB) for name, values in samples("process_resident_memory_bytes").items()}
        # The first node also hosts the search index and four other workers.
        self.check("peak memory", max(memory["node2"], memory["node3"]) < MAX_NODE_MEMORY / MB, memory)
        # Each user writes every 192 s. A tenth more users connect through sockets.
        allowed = self.options.users * 1.1 * seconds / 192 * MAX_BYTES_PER_MESSAGE + UNFLUSHED_BYTES
        for node, values in samples("hansard_node_state_bytes").items():
            growth = min(values[-len(values) // 10 :]) - values[0]
            self.check(f"state of {node}", growth <= allowed, f"{values[0] / MB:.0f} MB, {growth / MB:+.0f} MB")
        for node, values in samples("hansard_node_log_bytes").items():
            self.check(f"log of {node}", values[-1] <= MAX_LOG_BYTES, f"{values[-1] / MB:.0f} MB")
        print(
            "oldest erasure:", {name: max(ages) for name, ages in samples("hansard_node_erasure_age_seconds").items()}
        )

    def check_backups(self, manifests):
        shards = [shard for path in manifests for shard in json.loads(path.read_text())["shards"].values()]
        self.check("backups keep their schedule", len(manifests) >= self.options.minutes * 0.9, len(manifests))
        copied = sum("rows" in shard for shard in shards)
        self.check("no shard is copied again", copied == 0, copied)
        expired = {gone["room"] for shard in shards for gone in shard.get("gone", []) if not gone.get("ground")}
        self.check("old rooms expire", len(expired) >= history.ROOMS, len(expired))

    def restore(self):
        """Restores the last backup. The load test has compared its acks with the audit log that the witness copied."""
        cluster, restored = self.cluster, Fixture(self.options.hansard, self.data / "restored")
        for node in self.data.glob("node?"):
            shutil.rmtree(node)
        restored.data.mkdir()
        target = "--name=node1", "--site=boston", f"--data={restored.data}/node1", f"--files={restored.data}/files"
        with self.timed("restore"):
            cluster.command(
                "backup", "restore", f"--store={cluster.store}", "--by=Ann", "--by=Ben", "--keep-tokens", *target
            )
        with self.timed("comparison with the witness"):
            verdict = cluster.command("audit", "verify", restored.data / "node1", f"--known={self.data}/witness")
        self.check("every witnessed entry is restored", "lost in the restore" not in verdict, verdict.splitlines()[-1])
        with restored:
            page = restored.call("alice", "ListHistory", room=self.room, pageSize=1_000)
            texts = {event["seq"]: event["text"] for event in page["events"] if event["seq"] in self.acked}
            self.check("acked messages are restored", texts == self.acked, len(texts))
            self.check("erased messages are not", all(text not in str(page) for text in self.erased), len(self.erased))
            sizes = {len(restored.download("alice", self.room, seq)) for seq in self.acked}
            self.check("attachments are restored", sizes == {100_000}, sizes)

    def run(self):
        with self.cluster:
            self.prepare()
        shutil.rmtree(self.data / "logs")
        with self.cluster:
            with contextlib.ExitStack() as stack:
                self.play(stack)
            self.witness()
            self.backup()
        self.restore()
        return bool(self.failures)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path)
    parser.add_argument("prometheus")
    parser.add_argument("--messages", type=int, default=10_000_000)
    parser.add_argument("--users", type=int, default=min(10_000, USERS_PER_CORE * len(os.sched_getaffinity(0))))
    parser.add_argument("--minutes", type=int, default=45)
    parser.add_argument("--data", type=pathlib.Path, help="use up this output of history.py, and keep the logs there")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        data = (options.data or pathlib.Path(temporary)).resolve()
        if not options.data:
            history.generate(options.hansard, data, options.messages)
        return Soak(options, data).run()


if __name__ == "__main__":
    sys.exit(main())
