#!/usr/bin/env -S python3 -B
"""Runs the benchmarks of docs/load-test/performance.md and prints its tables. Run it on an otherwise idle machine.

Usage: scripts/bench.py HANSARD. Environment variables:
- TURNS=3: the number of runs of the standard, paced and idle loads. Their medians are printed.
- SECONDS_EACH=10: the duration of each load.
- BESIDE=COMMAND: benchmarks another system in turns with the standard load, and prints the ratios. The command must
  print `name: value` pairs or a table with one row.
- LARGE=1: also measures with a million rooms and with ten million stored messages, which takes 15 minutes.
- USERS=1: also runs simulated users, up to a million, and saves their reports in target/bench.
"""

import json
import os
import re
import signal
import statistics
import subprocess
import sys

import bench_archive
import bench_users
from bench_cluster import dev_cluster, run, scratch

HANSARD = sys.argv[1]
TURNS = int(os.environ.get("TURNS") or 3)
SECONDS = int(os.environ.get("SECONDS_EACH") or 10)
STANDARD = "append --rooms 64 --publishers 64 --inflight 32 --bytes 200"
PACED_RATES = (200, 2000)
PACED_FANOUT = "fanout --followers 1000 --rate 50"
IDLE_SHARDS = (12, 48)
# The kernel counts CPU time in ticks of 10 ms, so a nearly idle process needs a longer measurement.
IDLE_SECONDS = 3 * SECONDS
NUMBER = r"(\d[\d,]*(?:\.\d+)?)"

# The metrics of an append load: the key in the report, the column title, and the number of decimal places.
METRICS = [
    ("server_cpu_us_per_message", "server CPU us per message", 1),
    ("client_cpu_us_per_message", "of the load itself", 1),
    ("rate", "acked per second", 0),
    ("ack_p50_ms", "p50 ms", 2),
    ("ack_p99_ms", "p99 ms", 2),
    ("written_bytes_per_message", "bytes written per message", 0),
    ("messages_per_flush", "messages per device flush", 1),
]
# The names that another system's output may use for each metric. Seconds per million equal microseconds per message.
METRIC_ALIASES = {
    "server_cpu_us_per_message": ["server_cpu_us_per_message", "srv_cpu_s_per_1m", "server CPU us per message",
                                  "server CPU s/1M"],
    "rate": ["rate", "acked per second", "msgs/s"],
    "ack_p99_ms": ["ack_p99_ms", "p99_ms", "p99 ms"],
}
# The other benchmarks: the row title, the load's arguments, and a template that formats its report.
OTHER_BENCHMARKS = [
    ("pages of 100, 32 readers, 64 rooms of 2,000 messages", "history --rooms 64 --messages 2000",
     ("{pages_per_second:,.0f} pages/s, server CPU {server_cpu_us_per_page:,.0f} us a page, p50 {forwards_p50_ms:.1f} and "
     "p99 {forwards_p99_ms:.1f} ms forwards, {backwards_p50_ms:.1f} and {backwards_p99_ms:.1f} ms backwards")),
    ("a node that lost its disk, 1,500,000 messages, 2,000 more a second", "recovery --messages 1500000 --rate 2000",
     "{rate:,.0f} messages/s; p99 of an ack {before_ack_p99_ms:.0f} ms before, {during_ack_p99_ms:.0f} ms during"),
    ("silence of a killed leader's rooms", "failover --kills 6",
     ("p50 {led_silence_p50_ms:.0f}, p99 {led_silence_p99_ms:.0f} ms; the others p50 {other_silence_p50_ms:.0f}, "
     "p99 {other_silence_p99_ms:.0f} ms")),
    ("the same when the leader stops gracefully", "failover --kills 6 --drain",
     "p50 {led_silence_p50_ms:.0f}, p99 {led_silence_p99_ms:.0f} ms"),
    ("fan-out, 200 followers, 20 messages/s", "fanout --followers 200 --rate 20",
     "p50 {delivery_p50_ms:.1f}, p99 {delivery_p99_ms:.1f} ms, server CPU {server_cpu_us_per_delivery:.1f} us a delivery"),
    ("searches among 1,000,000 messages in 900 rooms", "search --messages 1000000 --rooms 900",
     ("p95 {search_p95_ms:.1f} ms, of the most frequent word {frequent_word_p95_ms:.1f} ms; the index has "
     "{index_bytes_per_message:,.0f} bytes a message, and had all {catching_up_seconds:.0f} s after the last one")),
    ("500 idle sessions", "connect --sessions 500",
     "{rss_bytes_per_session:,.0f} bytes of server memory each, {rate:,.0f} connects/s"),
]


def run_load(arguments):
    """Runs a load on its own cluster and returns the report. Exits if the load fails, for example by losing a message.
    """
    duration = [] if "--seconds" in arguments else ["--seconds", SECONDS]
    with scratch() as data:
        output, _ = run(HANSARD, "load", *arguments.split(), *duration, "--dev", "--data", data, "--output", "json")
    report = json.loads(output)
    # Totals for all nodes. Messages and fsyncs are counted over the same interval, which is longer than the rate's.
    if report.get("fsyncs_per_second") and "messages" in report:
        report["messages_per_flush"] = report["messages"] / (report["fsyncs_per_second"] * report["measured_seconds"])
    return report


def repeated(arguments):
    return [run_load(arguments) for _ in range(TURNS)]


def run_other_system(command):
    """Runs another system's benchmark, copies its output to stderr, and returns its metrics under Hansard's names."""
    result = subprocess.run(["bash", "-c", command], stdout=subprocess.PIPE, text=True, check=False)
    sys.stderr.write(result.stdout)
    if result.returncode != 0:
        sys.exit(f"bench: command failed: {command}")
    metrics = {name: parse_metric(result.stdout, aliases) for name, aliases in METRIC_ALIASES.items()}
    return {name: value for name, value in metrics.items() if value is not None}


