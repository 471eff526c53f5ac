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
use crate::verdict::Faults;

/// The maximum number of overlapping disturbances. One or two of them last for minutes.
const AT_ONCE: usize = 6;
/// How long a fault waits for the resources that it needs.
const PATIENCE: Duration = Duration::from_secs(600);
/// The time allowed for a restarted node to serve.
const SERVES: Duration = Duration::from_secs(20);
/// The time allowed for all nodes to be up at the same time, while other faults continue.
const WHOLE: Duration = Duration::from_secs(300);

/// Runs both lanes until the time is over and each kind has occurred once. All faults are repaired on return.
///
/// Disturbances continue until the last displacement is repaired. That repair is slow, and replicas would otherwise
/// converge before the measurement starts.
pub(crate) fn run(rig: &Rig, args: &args::Run, seed: u64) -> Result<Faults> {
    let mut disturb = Plan::new(Lane::Disturb, seed, &args.only)?;
    let mut displace = Plan::new(Lane::Displace, seed, &args.only)?;
    let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
    let faults = Faults::default();
    let places = Places { free: Mutex::new(AT_ONCE), changed: Condvar::new() };
    let goes_on = |plan: &Plan| !rig.ending() && (Instant::now() < until || !plan.is_round());
    thread::scope(|scope| {
        let displacing = scope.spawn(|| {
            while goes_on(&displace) {
                let Some(planned) = displace.next() else { return };
                let allowed = args.allow_skip.iter().any(|name| name == planned.kind.name);
                if !may_go_on(one(rig, &faults, planned), allowed, || is_whole(rig)) {
                    return rig.journal.fail("nothing more is displaced");
                }
            }
        });
        while goes_on(&disturb) || !rig.ending() && !displacing.is_finished() {
            rig.linger(Duration::from_secs_f64(args.every));
            let Some(planned) = disturb.next() else { break };
            places.take();
            let (faults, places) = (&faults, &places);
            scope.spawn(move || {
                one(rig, faults, planned);
                places.give();
            });
        }
    });
    Ok(faults)
}

/// The result of a fault, from its claim to its repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Went {
    /// The fault was injected and repaired.
    Well,
    /// The fault was not installed, and any partial effect was repaired.
    Skipped,
    /// The repair failed.
    Badly,
}

/// Whether another displacement may follow one with this result. A skipped displacement may have removed a replica, so
/// the next one could remove the last copy. It is only tolerated if skipping is `allowed` and no replica is missing.
fn may_go_on(went: Went, allowed: bool, is_whole: impl FnOnce() -> bool) -> bool {
    match went {
        Went::Well => true,
        Went::Skipped => allowed && is_whole(),
        Went::Badly => false,
    }
}

/// Waits until no replica is missing, or the run is ending.
fn is_whole(rig: &Rig) -> bool {
    rig.wait(WHOLE, || rig.ending() || members::are_whole(rig).is_ok_and(|whole| whole))
}

/// Claims a fault's resources, and injects and repairs the fault.
pub(crate) fn one(rig: &Rig, faults: &Faults, mut planned: Planned) -> Went {
    let (name, fault) = (planned.kind.name, &mut planned.fault);
    let Some(claim) = rig.claims.take(planned.kind.needs, planned.first, PATIENCE) else {
        let why = format!("what it needs was not free within {PATIENCE:?}");
        note(rig, faults, name, &Outcome::Skipped(why));
        return Went::Skipped;
    };
    // The run was ended during the wait for the claim.
    if rig.ending() {
        return Went::Well;
    }
    let numbers = claim.numbers().to_vec();
    if planned.kind.needs == Needs::Node {
        bring_up(rig, &numbers);
    }
    let disturbed = rig.calm.disturb(rig.journal.now());
    let outcome = fault.install(rig, &numbers).unwrap_or_else(|error| Outcome::Skipped(format!("{error:#}")));
    // The outcome of an aborted installation is meaningless.
    if !rig.stopping() {
        note(rig, faults, name, &outcome);
    }
    let _held = (planned.kind.lane == Lane::Disturb).then_some(claim);
    rig.linger(Duration::from_secs(planned.seconds));
    let undone = fault.undo(rig, &numbers);
    rig.calm.restore(disturbed, rig.journal.now());
    match undone {
        Ok(()) => {
            rig.journal.say(format!("{name} is healed"));
            if matches!(outcome, Outcome::Skipped(_)) { Went::Skipped } else { Went::Well }
        }
        Err(error) => {
            rig.journal.fail(format!("{name} is not healed: {error:#}"));
            Went::Badly
        }
    }
}

/// Restarts nodes that exited after an earlier fault, so that the next fault finds them running. The supervisor does
/// not restart a claimed node. A node that does not come up in time is left to the supervisor.
pub(crate) fn bring_up(rig: &Rig, nodes: &[usize]) {
    for slot in nodes.iter().map(|node| &rig.slots[*node]) {
        rig.wait(SERVES, || {
            if let Some(status) = slot.process.ended() {
                rig.journal.say(format!("{} has ended ({status:?}) and is started again", slot.name));
            }
            slot.process.start().is_ok() && inside(&slot.process.namespace, || metrics(&slot.address)).is_ok()
        });
    }
}

fn note(rig: &Rig, faults: &Faults, name: &'static str, outcome: &Outcome) {
    rig.journal.say(format!("{name}: {outcome:?}"));
    faults.note(name, outcome);
}

/// A semaphore that limits the number of concurrent disturbances.
struct Places {
    free: Mutex<usize>,
    changed: Condvar,
}

impl Places {
    fn take(&self) {
        let free = self.free.lock().unwrap_or_else(PoisonError::into_inner);
        let none = |free: &mut usize| *free == 0;
        *self.changed.wait_while(free, none).unwrap_or_else(PoisonError::into_inner) -= 1;
    }

    fn give(&self) {
        *self.free.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.changed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allowed_skip_continues_only_when_fully_replicated() {
        assert!(may_go_on(Went::Skipped, true, || true));
        assert!(!may_go_on(Went::Skipped, true, || false));
        assert!(!may_go_on(Went::Skipped, false, || true));
        assert!(may_go_on(Went::Well, false, || false));
        assert!(!may_go_on(Went::Badly, true, || true));
    }
}
