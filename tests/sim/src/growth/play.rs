//! Drives a growth scenario from the bootstrap to the final checks.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, Result};
use hansard_domain::{
    Header, Kind, NodeId, ShardId,
    meta::{MetaView, NodeState},
    placement::{next_replacement, next_step, next_step_keeping_leaders},
    read,
};
use hansard_storage::Store;
use rand::RngExt;

use super::{
    invariants::{self, Case},
    notes::{ACTIVITIES, Notes, Shared},
    story::{OFFICE, OUTAGE, Scenario},
    watch,
};
use crate::{
    bootstraps, evidence,
    layout::{router_name, site},
    recovery::applied,
    run::{LIVENESS, Run},
    seed::Plan,
    trace::note,
};

/// The time allowed per node, in addition to [`LIVENESS`], for opening shards and moving replicas, which the placement
/// controller does one at a time.
const TIME_PER_NODE: Duration = Duration::from_secs(10);
/// The invariants that expect consecutive seqs, which a forced failover skips.
const NEED_CONSECUTIVE_SEQS: [&str; 3] = ["seq_gap_free", "followers", "pages"];

pub(super) fn play(
    run: &mut Run<'_>,
    plan: &Plan,
    shared: &Shared,
    faults: &mut BTreeMap<&'static str, usize>,
) -> Result<()> {
    let story = shared.story;
    let orders = run.supervisor.orders.clone();
    orders.borrow_mut().is_growing = true;
    orders.borrow_mut().is_calm = story.scenario != Scenario::RandomFaults;
    run.enter(plan)?;
    match story.scenario {
        Scenario::RandomFaults => run.inject_faults(plan, faults)?,
        Scenario::Failover => {
            faults.insert("failover after destruction", 1);
            destroy_office(run, shared)?;
        }
        Scenario::SiteOutage => {
            faults.insert("site lost", 1);
            lose_site(run, shared)?;
        }
    }
    shared.with(|notes| notes.faults_ended = true);
    run.finish_operations()?;
    let is_outage = story.scenario == Scenario::SiteOutage;
    let limit = LIVENESS + if is_outage { TIME_PER_NODE * story.size.nodes as u32 } else { Duration::ZERO };
    let mut until = |what: &str, condition: &dyn Fn(&Notes) -> bool| {
        run.until(what, limit, |_| Ok(shared.with(|notes| condition(notes))))
    };
    until("all added shards are open", &|notes| notes.is_grown)?;
    until("the new users know all outcomes", &|notes| notes.finished == ACTIVITIES)?;
    run.until("placement has settled", limit, |run| {
        let view = shared.with(|notes| notes.view.clone());
        Ok(view.live_nodes().all(|node| node.state == NodeState::Active) && is_settled(&view, &wrong_clocks(run)))
    })?;
    orders.borrow_mut().is_growing = false;
    run.settle()
}

/// Returns the nodes whose clocks are more than 10 s from the median. The simulation never corrects them.
fn wrong_clocks(run: &Run<'_>) -> Vec<NodeId> {
    let machines = run.supervisor.machines.iter();
    let mut clocks: Vec<_> =
        machines.filter_map(|it| Some((it.clock.error_us(run.sim.elapsed()), it.state().id?))).collect();
    clocks.sort_unstable();
    let median = clocks.get(clocks.len() / 2).map_or(0, |(time, _)| *time);
    clocks.into_iter().filter(|(time, _)| time.abs_diff(median) > 10_000_000).map(|(_, id)| id).collect()
}

/// Whether no placement step is left, except one that would leave a shard only voters with wrong clocks.
fn is_settled(view: &MetaView, wrong_clocks: &[NodeId]) -> bool {
    let may_lead = |id| !wrong_clocks.contains(&id);
    let next =
        || next_replacement(view, |_| true, may_lead).or_else(|| next_step_keeping_leaders(view, |_| true, may_lead));
    next_step(view, |_| true).is_none() || next().is_none()
}

fn wait(run: &mut Run<'_>, time: Duration) -> Result<()> {
    let until = run.sim.elapsed() + time;
    while run.sim.elapsed() < until {
        run.step()?;
    }
    Ok(())
}

/// Switches off the office's nodes and routers.
fn stop_office(run: &mut Run<'_>, shared: &Shared) {
    for node in run.supervisor.up().into_iter().filter(|node| site(*node) == OFFICE) {
        run.supervisor.kill(&mut run.sim, node, true, Duration::MAX);
    }
    office_routers(shared).for_each(|router| run.sim.crash(router));
}

