//! Detects a disk that hangs or is persistently slow, and compares it with the other nodes' disks (ADR 52).
//!
//! A write's duration is the number of samples in which it was in progress. A process that is paused or starved of CPU
//! takes few samples, so it does not blame its disk.

use std::{collections::VecDeque, time::Duration};

use super::{ClusterMember, reports::DiskReport};

/// The interval between samples.
pub(crate) const PERIOD: Duration = Duration::from_millis(250);
/// The number of samples between tests of an idle disk: 3 s.
const PROBE_SAMPLES: u64 = 12;
/// A write is slow once it appears in this many samples. That takes 0.5 to 0.75 s.
const SLOW_WRITE_SAMPLES: u32 = 3;
/// The number of samples that are kept: 15 s.
const WINDOW_SAMPLES: usize = 60;
/// A disk is slow once this many of those samples show slow writes: 10 s, which is longer than a burst of compactions
/// or a volume's snapshot stalls a healthy disk.
const SLOW_DISK_SAMPLES: usize = 40;
/// A slow disk has recovered once at most this many of those samples show slow writes.
const RECOVERED_SAMPLES: usize = 4;
/// A disk is faster than another if its longest write is this many times shorter. Smaller differences arise when nodes
/// notice a common fault at different times.
const FASTER_FACTOR: u32 = 4;
/// A node whose write takes this long is stalled even if no other disk is faster, because it can commit nothing.
const HUNG_AFTER: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DiskHealth {
    pub(crate) report: DiskReport,
    /// Whether the node is unready and must not lead, because its disk is slow and another node's is faster.
    pub(crate) is_stalled: bool,
}

impl DiskHealth {
    /// Whether another node's disk should be preferred to this node's slow disk. Once this node is stalled, single slow
    /// writes elsewhere do not change the result.
    pub(crate) fn is_slower_than(self, other: DiskReport) -> bool {
        other.longest_write * FASTER_FACTOR <= self.report.longest_write || (self.is_stalled && !other.is_slow)
    }
}

#[derive(Default)]
struct Monitor {
    health: DiskHealth,
    /// The write in the last sample, and the number of samples that have shown it.
    write: Option<(u64, u32)>,
    /// For each recent sample, the length so far of its slow write, in samples. 0 if it shows none.
    window: VecDeque<u32>,
}

impl Monitor {
    fn sample(&mut self, write: Option<u64>, mut others: impl Iterator<Item = DiskReport>) {
        let length = self.write.filter(|(last, _)| Some(*last) == write).map_or(1, |(_, seen)| seen.saturating_add(1));
        self.write = write.map(|write| (write, length));
        if self.window.len() == WINDOW_SAMPLES {
            self.window.pop_front();
        }
        self.window.push_back(0);
        if length >= SLOW_WRITE_SAMPLES {
            self.window.iter_mut().rev().take(SLOW_WRITE_SAMPLES as usize).for_each(|sample| *sample = length);
        }
        let slow_samples = self.window.iter().filter(|length| **length > 0).count();
        let is_acute = slow_samples >= SLOW_DISK_SAMPLES;
        let health = &mut self.health;
        health.report = DiskReport {
            is_slow: is_acute || (health.report.is_slow && slow_samples > RECOVERED_SAMPLES),
            longest_write: PERIOD * self.window.iter().copied().max().unwrap_or(0),
        };
        // When all disks recover together, the last node to notice must not become stalled.
        let qualifies = is_acute || (health.is_stalled && health.report.is_slow);
        health.is_stalled =
            PERIOD * length >= HUNG_AFTER || (qualifies && others.any(|other| health.is_slower_than(other)));
    }

    /// Whether to test the disk now. After a slow write it is tested continuously, so that load makes no difference.
    fn wants_probe(&self, round: u64) -> bool {
        self.write.is_none() && (round.is_multiple_of(PROBE_SAMPLES) || !self.health.report.longest_write.is_zero())
    }
}

/// Keeps [`ClusterMember::disk_health`] up to date, until the task is aborted. Never waits for the disk.
pub(crate) async fn run(node: &ClusterMember) {
    let mut monitor = Monitor::default();
    for round in 1..=u64::MAX {
        node.host.tick(PERIOD).await;
        let view = node.view();
        let others = view.iter().flat_map(|view| view.nodes.keys().copied());
        let others = others.filter(|id| *id != node.local.id && node.holds_shards(*id) && node.reachable(*id));
        monitor.sample(node.store.current_write(), others.map(|id| node.registry.disk(id)));
        if monitor.wants_probe(round) {
            node.store.probe_disk();
        }
        let before = std::mem::replace(&mut *node.disk_health.lock(), monitor.health);
        log_change(before, monitor.health);
    }
}

