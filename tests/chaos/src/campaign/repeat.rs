//! Repeats one kind of fault as soon as the cluster has recovered from the previous one.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::args;
use crate::drill::quantile;
use crate::faults::KINDS;
use crate::load::Load;
use crate::plan::Plan;
use crate::progress::of_node;
use crate::rig::Rig;
use crate::scheduler::{FaultResult, run_fault};
use crate::verdict::FaultCounts;

/// The time allowed for the cluster to recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(180);

/// Runs until the number of faults or the time limit is reached.
pub(super) fn run(rig: &Rig, load: &Load, args: &args::Run, seed: u64, name: &str) -> Result<FaultCounts> {
    let kind = KINDS.iter().find(|kind| kind.name == name);
    let kind = kind.with_context(|| format!("there is no kind of fault called {name:?}"))?;
    let mut plan = Plan::new(kind.lane, seed, &[name.to_owned()])?;
    let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
    let (faults, mut times) = (FaultCounts::default(), vec![]);
    while (times.len() as u64) < args.count && Instant::now() < until && !rig.is_ending() {
        let mut planned = plan.next().context("a plan of one kind has an end")?;
        // Use the shortest duration, to fit in more faults.
        planned.seconds = *kind.seconds.start();
        if run_fault(rig, &faults, planned) != FaultResult::Repaired {
            break;
        }
        let Some(time) = recover(rig, load) else { break };
        times.push(time);
    }
    times.sort();
    let [p50, p99, max] = [0.5, 0.99, 1.0].map(|share| quantile(&times, share));
    println!(
        "{name}: {} times; the cluster was well again after p50 {p50:.1?}, p99 {p99:.1?}, at most {max:.1?}",
        times.len()
    );
    Ok(faults)
}

/// Waits until every node responds and every room has acked a new message. Returns how long that took.
pub(super) fn recover(rig: &Rig, load: &Load) -> Option<Duration> {
    let healed = Instant::now();
    load.watch_from(rig.journal.now());
    let all_respond =
        || rig.slots.iter().filter(|slot| rig.claims.serves(slot.number)).all(|slot| of_node(&slot.address).is_ok());
    let recovered = rig.wait(RECOVERY_TIMEOUT, || load.all_rooms_acked().is_some() && all_respond());
    if !recovered && !rig.is_aborted() {
        rig.journal.fail(format!("the cluster did not recover within {RECOVERY_TIMEOUT:?}"));
    }
    recovered.then(|| healed.elapsed())
}
