//! One node loses power, and with it all unsynced data.

use anyhow::Result;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::lose_power;

pub(super) const KIND: Kind = Kind {
    name: "power_cut",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 0..=8,
    draw: |_, _| Box::new(PowerCut),
};

struct PowerCut;

impl Fault for PowerCut {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        lose_power(&[slot])?;
        Ok(Outcome::Installed(slot.name.clone()))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        claimed_node(rig, nodes)?.process.start()
    }
}
