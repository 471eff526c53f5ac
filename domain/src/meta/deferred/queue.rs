//! An indexed copy of a shard's deferred commands. No lookup or update visits the whole queue, and copies share their
//! memory.

use std::ops::Bound::{Included, Unbounded};

use rpds::{RedBlackTreeMapSync, RedBlackTreeSetSync};

use super::logout::Logout;
use super::revocations::Subject;
use super::rows::{self, Deferred, DeferredHead};
use crate::audit_log::head::Head;
use crate::audit_log::record_block::Recorded;
use crate::base::ids::{CredentialId, PersonId, RequestId, ShardId, TokenHash};
use crate::base::kind::Kind;
use crate::lookup::leaf::leaf;
use crate::lookup::record::locations;
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::identity::revocation::revoked_token;
use crate::meta::model::attributes::Attribute;
use crate::meta::view::PersonEpoch;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The number of changed revocations that a queue remembers. A reader that is further behind needs the whole list.
pub(super) const JOURNAL_CHANGES: usize = 4_096;

/// A property by which commands are found.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Request(PersonId, RequestId),
    Holder(PersonId),
    Session(CredentialId),
    /// The identity provider's id of a session.
    ProviderSession(String),
    Revokes(Subject),
    /// A token whose scheduled messages must not be sent.
    CancelsSchedules(TokenHash),
}

/// The deferred commands of one shard, as of its last [`Queue::update`].
#[derive(Clone, Default)]
pub struct Queue {
    shard: Option<ShardId>,
    head: DeferredHead,
    /// The size of the audit log, and the time of its last entry in microseconds UTC.
    log_end: (u64, i64),
    /// The commands, by their index in the audit log.
    commands: RedBlackTreeMapSync<u64, Deferred>,
    keys: RedBlackTreeSetSync<(Key, u64)>,
    sign_outs: u64,
    /// The revocations in effect. A token has the default epoch.
    revoked: RedBlackTreeMapSync<Subject, PersonEpoch>,
    /// The revocations that changed recently, by the `changed_us` of the update that found the change.
    journal: RedBlackTreeSetSync<(i64, Subject)>,
    /// The journal has every change after this time, in microseconds UTC.
    complete_after_us: i64,
}

impl Queue {
    /// Whether the queue has the same commands as the rows of `shard`.
    pub fn is_current<R: Rows>(&self, rows: &R, shard: ShardId) -> Result<bool, R::Error> {
        Ok(self.shard == Some(shard) && self.head == rows::head(rows)?)
    }

    /// Returns the queue in the rows of `shard`, and reads only what differs from this one if it can. The rows must not
    /// change during the call.
    pub fn update<R: Rows>(&self, rows: &R, shard: ShardId) -> Result<Self, R::Error> {
        let log = rows.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
        let (head, log_end) = (rows::head(rows)?, log.map_or((0, 0), |log| (log.size, log.last_us)));
        if self.is_continued_by(rows, shard)? {
            let mut next = Self { head, log_end, ..self.clone() };
            let (from, entries) = (self.log_end.0, log_end.0 - self.log_end.0);
            rows::starting_at(rows, from)?.into_iter().for_each(|command| next.push(command));
            // Only the audit log names the forwarded commands. After a long pause, the queue is the shorter read.
            if next.len() != head.count && entries <= next.len() {
                for entry in locations(rows, from, entries as usize)? {
                    if let Recorded::Inline { header, .. } = entry
                        && let (Kind::PassedOn, Some(index)) = (header.kind, header.target)
                    {
                        next.remove(index);
                    }
                }
            }
            if next.len() == head.count {
                return Ok(next);
            }
        }
        let mut next =
            Self { shard: Some(shard), head, log_end, complete_after_us: head.changed_us, ..Self::default() };
        rows::all(rows)?.into_iter().for_each(|command| next.push(command));
        Ok(next)
    }

    /// Whether the audit log continues the one that this queue was read from. A failover can replace its end.
    fn is_continued_by<R: Rows>(&self, rows: &R, shard: ShardId) -> Result<bool, R::Error> {
        let (size, last_us) = self.log_end;
        Ok(self.shard == Some(shard)
            && size > 0
            && leaf(rows, shard, size - 1)?.is_some_and(|last| last.header.time_us == last_us))
    }

    /// Adds a command that is newer than all others.
    pub(super) fn push(&mut self, command: Deferred) {
        for key in keys_of(&command) {
            self.keys.insert_mut((key, command.index));
        }
        self.sign_outs += u64::from(is_sign_out(command.actor, command.holder, &command.action));
        if let Some(subject) = command.subject() {
            let epoch = command.epoch_after(self.revoked.get(&subject).copied().unwrap_or_default());
            self.set_revoked(subject, Some(epoch));
        }
        self.commands.insert_mut(command.index, command);
    }

