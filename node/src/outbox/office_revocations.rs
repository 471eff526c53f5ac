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

#[cfg(test)]
mod tests {
    use hansard_domain::{
        Action, Batch, Command, Content, Envelope, MemRows, Outcome, PersonId, RequestId, Salt, Shard, meta::MetaAction,
    };

    use super::*;

    const FIRST: ShardId = ShardId::from_bytes([1; 16]);

    struct FirstShard {
        shard: Shard,
        rows: MemRows,
        queue: Arc<Queue>,
    }

    impl FirstShard {
        fn with_revoked(tokens: &[&str]) -> Self {
            let rows = MemRows::default();
            let Ok(shard) = Shard::load(FIRST, &rows);
            let mut first = Self { shard, rows, queue: Arc::default() };
            tokens.iter().for_each(|token| first.revoke(token));
            first
        }

        fn revoke(&mut self, token: &str) {
            let action = MetaAction::RevokeToken { token: token.into(), expires_s: 0 };
            let digits: Vec<_> = action.content().iter().map(|byte| format!("{byte:02x}")).collect();
            let defer = Action::Defer { kind: action.kind().number(), rule: 1, holder: None, epoch: 0, standing: 0 };
            self.apply(defer, &Content::text(digits.concat()));
        }

        fn apply(&mut self, action: Action, content: &Content) {
            let command = Command {
                request: RequestId::from_bytes([self.shard.record_size() as u8 + 1; 16]),
                actor: PersonId::SYSTEM,
                stamp_us: 1,
                level: 3,
                rule: 0,
                policy: 0,
                salt: Salt([7; 32]),
                content: Envelope::clear(content.encode()),
                action,
                mentioned: Vec::new(),
                review: None,
            };
            let Ok(applied) = self.shard.apply(&self.rows, &[&Batch { commands: vec![command] }]);
            assert!(matches!(applied.outcomes[0], Outcome::Committed { .. }), "{:?}", applied.outcomes);
            self.rows.commit(&applied.changes);
            let Ok(queue) = self.queue.update(&self.rows, FIRST);
            self.queue = Arc::new(queue);
        }

        /// Returns whether the link's next list is partial, with its revoked tokens and its ended ones.
        fn send(&self, link: &mut PendingOfficeRevocations, accepts_changes: bool) -> Option<(bool, String, String)> {
            link.advance(FIRST, &self.queue, accepts_changes);
            let tokens = |part: Vec<Revocation>| part.into_iter().map(|revoked| revoked.token_id).collect();
            link.take().map(|list| (list.is_partial, tokens(list.revoked), tokens(list.ended)))
        }
    }

    // Promise revoked-within-a-second.
    #[test]
    fn router_receives_the_whole_list_once_and_then_the_changes() {
        let (mut first, mut link) = (FirstShard::with_revoked(&["a", "b", "c"]), PendingOfficeRevocations::default());
        assert_eq!(first.send(&mut link, true), Some((false, "abc".into(), String::new())));
        assert_eq!(first.send(&mut link, true), None);
        first.revoke("d");
        assert!(link.advance(FIRST, &first.queue, true), "the link does not take this change yet");
        first.apply(Action::PassOn { index: 1 }, &Content::default());
        assert_eq!(first.send(&mut link, true), Some((true, "d".into(), "b".into())));
        link.start_over();
        first.revoke("e");
        assert_eq!(first.send(&mut link, true), Some((false, "acde".into(), String::new())));
    }

    // Promise rolling-upgrades.
    #[test]
    fn older_router_always_receives_the_whole_list() {
        let (mut first, mut link) = (FirstShard::with_revoked(&["a", "b"]), PendingOfficeRevocations::default());
        first.send(&mut link, false);
        first.revoke("c");
        assert_eq!(first.send(&mut link, false), Some((false, "abc".into(), String::new())));
    }
}
