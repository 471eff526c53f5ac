"""Defines the Grafana dashboards: their panels and queries. `render.py` writes the JSON."""

from __future__ import annotations

import dataclasses

# Adds a process's name and site to a metric that has only its address. Addresses and names can repeat across offices.
WITH_PROCESS_NAME = "* on (cluster, instance) group_left (name, site) hansard_build_info"
PROCESS_LABELS = "cluster, instance, name, site"
PROCESS_LEGEND = "{{name}} in {{site}}"
# Joins a shard's display name. A shard that is not placed yet has no name.
SHARD = 'on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})'
WITH_SHARD_NAME = f"* {SHARD}"
RATE = "$__rate_interval"


@dataclasses.dataclass(frozen=True)
class Panel:
    """A dashboard panel. `queries` maps each legend format to its query."""

    title: str
    queries: dict[str, str]
    unit: str = "short"
    description: str = ""
    # Shows a single number instead of a time series.
    stat: bool = False
    # The values from which the number is yellow, and red. They are in descending order if lower is worse.
    thresholds: tuple[float, float] | None = None
    width: int = 8


@dataclasses.dataclass(frozen=True)
class Dashboard:
    uid: str
    title: str
    description: str
    rows: dict[str, list[Panel]]


def p99(metric: str, by: str) -> str:
    """Returns a query for a histogram's 99th percentile, grouped by the labels in `by`."""
    buckets = f"rate({metric}_bucket[{RATE}]) {WITH_PROCESS_NAME}"
    return f"histogram_quantile(0.99, sum by ({by}, le) ({buckets}))"


def by_site(metric: str) -> str:
    """Returns a query that sums a metric for each site."""
    return f"sum by (site) ({metric} {WITH_PROCESS_NAME})"


def by_name(metric: str) -> str:
    """Returns a query that adds the process's name and site to a metric."""
    return f"{metric} {WITH_PROCESS_NAME}"


OVERVIEW = Dashboard(
    uid="hansard",
    title="Hansard",
    description="Service health, traffic and early warnings.",
    rows={
        "Status": [
            Panel(
                "Unreachable nodes",
                {"": "count(max by (node, id, site) (hansard_node_hears) == 0) or vector(0)"},
                stat=True,
                thresholds=(1, 2),
                width=4,
            ),
            Panel(
                "Shards without a leader",
                {"": "max(hansard_node_shards) - max(hansard_node_known_leaders)"},
                stat=True,
                thresholds=(1, 1),
                width=4,
            ),
            Panel("Open sessions", {"": "sum(hansard_router_sessions)"}, stat=True, width=4),
            Panel(
                "Next certificate expiry",
                {"": "min(hansard_certificate_left_seconds)"},
                unit="s",
                stat=True,
                thresholds=(14 * 86400, 2 * 86400),
                width=4,
            ),
            Panel(
                "Lowest free disk space",
                {"": "min(hansard_node_disk_free_bytes / hansard_node_disk_bytes)"},
                unit="percentunit",
                stat=True,
                thresholds=(0.2, 0.1),
                width=4,
            ),
            Panel("Releases", {"{{version}}": "count by (version) (hansard_build_info)"}, stat=True, width=4),
        ],
        "Traffic": [
            Panel(
                "Messages and other commands per second",
                {PROCESS_LEGEND: f"rate(hansard_node_proposals_total[{RATE}]) {WITH_PROCESS_NAME}"},
                unit="ops",
                description="Committed commands, by leader node.",
            ),
            Panel(
                "Router-to-node latency (p99)",
                {PROCESS_LEGEND: p99("hansard_router_upstream_seconds", PROCESS_LABELS)},
                unit="s",
                description="Measured at each router. Excludes the network between the router and the client.",
            ),
            Panel(
                "Refused requests",
                {
                    "{{reason}}": f"sum by (reason) (rate(hansard_node_refusals_total[{RATE}]))",
                    "{{reason}} (router)": f"sum by (reason) (rate(hansard_router_refusals_total[{RATE}]))",
                    "token {{reason}}": f"sum by (reason) (rate(hansard_router_tokens_rejected_total[{RATE}]))",
                },
                unit="ops",
            ),
        ],
        "Shards": [
            Panel("Leaders per node", {PROCESS_LEGEND: by_name("hansard_node_leaders")}),
            Panel(
                "Replication lag (entries)",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_replication_lag_entries) {WITH_SHARD_NAME}"},
            ),
            Panel(
                "Elections",
                {"shard {{name}}": f"max by (shard) (changes(hansard_node_shard_term[5m])) {WITH_SHARD_NAME}"},
                description="New Raft terms in five minutes. A few are normal during a restart.",
            ),
        ],
    },
)