    pub(super) fn remove(&mut self, index: u64) {
        let Some(command) = self.commands.get(&index).cloned() else { return };
        self.commands.remove_mut(&index);
        for key in keys_of(&command) {
            self.keys.remove_mut(&(key, index));
        }
        self.sign_outs -= u64::from(is_sign_out(command.actor, command.holder, &command.action));
        if let Some(subject) = command.subject() {
            // A user's epoch depends on all their revocations, but one revocation of a token is like any other.
            let relevant = if matches!(subject, Subject::Token(_)) { 1 } else { usize::MAX };
            let others = self.find(Key::Revokes(subject.clone())).take(relevant);
            let epoch = others.fold(None, |epoch, other| Some(other.epoch_after(epoch.unwrap_or_default())));
            self.set_revoked(subject, epoch);
        }
    }

    fn set_revoked(&mut self, subject: Subject, epoch: Option<PersonEpoch>) {
        if self.head.changed_us > self.complete_after_us {
            self.journal.insert_mut((self.head.changed_us, subject.clone()));
        }
        if self.journal.size() > JOURNAL_CHANGES
            && let Some(oldest) = self.journal.first().cloned()
        {
            self.journal.remove_mut(&oldest);
            self.complete_after_us = oldest.0;
        }
        match epoch {
            Some(epoch) => self.revoked.insert_mut(subject, epoch),
            None => _ = self.revoked.remove_mut(&subject),
        }
    }

    /// Returns the commands with this key, the oldest first.
    fn find(&self, key: Key) -> impl Iterator<Item = &Deferred> {
        self.keys.range((key.clone(), 0)..=(key, u64::MAX)).map(|(_, index)| &self.commands[index])
    }

    /// The time of the last change in microseconds UTC, or 0 if no command was ever deferred.
    pub fn changed_us(&self) -> i64 {
        self.head.changed_us
    }

    pub fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    pub(super) fn len(&self) -> u64 {
        self.commands.size() as u64
    }

    /// The number of commands for which [`is_sign_out`] holds.
    pub(super) fn sign_outs(&self) -> u64 {
        self.sign_outs
    }

    pub(super) fn by_request(&self, actor: PersonId, request: RequestId) -> Option<&Deferred> {
        self.find(Key::Request(actor, request)).next()
    }

    /// Returns the commands that affect a user's tokens or sessions, the oldest first.
    pub fn of_holder(&self, holder: PersonId) -> impl Iterator<Item = &Deferred> {
        self.find(Key::Holder(holder))
    }

    /// Returns the commands that start the session with this id, the oldest first.
    pub fn sign_ins(&self, session: CredentialId) -> impl Iterator<Item = &Deferred> {
        self.find(Key::Session(session))
    }

    /// Returns the commands that start a session which the identity provider knows by this id, the oldest first.
    pub fn provider_sign_ins(&self, session: &str) -> impl Iterator<Item = &Deferred> {
        self.find(Key::ProviderSession(session.to_owned()))
    }

    /// Returns the epoch below which the office has revoked a user's sessions.
    pub fn epoch_of(&self, person: PersonId) -> u64 {
        self.revoked.get(&Subject::Person(person)).map_or(0, |revoked| revoked.epoch)
    }

    pub fn is_revoked(&self, id: CredentialId) -> bool {
        self.revoked.contains_key(&Subject::Token(id.to_string()))
    }

    /// Whether a token was revoked in a way that also cancels its scheduled messages.
    pub fn cancels_schedules_of(&self, token: TokenHash) -> bool {
        self.find(Key::CancelsSchedules(token)).next().is_some()
    }

    /// Returns all revocations in effect.
    pub fn revocations(&self) -> impl Iterator<Item = (&Subject, PersonEpoch)> {
        self.revoked.iter().map(|(subject, epoch)| (subject, *epoch))
    }

    /// Returns the revocations that changed after an earlier [`Queue::changed_us`], each with its current epoch, or
    /// with `None` if it has ended. Returns `None` if the changes are not known, or if the whole list is no longer.
    pub fn changes_after(&self, changed_us: i64) -> Option<Vec<(&Subject, Option<PersonEpoch>)>> {
        if !(self.complete_after_us..self.head.changed_us).contains(&changed_us) {
            return None;
        }
        let first = (changed_us + 1, Subject::Token(String::new()));
        let changed = self.journal.range((Included(first), Unbounded));
        let changes: Vec<_> = changed.map(|(_, subject)| (subject, self.revoked.get(subject).copied())).collect();
        (changes.len() < self.revoked.size()).then_some(changes)
    }
}

/// Whether a user ends one of their own credentials, or has signed out at the identity provider.
pub(super) fn is_sign_out(actor: PersonId, holder: Option<PersonId>, action: &MetaAction) -> bool {
    let is_own = holder == Some(actor) && matches!(action, MetaAction::Account(AccountAction::EndCredential(_)));
    is_own || Logout::recorded_by(action).is_some()
}

fn keys_of(command: &Deferred) -> Vec<Key> {
    let mut keys = vec![Key::Request(command.actor, command.request)];
    keys.extend(command.holder.map(Key::Holder));
    keys.extend(command.subject().map(Key::Revokes));
    keys.extend(revoked_token(command.request, &command.action).map(Key::CancelsSchedules));
    if let Some((id, session)) = command.session() {
        let name = session.attributes.text(Attribute::ExternalId);
        keys.push(Key::Session(id));
        keys.extend((!name.is_empty()).then(|| Key::ProviderSession(name.to_owned())));
    }
    keys
}
