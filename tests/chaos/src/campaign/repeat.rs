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
use crate::scheduler::{Went, one};
use crate::verdict::Faults;

/// The time allowed for the cluster to recover.
const PATIENCE: Duration = Duration::from_secs(180);

/// Runs until the number of faults or the time limit is reached.
pub(super) fn run(rig: &Rig, load: &Load, args: &args::Run, seed: u64, name: &str) -> Result<Faults> {
    let kind = KINDS.iter().find(|kind| kind.name == name);
    let kind = kind.with_context(|| format!("there is no kind of fault called {name:?}"))?;
    let mut plan = Plan::new(kind.lane, seed, &[name.to_owned()])?;
    let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
    let (faults, mut times) = (Faults::default(), vec![]);
    while (times.len() as u64) < args.count && Instant::now() < until && !rig.ending() {
        let mut planned = plan.next().context("a plan of one kind has an end")?;
        // Use the shortest duration, to fit in more faults.
        planned.seconds = *kind.seconds.start();
        if one(rig, &faults, planned) != Went::Well {
            break;
        }
        let Some(time) = recover(rig, load) else { break };
        times.push(time);
    }
    times.sort();
    let [p50, p99, most] = [0.5, 0.99, 1.0].map(|share| quantile(&times, share));
    println!(
        "{name}: {} times; the cluster was well again after p50 {p50:.1?}, p99 {p99:.1?}, at most {most:.1?}",
        times.len()
    );
    Ok(faults)
}

/// Waits until every node responds and every room has acked a new message. Returns how long that took.
pub(super) fn recover(rig: &Rig, load: &Load) -> Option<Duration> {
    let healed = Instant::now();
    load.watch_from(rig.journal.now());
    let answers =
        || rig.slots.iter().filter(|slot| rig.claims.serves(slot.number)).all(|slot| of_node(&slot.address).is_ok());
    let well = rig.wait(PATIENCE, || load.all_rooms_took().is_some() && answers());
    if !well && !rig.stopping() {
        rig.journal.fail(format!("the cluster did not recover within {PATIENCE:?}"));
    }
    well.then(|| healed.elapsed())
}
