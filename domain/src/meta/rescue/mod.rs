//! The forced failover of a lost office: its shards resume from their off-site replicas.
//!
//! An approved request fences the office. Once its lease has expired, the cluster proposes [`FailoverAction::Begin`],
//! which stops all replicas of the affected shards, and then [`FailoverAction::HandOver`] for each shard. A shard
//! accepts commands again once it has enough voters.

mod action;
mod rows;

pub use action::FailoverAction;
pub(super) use rows::load;
pub(crate) use rows::row;

use super::accounts::{Checked, Cx, audit};
use super::office::SiteName;
use super::view::{MetaView, NodeState, ShardPlace};
use super::{nodes, places};
use crate::base::bug::{self, Bug};
use crate::base::ids::{NodeId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::level::OFFICES;
use crate::limits::REPLICAS;
use crate::stage::Stage;
use crate::store::rows::Table;

/// The rule number by which the proposing node reports that the office is still reachable. Replicas cannot determine
/// that themselves.
pub const OFFICE_REACHABLE: u16 = 0;

/// The latest forced failover of a site.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OfficeFailover {
    /// The requester and the approver.
    pub by: [PersonId; 2],
    /// Whether both operators confirmed that the office is destroyed, so that the failover does not wait for its lease.
    pub destroyed: bool,
    /// The timestamp of the entry that fenced the office, in microseconds UTC. It only identifies the failover, and is
    /// not used to time the wait.
    pub fenced_us: i64,
    /// How long after that entry the office may still commit, including a safety margin, in milliseconds.
    pub wait_ms: u64,
    /// Whether the wait is over and [`FailoverAction::Begin`] has been applied.
    pub begun: bool,
    /// The fenced nodes.
    pub nodes: Vec<NodeId>,
    /// The shards that have no successor yet.
    pub shards: Vec<ShardId>,
}

/// The surviving replica from which a shard resumes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Successor {
    pub node: NodeId,
    /// The term and index of the last entry in the replica's Raft log.
    pub last: (u64, u64),
    /// The term in which the shard resumes. It is higher than any term that the lost office can have reached.
    pub term: u64,
    /// The lost voters. Anything that they signed past the end of the successor's audit log is abandoned.
    pub lost: Vec<NodeId>,
}

/// The latest forced failover of a shard, with everything that its replicas need to resume.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardFailover {
    /// The lost office.
    pub site: SiteName,
    /// See [`OfficeFailover::by`].
    pub by: [PersonId; 2],
    /// See [`OfficeFailover::destroyed`].
    pub destroyed: bool,
    pub successor: Successor,
}

/// A shard's cumulative state across all its forced failovers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FailoverCount {
    /// The number of failovers. A restore keeps it, since the ids of existing rooms were derived from it.
    pub failovers: u64,
    /// Whether, since its latest failover, the shard has not yet reached three voters, or one on every active node.
    pub lacks_voters: bool,
}

impl MetaView {
    /// Whether a forced failover has permanently excluded this node.
    pub fn is_fenced(&self, node: NodeId) -> bool {
        self.failovers.values().any(|failover| failover.nodes.contains(&node))
    }

    /// Whether a site's routers are refused: the site was failed over, and no new node has joined there since.
    pub fn is_site_fenced(&self, site: &str) -> bool {
        self.failovers.contains_key(site)
            && !self.nodes.values().any(|node| node.state == NodeState::Active && node.info.site == site)
    }

    /// Whether a shard is part of a failover and has no successor yet.
    pub fn awaits_failover(&self, shard: ShardId) -> bool {
        self.failovers.values().any(|failover| failover.shards.contains(&shard))
    }

    /// Whether all replicas of a shard must stay stopped, because its successor is being chosen.
    pub fn awaits_successor(&self, shard: ShardId) -> bool {
        self.failovers.values().any(|failover| failover.begun && failover.shards.contains(&shard))
    }