fn log_change(before: DiskHealth, now: DiskHealth) {
    let longest_write_ms = now.report.longest_write.as_millis() as u64;
    match (now.report.is_slow, now.is_stalled) {
        state if state == (before.report.is_slow, before.is_stalled) => {}
        (_, true) => tracing::warn!(
            longest_write_ms,
            "the disk hangs or is very slow, so this node is not ready and gives up leadership: check the disk"
        ),
        (true, false) => tracing::warn!(
            longest_write_ms,
            "the disk is very slow, but no other node's disk is faster: check the storage that the nodes share"
        ),
        (false, false) => tracing::info!("the disk has recovered"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HANGS: u64 = u64::MAX;

    /// An idle node, whose only writes are its probes.
    #[derive(Default)]
    struct IdleNode {
        monitor: Monitor,
        round: u64,
        writing_since: Option<u64>,
    }

    /// Returns two nodes whose probes are as far apart as possible.
    fn pair() -> [IdleNode; 2] {
        [PROBE_SAMPLES - 1, 0].map(|round| IdleNode { round, ..IdleNode::default() })
    }

    /// Runs the nodes with these write durations. Returns how often either became or stopped being stalled.
    fn run_for(nodes: &mut [IdleNode; 2], seconds: u64, write_ms: [u64; 2]) -> usize {
        let mut changes = 0;
        for at in (0..seconds * 4).flat_map(|_| [0, 1]) {
            let (other, node) = (nodes[1 - at].monitor.health.report, &mut nodes[at]);
            let was_stalled = node.monitor.health.is_stalled;
            node.round += 1;
            node.writing_since = node.writing_since.filter(|since| (node.round - since) * 250 < write_ms[at]);
            node.monitor.sample(node.writing_since, [other].into_iter());
            if node.monitor.wants_probe(node.round) {
                node.writing_since = Some(node.round);
            }
            changes += usize::from(was_stalled != node.monitor.health.is_stalled);
        }
        changes
    }

    #[test]
    fn slow_or_hung_disk_is_stalled_until_it_recovers() {
        for slow in [800, 3_000, HANGS] {
            let nodes = &mut pair();
            assert_eq!(run_for(nodes, 20, [1, slow]), 1);
            assert!(nodes[1].monitor.health.is_stalled);
            assert_eq!(run_for(nodes, 5, [900, slow]) + run_for(nodes, 600, [1, slow]), 0);
            assert_eq!((run_for(nodes, 10, [1, 1]), run_for(nodes, 6, [1, 1])), (0, 1));
            assert_eq!(nodes[1].monitor.health, DiskHealth::default());
        }
    }

    #[test]
    fn short_hang_and_moderate_latency_are_tolerated() {
        let nodes = &mut pair();
        assert_eq!(run_for(nodes, 9, [HANGS, 1]) + run_for(nodes, 600, [490, 1]), 0);
    }

    #[test]
    fn no_node_is_stalled_when_all_disks_slow_down_and_recover() {
        for (seconds, write_ms) in [(600, [800, 800]), (600, [3_000, 3_000]), (600, [2_000, 800]), (25, [HANGS; 2])] {
            let nodes = &mut pair();
            assert_eq!(run_for(nodes, seconds, write_ms), 0);
            assert!(nodes.iter().all(|node| node.monitor.health.report.is_slow));
            assert_eq!(run_for(nodes, 3, [write_ms[0], 1]) + run_for(nodes, 60, [1, 1]), 0);
        }
    }

    #[test]
    fn hung_disk_is_stalled_even_if_the_others_are_slow_or_hung() {
        assert_eq!(run_for(&mut pair(), 20, [HANGS, 800]), 1);
        assert_eq!(run_for(&mut pair(), 40, [HANGS, HANGS]), 2);
    }

    #[test]
    fn writer_that_is_always_busy_but_progresses_is_healthy() {
        let mut monitor = Monitor::default();
        (0..1_000).for_each(|round| monitor.sample(Some(round / 2), [DiskReport::default()].into_iter()));
        assert_eq!(monitor.health, DiskHealth::default());
    }
}
