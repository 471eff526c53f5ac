//! The directory's state, merged from the updates of all nodes. Sans-IO.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::{ClusterId, NodeId, PersonId, RoomId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_runtime::{Clock, Moment};

use super::office::{IsolatedOffice, OfficeState};
use super::reports::NodeReports;
use super::revocations::Revocations;
use super::routers::RouterList;
use crate::conn_id::ConnId;
use crate::limits::{DIRECTORY_CONFIRM_TIMEOUT, DIRECTORY_DEAD, DIRECTORY_STALE};
use crate::principal::Principal;

/// How long after `meta` last confirmed the directory a router counts as connected, even if its office reports
/// isolation. This is three heartbeats.
const CONNECTED_GRACE: Duration = Duration::from_millis(1_500);

/// The shard and node to which a call is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Route {
    pub shard: ShardId,
    /// The shard's placement epoch as this router knows it, or 0 for `meta`.
    pub epoch: u64,
    /// The shard's leader, if known.
    pub leader: Option<NodeId>,
}

/// The subject of a call, which determines its shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// A room. It is on the shard of its slot, unless it was moved.
    Room(RoomId),
    /// A user's home shard.
    Home(PersonId),
    Ordinal(usize),
    Meta,
}

/// The changes that merging a directory update caused.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Changes {
    pub leaders: Vec<(ShardId, NodeId)>,
    /// The ids of newly revoked tokens.
    pub tokens: Vec<String>,
    /// Newly revoked users, each with the epoch below which their sessions are revoked.
    pub people: Vec<(PersonId, u64)>,
    /// Users whose roles changed but whose tokens remain valid, each with their new epoch.
    pub renewed: Vec<(PersonId, u64)>,
    pub placement: bool,
    /// Whether a newer notice was published.
    pub notice: bool,
    /// Whether the directory fell back to an earlier revision.
    pub rolled_back: bool,
}

/// Whether a user may use the service, which requires accepting the company's current notice.
#[derive(Debug, PartialEq)]
pub enum NoticeStanding {
    /// The user has accepted the notice, or there is no notice.
    Free,
    /// The token belongs to a program and predates the notice. It is admitted until this Unix time, in seconds.
    Until(i64),
    /// The user must accept the notice first.
    Refused(edge::NoticeHead),
}

/// The maximum number of cached notice acceptances. When the cache is full it is cleared, and they are fetched again.
const MAX_CACHED_ACCEPTANCES: usize = 100_000;

#[derive(Debug, Clone, Copy, Default)]
struct KnownLeader {
    term: u64,
    /// The leader's id; 0 if unknown.
    node: NodeId,
    /// Since when linked nodes have reported another leader, with none confirming this one.
    unconfirmed_since: Option<Moment>,
}

#[derive(Debug, Default)]
pub struct State {
    /// Whether this is a DMZ router, which learns the addresses of DMZ routers only.
    is_dmz: bool,
    /// The cluster's id, and its previous ids from before restores.
    cluster: Option<(ClusterId, Vec<ClusterId>)>,
    /// Whether a node has reported that the cluster was bootstrapped for load tests. This never changes.
    pub(super) for_load_tests: bool,
    /// The highest feature level that a node has reported.
    pub(super) feature_level: u64,
    pub(super) revision: u64,
    pub(super) placement: Option<edge::Placement>,
    leaders: HashMap<ShardId, KnownLeader>,
    pub(super) revocations: Revocations,
    /// When a quorum of meta last confirmed this state.
    fresh: Option<Moment>,
    pub(super) office: OfficeState,
    reports: NodeReports,
    /// Since when meta's quorum has confirmed an earlier revision, while no linked node knows the current one.
    unconfirmed_since: Option<Moment>,
    pub(super) routers: RouterList,
    pub(super) ws_routers: RouterList,
    /// The notice that is in force, if one was published.
    notice: Option<edge::NoticeHead>,
    /// The notice version that each user has accepted since the user was looked up.
    accepted: HashMap<PersonId, u64>,
}

impl State {
    pub fn new(is_dmz: bool) -> Self {
        Self { is_dmz, ..Self::default() }
    }

    /// Records the cluster id that a node reports. Returns false if it differs from the one already known.
    pub fn set_cluster(&mut self, cluster: ClusterId, previous_ids: Vec<ClusterId>) -> bool {
        self.cluster.get_or_insert((cluster, previous_ids)).0 == cluster
    }

