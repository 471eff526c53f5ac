//! A node is switched off for so long that it is decommissioned and replaced. It is then switched on again with its old
//! disk. The cluster must reject it, and the node must report why.

use anyhow::{Context, Result};

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::members::{await_gone, await_replicas, ids, start_at};
use crate::rig::Rig;
use crate::supervisor::exits_after_start;

pub(super) const KIND: Kind = Kind {
    name: "old_machine",
    lane: Lane::Displace,
    needs: Needs::Node,
    seconds: 0..=0,
    draw: |_, _| Box::new(OldMachine { fresh: None }),
};

struct OldMachine {
    /// The id of the replacement node.
    fresh: Option<u64>,
}

impl Fault for OldMachine {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let free = rig.slots.iter().find(|slot| !rig.claims.serves(slot.number));
        let successor = free.context("there is no free slot for a node")?;
        let old = ids(rig, slot)?;
        slot.process.kill()?;
        rig.claims.set_serving(slot.number, false);
        self.fresh = Some(start_at(rig, successor)?);
        for id in &old {
            rig.operator.decommission(*id)?;
        }
        await_gone(rig, &old)?;
        slot.process.start()?;
        let ended = exits_after_start(rig, slot);
        let last_line = slot.process.last_log_line();
        if !ended || !last_line.contains("decommissioned") {
            let what = if ended { "exits without a reason" } else { "keeps running" };
            rig.journal.fail(format!("{} was decommissioned as {old:?}, and {what}: {last_line}", slot.name));
        }
        // This slot is now the free one.
        slot.wipe()?;
        Ok(Outcome::Installed(format!("{}: {old:?}, {last_line}", slot.name)))
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        self.fresh.map_or(Ok(()), |fresh| await_replicas(rig, fresh))
    }
}
