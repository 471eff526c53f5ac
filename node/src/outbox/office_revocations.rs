//! The revocations of an isolated office, as they are sent to one of its routers: first in full, then each change. They
//! are read from the newest queue when the link can take them, so a slow link accumulates nothing.

use std::sync::Arc;

use hansard_domain::{
    ShardId,
    meta::{
        PersonEpoch,
        deferred::{Queue, Subject},
    },
};
use hansard_proto::{
    cluster::v1::{Directory, OfficeNews, OfficeRevocations, Revocation},
    convert::bytes,
};

use super::{
    Outbox,
    directory_updates::{revoked_person, revoked_token},
};

impl Outbox {
    /// Queues the status of the router's office, and the revocations in its first shard's queue if they have changed.
    pub(crate) fn office(&self, status: Option<OfficeNews>, shard: ShardId, queue: &Arc<Queue>, accepts_changes: bool) {
        self.change(|state| {
            if state.directory.office_revoked.advance(shard, queue, accepts_changes) || status.is_some() {
                state.directory.add(Directory { office: status, ..Directory::default() });
            }
        });
    }
}

#[derive(Default)]
pub(super) struct PendingOfficeRevocations {
    /// The office's first shard and its queue, if the router lacks that queue.
    unsent: Option<(ShardId, Arc<Queue>)>,
    /// The change time of the last list that was sent, in microseconds UTC.
    sent_us: i64,
    /// The shard whose list the router can update from changes.
    known_shard: Option<ShardId>,
    accepts_changes: bool,
}

impl PendingOfficeRevocations {
    /// Sets the newest queue. Returns whether the router lacks it.
    pub(super) fn advance(&mut self, shard: ShardId, queue: &Arc<Queue>, accepts_changes: bool) -> bool {
        self.accepts_changes = accepts_changes;
        self.unsent = (queue.changed_us() != self.sent_us).then(|| (shard, queue.clone()));
        self.unsent.is_some()
    }

    /// Makes the next list a whole one.
    pub(super) fn start_over(&mut self) {
        self.known_shard = None;
    }

    pub(super) fn take(&mut self) -> Option<OfficeRevocations> {
        let (shard, queue) = self.unsent.take()?;
        let mut list = OfficeRevocations { shard: bytes(shard), changed_us: queue.changed_us(), ..Default::default() };
        if self.known_shard == Some(shard)
            && let Some(changes) = queue.changes_after(self.sent_us)
        {
            list.is_partial = true;
            for (subject, epoch) in changes {
                let part = if epoch.is_some() { &mut list.revoked } else { &mut list.ended };
                part.push(revocation(subject, epoch.unwrap_or_default()));
            }
        } else {
            list.revoked = queue.revocations().map(|(subject, epoch)| revocation(subject, epoch)).collect();
        }
        (self.sent_us, self.known_shard) = (list.changed_us, self.accepts_changes.then_some(shard));
        Some(list)
    }
}

fn revocation(subject: &Subject, epoch: PersonEpoch) -> Revocation {
    match subject {
        Subject::Token(token) => revoked_token(token, 0),
        Subject::Person(person) => revoked_person(*person, epoch),
    }
}