    /// Returns the cluster's id and its previous ids from before restores, once they are known.
    pub fn cluster(&self) -> Option<&(ClusterId, Vec<ClusterId>)> {
        self.cluster.as_ref()
    }

    /// Records a linked node's report, which the caller must also merge; see [`NodeReports`].
    pub fn record_report(&mut self, link: ConnId, message: &edge::Directory) {
        self.reports.record(link, message);
    }

    pub fn remove_report(&mut self, link: ConnId) {
        self.reports.forget(link);
    }

    /// Merges a directory update from a link, and returns what changed.
    pub fn merge(&mut self, message: edge::Directory, clock: &dyn Clock) -> Changes {
        let mut changes = Changes::default();
        if message.fresh {
            self.reset_unconfirmed_revision(message.revision, clock, &mut changes);
        }
        let newest = message.revision >= self.revision;
        if message.fresh && newest {
            self.fresh = Some(Moment::now(clock));
            self.office.end_isolation();
        }
        self.revocations.merge(message.revoked, clock, &mut changes);
        if let Some(list) = message.office_revoked {
            self.office.merge_revocations(list, clock, &mut changes);
        }
        if let Some(update) = &message.office {
            self.office.apply_update(update, clock);
        }
        for leader in message.leaders {
            self.merge_leader(&leader, &mut changes);
        }
        self.reset_unconfirmed_leaders(clock, &mut changes);
        if let Some(placement) = message.placement.filter(|_| newest) {
            self.place(placement, &mut changes);
        }
        if let Some(notice) = message.notice
            && self.notice.as_ref().is_none_or(|known| known.version < notice.version)
        {
            // A user may have accepted the notice before this router learned of it.
            self.accepted.retain(|_, accepted| *accepted >= notice.version);
            (self.notice, changes.notice) = (Some(notice), true);
        }
        if !message.routers.is_empty() {
            let (linked, has_homes) = (&message.linked_routers, self.has_homes());
            let grpc = RouterList::new(message.routers, linked, |router| &router.client_address, self.is_dmz);
            let ws = RouterList::new(message.ws_routers, linked, |router| &router.client_ws_address, self.is_dmz);
            self.routers.update(grpc, has_homes);
            self.ws_routers.update(ws, has_homes);
        }
        self.for_load_tests |= message.for_load_tests;
        self.feature_level = self.feature_level.max(message.feature_level);
        self.revision = self.revision.max(message.revision);
        changes
    }

    pub fn notice_standing(&self, principal: &Principal, clock: &dyn Clock) -> NoticeStanding {
        let Some(notice) = &self.notice else { return NoticeStanding::Free };
        let accepted = principal.notice.max(self.accepted.get(&principal.person).copied().unwrap_or(0));
        if accepted >= notice.version || *notice.published_by == *principal.person.as_bytes() {
            return NoticeStanding::Free;
        }
        let predates_notice = principal.program && principal.issued_s.saturating_mul(1_000_000) < notice.published_us;
        match predates_notice && clock.now_us() < notice.programs_until_us {
            true => NoticeStanding::Until(notice.programs_until_us.div_euclid(1_000_000)),
            false => NoticeStanding::Refused(notice.clone()),
        }
    }

    pub fn accepted(&mut self, person: PersonId, version: u64) {
        if self.accepted.len() >= MAX_CACHED_ACCEPTANCES {
            self.accepted.clear();
        }
        self.accepted.insert(person, version);
    }

    /// Returns the route to a target, or `None` if no placement is known yet or the shard does not exist.
    pub fn route(&self, target: Target) -> Option<Route> {
        let ordinal = match target {
            Target::Meta => {
                return Some(Route { shard: ShardId::META, epoch: 0, leader: self.leader(ShardId::META) });
            }
            Target::Room(room) => self.slot(room.slot())?,
            Target::Home(person) => self.slot(person.slot())?,
            Target::Ordinal(ordinal) => ordinal,
        };
        let place = self.placement.as_ref()?.shards.get(ordinal)?;
        let shard = ShardId::from_slice(&place.shard).ok()?;
        Some(Route { shard, epoch: place.epoch, leader: self.leader(shard) })
    }

