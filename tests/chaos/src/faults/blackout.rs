//! All nodes lose power at once.

use anyhow::Result;

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::lose_power;

pub(super) const KIND: Kind = Kind {
    name: "blackout",
    lane: Lane::Disturb,
    needs: Needs::Everything,
    seconds: 0..=3,
    draw: |_, _| Box::new(Blackout),
};

struct Blackout;

impl Fault for Blackout {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        lose_power(&nodes.iter().map(|node| &rig.slots[*node]).collect::<Vec<_>>())?;
        Ok(Outcome::Installed(format!("{} nodes", nodes.len())))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        nodes.iter().try_for_each(|node| rig.slots[*node].process.start())
    }
}
