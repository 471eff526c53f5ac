//! A node's process is paused, and is unaware of the pause when it resumes.

use anyhow::{Context, Result};
use rustix::process::Signal;

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::rig::Rig;

pub(super) const KIND: Kind =
    Kind { name: "pause", lane: Lane::Disturb, needs: Needs::Node, seconds: 1..=15, draw: |_, _| Box::new(Pause) };

struct Pause;

impl Fault for Pause {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        slot.process.signal(Signal::STOP)?;
        let pid = slot.process.pid().context("the process has just exited")?;
        let is_stopped = || {
            let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
            stat.rsplit_once(") ").is_some_and(|(_, state)| state.starts_with('T'))
        };
        if !rig.wait(std::time::Duration::from_secs(2), is_stopped) {
            return Ok(Outcome::Indeterminate(format!("{} is not paused", slot.name)));
        }
        Ok(Outcome::Installed(slot.name.clone()))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        let process = &claimed_node(rig, nodes)?.process;
        match process.pid() {
            Some(_) => process.signal(Signal::CONT),
            None => Ok(()),
        }
    }
}
