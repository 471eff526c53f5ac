//! The forced failover of a lost office: its shards resume from their off-site replicas.
//!
//! An approved request fences the office. Once its lease has expired, the cluster proposes [`FailoverAction::Begin`],
//! which stops all replicas of the affected shards, and then [`FailoverAction::HandOver`] for each shard. A shard
//! accepts commands again once it has enough voters.

pub use crate::meta::command::failover::FailoverAction;
pub use crate::meta::model::failover::{FailoverCount, OfficeFailover, ShardFailover, Successor};

use super::{nodes, placement, shards};
use crate::base::bug::{self, Bug};
use crate::base::ids::{NodeId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::level::{LOST_SHARDS, OFFICES};
use crate::limits::REPLICAS;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::office::SiteName;
use crate::meta::model::placement::{NodeState, ShardPlace};
use crate::meta::rows::clock;
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The rule number by which the proposing node reports that the office is still reachable. Replicas cannot determine
/// that themselves.
pub const OFFICE_REACHABLE: u16 = 0;

/// Checks that an office can be failed over now, or that the wait of its pending failover can be skipped.
pub(in crate::meta) fn check(cx: &Cx<'_, '_>, site: SiteName, destroyed: bool) -> Result<(), Refusal> {
    let (view, site) = (&*cx.view, site.as_str());
    if cx.level < OFFICES {
        return Err(Refusal::LevelTooLow);
    }
    let in_progress = view.failovers.get(site).filter(|failover| !failover.shards.is_empty());
    let is_new = match in_progress {
        Some(failover) if destroyed && !failover.begun => false,
        None if view.live_nodes().any(|node| node.info.site == site && !view.is_fenced(node.info.id)) => true,
        _ => return Err(Refusal::NothingToRescue),
    };
    if cx.rule == OFFICE_REACHABLE {
        return Err(Refusal::OfficeAnswers);
    }
    if !is_new {
        return Ok(());
    }
    // A shard without an off-site replica stays in the failover until it is declared lost.
    let can_proceed = |place: &ShardPlace| {
        (cx.level >= LOST_SHARDS && !bug::is(Bug::FailoverNeedsEveryShard))
            || place.replicas().any(|id| is_offsite(view, site, id))
    };
    if !view.meta.iter().all(|meta| has_offsite_quorum(view, site, meta)) || !view.shards.iter().all(can_proceed) {
        return Err(Refusal::TooLittleOutside);
    }
    // Only an office's home shards have a lease, so only they are certain to stop committing.
    let has_lease = |place: &ShardPlace| place.is_home(site) && view.offices.contains_key(site);
    if destroyed || stranded(view, site).all(has_lease) { Ok(()) } else { Err(Refusal::NoLease) }
}

fn is_offsite(view: &MetaView, site: &str, node: NodeId) -> bool {
    view.site_of(node) != Some(site) && !view.is_fenced(node)
}

fn has_offsite_quorum(view: &MetaView, site: &str, place: &ShardPlace) -> bool {
    place.voters.iter().filter(|id| is_offsite(view, site, **id)).count() > place.voters.len() / 2
}

/// Returns the shards that must be failed over. A home shard of the site counts even if its placement shows an off-site
/// majority, because its voters may have moved into the office since the placement was recorded.
fn stranded<'a>(view: &'a MetaView, site: &'a str) -> impl Iterator<Item = &'a ShardPlace> {
    let shards = view.shards.iter().filter(|place| !view.awaits_failover(place.shard));
    shards.filter(move |place| place.is_home(site) || !has_offsite_quorum(view, site, place))
}

/// Applies an approved failover request: fences the office, or ends the wait of its pending failover.
pub(in crate::meta) fn fence(cx: &mut Cx<'_, '_>, site: SiteName, destroyed: bool, requested_by: PersonId) -> Checked {
    if let Err(refusal) = check(cx, site, destroyed) {
        return Ok(Err(refusal));
    }
    let (site, by) = (site.as_str(), [requested_by, cx.actor]);
    if let Some(waiting) = cx.view.failovers.get(site).filter(|failover| !failover.shards.is_empty()) {
        let failover = OfficeFailover { by, destroyed, wait_ms: 0, ..waiting.clone() };
        put(cx.stage, cx.view, site, failover);
        return Ok(Ok(()));
    }
    let trusted_us = clock::at_most_trusted(cx.stage, cx.time_us)?;
    let lease_s =
        cx.view.offices.get(site).filter(|_| !destroyed).map_or(0, |office| office.longest_lease_s(trusted_us));
    let failover = OfficeFailover {
        by,
        destroyed,
        fenced_us: cx.time_us,
        // The 10% margin covers clock drift and entries that were in flight.
        wait_ms: lease_s * 1_100,
        begun: false,
        nodes: cx.view.live_nodes().filter(|node| node.info.site == site).map(|node| node.info.id).collect(),
        shards: stranded(cx.view, site).map(|place| place.shard).collect(),
    };
    for id in &failover.nodes {
        nodes::fence(cx.stage, cx.view, *id);
    }
    shards::clear_forming_homes(cx.stage, cx.view, site);
    put(cx.stage, cx.view, site, failover);
    Ok(Ok(()))
}

/// Applies a failover step that the cluster proposes itself after the fence. Refuses a step that is stale or out of
/// order.
pub(in crate::meta) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    action: &FailoverAction,
) -> Result<(), Refusal> {
    let site = action.site();
    let mut failover = view.failovers.get(site.as_str()).cloned().ok_or(Refusal::NothingToRescue)?;
    match action {
        FailoverAction::Begin { fenced_us, .. } if *fenced_us == failover.fenced_us && !failover.begun => {
            failover.begun = true
        }
        FailoverAction::HandOver { shard, successor, .. } if failover.begun && failover.shards.contains(shard) => {
            hand_over(
                stage,
                view,
                *shard,
                ShardFailover { site, by: failover.by, destroyed: failover.destroyed, successor: successor.clone() },
            )?;
            failover.shards.retain(|other| other != shard);
        }
        _ => return Err(Refusal::NothingToRescue),
    }
    put(stage, view, site.as_str(), failover);
    Ok(())
}