    /// Returns the voters and observers of the target's shard. The result is empty for `meta`, and until a placement is
    /// known.
    pub(crate) fn replicas(&self, target: Target) -> Vec<NodeId> {
        let (Some(route), Some(placement)) = (self.route(target), &self.placement) else { return vec![] };
        let place = placement.shards.iter().find(|place| *place.shard == *route.shard.as_bytes());
        place.map_or_else(Vec::new, |place| [&place.voters[..], &place.observers].concat())
    }

    pub(crate) fn failover_count(&self, target: Target) -> u64 {
        let (Some(route), Some(placement)) = (self.route(target), &self.placement) else { return 0 };
        placement.shards.iter().find(|place| *place.shard == *route.shard.as_bytes()).map_or(0, |place| place.rescues)
    }

    pub(crate) fn has_homes(&self) -> bool {
        self.placement.iter().flat_map(|placement| &placement.shards).any(|place| !place.home.is_empty())
    }

    /// Returns the home office of the target's shard, or `None` if the shard is spread or unknown.
    pub fn home_site(&self, target: Target) -> Option<&str> {
        let shard = self.route(target)?.shard;
        let place = self.placement.as_ref()?.shards.iter().find(|place| *place.shard == *shard.as_bytes())?;
        Some(place.home.as_str()).filter(|home| !home.is_empty())
    }

    /// Returns the ordinals of the shards whose home office is `site`.
    pub fn shards_at(&self, site: &str) -> Vec<usize> {
        let places = self.placement.iter().flat_map(|placement| placement.shards.iter().enumerate());
        places.filter(|(_, place)| !site.is_empty() && place.home == site).map(|(ordinal, _)| ordinal).collect()
    }

    pub(crate) fn nodes_at(&self, site: &str) -> Vec<NodeId> {
        self.nodes().iter().filter(|node| node.site == site).map(|node| node.id).collect()
    }

    /// Returns the number of shards, excluding `meta`.
    pub fn shards(&self) -> usize {
        self.placement.as_ref().map_or(0, |placement| placement.shards.len())
    }

    pub fn nodes(&self) -> &[edge::NodeInfo] {
        self.placement.as_ref().map_or(&[], |placement| &placement.nodes)
    }

    /// The time since revocations were last confirmed as current, including time the machine was suspended; `None` if
    /// they never were.
    pub fn age(&self, clock: &dyn Clock) -> Option<Duration> {
        self.fresh.map(|fresh| fresh.elapsed(clock))
    }

    /// Returns whether the state is fresh enough to admit clients.
    pub(crate) fn admits(&self, clock: &dyn Clock) -> bool {
        let is_fresh = self.age(clock).is_some_and(|age| age < DIRECTORY_STALE);
        self.placement.is_some() && (is_fresh || self.office.isolation(clock).is_some())
    }

    /// Returns whether the state is so stale that sessions must be closed. The age is measured in uptime, so a forward
    /// jump of the wall clock closes no session. A lease can be shorter than [`DIRECTORY_DEAD`], and then ends first.
    pub fn is_dead(&self, clock: &dyn Clock) -> bool {
        let by_meta = self.fresh.map(|fresh| fresh.uptime_elapsed(clock) < DIRECTORY_DEAD);
        by_meta.max(self.office.keeps_sessions(clock)) == Some(false)
            || (self.office.is_lease_expired(clock) && self.lacks_meta(clock))
    }

    fn lacks_meta(&self, clock: &dyn Clock) -> bool {
        self.age(clock).is_none_or(|age| age >= CONNECTED_GRACE)
    }

    /// Returns the office's isolation status, if this router currently relies on the office instead of `meta`.
    pub fn isolation(&self, clock: &dyn Clock) -> Option<IsolatedOffice> {
        self.office.isolation(clock).filter(|_| self.lacks_meta(clock))
    }

    /// Like [`Self::route`], but takes isolation into account. While the office is isolated, the leader of its first
    /// shard stands in for `meta`'s leader.
    ///
    /// # Errors
    /// Fails if the office is isolated and is not the shard's home office.
    pub(crate) fn route_now(&self, target: Target, clock: &dyn Clock) -> Result<Option<Route>, IsolatedOffice> {
        match (self.isolation(clock), self.route(target)) {
            (Some(isolation), Some(route)) if target == Target::Meta => {
                Ok(Some(Route { leader: self.leader(isolation.shard), ..route }))
            }
            (Some(isolation), Some(route)) if self.home_of(route.shard) != self.home_of(isolation.shard) => {
                Err(isolation)
            }
            (_, route) => Ok(route),
        }
    }