fn office_routers(shared: &Shared) -> impl Iterator<Item = String> + use<> {
    (0..shared.story.size.routers).filter(|router| site(*router) == OFFICE).map(router_name)
}

/// Destroys the office once it has a home shard and a confined room, and waits for the forced failover.
fn destroy_office(run: &mut Run<'_>, shared: &Shared) -> Result<()> {
    run.supervisor.reuses_retired = false;
    run.until("the office has its shards and a confined room", LIVENESS, |_| {
        Ok(shared.with(|notes| {
            let mut rooms = notes.creations.values().flat_map(|creation| &creation.rooms);
            notes.view.shards_at(OFFICE).any(|place| !place.is_confined()) && rooms.any(|room| notes.is_confined(room))
        }))
    })?;
    wait(run, Duration::from_millis(shared.rng("destruction", 0).random_range(0..3_000)))?;
    let view = shared.with(|notes| notes.view.clone());
    for place in view.shards.iter().filter(|place| place.is_confined()) {
        let lost = place.voters.iter().filter(|id| view.nodes[*id].info.site == OFFICE).count();
        if !place.is_home(OFFICE) && 2 * lost < place.voters.len() {
            shared.count("confined_survivors");
        }
    }
    note("FAULT the office is destroyed");
    stop_office(run, shared);
    shared.with(|notes| notes.is_office_destroyed = true);
    run.until("the office is failed over", LIVENESS, |_| Ok(shared.with(|notes| notes.is_failed_over)))?;
    run.supervisor.orders.borrow_mut().faults_ended = true;
    Ok(())
}

/// Keeps a site down while the other sites grow.
fn lose_site(run: &mut Run<'_>, shared: &Shared) -> Result<()> {
    note("FAULT a site is lost");
    stop_office(run, shared);
    wait(run, OUTAGE)?;
    note("REPAIR the site is back");
    office_routers(shared).for_each(|router| run.sim.bounce(router));
    let now = run.sim.elapsed();
    run.supervisor.heal(&mut run.sim, now);
    Ok(())
}

/// Returns the violations. A run that is not `complete` is not expected to have finished growing.
pub(super) fn verdict(run: &Run<'_>, shared: &Shared, complete: bool) -> Result<Vec<String>> {
    run.supervisor.machines.iter().for_each(|machine| watch::search(machine, shared));
    let (stores, mut evidence) = (run.supervisor.stores(), run.evidence()?);
    let view = evidence::view(&stores).context("no node knows the cluster")?;
    let (story, headers) = (shared.story, headers(&view, &stores)?);
    let mut violations = shared.with(|notes| {
        let case = Case { story, notes, view: &view, evidence: &evidence, headers: &headers };
        let (mut violations, counts) = (invariants::check(&case), invariants::count(&case));
        counts.into_iter().for_each(|(name, count)| notes.counts.add(name, count));
        notes.counts.add("bootstraps", bootstraps::count());
        if complete {
            violations.extend(invariants::check_complete(story, notes, &view));
        }
        evidence.rooms.retain(|room, _| notes.read_room.as_ref() != Some(room));
        violations
    });
    let has_failover = story.scenario == Scenario::Failover;
    if has_failover {
        // The features' check needs these entries, and `no_phantom` knows no operation for them.
        let conversation = run.history.with(|inner| inner.features.room.clone());
        for (_, room) in evidence.rooms.iter_mut().filter(|(id, _)| conversation.as_ref() != Some(*id)) {
            room.entries.retain(|entry| entry.kind != Kind::RoomRestored);
        }
    }
    violations.extend(run.verdict(evidence, |name| !has_failover || !NEED_CONSECUTIVE_SEQS.contains(&name))?);
    Ok(violations)
}

/// Reads the headers of every audit log from its most advanced replica.
fn headers(view: &MetaView, stores: &[(usize, Store)]) -> Result<BTreeMap<ShardId, Vec<Header>>> {
    let mut logs = BTreeMap::new();
    for shard in view.places().map(|place| place.shard) {
        let replicas = stores.iter().filter_map(|(_, store)| Some((applied(store, shard)?, store)));
        let Some((_, store)) = replicas.max_by_key(|(index, _)| *index) else { continue };
        let (rows, mut headers) = (crate::archive::rows(store, shard)?, Vec::new());
        while let Some(leaf) = read::leaf(&rows, shard, headers.len() as u64)? {
            headers.push(leaf.header);
        }
        logs.insert(shard, headers);
    }
    Ok(logs)
}