    /// Whether a shard has a successor but accepts no commands yet, because losing one more node would lose the shard.
    /// The placement lists a voter only after the shard has committed that membership.
    pub fn awaits_voters(&self, shard: ShardId) -> bool {
        self.failover_counts.get(&shard).is_some_and(|count| count.lacks_voters)
    }

    /// Returns the failover count from which the ids of a shard's new rooms are derived: see
    /// [`crate::RoomId::after_failovers`]. It is 0 again after a restore, which changes the ids of all new rooms anyway.
    pub fn failovers_in_ids(&self, shard: ShardId) -> u64 {
        let counts = self.shard_failovers.contains_key(&shard) && !bug::is(Bug::RescueKeepsIds);
        self.failover_counts.get(&shard).filter(|_| counts).map_or(0, |count| count.failovers)
    }

    /// Returns the shard's voters that are fenced.
    pub fn fenced_voters(&self, place: &ShardPlace) -> Vec<NodeId> {
        place.voters.iter().copied().filter(|id| self.is_fenced(*id)).collect()
    }
}

/// Checks that an office can be failed over now, or that the wait of its pending failover can be skipped.
pub(super) fn check(cx: &Cx<'_, '_>, site: SiteName, destroyed: bool) -> Result<(), Refusal> {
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
    let has_copy = |place: &ShardPlace| place.replicas().any(|id| is_offsite(view, site, id));
    if !view.meta.iter().all(|meta| has_offsite_quorum(view, site, meta)) || !view.shards.iter().all(has_copy) {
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
pub(super) fn fence(cx: &mut Cx<'_, '_>, site: SiteName, destroyed: bool, requested_by: PersonId) -> Checked {
    if let Err(refusal) = check(cx, site, destroyed) {
        return Ok(Err(refusal));
    }
    let (site, by) = (site.as_str(), [requested_by, cx.actor]);
    if let Some(waiting) = cx.view.failovers.get(site).filter(|failover| !failover.shards.is_empty()) {
        let failover = OfficeFailover { by, destroyed, wait_ms: 0, ..waiting.clone() };
        put(cx.stage, cx.view, site, failover);
        return Ok(Ok(()));
    }
    let trusted_us = audit::at_most_trusted(cx.stage, cx.time_us)?;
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
    put(cx.stage, cx.view, site, failover);
    Ok(Ok(()))
}

/// Applies a failover step that the cluster takes automatically.
pub(super) fn apply(stage: &mut Stage<'_>, view: &mut MetaView, action: &FailoverAction) -> Result<(), Refusal> {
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
    let stays = |id: &NodeId| view.nodes.get(id).is_some_and(|node| node.state == NodeState::Active);
    let observers = place.replicas().filter(|id| *id != successor.node && stays(id)).collect();
    let place = ShardPlace { epoch: place.epoch + 1, observers, ..ShardPlace::new(shard, &[successor.node]) };
    places::replace(stage, view, place);
    stage.put(Table::RescuedShard, shard.as_bytes(), Some(shard_failover.encode()));
    view.shard_failovers.insert(shard, shard_failover);
    let failovers = view.failover_counts.get(&shard).map_or(0, |count| count.failovers) + 1;
    put_count(stage, view, shard, FailoverCount { failovers, lacks_voters: true });
    Ok(())
}

/// Lets failed-over shards accept commands once they have three voters, or one on every active node. The wait does not
/// restart when more nodes join, so that copying a replica to a new node blocks no writes.
pub(super) fn end_waits_for_voters(stage: &mut Stage<'_>, view: &mut MetaView) {
    let active = || view.nodes.values().filter(|node| node.state == NodeState::Active).count();
    let has_voters = |shard| view.place(shard).is_none_or(|place| place.voters.len() >= REPLICAS.min(active()));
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

fn put(stage: &mut Stage<'_>, view: &mut MetaView, site: &str, failover: OfficeFailover) {
    stage.put(Table::Rescue, site.as_bytes(), Some(failover.encode()));
    view.failovers.insert(site.to_owned(), failover);
}
