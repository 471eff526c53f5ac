//! Limits a node's disk to a few writes per second.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "slow_disk",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 4..=15,
    draw: |rng, _| Box::new(SlowDisk { writes: rng.random_range(10..=60), device: String::new() }),
};

/// The minimum duration of the test writes. They should take half a second, less the kernel's burst allowance.
const MIN_WRITE_TIME: Duration = Duration::from_millis(250);

struct SlowDisk {
    /// The limit, in writes per second.
    writes: u64,
    device: String,
}

impl SlowDisk {
    /// Times half a second's worth of synced writes, made in addition to the node's own.
    fn time_writes(&self, slot: &Slot) -> Result<Duration> {
        let before = Instant::now();
        let written = slot.write_in_cgroup(&format!("bs=4k count={} oflag=dsync", self.writes / 2))?;
        ensure!(written, "writing to the disk of {} failed", slot.name);
        Ok(before.elapsed())
    }
}

impl Fault for SlowDisk {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        self.device = slot.volume.device()?;
        slot.cgroup.limit_writes(&self.device, self.writes)?;
        let took = self.time_writes(slot)?;
        let what = format!("{}: {} writes/s; half as many took {took:.1?}", slot.name, self.writes);
        Ok(if took >= MIN_WRITE_TIME { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        match self.device.is_empty() {
            true => Ok(()),
            false => claimed_node(rig, nodes)?.cgroup.limit_writes(&self.device, 0),
        }
    }
}
