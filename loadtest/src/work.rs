//! Measures the work that messages cause on each node, without the work that an idle cluster does anyway. Clusters of
//! different sizes can be compared by these figures, even on one machine.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::{process, report::Report, scrape};

/// The counters of a node, in the order in which [`WorkMeter::sample`] reads them.
const COUNTERS: [&str; 6] = [
    "hansard_node_raft_requests_total",
    "hansard_node_raft_appends_total",
    "hansard_node_log_written_bytes_total",
    "hansard_node_state_written_bytes_total",
    "hansard_node_own_signals_sent_total",
    "hansard_node_list_changes_sent_total",
];

#[derive(Clone, Debug, Default)]
pub(crate) struct WorkMeter {
    /// The pid and the metrics URL of each running node.
    pub(crate) nodes: Vec<(u32, String)>,
    /// The pid of each running router.
    pub(crate) routers: Vec<u32>,
}

#[derive(Clone, Copy, Debug, Default)]
struct NodeWork {
    cpu_us: f64,
    raft_requests: f64,
    raft_appends: f64,
    /// The bytes that the node counts itself. The kernel's count also includes the zero-filling of log segments, whose
    /// 64 MiB would dominate a short run.
    written_bytes: f64,
    /// The updates about a user's own state, such as read marks, that the node sent to routers.
    signals: f64,
}

/// The counters at one moment.
pub(crate) struct WorkSample {
    at: Instant,
    nodes: Vec<NodeWork>,
    routers_cpu_us: f64,
}

/// The work between two samples.
pub(crate) struct Work {
    elapsed: Duration,
    nodes: Vec<NodeWork>,
    routers_cpu_us: f64,
}

fn cpu_us(pid: u32) -> Result<f64> {
    Ok(process::usage(pid).with_context(|| format!("the server with pid {pid} has exited"))?.cpu_us as f64)
}

impl WorkMeter {
    pub(crate) async fn sample(&self) -> Result<WorkSample> {
        let mut nodes = Vec::new();
        for (pid, url) in &self.nodes {
            let counters = scrape::values(url, COUNTERS).await.with_context(|| format!("{url} does not respond"))?;
            if let Some((name, _)) = COUNTERS.iter().zip(counters).find(|(_, value)| value.is_none()) {
                bail!("{url} lacks the counter {name}; run the nodes with this release");
            }
            let [raft_requests, raft_appends, log_bytes, state_bytes, own_signals, list_changes] =
                counters.map(Option::unwrap_or_default);
            let (written_bytes, signals) = (log_bytes + state_bytes, own_signals + list_changes);
            nodes.push(NodeWork { cpu_us: cpu_us(*pid)?, raft_requests, raft_appends, written_bytes, signals });
        }
        let routers_cpu_us = self.routers.iter().map(|pid| cpu_us(*pid)).sum::<Result<f64>>()?;
        Ok(WorkSample { at: Instant::now(), nodes, routers_cpu_us })
    }
}

impl WorkSample {
    pub(crate) fn since(&self, before: &Self) -> Work {
        let nodes = self.nodes.iter().zip(&before.nodes).map(|(now, then)| NodeWork {
            cpu_us: now.cpu_us - then.cpu_us,
            raft_requests: now.raft_requests - then.raft_requests,
            raft_appends: now.raft_appends - then.raft_appends,
            written_bytes: now.written_bytes - then.written_bytes,
            signals: now.signals - then.signals,
        });
        Work {
            elapsed: self.at.duration_since(before.at),
            nodes: nodes.collect(),
            routers_cpu_us: self.routers_cpu_us - before.routers_cpu_us,
        }
    }
}

impl Work {
    fn of_nodes(&self, figure: fn(&NodeWork) -> f64) -> f64 {
        self.nodes.iter().map(figure).sum()
    }

    fn cpu_us(&self) -> f64 {
        self.of_nodes(|node| node.cpu_us) + self.routers_cpu_us
    }

    /// Returns the highest value of any node, divided by the mean.
    fn busiest(&self, figure: fn(&NodeWork) -> f64) -> f64 {
        self.nodes.iter().map(figure).fold(0.0, f64::max) * self.nodes.len() as f64 / self.of_nodes(figure)
    }

    /// Returns the figures of a run with this many messages. `idle` is a run without messages, of any length.
    fn figures(&self, idle: &Self, messages: u64) -> [(&'static str, f64); 7] {
        let idle_runs = self.elapsed.div_duration_f64(idle.elapsed);
        let net = |total: fn(&Self) -> f64| (total(self) - total(idle) * idle_runs) / messages as f64;
        [
            ("net_cpu_us_per_message", net(Self::cpu_us)),
            ("net_raft_requests_per_message", net(|work| work.of_nodes(|node| node.raft_requests))),
            ("net_raft_appends_per_message", net(|work| work.of_nodes(|node| node.raft_appends))),
            ("net_written_bytes_per_message", net(|work| work.of_nodes(|node| node.written_bytes))),
            ("busiest_node_cpu_ratio", self.busiest(|node| node.cpu_us)),
            ("busiest_node_written_ratio", self.busiest(|node| node.written_bytes)),
            ("idle_cpu_percent", idle.cpu_us() / idle.elapsed.as_micros() as f64 * 100.0),
        ]
    }

    pub(crate) fn report(&self, idle: &Self, messages: u64, read_marks: u64, report: &mut Report) {
        for (key, value) in self.figures(idle, messages) {
            report.add_rounded(key, value);
        }
        if read_marks > 0 {
            report.add_rounded("signals_per_read_mark", self.of_nodes(|node| node.signals) / read_marks as f64);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn sample(at: Instant, nodes: [f64; 2], routers_cpu_us: f64) -> WorkSample {
        let node = |n: f64| NodeWork {
            cpu_us: 100.0 * n,
            raft_requests: n,
            raft_appends: n / 2.0,
            written_bytes: 8.0 * n,
            signals: 0.0,
        };
        WorkSample { at, nodes: nodes.map(node).into(), routers_cpu_us }
    }

    #[test]
    fn idle_work_is_scaled_to_the_run_and_subtracted() {
        let start = Instant::now();
        let first = sample(start, [7.0, 9.0], 50.0);
        let second = sample(start + Duration::from_secs(20), [307.0, 109.0], 2_450.0);
        let third = sample(start + Duration::from_secs(30), [357.0, 159.0], 2_650.0);
        let figures = BTreeMap::from(second.since(&first).figures(&third.since(&second), 50));
        assert_eq!(figures["net_raft_requests_per_message"], 4.0);
        assert_eq!(figures["net_raft_appends_per_message"], 2.0);
        assert_eq!(figures["net_written_bytes_per_message"], 32.0);
        assert_eq!(figures["net_cpu_us_per_message"], 440.0, "routers count too");
        assert_eq!((figures["busiest_node_cpu_ratio"], figures["busiest_node_written_ratio"]), (1.5, 1.5));
    }
}
