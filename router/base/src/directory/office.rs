//! A router's view of its office while the office is isolated from `meta`: the remaining lease, and the revocations
//! made locally. All of this state is confirmed by the quorum of the office's first shard.

use std::collections::{HashMap, HashSet};
use std::mem::take;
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

    /// Applies the office's revocation list or its changes, unless the current list is at least as new.
    pub(super) fn merge_revocations(
        &mut self,
        list: edge::OfficeRevocations,
        clock: &dyn Clock,
        changes: &mut Changes,
    ) {
        let Ok(shard) = ShardId::from_slice(&list.shard) else { return };
        if self.list_version.is_some_and(|(of, changed_us)| of == shard && changed_us >= list.changed_us) {
            return;
        }
        self.list_version = Some((shard, list.changed_us));
        // A partial list gives the current state of each change, so it also applies to a list from another node that is
        // newer than the one that it follows.
        let (old_tokens, mut old_people) =
            if list.is_partial { Default::default() } else { (take(&mut self.tokens), take(&mut self.people)) };
        for ended in list.ended {
            match PersonId::from_slice(&ended.person) {
                Ok(person) => old_people.extend(self.people.remove_entry(&person)),
                Err(_) => _ = self.tokens.remove(&ended.token_id),
            }
        }
        for revoked in list.revoked {
            if let Ok(person) = PersonId::from_slice(&revoked.person) {
                let replaced = self.people.insert(person, Revoked::new(revoked.not_before_s, revoked.epoch, clock));
                if replaced.or(old_people.remove(&person)).map_or(0, |old| old.epoch()) < revoked.epoch {
                    changes.people.push((person, revoked.epoch));
                }
            } else if self.tokens.insert(revoked.token_id.clone()) && !old_tokens.contains(&revoked.token_id) {
                changes.tokens.push(revoked.token_id);
            }
        }
        // Sessions that were admitted with the office's epoch must reconnect to get `meta`'s epoch, which may differ.
        changes.renewed.extend(old_people.into_keys().map(|person| (person, u64::MAX)));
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
