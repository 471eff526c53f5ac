//! The office simulation: two nodes and a router at each of three distant sites. Boston and Bangalore are each the home
//! office of one shard. Bangalore is isolated while users write on both sides. Then the WAN link is repaired, or the
//! office is destroyed and failed over.

mod diary;
mod hosts;
mod invariants;
mod links;
mod operators;
mod people;
mod play;
mod story;

use std::{collections::BTreeMap, time::Duration};

use anyhow::Result;

use self::{
    diary::Diary,
    hosts::{OFFICE_OPERATOR, PEOPLE},
    play::Play,
    story::Story,
};
use crate::{
    layout::{OPERATOR, client_name},
    run::{Report, Run},
    trace::note,
};

/// The first seed of the office simulation.
pub(crate) const FIRST_SEED: u64 = 1_000_000_000;
/// The time step. It is coarse, because a lease is long and the sites are far apart.
const TICK: Duration = Duration::from_millis(5);

/// Runs a seed on the current thread, which must be new.
pub(crate) fn run(seed: u64) -> Result<Report> {
    let story = Story::new(seed);
    note(&format!("{story:?}"));
    let (plan, diary) = (story.plan(), Diary::default());
    let mut run = Run::new(&plan, TICK)?;
    for index in 0..PEOPLE.len() {
        run.sim.client(client_name(index), people::run(index, story, run.history.clone(), diary.clone()));
    }
    run.sim.client(OPERATOR, operators::outside(story, run.history.clone(), diary.clone()));
    run.sim.client(OFFICE_OPERATOR, operators::in_office(story, run.history.clone(), diary.clone()));
    let mut play = Play::new(run, story, diary);
    let played = play.play();
    let judged = play.verdict();
    let faults = BTreeMap::from([(story.ending.name(), 1), (story.trouble.name(), 1), (story.link_fault.name(), 1)]);
    Ok(play.run.report(played, judged, faults))
}
