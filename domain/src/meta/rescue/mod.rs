//! The rescue of an office that is lost: its shards go on from the copies outside.
//!
//! Two people's act fences the office. Once its lease is over the cluster says [`RescueAction::Begin`], from which on
//! no replica of these shards runs, and then [`RescueAction::HandOver`] for each of them. A shard takes commands
//! again once it has its voters.

mod action;
mod rows;

pub use action::RescueAction;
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

/// The rule of a command for which the node that proposes it has found that the office still answers. Replicas cannot
/// find that out themselves.
pub const OFFICE_ANSWERS: u16 = 0;

/// The newest rescue of a site.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Rescue {
    /// Who asked for it, and who said yes.
    pub by: [PersonId; 2],
    /// They have said that the office is gone, so nothing waits for its lease.
    pub gone: bool,
    /// The time of the entry that fenced the office, microseconds UTC. It tells two rescues apart; no wait goes by it.
    pub fenced_us: i64,
    /// For how long after that entry the office may still commit, with a margin, in milliseconds.
    pub wait_ms: u64,
    /// The wait is over.
    pub begun: bool,
    /// The nodes that are fenced.
    pub nodes: Vec<NodeId>,
    /// The shards that have no heir yet.
    pub shards: Vec<ShardId>,
}

/// Which replica a shard goes on from.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Heir {
    /// Its node.
    pub node: NodeId,
    /// The term and index of the last entry of its log.
    pub last: (u64, u64),
    /// The term in which the shard goes on, above any that the office can have reached.
    pub term: u64,
    /// The voters that were lost. What they have signed beyond the heir's record is given up.
    pub lost: Vec<NodeId>,
}

/// The newest rescue of a shard: all that its replicas need to go on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RescuedShard {
    /// The office.
    pub site: SiteName,
    /// See [`Rescue::by`].
    pub by: [PersonId; 2],
    /// See [`Rescue::gone`].
    pub gone: bool,
    /// Where it goes on from.
    pub heir: Heir,
}

/// What all its rescues have left of a shard.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RescueCount {
    /// How many there were. A restore keeps it, since rooms are found by ids that were made with it.
    pub rescues: u64,
    /// Since the newest one it has had fewer voters than the cluster can give it, up to three.
    pub lacks_voters: bool,
}

impl MetaView {
    /// Whether a rescue has turned a node away for good.
    pub fn is_fenced(&self, node: NodeId) -> bool {
        self.rescues.values().any(|rescue| rescue.nodes.contains(&node))
    }

    /// Whether the routers of a site are turned away: it was rescued, and no new node has joined there since.
    pub fn is_site_fenced(&self, site: &str) -> bool {
        self.rescues.contains_key(site)
            && !self.nodes.values().any(|node| node.state == NodeState::Active && node.info.site == site)
    }

    /// Whether a shard is to be rescued and has no heir yet.
    pub fn awaits_rescue(&self, shard: ShardId) -> bool {
        self.rescues.values().any(|rescue| rescue.shards.contains(&shard))
    }

    /// Whether no replica of a shard may run, since its heir is being chosen.
    pub fn awaits_heir(&self, shard: ShardId) -> bool {
        self.rescues.values().any(|rescue| rescue.begun && rescue.shards.contains(&shard))
    }

    /// Whether a shard has its heir, and takes nothing yet: the loss of one more node would lose it. The placement
    /// names a voter only after the shard has committed that.
    pub fn awaits_voters(&self, shard: ShardId) -> bool {
        self.rescue_counts.get(&shard).is_some_and(|count| count.lacks_voters)
    }

    /// The number by which the ids of a shard's new rooms go: see [`crate::RoomId::after_rescues`]. It is 0 again
    /// after a restore, which gives all new rooms other ids.
    pub fn rescues_in_ids(&self, shard: ShardId) -> u64 {
        let counts = self.rescued.contains_key(&shard) && !bug::is(Bug::RescueKeepsIds);
        self.rescue_counts.get(&shard).filter(|_| counts).map_or(0, |count| count.rescues)
    }

