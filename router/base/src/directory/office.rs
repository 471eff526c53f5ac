//! What a router knows of its office while that is cut off from `meta`: until when it goes on, and what it has revoked
//! by itself. All of it is the word of the quorum of the office's first shard.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_runtime::{Clock, Moment};

use super::revoked::Revoked;
use super::state::Changes;
use crate::limits::{DIRECTORY_DEAD, DIRECTORY_STALE};

/// An office that goes on alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OfficeAlone {
    /// Its first shard, whose leader answers in `meta`'s place.
    pub shard: ShardId,
    /// Since when, microseconds UTC.
    pub since_us: i64,
    /// What is left of its lease.
    pub left: Duration,
    /// Until when people may sign in, microseconds UTC.
    pub sign_in_until_us: i64,
}

/// The office's part of the directory.
#[derive(Debug, Default)]
pub(super) struct OfficeState {
    /// The newest word that the office is alone, and when it came. It is kept until this router hears of `meta`,
    /// which may be a moment after the nodes do.
    alone: Option<(OfficeAlone, Moment)>,
    /// The first shard, and when its leader last spoke: commands may wait there.
    spoke: Option<(ShardId, Moment)>,
    /// The shard that has told the revocations, and when they last changed.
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

    /// `meta` has confirmed the directory.
    pub(super) fn hear_meta(&mut self) {
        self.alone = None;
    }

    /// Takes the list in the place of the one before, unless that is as new.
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
        // Sessions that were admitted with the office's epoch begin anew with meta's, which may count otherwise.
        let passed_on = self.people.keys().filter(|person| !people.contains_key(*person));
        changes.renewed.extend(passed_on.map(|person| (*person, u64::MAX)));
        (self.listed, self.tokens, self.people) = (Some((shard, list.changed_us)), tokens, people);
    }

    /// Forgets the list of a shard that is no office's any more: its leader tells nobody when the list is passed on.
    pub(super) fn keep_if(&mut self, has_home: impl Fn(ShardId) -> bool) {
        if self.listed.is_some_and(|(shard, _)| !has_home(shard)) {
            *self = Self::default();
        }
    }

    /// How the office stands, if its word is fresh enough to admit people by, and its lease runs.
    pub(super) fn alone(&self, clock: &dyn Clock) -> Option<OfficeAlone> {
        let (alone, told) = self.alone?;
        let age = told.elapsed(clock);
        (age < DIRECTORY_STALE.min(alone.left)).then(|| OfficeAlone { left: alone.left - age, ..alone })
    }

    /// Whether sessions may stay open by the office's word; `None` if there is none.
    pub(super) fn keeps_sessions(&self, clock: &dyn Clock) -> Option<bool> {
        self.alone.map(|(alone, told)| told.uptime_elapsed(clock) < DIRECTORY_DEAD && told.elapsed(clock) < alone.left)
    }

    /// Whether the lease has ended, and nothing was heard of the office since.
    pub(super) fn is_over(&self, clock: &dyn Clock) -> bool {
        self.alone.is_some_and(|(alone, told)| alone.left < DIRECTORY_STALE && told.elapsed(clock) >= alone.left)
    }

    /// The shard that may have sessions which `meta` has not.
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
