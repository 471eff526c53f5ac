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
pub struct OfficeAlone {
    /// The office's first shard, whose leader stands in for `meta`.
    pub shard: ShardId,
    /// When the isolation began, in microseconds UTC.
    pub since_us: i64,
    /// The remaining time of the lease.
    pub left: Duration,
    /// The time until which users may sign in, in microseconds UTC.
    pub sign_in_until_us: i64,
}

/// The office's part of the directory.
#[derive(Debug, Default)]
pub(super) struct OfficeState {
    /// The latest report that the office is isolated, and when it arrived. It is kept until this router reaches `meta`
    /// again, which may be slightly after the nodes do.
    alone: Option<(OfficeAlone, Moment)>,
    /// The office's first shard, which may hold commands deferred for `meta`, and when its leader last sent an update.
    spoke: Option<(ShardId, Moment)>,
    /// The shard that sent the revocation list, and when the list last changed.
    listed: Option<(ShardId, i64)>,
    tokens: HashSet<String>,
    people: HashMap<PersonId, Revoked>,
}

impl OfficeState {
    pub(super) fn hear(&mut self, news: &edge::OfficeNews, clock: &dyn Clock) {
        let Ok(shard) = ShardId::from_slice(&news.shard) else { return };
        let (now, left) = (Moment::now(clock), Duration::from_millis(news.left_ms));
        self.spoke = Some((shard, now));
        if !left.is_zero() {
            let &edge::OfficeNews { since_us, sign_in_until_us, .. } = news;
            self.alone = Some((OfficeAlone { shard, since_us, left, sign_in_until_us }, now));
        }
    }

    /// Ends the isolation, because `meta` has confirmed the directory.
    pub(super) fn hear_meta(&mut self) {
        self.alone = None;
    }

    /// Replaces the office's revocation list, unless the current list is at least as new.
    pub(super) fn replace(&mut self, list: edge::OfficeRevocations, clock: &dyn Clock, changes: &mut Changes) {
        let Ok(shard) = ShardId::from_slice(&list.shard) else { return };
        if self.listed.is_some_and(|(of, changed_us)| of == shard && changed_us >= list.changed_us) {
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
        let passed_on = self.people.keys().filter(|person| !people.contains_key(*person));
        changes.renewed.extend(passed_on.map(|person| (*person, u64::MAX)));
        (self.listed, self.tokens, self.people) = (Some((shard, list.changed_us)), tokens, people);
    }

    /// Discards the state if its shard no longer has a home office. Such a shard's leader does not announce when it has
    /// forwarded its revocations to `meta`.
    pub(super) fn keep_if(&mut self, has_home: impl Fn(ShardId) -> bool) {
        if self.listed.is_some_and(|(shard, _)| !has_home(shard)) {
            *self = Self::default();
        }
    }

    /// Returns the isolation status, if the lease is still running and the last report is fresh enough to admit
    /// clients.
    pub(super) fn alone(&self, clock: &dyn Clock) -> Option<OfficeAlone> {
        let (alone, told) = self.alone?;
        let age = told.elapsed(clock);
        (age < DIRECTORY_STALE.min(alone.left)).then(|| OfficeAlone { left: alone.left - age, ..alone })
    }

    /// Returns whether the office's last isolation report lets sessions stay open, or `None` if there is no report.
    pub(super) fn keeps_sessions(&self, clock: &dyn Clock) -> Option<bool> {
        self.alone.map(|(alone, told)| told.uptime_elapsed(clock) < DIRECTORY_DEAD && told.elapsed(clock) < alone.left)
    }

    /// Returns whether the lease has expired, with no update from the office since.
    pub(super) fn is_over(&self, clock: &dyn Clock) -> bool {
        self.alone.is_some_and(|(alone, told)| alone.left < DIRECTORY_STALE && told.elapsed(clock) >= alone.left)
    }

    /// Returns the shard that may hold sessions which `meta` does not know yet.
    pub(super) fn deferring(&self, clock: &dyn Clock) -> Option<ShardId> {
        self.spoke.filter(|(_, told)| told.elapsed(clock) < DIRECTORY_STALE).map(|(shard, _)| shard)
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
