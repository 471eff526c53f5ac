"""Defines the Grafana dashboards: their panels and queries. `render.py` writes the JSON."""

from __future__ import annotations

import dataclasses

# Adds a process's name and site to a metric that has only its address. Addresses and names can repeat across offices.
WHO = "* on (cluster, instance) group_left (name, site) hansard_build_info"
EACH = "cluster, instance, name, site"
NAMED = "{{name}} in {{site}}"
# Joins a shard's display name. A shard that is not placed yet has no name.
SHARD = 'on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})'
OF_SHARD = f"* {SHARD}"
RATE = "$__rate_interval"


@dataclasses.dataclass(frozen=True)
class Panel:
    """A dashboard panel. `queries` maps each legend format to its query."""

    title: str
    queries: dict[str, str]
    unit: str = "short"
    told: str = ""
    # Shows a single number instead of a time series.
    stat: bool = False
    # The values from which the number is yellow, and red. They are in descending order if lower is worse.
    thresholds: tuple[float, float] | None = None
    width: int = 8


@dataclasses.dataclass(frozen=True)
class Dashboard:

    uid: str
    title: str
    told: str
    rows: dict[str, list[Panel]]


def quantiles(metric: str, by: str) -> str:
    """Returns a query for a histogram's 99th percentile, grouped by the labels in `by`."""
    steps = f"rate({metric}_bucket[{RATE}]) {WHO}"
    return f"histogram_quantile(0.99, sum by ({by}, le) ({steps}))"


def by_site(metric: str) -> str:
    """Returns a query that sums a metric for each site."""
    return f"sum by (site) ({metric} {WHO})"


def by_name(metric: str) -> str:
    """Returns a query that adds the process's name and site to a metric."""
    return f"{metric} {WHO}"


OVERVIEW = Dashboard(
    uid="hansard",
    title="Hansard",
    told="Service health, traffic and early warnings.",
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
                {NAMED: f"rate(hansard_node_proposals_total[{RATE}]) {WHO}"},
                unit="ops",
                told="Committed commands, by leader node.",
            ),
            Panel(
                "Router-to-node latency (p99)",
                {NAMED: quantiles("hansard_router_upstream_seconds", EACH)},
                unit="s",
                told="Measured at each router. Excludes the network between the router and the client.",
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
            Panel("Leaders per node", {NAMED: by_name("hansard_node_leaders")}),
            Panel(
                "Replication lag (entries)",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_replication_lag_entries) {OF_SHARD}"},
            ),
            Panel(
                "Elections",
                {"shard {{name}}": f"max by (shard) (changes(hansard_node_shard_term[5m])) {OF_SHARD}"},
                told="New Raft terms in five minutes. A few are normal during a restart.",
            ),
        ],
    },
)

NODES = Dashboard(
    uid="hansard-nodes",
    title="Hansard: nodes and disks",
    told="Write latency, disk usage and process resources.",
    rows={
        "Latency (p99)": [
            Panel("Log fsync", {NAMED: quantiles("hansard_node_fsync_seconds", EACH)}, unit="s"),
            Panel(
                "Commit",
                {NAMED: quantiles("hansard_node_commit_seconds", EACH)},
                unit="s",
                told="From a leader's proposal until a quorum has synced the entry and it is applied.",
            ),
            Panel("Apply", {NAMED: quantiles("hansard_node_apply_seconds", EACH)}, unit="s"),
        ],
        "Disks": [
            Panel("Free space", {NAMED: by_name("hansard_node_disk_free_bytes")}, unit="bytes"),
            Panel(
                "Shard size",
                {"shard {{name}}": f"max by (shard) (hansard_node_shard_bytes) {OF_SHARD}"},
                unit="bytes",
                told="Size per replica, estimated from the number and size of entries.",
            ),
            Panel(
                "Raft log and database size",
                {
                    f"{NAMED} log": by_name("hansard_node_log_bytes"),
                    f"{NAMED} state": by_name("hansard_node_state_bytes"),
                },
                unit="bytes",
            ),
        ],
        "Resources": [
            Panel("CPU", {NAMED: f"rate(process_cpu_seconds_total[{RATE}]) {WHO}"}, unit="percentunit"),
            Panel("Memory", {NAMED: by_name("process_resident_memory_bytes")}, unit="bytes"),
            Panel(
                "File descriptor usage",
                {NAMED: by_name("process_open_fds / process_max_fds")},
                unit="percentunit",
            ),
            Panel("Log queue depth", {NAMED: by_name("hansard_node_log_queue_depth")}),
            Panel(
                "Log write throughput",
                {NAMED: f"rate(hansard_node_log_written_bytes_total[{RATE}]) {WHO}"},
                unit="Bps",
            ),
            Panel("Clock offset from the median", {NAMED: by_name("hansard_node_clock_ahead_seconds")}, unit="s"),
        ],
    },
)

OFFICES = Dashboard(
    uid="hansard-offices",
    title="Hansard: offices",
    told="Sessions and latency per office, and the network between offices.",
    rows={
        "By office": [
            Panel("Sessions", {"{{site}}": by_site("hansard_router_sessions")}),
            Panel(
                "Router-to-node latency (p99)",
                {"{{site}}": quantiles("hansard_router_upstream_seconds", "site")},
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
                {"{{site}}": f"sum by (site) (rate(hansard_router_frames_out_total[{RATE}]) {WHO})"},
                unit="ops",
            ),
            Panel(
                "Failed connections to nodes",
                {NAMED: f"increase(hansard_router_link_breaks_total[{RATE}]) {WHO}"},
            ),
            Panel(
                "Cluster metadata age",
                {NAMED: by_name("hansard_router_directory_age_seconds")},
                unit="s",
                told="Above 10 s, a router refuses new clients.",
            ),
        ],
    },
)

ALL = [OVERVIEW, NODES, OFFICES]