    /// Returns the office's first shard, while it may hold sessions that `meta` does not know yet.
    pub(crate) fn deferring_shard(&self, clock: &dyn Clock) -> Option<Target> {
        let shard = self.office.deferring_shard(clock)?;
        self.placement.as_ref()?.shards.iter().position(|place| *place.shard == *shard.as_bytes()).map(Target::Ordinal)
    }

    fn home_of(&self, shard: ShardId) -> Option<&str> {
        home_in(self.placement.as_ref()?, shard)
    }

    fn leader(&self, shard: ShardId) -> Option<NodeId> {
        self.leaders.get(&shard).map(|known| known.node).filter(|node| *node != 0)
    }

    fn slot(&self, slot: u16) -> Option<usize> {
        let ordinal = *self.placement.as_ref()?.slots.get(usize::from(slot))?;
        usize::try_from(ordinal).ok()
    }

    fn merge_leader(&mut self, leader: &edge::Leader, changes: &mut Changes) {
        let Ok(shard) = ShardId::from_slice(&leader.shard) else { return };
        let known = self.leaders.entry(shard).or_default();
        // A term has only one leader; a node that does not know it reports 0.
        if leader.term > known.term || (leader.term == known.term && known.node == 0) {
            known.set(shard, (leader.term, leader.node), changes);
        }
    }

    /// Adopts the leader that nodes report when none of them has confirmed the known leader for too long.
    fn reset_unconfirmed_leaders(&mut self, clock: &dyn Clock, changes: &mut Changes) {
        for (shard, known) in &mut self.leaders {
            let other =
                self.reports.leader(*shard).filter(|_| !self.reports.confirms(*shard, (known.term, known.node)));
            match (other, known.unconfirmed_since) {
                (None, _) => known.unconfirmed_since = None,
                (Some(_), None) => known.unconfirmed_since = Some(Moment::now(clock)),
                (Some(other), Some(since)) if since.uptime_elapsed(clock) >= DIRECTORY_CONFIRM_TIMEOUT => {
                    tracing::warn!(%shard, term = known.term, now = other.0, "shard leader reports an earlier term than before");
                    known.set(*shard, other, changes);
                }
                _ => {}
            }
        }
    }

    /// Handles a revision confirmed by meta's quorum. If it stays behind the known revision for too long, and no linked
    /// node has the known one, the directory falls back to the nodes' revision.
    fn reset_unconfirmed_revision(&mut self, confirmed: u64, clock: &dyn Clock, changes: &mut Changes) {
        let newest = self.reports.newest().filter(|(newest, _)| *newest < self.revision && confirmed < self.revision);
        let Some((revision, placement)) = newest else {
            self.unconfirmed_since = None;
            return;
        };
        let since = *self.unconfirmed_since.get_or_insert_with(|| Moment::now(clock));
        if since.uptime_elapsed(clock) >= DIRECTORY_CONFIRM_TIMEOUT {
            tracing::warn!(known = self.revision, now = revision, "cluster revision went backwards");
            let placement = placement.cloned();
            (self.revision, self.unconfirmed_since, changes.rolled_back) = (revision, None, true);
            if let Some(placement) = placement {
                self.place(placement, changes);
            }
        }
    }

    fn place(&mut self, placement: edge::Placement, changes: &mut Changes) {
        changes.placement |= self.placement.as_ref() != Some(&placement);
        self.office.keep_if(|shard| home_in(&placement, shard).is_some());
        self.placement = Some(placement);
    }
}

fn home_in(placement: &edge::Placement, shard: ShardId) -> Option<&str> {
    let place = placement.shards.iter().find(|place| *place.shard == *shard.as_bytes())?;
    Some(place.home.as_str()).filter(|home| !home.is_empty())
}

impl KnownLeader {
    fn set(&mut self, shard: ShardId, (term, node): (u64, NodeId), changes: &mut Changes) {
        if node != self.node && node != 0 {
            changes.leaders.push((shard, node));
        }
        *self = KnownLeader { term, node, unconfirmed_since: None };
    }
}
