//! Freezes all of a node's threads at once, as during a virtual machine migration. No signal reaches them, not even
//! SIGKILL.

use std::time::Duration;

use anyhow::{Context, Result};

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;

pub(super) const KIND: Kind =
    Kind { name: "freeze", lane: Lane::Disturb, needs: Needs::Node, seconds: 1..=15, draw: |_, _| Box::new(Freeze) };

/// The time allowed for the freeze. A thread that waits for the disk freezes only afterwards.
const FREEZE_TIMEOUT: Duration = Duration::from_secs(5);

struct Freeze;

impl Fault for Freeze {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let pid = slot.process.pid().context("the process has just exited")?;
        slot.cgroup.freeze()?;
        Ok(if rig.wait(FREEZE_TIMEOUT, || slot.cgroup.is_frozen(pid).is_ok_and(|frozen| frozen)) {
            Outcome::Installed(slot.name.clone())
        } else {
            Outcome::Indeterminate(format!("{} is not frozen", slot.name))
        })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        claimed_node(rig, nodes)?.cgroup.thaw()
    }
}
