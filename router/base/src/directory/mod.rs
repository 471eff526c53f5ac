//! The router's view of the cluster: which shard has a room, which node leads it, which tokens are revoked, and how
//! fresh all that is.

mod office;
#[cfg(test)]
mod office_tests;
mod reports;
mod revocations;
mod revoked;
mod routers;
mod shards;
mod state;
#[cfg(test)]
mod tests;

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use hansard_domain::placement::HomeSlots;
use hansard_domain::{ClusterId, NodeId, PersonId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::rpc::Status;
use hansard_runtime::Clock;

pub use office::IsolatedOffice;
pub use routers::Alternates;
pub use state::{Changes, NoticeStanding, Route, State, Target};

use crate::conn_id::ConnId;
use crate::principal::Principal;
use crate::{reason, refuse};

/// A thread-safe wrapper around [`State`]. Each router has one.
pub struct Directory {
    state: RwLock<State>,
    clock: Arc<dyn Clock>,
}

impl Directory {
    pub fn new(clock: Arc<dyn Clock>, is_dmz: bool) -> Self {
        Self { state: RwLock::new(State::new(is_dmz)), clock }
    }

    /// See [`State::set_cluster`].
    pub fn set_cluster(&self, cluster: ClusterId, previous_ids: Vec<ClusterId>) -> bool {
        self.write(|state| state.set_cluster(cluster, previous_ids))
    }

    /// See [`State::record_report`].
    pub fn record_report(&self, link: ConnId, message: &edge::Directory) {
        self.write(|state| state.record_report(link, message));
    }

    /// See [`State::remove_report`].
    pub fn remove_report(&self, link: ConnId) {
        self.write(|state| state.remove_report(link));
    }

    /// See [`State::merge`].
    pub fn merge(&self, message: edge::Directory) -> Changes {
        self.write(|state| state.merge(message, &*self.clock))
    }

    /// See [`State::record_login`].
    pub(crate) fn record_login(&self, view: &mut edge::PersonView) {
        self.write(|state| state.record_login(view, &*self.clock));
    }

    /// See [`State::route`].
    pub fn route(&self, target: Target) -> Option<Route> {
        self.read().route(target)
    }

    /// See [`State::notice_standing`].
    pub fn notice_standing(&self, principal: &Principal) -> NoticeStanding {
        self.read().notice_standing(principal, &*self.clock)
    }

    /// See [`State::accepted`].
    pub fn accepted(&self, person: PersonId, version: u64) {
        self.write(|state| state.accepted(person, version));
    }

    /// See [`State::replicas`].
    pub(crate) fn replicas(&self, target: Target) -> Vec<NodeId> {
        self.read().replicas(target)
    }

    pub fn failover_count(&self, target: Target) -> u64 {
        self.read().failover_count(target)
    }

    /// See [`State::has_homes`].
    pub fn has_homes(&self) -> bool {
        self.read().has_homes()
    }

    /// See [`State::home_site`].
    pub fn home_site(&self, target: Target) -> Option<String> {
        self.read().home_site(target).map(str::to_owned)
    }

    /// See [`State::shards_at`].
    pub fn shards_at(&self, site: &str) -> Vec<usize> {
        self.read().shards_at(site)
    }

    /// See [`State::home_slots`].
    pub fn home_slots(&self) -> HomeSlots {
        self.read().home_slots()
    }

    /// See [`State::target_of`].
    pub fn target_of(&self, shard: ShardId) -> Option<Target> {
        self.read().target_of(shard)
    }

    /// See [`State::confinement`].
    pub fn confinement(&self, target: Target) -> Option<Vec<String>> {
        self.read().confinement(target)
    }

    /// See [`State::lacks_shard_of`].
    pub(crate) fn lacks_shard_of(&self, target: Target) -> bool {
        self.read().lacks_shard_of(target)
    }

    /// See [`State::nodes_at`].
    pub(crate) fn nodes_at(&self, site: &str) -> Vec<NodeId> {
        self.read().nodes_at(site)
    }

    /// Returns the cluster's id, and its previous ids from before restores.
    ///
    /// # Errors
    /// Fails if no node has been reached yet.
    pub fn cluster(&self) -> Result<(ClusterId, Vec<ClusterId>), Status> {
        let unknown =
            || refuse::unavailable(reason::DIRECTORY_STALE, "this router has not connected to the cluster yet");
        self.read().cluster().cloned().ok_or_else(unknown)
    }

    /// Returns whether the cluster was bootstrapped for load tests. This is known before any client is admitted.
    pub fn is_for_load_tests(&self) -> bool {
        self.read().for_load_tests
    }

    /// Returns the active feature level, or 0 if no node has reported it. Nodes up to release 0.3 do not report it.
    pub fn feature_level(&self) -> u64 {
        self.read().feature_level
    }

    /// Returns the number of shards that this router knows, excluding `meta`. It lacks a shard that has just opened.
    pub fn shards(&self) -> usize {
        self.read().shards()
    }

    pub(crate) fn nodes(&self) -> Vec<edge::NodeInfo> {
        self.read().nodes().to_vec()
    }

    pub fn addresses(&self) -> Vec<String> {
        self.read().nodes().iter().map(|node| node.address.clone()).collect()
    }

    /// Returns the alternate gRPC routers that the router at `site` and address `own` advertises to its clients.
    pub fn alternates(&self, site: &str, own: &str) -> Alternates {
        self.read().routers.alternates(site, own)
    }

    /// Like [`Self::alternates`], for WebSocket.
    pub fn ws_alternates(&self, site: &str, own: &str) -> Alternates {
        self.read().ws_routers.alternates(site, own)
    }

    /// Checks that clients may be admitted.
    ///
    /// # Errors
    /// Fails if the last revocation update is too old, or if the isolated office's lease has expired.
    pub fn check_fresh(&self) -> Result<(), Status> {
        if self.read().admits(&*self.clock) {
            return Ok(());
        }
        let text = match self.read().office.is_lease_expired(&*self.clock) {
            true => "this office is isolated and its lease has expired, so it refuses all clients until it reconnects",
            false => {
                "this router refuses clients because it has received no revocation updates for 10 s; try another \
                 router"
            }
        };
        Err(refuse::unavailable(reason::DIRECTORY_STALE, text))
    }

    /// See [`State::isolation`].
    pub fn isolation(&self) -> Option<IsolatedOffice> {
        self.read().isolation(&*self.clock)
    }

    /// See [`State::route_now`].
    pub(crate) fn route_now(&self, target: Target) -> Result<Option<Route>, IsolatedOffice> {
        self.read().route_now(target, &*self.clock)
    }

    /// See [`State::deferring_shard`].
    pub fn deferring_shard(&self) -> Option<Target> {
        self.read().deferring_shard(&*self.clock)
    }

    /// Returns the epoch below which the office revoked a user's sessions while it was isolated.
    pub fn office_epoch(&self, person: PersonId) -> u64 {
        self.read().office.epoch_of(person)
    }

    /// Returns whether the office revoked this token or credential while it was isolated.
    pub fn office_has_revoked(&self, token_id: &str) -> bool {
        self.read().office.has_revoked(token_id)
    }

    /// Returns whether the directory is so stale that all sessions must be closed.
    pub fn is_dead(&self) -> bool {
        self.read().is_dead(&*self.clock)
    }

    /// Seconds since revocations were last confirmed as current; one day if they never were.
    pub fn age_s(&self) -> f64 {
        self.read().age(&*self.clock).map_or(86_400.0, |age| age.as_secs_f64())
    }

    /// The newest revision of meta's state that this router has received.
    pub fn revision(&self) -> u64 {
        self.read().revision
    }

    pub fn token_revoked(&self, token_id: &str) -> bool {
        self.read().token_revoked(token_id)
    }

    /// See [`State::person_revoked`].
    pub fn person_revoked(&self, person: PersonId) -> (i64, u64) {
        self.read().person_revoked(person, &*self.clock)
    }

    fn read(&self) -> RwLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        change(&mut self.state.write().unwrap_or_else(PoisonError::into_inner))
    }
}
