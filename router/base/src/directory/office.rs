//! A router's view of its office while the office is isolated from `meta`: the remaining lease, and the revocations
//! made locally. All of this state is confirmed by the quorum of the office's first shard.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_runtime::{Clock, Moment};

use super::revoked::Revoked;
use super::state::Changes;
use crate::limits::{DIRECTORY_DEAD, DIRECTORY_STALE};

/// The status of an isolated office that is running on its lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IsolatedOffice {
    /// The office's first shard, whose leader stands in for `meta`.
    pub shard: ShardId,
    /// When the isolation began, in microseconds UTC.
    pub since_us: i64,
    pub lease_left: Duration,
    /// The time until which users may sign in, in microseconds UTC.
    pub sign_in_until_us: i64,
}

#[derive(Debug, Default)]
pub(super) struct OfficeState {
    /// The latest report that the office is isolated, and when it arrived. It is kept until this router reaches `meta`
    /// again, which may be slightly after the nodes do.
    isolation: Option<(IsolatedOffice, Moment)>,
    /// The office's first shard, which may hold commands deferred for `meta`, and when its leader last sent an update.
    last_update: Option<(ShardId, Moment)>,
    /// The shard that sent the revocation list, and when the list last changed.
    list_version: Option<(ShardId, i64)>,
    tokens: HashSet<String>,
    people: HashMap<PersonId, Revoked>,
}

impl OfficeState {
    pub(super) fn apply_update(&mut self, update: &edge::OfficeNews, clock: &dyn Clock) {
        let Ok(shard) = ShardId::from_slice(&update.shard) else { return };
        let (now, lease_left) = (Moment::now(clock), Duration::from_millis(update.left_ms));
        self.last_update = Some((shard, now));
        if !lease_left.is_zero() {
            let &edge::OfficeNews { since_us, sign_in_until_us, .. } = update;
            self.isolation = Some((IsolatedOffice { shard, since_us, lease_left, sign_in_until_us }, now));
        }
    }

    /// Ends the isolation, because `meta` has confirmed the directory.
    pub(super) fn end_isolation(&mut self) {
        self.isolation = None;
    }

    /// Replaces the office's revocation list, unless the current list is at least as new.
    pub(super) fn replace(&mut self, list: edge::OfficeRevocations, clock: &dyn Clock, changes: &mut Changes) {
        let Ok(shard) = ShardId::from_slice(&list.shard) else { return };
        if self.list_version.is_some_and(|(of, changed_us)| of == shard && changed_us >= list.changed_us) {
            return;
        }
        let (mut tokens, mut people) = (HashSet::new(), HashMap::new());
        for revoked in list.revoked {
            if let Ok(person) = PersonId::from_slice(&revoked.person) {
                if self.epoch_of(person) < revoked.epoch {
                    changes.people.push((person, revoked.epoch));
                }
                people.insert(person, Revoked::new(revoked.not_before_s, revoked.epoch, clock));
            } else {
                if !self.tokens.contains(&revoked.token_id) {
                    changes.tokens.push(revoked.token_id.clone());
                }
                tokens.insert(revoked.token_id);
            }
        }
        // Sessions that were admitted with the office's epoch must reconnect to get `meta`'s epoch, which may differ.
        let forwarded = self.people.keys().filter(|person| !people.contains_key(*person));
        changes.renewed.extend(forwarded.map(|person| (*person, u64::MAX)));
        (self.list_version, self.tokens, self.people) = (Some((shard, list.changed_us)), tokens, people);
    }

    /// Discards the state if its shard no longer has a home office. Such a shard's leader does not announce when it has
    /// forwarded its revocations to `meta`.
    pub(super) fn keep_if(&mut self, has_home: impl Fn(ShardId) -> bool) {
        if self.list_version.is_some_and(|(shard, _)| !has_home(shard)) {
            *self = Self::default();
        }
    }

    /// Returns the isolation status, if the lease is still running and the last report is fresh enough to admit
    /// clients.
    pub(super) fn isolation(&self, clock: &dyn Clock) -> Option<IsolatedOffice> {
        let (isolation, received_at) = self.isolation?;
        let age = received_at.elapsed(clock);
        (age < DIRECTORY_STALE.min(isolation.lease_left))
            .then(|| IsolatedOffice { lease_left: isolation.lease_left - age, ..isolation })
    }

    /// Returns whether the office's last isolation report lets sessions stay open, or `None` if there is no report.
    pub(super) fn keeps_sessions(&self, clock: &dyn Clock) -> Option<bool> {
        self.isolation.map(|(isolation, received_at)| {
            received_at.uptime_elapsed(clock) < DIRECTORY_DEAD && received_at.elapsed(clock) < isolation.lease_left
        })
    }

    /// Returns whether the lease has expired, with no update from the office since.
    pub(super) fn is_lease_expired(&self, clock: &dyn Clock) -> bool {
        self.isolation.is_some_and(|(isolation, received_at)| {
            isolation.lease_left < DIRECTORY_STALE && received_at.elapsed(clock) >= isolation.lease_left
        })
    }

    /// Returns the shard that may hold sessions which `meta` does not know yet.
    pub(super) fn deferring_shard(&self, clock: &dyn Clock) -> Option<ShardId> {
        self.last_update.filter(|(_, received_at)| received_at.elapsed(clock) < DIRECTORY_STALE).map(|(shard, _)| shard)
    }

    pub(super) fn has_revoked(&self, token_id: &str) -> bool {
        !self.tokens.is_empty() && self.tokens.contains(token_id)
    }

    pub(super) fn revocation_of(&self, person: PersonId) -> Option<&Revoked> {
        self.people.get(&person)
    }

    pub(super) fn epoch_of(&self, person: PersonId) -> u64 {
        self.revocation_of(person).map_or(0, Revoked::epoch)
    }
}