NODES = Dashboard(
    uid="hansard-nodes",
    title="Hansard: nodes and disks",
    description="Write latency, disk usage, archived history and process resources.",
    rows={
        "Latency (p99)": [
            Panel("Log fsync", {PROCESS_LEGEND: p99("hansard_node_fsync_seconds", PROCESS_LABELS)}, unit="s"),
            Panel(
                "Commit",
                {PROCESS_LEGEND: p99("hansard_node_commit_seconds", PROCESS_LABELS)},
                unit="s",
                description="From a leader's proposal until a quorum has synced the entry and it is applied.",
            ),
            Panel("Apply", {PROCESS_LEGEND: p99("hansard_node_apply_seconds", PROCESS_LABELS)}, unit="s"),
        ],
        "Disks": [
            Panel("Free space", {PROCESS_LEGEND: by_name("hansard_node_disk_free_bytes")}, unit="bytes"),
            Panel(
                "Shard size",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_bytes) {WITH_SHARD_NAME}"},
                unit="bytes",
                description="Size per replica, estimated from the number and size of entries.",
            ),
            Panel(
                "Raft log and database size",
                {
                    f"{PROCESS_LEGEND} log": by_name("hansard_node_log_bytes"),
                    f"{PROCESS_LEGEND} state": by_name("hansard_node_state_bytes"),
                },
                unit="bytes",
            ),
        ],
        "Archived history": [
            Panel(
                "Size in each history store",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_archive_bytes) {WITH_SHARD_NAME}"},
                unit="bytes",
            ),
            Panel(
                "Archived entries",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_archived_entries) {WITH_SHARD_NAME}"},
            ),
            Panel(
                "Page reads from the stores",
                {
                    "all": f"sum(rate(hansard_node_archive_fetches_total[{RATE}]))",
                    "failed": f"sum(rate(hansard_node_archive_fetch_failures_total[{RATE}]))",
                },
                unit="ops",
            ),
            Panel("Page cache", {PROCESS_LEGEND: by_name("hansard_node_archive_cache_bytes")}, unit="bytes"),
            Panel(
                "Time since the last complete pass",
                {"": "time() - min(hansard_worker_archive_last_success_timestamp_seconds)"},
                unit="s",
                description="Passes are at most six hours apart. Empty if archiving is off.",
            ),
            Panel(
                "Archiving problems",
                {
                    "failures in a day": "sum(increase(hansard_worker_archive_failures_total[1d]))",
                    "copies repaired in a day": "sum(increase(hansard_worker_archive_repaired_copies_total[1d]))",
                    "lost objects": "sum(hansard_worker_archive_lost_objects)",
                },
            ),
        ],
        "Resources": [
            Panel(
                "CPU",
                {PROCESS_LEGEND: f"rate(process_cpu_seconds_total[{RATE}]) {WITH_PROCESS_NAME}"},
                unit="percentunit",
            ),
            Panel("Memory", {PROCESS_LEGEND: by_name("process_resident_memory_bytes")}, unit="bytes"),
            Panel(
                "File descriptor usage",
                {PROCESS_LEGEND: by_name("process_open_fds / process_max_fds")},
                unit="percentunit",
            ),
            Panel("Log queue depth", {PROCESS_LEGEND: by_name("hansard_node_log_queue_depth")}),
            Panel(
                "Log write throughput",
                {PROCESS_LEGEND: f"rate(hansard_node_log_written_bytes_total[{RATE}]) {WITH_PROCESS_NAME}"},
                unit="Bps",
            ),
            Panel(
                "Clock offset from the median", {PROCESS_LEGEND: by_name("hansard_node_clock_ahead_seconds")}, unit="s"
            ),
        ],
    },
)

OFFICES = Dashboard(
    uid="hansard-offices",
    title="Hansard: offices",
    description="Sessions and latency per office, and the network between offices.",
    rows={
        "By office": [
            Panel("Sessions", {"{{site}}": by_site("hansard_router_sessions")}),
            Panel(
                "Router-to-node latency (p99)",
                {"{{site}}": p99("hansard_router_upstream_seconds", "site")},
                unit="s",
            ),
            Panel(
                "Round-trip time between offices",
                {"{{from}} to {{to}}": "min by (from, to) (hansard_node_round_trip_seconds)"},
                unit="s",
            ),
        ],
        "Routers": [
            Panel(
                "Frames sent to clients per second",
                {"{{site}}": f"sum by (site) (rate(hansard_router_frames_out_total[{RATE}]) {WITH_PROCESS_NAME})"},
                unit="ops",
            ),
            Panel(
                "Failed connections to nodes",
                {PROCESS_LEGEND: f"increase(hansard_router_link_breaks_total[{RATE}]) {WITH_PROCESS_NAME}"},
            ),
            Panel(
                "Cluster metadata age",
                {PROCESS_LEGEND: by_name("hansard_router_directory_age_seconds")},
                unit="s",
                description="Above 10 s, a router refuses new clients.",
            ),
        ],
    },
)

ALL = [OVERVIEW, NODES, OFFICES]
