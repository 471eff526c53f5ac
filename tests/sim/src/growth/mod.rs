//! The growth simulation: the usual users and operator, in a cluster to which another operator adds shards. New users
//! create rooms and DMs meanwhile, tokens are revoked, and a user sets read marks.

mod invariants;
mod newcomers;
mod notes;
mod operators;
mod play;
mod read_marks;
mod revocations;
pub(crate) mod sessions;
mod story;
mod watch;

use std::{collections::BTreeMap, rc::Rc};

use anyhow::Result;
use futures_util::{FutureExt, future::try_join_all};

use self::{notes::Shared, story::Story, watch::Watch};
use crate::{
    layout::{CLIENTS, OPERATOR, client_name},
    operator,
    run::{Report, Run},
    trace::note,
    workload,
};

/// The first seed of the growth simulation.
pub(crate) const FIRST_SEED: u64 = 2_000_000_000;
/// The host of the users and the operator that this simulation adds. It reaches all routers at all times.
const HOST: &str = "growth";

/// Runs a seed on the current thread, which must be new.
pub(crate) fn run(seed: u64) -> Result<Report> {
    let story = Story::new(seed)?;
    note(&format!("{story:?}"));
    let plan = story.plan();
    let mut run = Run::new(&plan, story.tick())?;
    let shared = Shared::new(story, run.history.clone(), run.findings.clone());
    for index in 0..CLIENTS {
        let shared = shared.clone();
        run.sim.client(client_name(index), async move {
            shared.until(|notes| notes.is_prepared).await;
            workload::run(index, seed, shared.history.clone()).await
        });
    }
    run.sim.client(OPERATOR, operator::run(seed, Rc::clone(&run.supervisor.orders), run.history.clone()));
    let activities = [
        operators::grow(shared.clone()).boxed_local(),
        operators::force_failover(shared.clone()).boxed_local(),
        newcomers::run(0, shared.clone()).boxed_local(),
        newcomers::run(1, shared.clone()).boxed_local(),
        revocations::run(shared.clone()).boxed_local(),
        read_marks::run(shared.clone()).boxed_local(),
    ];
    run.sim.client(HOST, async { try_join_all(activities).await.map(drop) });
    let mut watch = Watch::new(shared.clone());
    run.observer = Some(Box::new(move |supervisor, now| watch.poll(supervisor, now)));

    let mut faults = BTreeMap::new();
    let played = play::play(&mut run, &plan, &shared, &mut faults);
    let judged = play::verdict(&run, &shared, played.is_ok());
    let mut report = run.report(played, judged, faults);
    let counts = shared.with(|notes| notes.counts.to_string());
    report.recovered = format!("{} {counts}", report.recovered).trim_start().to_owned();
    Ok(report)
}