    /// The voters of a shard that are fenced.
    pub fn fenced_voters(&self, place: &ShardPlace) -> Vec<NodeId> {
        place.voters.iter().copied().filter(|id| self.is_fenced(*id)).collect()
    }
}

/// Whether an office can be rescued now, or the wait of its rescue be cut short.
pub(super) fn check(cx: &Cx<'_, '_>, site: SiteName, gone: bool) -> Result<(), Refusal> {
    let (view, site) = (&*cx.view, site.as_str());
    if cx.level < OFFICES {
        return Err(Refusal::LevelTooLow);
    }
    let under_way = view.rescues.get(site).filter(|rescue| !rescue.shards.is_empty());
    let is_new = match under_way {
        Some(rescue) if gone && !rescue.begun => false,
        None if view.living().any(|node| node.info.site == site && !view.is_fenced(node.info.id)) => true,
        _ => return Err(Refusal::NothingToRescue),
    };
    if cx.rule == OFFICE_ANSWERS {
        return Err(Refusal::OfficeAnswers);
    }
    if !is_new {
        return Ok(());
    }
    let has_copy = |place: &ShardPlace| place.replicas().any(|id| is_outside(view, site, id));
    if !view.meta.iter().all(|meta| decides_outside(view, site, meta)) || !view.shards.iter().all(has_copy) {
        return Err(Refusal::TooLittleOutside);
    }
    // Only a shard that is at home in an office stops by itself.
    let has_lease = |place: &ShardPlace| place.is_home(site) && view.offices.contains_key(site);
    if gone || stranded(view, site).all(has_lease) { Ok(()) } else { Err(Refusal::NoLease) }
}

fn is_outside(view: &MetaView, site: &str, node: NodeId) -> bool {
    view.site_of(node) != Some(site) && !view.is_fenced(node)
}

fn decides_outside(view: &MetaView, site: &str, place: &ShardPlace) -> bool {
    place.voters.iter().filter(|id| is_outside(view, site, **id)).count() > place.voters.len() / 2
}

/// The shards that must be rescued. One that is at home there counts even if its place shows a majority outside: its
/// voters may have moved in since that was noted.
fn stranded<'a>(view: &'a MetaView, site: &'a str) -> impl Iterator<Item = &'a ShardPlace> {
    let shards = view.shards.iter().filter(|place| !view.awaits_rescue(place.shard));
    shards.filter(move |place| place.is_home(site) || !decides_outside(view, site, place))
}

/// The second person has said yes.
pub(super) fn fence(cx: &mut Cx<'_, '_>, site: SiteName, gone: bool, asked_by: PersonId) -> Checked {
    if let Err(refusal) = check(cx, site, gone) {
        return Ok(Err(refusal));
    }
    let (site, by) = (site.as_str(), [asked_by, cx.actor]);
    if let Some(waiting) = cx.view.rescues.get(site).filter(|rescue| !rescue.shards.is_empty()) {
        let rescue = Rescue { by, gone, wait_ms: 0, ..waiting.clone() };
        put(cx.stage, cx.view, site, rescue);
        return Ok(Ok(()));
    }
    let surely_us = audit::surely(cx.stage, cx.time_us)?;
    let lease_s = cx.view.offices.get(site).filter(|_| !gone).map_or(0, |office| office.longest_lease_s(surely_us));
    let rescue = Rescue {
        by,
        gone,
        fenced_us: cx.time_us,
        // The tenth is for clocks that run at different rates, and for entries that were under way.
        wait_ms: lease_s * 1_100,
        begun: false,
        nodes: cx.view.living().filter(|node| node.info.site == site).map(|node| node.info.id).collect(),
        shards: stranded(cx.view, site).map(|place| place.shard).collect(),
    };
    for id in &rescue.nodes {
        nodes::fence(cx.stage, cx.view, *id);
    }
    put(cx.stage, cx.view, site, rescue);
    Ok(Ok(()))
}

