//! A node gets only a fraction of a core, so it stays up but is slow at everything.

use anyhow::Result;
use rand::RngExt;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "cpu",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 4..=12,
    draw: |rng, _| Box::new(Cpu { percent: rng.random_range(5..=20) }),
};

struct Cpu {
    /// The share of one core.
    percent: u64,
}

impl Fault for Cpu {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        slot.cgroup.limit_cpu(Some(self.percent))?;
        let before = slot.cgroup.cpu_throttled()?;
        // An idle node may stay within its quota. This write shares the node's cgroup and takes several periods, so it
        // is throttled.
        slot.write_in_cgroup("bs=1M count=64")?;
        let throttled = slot.cgroup.cpu_throttled()? - before;
        let what = format!("{}: {} % of a core; it had to wait {throttled} times", slot.name, self.percent);
        Ok(if throttled > 0 { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        claimed_node(rig, nodes)?.cgroup.limit_cpu(None)
    }
}
