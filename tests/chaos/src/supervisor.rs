//! Restarts nodes that exit while no fault has claimed them, as an init system would.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::rig::Rig;
use crate::slot::Slot;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A node is given up if it exits this soon after its start more than [`TRIES`] times in a row.
const CRASH_LOOP_INTERVAL: Duration = Duration::from_secs(5);
const TRIES: u32 = 6;

/// The time allowed for the cluster to reject a node with outdated data. The node must first reach a majority, which
/// other faults may delay.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(90);

/// Whether a node that was just started exits. The caller must have claimed the node, so that it is not restarted.
pub(crate) fn exits_after_start(rig: &Rig, slot: &Slot) -> bool {
    rig.wait(REJECTION_TIMEOUT, || slot.process.pid().is_none() || slot.process.take_exit_status().is_some())
}

/// Restarts unclaimed nodes that have exited, until `done` returns `true`. A node in a crash loop fails the run.
pub(crate) fn supervise(rig: &Rig, done: impl Fn() -> bool) {
    let mut starts: BTreeMap<usize, (Instant, u32)> = BTreeMap::new();
    while !done() {
        std::thread::sleep(POLL_INTERVAL);
        for slot in &rig.slots {
            let Some(_claim) = rig.claims.try_take(slot.number) else { continue };
            let ended = slot.process.take_exit_status();
            if ended.is_none() && (slot.process.pid().is_some() || !rig.claims.serves(slot.number)) {
                continue;
            }
            let (last, tries) = starts.get(&slot.number).copied().unwrap_or((Instant::now(), 0));
            let tries = if last.elapsed() < CRASH_LOOP_INTERVAL { tries + 1 } else { 1 };
            let last_line = slot.process.last_log_line();
            if tries > TRIES {
                rig.journal.fail(format!("{} does not come up: {last_line}", slot.name));
                rig.claims.set_serving(slot.number, false);
                continue;
            }
            rig.journal.log(format!("{} has ended ({ended:?}) and is started again: {last_line}", slot.name));
            if let Err(error) = slot.process.start() {
                rig.journal.fail(format!("{} cannot be started: {error:#}", slot.name));
            }
            starts.insert(slot.number, (Instant::now(), tries));
        }
    }
}
