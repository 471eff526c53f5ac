//! A node's file descriptor limit is lowered to the number that it has open. Long-lived connections take up any
//! descriptors that it frees.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::{Fault, Kind, Lane, Outcome, only};
use crate::claims::Needs;
use crate::host::network::inside;
use crate::host::shell::sh;
use crate::http::Knock;
use crate::rig::Rig;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "descriptors",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 4..=12,
    draw: |_, _| Box::new(Descriptors { pid: 0, before: String::new(), held: vec![], waits: None }),
};

/// The time allowed for using up the last descriptor.
const FELT: Duration = Duration::from_secs(20);
/// A connection counts as not accepted if it gets no response in this time and no descriptor is left.
const ANSWER: Duration = Duration::from_secs(1);
/// The pause between two connection attempts.
const AGAIN: Duration = Duration::from_millis(100);
/// The time allowed for accepting the waiting connection once descriptors are available again.
const LET_IN: Duration = Duration::from_secs(30);
/// The time that a process may take to exit after closing its connections.
const ENDS: Duration = Duration::from_secs(5);

struct Descriptors {
    pid: u32,
    /// The original limits, as `soft:hard`.
    before: String,
    /// The connections that took the remaining descriptors.
    held: Vec<Knock>,
    /// The first connection that was not accepted.
    waits: Option<Knock>,
}

impl Fault for Descriptors {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = only(rig, nodes)?;
        let pid = slot.process.pid().context("the process has just exited")?;
        let said = sh(&format!("prlimit --pid {pid} --nofile --noheadings --raw --output SOFT,HARD"))?;
        (self.pid, self.before) = (pid, said.trim().replace(' ', ":"));
        let most = open(pid)?.len() as u64;
        sh(&format!("prlimit --pid {pid} --nofile={most}:{}", self.before.rsplit(':').next().unwrap_or_default()))?;
        let until = Instant::now() + FELT;
        while self.waits.is_none() && Instant::now() < until && !rig.stopping() {
            if has_ended(slot) {
                return Ok(Outcome::Installed(format!("{}: {most}, and it ended", slot.name)));
            }
            let Ok(mut knock) = inside(&slot.process.namespace, || Knock::at(&slot.address)) else {
                // The node has just exited, or is not serving yet.
                rig.sleep(AGAIN);
                continue;
            };
            if knock.is_answered(ANSWER)? {
                self.held.push(knock);
            } else if is_used_up(pid, most) {
                self.waits = Some(knock);
            }
        }
        let what = format!("{}: {most}, {} of them taken by connections", slot.name, self.held.len());
        Ok(match self.waits {
            Some(_) => Outcome::Installed(format!("{what}, and the next one waits")),
            None => Outcome::Indeterminate(format!("{what}, and it takes more")),
        })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        let slot = only(rig, nodes)?;
        // The process may have exited and been replaced by one with the original limits.
        if has_ended(slot) || slot.process.pid() != Some(self.pid) {
            return Ok(());
        }
        sh(&format!("prlimit --pid {} --nofile={}", self.pid, self.before))?;
        if let Some(mut knock) = self.waits.take() {
            // The connections of an exiting process break before its exit is visible.
            let let_in = knock.is_answered(LET_IN)? || rig.wait(ENDS, || has_ended(slot));
            ensure!(let_in || rig.stopping(), "{} does not accept the waiting connection", slot.name);
        }
        self.held.clear();
        Ok(())
    }
}

fn has_ended(slot: &Slot) -> bool {
    slot.process.pid().is_none() || slot.process.ended().is_some()
}

/// Returns the descriptors that a process has open.
fn open(pid: u32) -> Result<BTreeSet<u64>> {
    let names = std::fs::read_dir(format!("/proc/{pid}/fd"))?;
    Ok(names.filter_map(|name| name.ok()?.file_name().to_str()?.parse().ok()).collect())
}

/// Whether every number below the limit is in use, in which case the kernel allocates no more.
fn is_used_up(pid: u32, most: u64) -> bool {
    open(pid).is_ok_and(|open| (0..most).all(|number| open.contains(&number)))
}
