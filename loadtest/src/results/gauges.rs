//! Measures the use of this machine's CPU and of the nodes' disks between two moments.

use std::time::Instant;

use futures_util::future::join_all;

use super::servers::{Role, Server};
use crate::scrape;

/// The counters at one moment.
pub(crate) struct Gauges {
    at: Instant,
    cpu: Option<CpuTicks>,
    /// The seconds spent in fsyncs of the log and their number, for each node that responded.
    fsyncs: Vec<(String, [f64; 2])>,
}

/// The use of the resources that [`super::Results`] does not cover.
#[derive(Clone, Debug, Default)]
pub(crate) struct Utilisation {
    /// The fraction of this machine's CPU time that all its processes used, and its number of cores.
    pub(super) machine: Option<(f64, usize)>,
    pub(super) disks: Vec<DiskUse>,
}

#[derive(Clone, Debug)]
pub(super) struct DiskUse {
    pub(super) node: String,
    /// The fraction of the time that the node spent in fsyncs of its log.
    pub(super) share: f64,
    pub(super) mean_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct CpuTicks {
    busy: u64,
    total: u64,
    cores: usize,
}

impl CpuTicks {
    /// Parses `/proc/stat`, whose first line has the totals: user, nice, system, idle, iowait, irq, softirq and steal.
    fn parse(stat: &str) -> Option<Self> {
        let fields = stat.lines().next()?.split_whitespace().skip(1).take(8);
        let ticks: Vec<u64> = fields.map(|field| field.parse().ok()).collect::<Option<_>>()?;
        let (total, idle) = (ticks.iter().sum::<u64>(), ticks.get(3)? + ticks.get(4)?);
        Some(Self {
            busy: total - idle,
            total,
            cores: stat.lines().skip(1).filter(|line| line.starts_with("cpu")).count(),
        })
    }
}

impl Gauges {
    pub(crate) async fn read(servers: &[Server]) -> Self {
        let cpu = std::fs::read_to_string("/proc/stat").ok().and_then(|stat| CpuTicks::parse(&stat));
        let at = Instant::now();
        let nodes = servers.iter().filter(|server| server.role == Role::Node).map(async |node| {
            let names = ["hansard_node_fsync_seconds_sum", "hansard_node_fsync_seconds_count"];
            let [seconds, count] = scrape::values(node.metrics.as_ref()?, names).await?;
            Some((node.name.clone(), [seconds?, count?]))
        });
        Self { at, cpu, fsyncs: join_all(nodes).await.into_iter().flatten().collect() }
    }

    pub(crate) fn since(&self, before: &Self) -> Utilisation {
        let elapsed = (self.at - before.at).as_secs_f64();
        let machine = self.cpu.zip(before.cpu).filter(|(now, then)| now.total > then.total);
        let machine = machine.map(|(now, then)| {
            (now.busy.saturating_sub(then.busy) as f64 / (now.total - then.total) as f64, now.cores)
        });
        let disks = self.fsyncs.iter().filter_map(|(node, now)| {
            let (_, then) = before.fsyncs.iter().find(|(name, _)| name == node)?;
            let (seconds, count) = (now[0] - then[0], now[1] - then[1]);
            // A restart resets the counters.
            let is_valid = count > 0.0 && seconds >= 0.0;
            is_valid.then(|| DiskUse { node: node.clone(), share: seconds / elapsed, mean_ms: seconds * 1e3 / count })
        });
        Utilisation { machine, disks: disks.collect() }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn utilisation_is_the_difference_of_two_readings() {
        let stat = |line: &str| CpuTicks::parse(&format!("cpu  {line}\ncpu0 1\ncpu1 1\nintr 5\n"));
        let fsyncs = |one, other| vec![("node1".to_owned(), one), ("restarted".to_owned(), other)];
        let before = Gauges {
            at: Instant::now(),
            cpu: stat("10 0 10 50 0 0 0 0 9 9"),
            fsyncs: fsyncs([1.0, 10.0], [5.0, 90.0]),
        };
        let at = before.at + Duration::from_secs(4);
        let after = Gauges { at, cpu: stat("60 0 35 70 5 0 0 0 99 9"), fsyncs: fsyncs([4.0, 70.0], [0.1, 3.0]) };
        let Utilisation { machine, disks } = after.since(&before);
        assert_eq!(machine, Some((0.75, 2)));
        assert_eq!(disks.iter().map(|disk| (disk.share, disk.mean_ms)).collect::<Vec<_>>(), [(0.75, 50.0)]);
    }
}
