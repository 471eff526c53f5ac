//! A node's file descriptor limit is lowered to the number that it has open. Long-lived connections take up any
//! descriptors that it frees.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::host::network::inside;
use crate::host::shell::sh;
use crate::http::HealthProbe;
use crate::rig::Rig;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "descriptors",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 4..=12,
    draw: |_, _| Box::new(Descriptors { pid: 0, before: String::new(), held: vec![], waiting: None }),
};

/// The time allowed for using up the last descriptor.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(20);
/// A connection counts as not accepted if it gets no response in this time and no descriptor is left.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// The time allowed for accepting the waiting connection once descriptors are available again.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(30);
/// The time that a process may take to exit after closing its connections.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

struct Descriptors {
    pid: u32,
    /// The original limits, as `soft:hard`.
    before: String,
    /// The connections that took the remaining descriptors.
    held: Vec<HealthProbe>,
    /// The first connection that was not accepted.
    waiting: Option<HealthProbe>,
}

impl Fault for Descriptors {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let pid = slot.process.pid().context("the process has just exited")?;
        let limits = sh(&format!("prlimit --pid {pid} --nofile --noheadings --raw --output SOFT,HARD"))?;
        (self.pid, self.before) = (pid, limits.trim().replace(' ', ":"));
        let limit = open(pid)?.len() as u64;
        sh(&format!("prlimit --pid {pid} --nofile={limit}:{}", self.before.rsplit(':').next().unwrap_or_default()))?;
        let until = Instant::now() + EFFECT_TIMEOUT;
        while self.waiting.is_none() && Instant::now() < until && !rig.is_aborted() {
            if has_exited(slot) {
                return Ok(Outcome::Installed(format!("{}: {limit}, and it ended", slot.name)));
            }
            let Ok(mut probe) = inside(&slot.process.namespace, || HealthProbe::send(&slot.address)) else {
                // The node has just exited, or is not serving yet.
                rig.sleep(RETRY_DELAY);
                continue;
            };
            if probe.responds_within(RESPONSE_TIMEOUT)? {
                self.held.push(probe);
            } else if is_used_up(pid, limit) {
                self.waiting = Some(probe);
            }
        }
        let what = format!("{}: {limit}, {} of them taken by connections", slot.name, self.held.len());
        Ok(match self.waiting {
            Some(_) => Outcome::Installed(format!("{what}, and the next one waits")),
            None => Outcome::Indeterminate(format!("{what}, and it takes more")),
        })
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        let slot = claimed_node(rig, nodes)?;
        // The process may have exited and been replaced by one with the original limits.
        if has_exited(slot) || slot.process.pid() != Some(self.pid) {
            return Ok(());
        }
        sh(&format!("prlimit --pid {} --nofile={}", self.pid, self.before))?;
        if let Some(mut probe) = self.waiting.take() {
            // The connections of an exiting process break before its exit is visible.
            let accepted = probe.responds_within(ACCEPT_TIMEOUT)? || rig.wait(EXIT_TIMEOUT, || has_exited(slot));
            ensure!(accepted || rig.is_aborted(), "{} does not accept the waiting connection", slot.name);
        }
        self.held.clear();
        Ok(())
    }
}

fn has_exited(slot: &Slot) -> bool {
    slot.process.pid().is_none() || slot.process.take_exit_status().is_some()
}

/// Returns the descriptors that a process has open.
fn open(pid: u32) -> Result<BTreeSet<u64>> {
    let names = std::fs::read_dir(format!("/proc/{pid}/fd"))?;
    Ok(names.filter_map(|name| name.ok()?.file_name().to_str()?.parse().ok()).collect())
}

/// Whether every number below the limit is in use, in which case the kernel allocates no more.
fn is_used_up(pid: u32, limit: u64) -> bool {
    open(pid).is_ok_and(|open| (0..limit).all(|number| open.contains(&number)))
}
