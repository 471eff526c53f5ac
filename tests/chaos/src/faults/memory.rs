//! Limits a node's memory to at most its current use. The kernel evicts its page cache, and kills it if that is not
//! enough.

use anyhow::Result;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;

pub(super) const KIND: Kind =
    Kind { name: "memory", lane: Lane::Disturb, needs: Needs::Node, seconds: 4..=15, draw: |_, _| Box::new(Memory) };

/// The step by which the limit is lowered, in bytes.
const STEP: u64 = 4 << 20;

struct Memory;

impl Fault for Memory {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let used = slot.cgroup.memory_used()?;
        // Lower the limit until the kernel can reclaim nothing more.
        let mut bound = None;
        let mut next = used;
        while next > STEP && slot.cgroup.limit_memory(Some(next)).is_ok() {
            bound = Some(next);
            next -= STEP;
        }
        let Some(bound) = bound else {
            return Ok(Outcome::Indeterminate(format!("{}: {} MiB could not be bounded", slot.name, used >> 20)));
        };
        let before = slot.cgroup.memory_limit_hits()?;
        // This write needs far more memory than is left, so pages are taken from the node. If the kernel kills the
        // writer or the node instead, that also counts as an effect.
        slot.write_in_cgroup("bs=1M count=16 conv=fsync")?;
        let refused = slot.cgroup.memory_limit_hits()? - before;
        let what = format!("{}: {} of {} MiB; the limit was hit {refused} times", slot.name, bound >> 20, used >> 20);
        Ok(if refused > 0 { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        claimed_node(rig, nodes)?.cgroup.limit_memory(None)
    }
}
