#!/usr/bin/env python3
"""Runs `peak-hour` on years of history, with every worker, an archive and routine operations.

See docs/contribute/soak.md.
"""

import argparse
import collections
import contextlib
import datetime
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
from bucket import Bucket
from fixture import Fixture, Scanner, wait
from old_reads import UNAVAILABLE, OldReads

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
CACHES = " + ".join(f"hansard_node_{it}_bytes" for it in ("block_cache", "write_buffer", "log_cache", "archive_cache"))
# The load generator, three nodes, the router, all workers and Prometheus share the machine.
USERS_PER_CORE = 1_000
RESTARTED = "node2"
# The steps at which the node is restarted, and at which the S3 server is killed and restarted.
CRASH_STEP, OUTAGE_STEPS = 12, (16, 21)
# How long old reads may still fail after the S3 server is back, and other reads after a node's crash.
RECOVERY_SECONDS = 15
# An archiving pass has ended when it has stored no object for this long.
QUIET_SECONDS = 30


def overlaps(fault, started, ended):
    return ended >= fault[0] and started <= fault[1] + RECOVERY_SECONDS


class Soak:
    def __init__(self, options, data, bucket):
        self.options, self.data, self.bucket = options, data, bucket
        self.cluster = Fixture(options.hansard, data)
        scanner = serve(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Scanner))
        setting = f'history_stores = ["{bucket.store}"]'
        self.cluster.options = (*history.LAYOUT, f"--scanner=clamd://127.0.0.1:{scanner}", f"--node-setting={setting}")
        self.history_stores = f"--history-stores={bucket.store}"
        self.config = f"--config={data}/dev/worker.toml"
        self.failures = []
        # The texts that were acknowledged in `self.room`, by seq, and those that were erased afterwards.
        self.room, self.acked, self.erased = None, {}, []
        self.workers, self.old_reads, self.objects_before_return = {}, None, 0
        # The start and the end of the node's crash and of the S3 server's outage.
        self.crash, self.outage = [], []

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
        with open(self.data / f"logs/{name}.log", "ab") as log:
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

    def backup_worker(self, age):
        stores = f"--store={self.cluster.store}", f"--files={self.cluster.file_store()}", self.history_stores
        options = f"--archive={age}", "--history-store-is-redundant", "--log=info"
        return self.process("backup", "worker", "backup", self.config, *stores, *options)

    def restart_backup_worker(self, stack, age):
        """A worker makes a pass when it starts, and otherwise only every six hours."""
        self.check("backup worker keeps running", self.workers["backup"].poll() is None, age)
        self.workers["backup"].terminate()
        self.workers["backup"].wait()
        self.workers["backup"] = stack.enter_context(self.backup_worker(age))

    def archived_objects(self):
        return (self.data / "logs/backup.log").read_text().count('"archived history"')

    def wait_until_archived(self):
        wait("the first archived object", self.archived_objects, 1_800, pause=1)
        objects = 0
        while objects < (objects := self.archived_objects()):
            time.sleep(QUIET_SECONDS)

    def record_old_reads(self):
        people = self.cluster.pages("alice", "ListPeople", "people")
        owners = [person["subject"] for person in people if person["subject"].startswith("load-owner-")]
        since = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=history.RETENTION_DAYS - 1)
        self.old_reads = OldReads(self.cluster, owners, self.options.minutes * 60, since.isoformat())

    def prepare(self):
        """Brings the workers up to date, as they would be in a cluster of this age."""
        with self.timed("first copy by the witness"):
            self.witness()
        with self.timed("other workers' first pass"):
            wait("the workers", lambda: self.cluster.worker_lags().total() < 1_000, 7_200, pause=10)
        self.record_old_reads()
        with self.timed("archiving of all but the last year"), self.backup_worker("365d"):
            self.wait_until_archived()
        shutil.rmtree(self.cluster.store)
        with self.timed("full backup"):
            self.backup()

    def start_workers(self, stack):
        """Starts the workers that the first node does not host."""
        mail = "--smtp-plaintext", "--mail-from=chat@example.com", "--public-url=https://chat.example.com"
        workers = {
            "witness": (f"--folder={self.data}/witness",),
            "digest": (f"--smtp-url={MailServer().url}", *mail),
            "export": (f"--folder={self.data}/live-{self.room}", "--live", f"--rooms={self.room}"),
        }
        for name, options in workers.items():
            self.workers[name] = stack.enter_context(self.process(name, "worker", name, self.config, *options))
        self.workers["backup"] = stack.enter_context(self.backup_worker("365d"))

    def operate(self, stack, step):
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
        if step == CRASH_STEP:
            self.crash.append(time.time())
            cluster.command("dev", "kill", RESTARTED, "--data", self.data)
            with self.timed("restart after a crash"):
                cluster.command("dev", "restart", RESTARTED, "--data", self.data)
            self.crash.append(time.time())
        if step == OUTAGE_STEPS[0]:
            objects = self.archived_objects()
            self.restart_backup_worker(stack, "90d")
            wait("the pass to be under way", lambda: self.archived_objects() > objects)
            self.outage.append(time.time())
            self.bucket.kill()
        if step == OUTAGE_STEPS[1]:
            self.bucket.restart()
            self.outage.append(time.time())
            self.objects_before_return = self.archived_objects()
            self.restart_backup_worker(stack, "90d")

    def play(self, stack):
        cluster, seconds = self.cluster, self.options.minutes * 60
        self.room, earlier = cluster.room(), set(cluster.store.glob("*/*/manifest.json"))
        targets = [process["metrics"].split("/")[2] for process in cluster.ready["nodes"] + cluster.ready["routers"]]
        monitor = Prometheus(self.options.prometheus, self.data / f"metrics-{self.room}", targets, RULES.read_text())
        stack.callback(monitor.stop)
        self.start_workers(stack)
        scenario = "--scenario=peak-hour", f"--count={self.options.users}", f"--duration={seconds}s"
        load = stack.enter_context(
            self.process("load", "load", "users", *scenario, f"--ready-file={cluster.ready_file}")
        )
        report = self.data / "logs/load.log"
        with self.timed("all users sign in"):
            wait("the load to begin", lambda: " run: " in report.read_text() or load.poll() is not None, 1_800, pause=1)
        assert load.poll() is None, report.read_text()[-5_000:]
        started, stop_reading = time.time(), self.old_reads.start(cluster, seconds)
        stack.callback(stop_reading)
        for step in range(45):
            time.sleep(max(0, started + seconds * (step + 1) / 45 - time.time()))
            self.operate(stack, step)
        stop_reading()
        # The load test ends by reading all its rooms, which is not part of the steady state.
        self.check_resources(monitor, started, seconds)
        self.check("load test passes", load.wait(1_800) == 0, report.read_text().rpartition("peak-hour:")[2])
        ended = [name for name, worker in self.workers.items() if worker.poll() is not None]
        self.check("workers keep running", not ended, ended)
        firing = monitor.series('ALERTS{alertstate="firing"}', started)
        alerts = {series["metric"]["alertname"] for series in firing if not self.is_alert_of_outage(series)}
        self.check("no alerts", not alerts, alerts)
        self.check_archive()
        snapshots = monitor.series('{__name__=~"hansard_node_snapshot_taken_bytes.*"}', started)
        sent = max(float(value) for series in snapshots for _, value in series["values"])
        self.check("no snapshots", sent == 0, sent)
        self.check_backups(set(cluster.store.glob("*/*/manifest.json")) - earlier)
        logs = (self.data / "logs").glob("*.log")
        errors = [line for log in logs for line in log.read_text().splitlines() if "ERROR" in line[:60]]
        errors = [line for line in errors if not self.is_error_of_outage(line)]
        self.check("no errors are logged", not errors, errors[:5])

    def is_alert_of_outage(self, series):
        name, since = series["metric"]["alertname"], series["values"][0][0]
        return ("Archiv" in name or "History" in name) and since >= self.outage[0]

    def is_error_of_outage(self, line):
        logged = datetime.datetime.fromisoformat(json.loads(line)["time"]).timestamp()
        return "archiv" in line and overlaps(self.outage, logged, logged)

    def check_archive(self):
        cluster, reads = self.cluster, self.old_reads.reads
        objects = self.archived_objects() - self.objects_before_return
        self.check("archiving resumes after the outage", objects > 0, f"{objects} objects")

        def is_allowed(read):
            if read.result == UNAVAILABLE:
                return overlaps(self.outage, read.started, read.ended)
            return read.result == "same" or read.result != "different" and overlaps(self.crash, read.started, read.ended)

        results, wrong = collections.Counter(read.result for read in reads), [it for it in reads if not is_allowed(it)]
        self.check("old reads fail only in an outage", not wrong, wrong[:5] or dict(results))
        self.check("old reads notice the outage", results[UNAVAILABLE] > 0, results[UNAVAILABLE])
        fetches = sum(cluster.metric("archive_fetches", node) for node in cluster.nodes())
        again = collections.Counter(self.old_reads.read(cluster, place).result for place in self.old_reads.expected)
        self.check("old history is unchanged", set(again) == {"same"}, dict(again))
        fetches = sum(cluster.metric("archive_fetches", node) for node in cluster.nodes()) - fetches
        self.check("old reads fetch pages", fetches > 0, fetches)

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
            # Archiving shrinks the state, so growth counts from its lowest point.
            growth = min(values[-len(values) // 10 :]) - min(values[: -len(values) // 10])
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
        cluster, stores = self.cluster, f'["{self.bucket.store}"]'
        restored = Fixture(self.options.hansard, self.data / "restored", history_stores=stores)
        for node in self.data.glob("node?"):
            shutil.rmtree(node)
        restored.data.mkdir()
        target = "--name=node1", "--site=boston", f"--data={restored.data}/node1", f"--files={restored.data}/files"
        with self.timed("restore"):
            source = f"--store={cluster.store}", self.history_stores
            cluster.command("backup", "restore", *source, "--by=Ann", "--by=Ben", "--keep-tokens", *target)
        with self.timed("comparison with the witness"):
            known = f"--known={self.data}/witness"
            verdict = cluster.command("audit", "verify", restored.data / "node1", known, self.history_stores)
        self.check("every witnessed entry is restored", "lost in the restore" not in verdict, verdict.splitlines()[-1])
        with restored:
            page = restored.call("alice", "ListHistory", room=self.room, pageSize=1_000)
            texts = {event["seq"]: event["text"] for event in page["events"] if event["seq"] in self.acked}
            self.check("acked messages are restored", texts == self.acked, len(texts))
            self.check("erased messages are not", all(text not in str(page) for text in self.erased), len(self.erased))
            sizes = {len(restored.download("alice", self.room, seq)) for seq in self.acked}
            self.check("attachments are restored", sizes == {100_000}, sizes)
            old = collections.Counter(self.old_reads.read(restored, place).result for place in self.old_reads.expected)
            self.check("archived history is restored", set(old) == {"same"}, dict(old))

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
        with Bucket(data / "s3") as bucket:
            return Soak(options, data, bucket).run()


if __name__ == "__main__":
    sys.exit(main())
