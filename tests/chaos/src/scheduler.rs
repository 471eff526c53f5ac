//! Executes the plan: several faults of [`Lane::Disturb`] at once, and one of [`Lane::Displace`] at a time.

use std::sync::{Condvar, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;

use crate::args;
use crate::claims::Needs;
use crate::faults::{Lane, Outcome};
use crate::host::network::inside;
use crate::http::metrics;
use crate::members;
use crate::plan::{Plan, Planned};
use crate::rig::Rig;
use crate::verdict::FaultCounts;

/// The maximum number of overlapping disturbances. One or two of them last for minutes.
const MAX_DISTURBANCES: usize = 6;
/// How long a fault waits for the resources that it needs.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(600);
/// The time allowed for a restarted node to serve.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(20);
/// The time allowed for all nodes to be up at the same time, while other faults continue.
const REPLICATION_TIMEOUT: Duration = Duration::from_secs(300);

/// Runs both lanes until the time is over and each kind has occurred once. All faults are repaired on return.
///
/// Disturbances continue until the last displacement is repaired. That repair is slow, and replicas would otherwise
/// converge before the measurement starts.
pub(crate) fn run(rig: &Rig, args: &args::Run, seed: u64) -> Result<FaultCounts> {
    let mut disturb = Plan::new(Lane::Disturb, seed, &args.only)?;
    let mut displace = Plan::new(Lane::Displace, seed, &args.only)?;
    let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
    let faults = FaultCounts::default();
    let permits = Semaphore { free: Mutex::new(MAX_DISTURBANCES), changed: Condvar::new() };
    let should_continue = |plan: &Plan| !rig.is_ending() && (Instant::now() < until || !plan.has_dealt_all_kinds());
    thread::scope(|scope| {
        let displacing = scope.spawn(|| {
            while should_continue(&displace) {
                let Some(planned) = displace.next() else { return };
                let allowed = args.allow_skip.iter().any(|name| name == planned.kind.name);
                if !may_continue(run_fault(rig, &faults, planned), allowed, || is_replicated(rig)) {
                    return rig.journal.fail("nothing more is displaced");
                }
            }
        });
        while should_continue(&disturb) || !rig.is_ending() && !displacing.is_finished() {
            rig.linger(Duration::from_secs_f64(args.every));
            let Some(planned) = disturb.next() else { break };
            permits.acquire();
            let (faults, permits) = (&faults, &permits);
            scope.spawn(move || {
                run_fault(rig, faults, planned);
                permits.release();
            });
        }
    });
    Ok(faults)
}

/// The result of a fault, from its claim to its repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FaultResult {
    /// The fault was injected and repaired.
    Repaired,
    /// The fault was not installed, and any partial effect was repaired.
    Skipped,
    /// The repair failed.
    Unrepaired,
}

/// Whether another displacement may follow one with this result. A skipped displacement may have removed a replica, so
/// the next one could remove the last copy. It is only tolerated if skipping is `allowed` and no replica is missing.
fn may_continue(result: FaultResult, allowed: bool, is_replicated: impl FnOnce() -> bool) -> bool {
    match result {
        FaultResult::Repaired => true,
        FaultResult::Skipped => allowed && is_replicated(),
        FaultResult::Unrepaired => false,
    }
}

/// Waits until no replica is missing, or the run is ending.
fn is_replicated(rig: &Rig) -> bool {
    rig.wait(REPLICATION_TIMEOUT, || {
        rig.is_ending() || members::is_fully_replicated(rig).is_ok_and(|replicated| replicated)
    })
}

/// Claims a fault's resources, and injects and repairs the fault.
pub(crate) fn run_fault(rig: &Rig, faults: &FaultCounts, mut planned: Planned) -> FaultResult {
    let (name, fault) = (planned.kind.name, &mut planned.fault);
    let Some(claim) = rig.claims.take(planned.kind.needs, planned.first, CLAIM_TIMEOUT) else {
        let why = format!("what it needs was not free within {CLAIM_TIMEOUT:?}");
        note(rig, faults, name, &Outcome::Skipped(why));
        return FaultResult::Skipped;
    };
    // The run was ended during the wait for the claim.
    if rig.is_ending() {
        return FaultResult::Repaired;
    }
    let numbers = claim.numbers().to_vec();
    if planned.kind.needs == Needs::Node {
        bring_up(rig, &numbers);
    }
    let disturbed = rig.fault_periods.begin(rig.journal.now());
    let outcome = fault.install(rig, &numbers).unwrap_or_else(|error| Outcome::Skipped(format!("{error:#}")));
    // The outcome of an aborted installation is meaningless.
    if !rig.is_aborted() {
        note(rig, faults, name, &outcome);
    }
    let _held = (planned.kind.lane == Lane::Disturb).then_some(claim);
    rig.linger(Duration::from_secs(planned.seconds));
    let undone = fault.undo(rig, &numbers);
    rig.fault_periods.end(disturbed, rig.journal.now());
    match undone {
        Ok(()) => {
            rig.journal.log(format!("{name} is healed"));
            if matches!(outcome, Outcome::Skipped(_)) { FaultResult::Skipped } else { FaultResult::Repaired }
        }
        Err(error) => {
            rig.journal.fail(format!("{name} is not healed: {error:#}"));
            FaultResult::Unrepaired
        }
    }
}

/// Restarts nodes that exited after an earlier fault, so that the next fault finds them running. The supervisor does
/// not restart a claimed node. A node that does not come up in time is left to the supervisor.
pub(crate) fn bring_up(rig: &Rig, nodes: &[usize]) {
    for slot in nodes.iter().map(|node| &rig.slots[*node]) {
        rig.wait(STARTUP_TIMEOUT, || {
            if let Some(status) = slot.process.take_exit_status() {
                rig.journal.log(format!("{} has ended ({status:?}) and is started again", slot.name));
            }
            slot.process.start().is_ok() && inside(&slot.process.namespace, || metrics(&slot.address)).is_ok()
        });
    }
}

fn note(rig: &Rig, faults: &FaultCounts, name: &'static str, outcome: &Outcome) {
    rig.journal.log(format!("{name}: {outcome:?}"));
    faults.note(name, outcome);
}

/// A semaphore that limits the number of concurrent disturbances.
struct Semaphore {
    free: Mutex<usize>,
    changed: Condvar,
}

impl Semaphore {
    fn acquire(&self) {
        let free = self.free.lock().unwrap_or_else(PoisonError::into_inner);
        let none = |free: &mut usize| *free == 0;
        *self.changed.wait_while(free, none).unwrap_or_else(PoisonError::into_inner) -= 1;
    }

    fn release(&self) {
        *self.free.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.changed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replica_faults_continue_after_allowed_skip_only_if_fully_replicated() {
        assert!(may_continue(FaultResult::Skipped, true, || true));
        assert!(!may_continue(FaultResult::Skipped, true, || false));
        assert!(!may_continue(FaultResult::Skipped, false, || true));
        assert!(may_continue(FaultResult::Repaired, false, || false));
        assert!(!may_continue(FaultResult::Unrepaired, true, || true));
    }
}