fn hand_over(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    shard: ShardId,
    shard_failover: ShardFailover,
) -> Result<(), Refusal> {
    let (place, successor) = (view.place(shard).ok_or(Refusal::ShardUnknown)?, &shard_failover.successor);
    if view.is_fenced(successor.node) || view.live_nodes().all(|node| node.info.id != successor.node) {
        return Err(Refusal::NodeRetired);
    }
    if successor.lost != view.fenced_voters(place) {
        return Err(Refusal::StaleEpoch);
    }
    placement::check_confinement(view, place, &[successor.node])?;
    let stays = |id: &NodeId| view.nodes.get(id).is_some_and(|node| node.state == NodeState::Active);
    let observers = place.replicas().filter(|id| *id != successor.node && stays(id)).collect();
    let mut place = ShardPlace { observers, ..place.restarted_on(successor.node) };
    if bug::is(Bug::SuccessorOutsideSites) {
        place.confined.clear();
    }
    placement::replace(stage, view, place);
    stage.put(Table::RescuedShard, shard.as_bytes(), Some(shard_failover.encode()));
    view.shard_failovers.insert(shard, shard_failover);
    let failovers = view.failover_counts.get(&shard).map_or(0, |count| count.failovers) + 1;
    put_count(stage, view, shard, FailoverCount { failovers, lacks_voters: true });
    Ok(())
}

/// Lets failed-over shards accept commands once they have three voters, or one on every active node that may have one.
/// The wait does not restart when more nodes join, so that copying a replica to a new node blocks no writes.
pub(in crate::meta) fn end_waits_for_voters(stage: &mut Stage<'_>, view: &mut MetaView) {
    let active = || view.nodes.values().filter(|node| node.state == NodeState::Active);
    let allowed = |place: &ShardPlace| active().filter(|node| place.allows_site(&node.info.site)).count();
    let has_voters = |shard| view.place(shard).is_none_or(|place| place.voters.len() >= REPLICAS.min(allowed(place)));
    let ended = view.failover_counts.iter().filter(|(shard, count)| count.lacks_voters && has_voters(**shard));
    for (shard, count) in ended.map(|(shard, count)| (*shard, *count)).collect::<Vec<_>>() {
        put_count(stage, view, shard, FailoverCount { lacks_voters: false, ..count });
    }
}

fn put_count(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, count: FailoverCount) {
    stage.put(Table::RescueCount, shard.as_bytes(), Some(count.encode()));
    view.failover_counts.insert(shard, count);
}

/// Removes the failover state on a restore, since the nodes and logs that it refers to no longer exist.
pub(super) fn remove_all(stage: &mut Stage<'_>, view: &mut MetaView) {
    for site in std::mem::take(&mut view.failovers).into_keys() {
        stage.put(Table::Rescue, site.as_bytes(), None);
    }
    for shard in std::mem::take(&mut view.shard_failovers).into_keys() {
        stage.put(Table::RescuedShard, shard.as_bytes(), None);
    }
}

pub(super) fn put(stage: &mut Stage<'_>, view: &mut MetaView, site: &str, failover: OfficeFailover) {
    stage.put(Table::Rescue, site.as_bytes(), Some(failover.encode()));
    view.failovers.insert(site.to_owned(), failover);
}

pub(in crate::meta) fn load<R: Rows>(rows: &R, view: &mut MetaView) -> Result<(), R::Error> {
    rows.scan(Table::Rescue, &[], &keys::end_of(&[]), false, &mut |site, row| {
        let failover = expect_intact(OfficeFailover::decode(row), Table::Rescue);
        view.failovers.insert(String::from_utf8_lossy(site).into_owned(), failover);
        true
    })?;
    rows.scan(Table::RescueCount, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.failover_counts.insert(shard, expect_intact(FailoverCount::decode(row), Table::RescueCount));
        true
    })?;
    rows.scan(Table::RescuedShard, &[], &keys::end_of(&[]), false, &mut |shard, row| {
        let shard = ShardId::from_slice(shard).expect("keys of this table are ids");
        view.shard_failovers.insert(shard, expect_intact(ShardFailover::decode(row), Table::RescuedShard));
        true
    })
}
