//! One more node joins under load, and leaves again.

use std::time::Duration;

use anyhow::{Context, Result};

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::members::{await_gone, await_replicas, start_at};
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "join",
    lane: Lane::Displace,
    needs: Needs::Nothing,
    seconds: 3..=8,
    draw: |_, _| Box::new(Join { joined: None }),
};

/// How long to wait for another fault to release the node before it is removed.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(60);

struct Join {
    /// The slot number and the node id.
    joined: Option<(usize, u64)>,
}

impl Fault for Join {
    fn install(&mut self, rig: &Rig, _: &[usize]) -> Result<Outcome> {
        let free = rig.slots.iter().find(|slot| !rig.claims.serves(slot.number));
        let slot = free.context("there is no free slot for a node")?;
        let id = start_at(rig, slot)?;
        self.joined = Some((slot.number, id));
        await_replicas(rig, id)?;
        Ok(Outcome::Installed(format!("{}: {id}", slot.name)))
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        let Some((number, id)) = self.joined else { return Ok(()) };
        rig.operator.decommission(id)?;
        await_gone(rig, &[id])?;
        rig.claims.set_serving(number, false);
        let _claim = rig.claims.take_node(number, CLAIM_TIMEOUT).context("another fault does not release the node")?;
        rig.slots[number].wipe()
    }
}