def parse_metric(output, aliases):
    """Returns the median of all `name: value` pairs in the output, or else the first number in a table column of that
    name.
    """
    values = [match for name in aliases for match in re.findall(rf"(?<!\w){re.escape(name)}[\"']?[:=]? ?{NUMBER}", output)]
    if values:
        return statistics.median(map(number, values))
    rows = [[cell.strip() for cell in row.split("|")[1:-1]] for row in output.splitlines() if row.startswith("|")]
    for index, titles in enumerate(rows):
        column = next((titles.index(name) for name in aliases if name in titles), None)
        if column is not None:
            below = [re.match(NUMBER, row[column]) for row in rows[index + 1 :] if len(row) == len(titles)]
            return next((number(match[1]) for match in below if match), None)
    return None


def number(text):
    return float(text.replace(",", ""))


def cell(values, digits):
    """Formats the median, followed by the range if there are several values."""
    values = [value for value in values if value is not None]
    if not values:
        return "-"
    text = f"{statistics.median(values):,.{digits}f}"
    return text if len(values) == 1 else f"{text} ({min(values):,.{digits}f}–{max(values):,.{digits}f})"


def print_row(*cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def print_header(*cells):
    print_row(*cells)
    print("|" + "---|" * len(cells), flush=True)


def print_append_row(label, reports):
    cells = [cell([report.get(name) for report in reports], digits) for name, _, digits in METRICS]
    errors = [str(sum(report[name] for report in reports)) for name in ("lost", "duplicated", "reordered")]
    print_row(label, *cells, ", ".join(errors))


def compare(ours, theirs):
    print("\nMedians of turns:\n")
    print_header("", "ours", "the other's", "ratio")
    for name, title, digits in METRICS:
        our_values, their_values = ([report[name] for report in reports if report.get(name)] for reports in (ours, theirs))
        if our_values and their_values:
            ratio = statistics.median(our_values) / statistics.median(their_values)
            print_row(title, cell(our_values, digits), cell(their_values, digits), f"{ratio:.2f}")


def print_memory(label, report):
    """Prints the nodes' memory usage at the end of the measurement."""
    nodes = [process["rss_bytes"] / 1e6 for process in report["processes"] if process["name"].startswith("node")]
    print_row(f"memory of a node {label}", f"{cell(nodes, 0)} MB")


def paced_fanout():
    reports = repeated(PACED_FANOUT)
    names = ("delivery_p50_ms", "delivery_p99_ms", "server_cpu_us_per_delivery")
    p50, p99, cpu = (cell([report[name] for report in reports], 1) for name in names)
    print_row("fan-out, 1,000 followers, 50 messages/s", f"p50 {p50}, p99 {p99} ms, server CPU {cpu} us a delivery")


def idle_node(shards):
    reports = repeated(f"connect --sessions 1 --shards {shards} --seconds {IDLE_SECONDS}")
    percent = cell([report.get("idle_node_cpu_percent") for report in reports], 2)
    print_row(f"CPU of an idle node, {shards} shards", f"{percent} % of a core")
    print_memory(f"that is idle, {shards} shards", reports[-1])


def startup():
    with scratch() as folder:
        for state in ("an empty directory", "existing data"):
            with dev_cluster(HANSARD, folder) as cluster:
                print_row(f"startup of `hansard dev` with {state}", f"{cluster.startup_seconds:.1f} s")


def main():
    print_header("load", *(title for _, title, _ in METRICS), "lost, doubled, reordered")
    command = os.environ.get("BESIDE")
    ours, theirs = [], []
    for _ in range(TURNS):
        ours.append(run_load(STANDARD))
        theirs += [run_other_system(command)] if command else []
    print_append_row("standard: 64 rooms, 64 publishers, 32 in flight", ours)
    for rate in PACED_RATES:
        print_append_row(f"paced: {rate:,} messages/s", repeated(f"{STANDARD} --rate {rate}"))
    second_minute = run_load(f"{STANDARD} --warmup 60 --seconds 60")
    print_append_row("standard, the second minute of a cluster", [second_minute])
    print_append_row("one publisher, one in flight", [run_load("append --rooms 1 --publishers 1 --inflight 1 --bytes 200")])
    print_append_row("48 shards", [run_load(f"{STANDARD} --shards 48")])
    loaded = {"after two minutes of the standard load": second_minute}
    if os.environ.get("LARGE"):
        # The preloaded rows are compacted once, after the next flushes. The warm-up keeps that out of the measurement.
        for count, kind in ((1_000_000, "rooms"), (10_000_000, "messages")):
            label = f"beside {count:,} {kind}"
            loaded[label] = run_load(f"{STANDARD} --preload-{kind} {count} --warmup 60")
            print_append_row(label, [loaded[label]])
        print_append_row("standard, at the end", [run_load(STANDARD)])
    if command:
        compare(ours, theirs)
    print()
    print_header("load", "figure")
    paced_fanout()
    for shards in IDLE_SHARDS:
        idle_node(shards)
    for label, report in loaded.items():
        print_memory(label, report)
    for label, arguments, template in OTHER_BENCHMARKS:
        print_row(label, template.format(**run_load(arguments)))
    startup()
    for row in bench_archive.rows(HANSARD, 1_000_000):
        print_row(*row)
    if os.environ.get("USERS"):
        for row in bench_users.rows(HANSARD):
            print_row(*row)


# Ctrl-C also reaches the running load, which stops its cluster cleanly and fails. That failure exits this script.
signal.signal(signal.SIGINT, lambda *_: None)
main()