/// A step that the cluster takes by itself.
pub(super) fn apply(stage: &mut Stage<'_>, view: &mut MetaView, action: &RescueAction) -> Result<(), Refusal> {
    let site = action.site();
    let mut rescue = view.rescues.get(site.as_str()).cloned().ok_or(Refusal::NothingToRescue)?;
    match action {
        RescueAction::Begin { fenced_us, .. } if *fenced_us == rescue.fenced_us && !rescue.begun => rescue.begun = true,
        RescueAction::HandOver { shard, heir, .. } if rescue.begun && rescue.shards.contains(shard) => {
            hand_over(
                stage,
                view,
                *shard,
                RescuedShard { site, by: rescue.by, gone: rescue.gone, heir: heir.clone() },
            )?;
            rescue.shards.retain(|other| other != shard);
        }
        _ => return Err(Refusal::NothingToRescue),
    }
    put(stage, view, site.as_str(), rescue);
    Ok(())
}

fn hand_over(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, rescued: RescuedShard) -> Result<(), Refusal> {
    let (place, heir) = (view.place(shard).ok_or(Refusal::ShardUnknown)?, &rescued.heir);
    if view.is_fenced(heir.node) || view.living().all(|node| node.info.id != heir.node) {
        return Err(Refusal::NodeRetired);
    }
    if heir.lost != view.fenced_voters(place) {
        return Err(Refusal::StaleEpoch);
    }
    let stays = |id: &NodeId| view.nodes.get(id).is_some_and(|node| node.state == NodeState::Active);
    let observers = place.replicas().filter(|id| *id != heir.node && stays(id)).collect();
    let place = ShardPlace { epoch: place.epoch + 1, observers, ..ShardPlace::new(shard, &[heir.node]) };
    places::replace(stage, view, place);
    stage.put(Table::RescuedShard, shard.as_bytes(), Some(rescued.encode()));
    view.rescued.insert(shard, rescued);
    let rescues = view.rescue_counts.get(&shard).map_or(0, |count| count.rescues) + 1;
    put_count(stage, view, shard, RescueCount { rescues, lacks_voters: true });
    Ok(())
}

/// Ends the wait of rescued shards that have three voters, or one for each active node. It does not begin again when
/// more nodes join, so that a copy to one of them stops nobody.
pub(super) fn end_waits_for_voters(stage: &mut Stage<'_>, view: &mut MetaView) {
    let active = || view.nodes.values().filter(|node| node.state == NodeState::Active).count();
    let has_voters = |shard| view.place(shard).is_none_or(|place| place.voters.len() >= REPLICAS.min(active()));
    let ended = view.rescue_counts.iter().filter(|(shard, count)| count.lacks_voters && has_voters(**shard));
    for (shard, count) in ended.map(|(shard, count)| (*shard, *count)).collect::<Vec<_>>() {
        put_count(stage, view, shard, RescueCount { lacks_voters: false, ..count });
    }
}

fn put_count(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, count: RescueCount) {
    stage.put(Table::RescueCount, shard.as_bytes(), Some(count.encode()));
    view.rescue_counts.insert(shard, count);
}

/// A restored cluster has none of the nodes and logs that rescues speak of.
pub(super) fn forget_all(stage: &mut Stage<'_>, view: &mut MetaView) {
    for site in std::mem::take(&mut view.rescues).into_keys() {
        stage.put(Table::Rescue, site.as_bytes(), None);
    }
    for shard in std::mem::take(&mut view.rescued).into_keys() {
        stage.put(Table::RescuedShard, shard.as_bytes(), None);
    }
}

fn put(stage: &mut Stage<'_>, view: &mut MetaView, site: &str, rescue: Rescue) {
    stage.put(Table::Rescue, site.as_bytes(), Some(rescue.encode()));
    view.rescues.insert(site.to_owned(), rescue);
}
