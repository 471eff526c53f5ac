//! Directory updates that are queued for a router. Revocations accumulate over the years, so they are sent in parts.
//! The revision and the freshness flag are sent with the last part.

use std::{
    collections::VecDeque,
    ops::Bound::{Excluded, Unbounded},
    sync::Arc,
};

use hansard_domain::{PersonId, meta::MetaView};
use hansard_proto::cluster::v1::{Directory, Revocation};
use prost::Message;

use super::directory_updates;

/// The maximum bytes of revocations in one message. The rest of a response is small, so the total stays below gRPC's
/// limit of 4 MiB.
pub(super) const PART_BYTES: usize = 256 << 10;

/// The protobuf overhead of each revocation in a message: the field number and the length.
const FIELD_BYTES: usize = 3;

/// The updates that are queued for one link, merged as far as possible.
#[derive(Default)]
pub(super) struct PendingDirectory {
    /// Revocations from before the link opened that have not been sent yet.
    backlog: Option<RevocationCursor>,
    /// Revocations made since the link opened.
    revoked: VecDeque<Revocation>,
    /// All other changes, merged into one update.
    update: Option<Directory>,
}

impl PendingDirectory {
    /// Queues all existing revocations for a new link.
    pub(super) fn begin(&mut self, view: Arc<MetaView>) {
        self.backlog = Some(RevocationCursor { view, token: None, person: None });
    }

    pub(super) fn add(&mut self, mut update: Directory) {
        self.revoked.extend(std::mem::take(&mut update.revoked));
        let Some(waiting) = &mut self.update else {
            self.update = Some(update);
            return;
        };
        waiting.revision = waiting.revision.max(update.revision);
        waiting.fresh |= update.fresh;
        waiting.for_load_tests |= update.for_load_tests;
        waiting.feature_level = waiting.feature_level.max(update.feature_level);
        if update.placement.is_some() {
            waiting.placement = update.placement;
        }
        if !update.leaders.is_empty() {
            waiting.leaders = update.leaders;
        }
        if update.notice.is_some() {
            waiting.notice = update.notice;
        }
        waiting.office = update.office.or(waiting.office.take());
        waiting.office_revoked = update.office_revoked.or(waiting.office_revoked.take());
        if !update.routers.is_empty() {
            waiting.routers = update.routers;
            waiting.ws_routers = update.ws_routers;
            waiting.linked_routers = update.linked_routers;
        }
    }

    /// Returns the next message, or `None` if no update is pending.
    pub(super) fn take(&mut self) -> Option<Directory> {
        let update = self.update.as_mut()?;
        let (mut revoked, mut bytes) = (Vec::new(), 0);
        while bytes < PART_BYTES
            && let Some(next) =
                self.backlog.as_mut().and_then(RevocationCursor::next).or_else(|| self.revoked.pop_front())
        {
            bytes += next.encoded_len() + FIELD_BYTES;
            revoked.push(next);
        }
        if bytes < PART_BYTES {
            self.backlog = None;
            return self.update.take().map(|update| Directory { revoked, ..update });
        }
        // Leader changes are sent with the first part, because calls are waiting for them.
        Some(Directory { revoked, leaders: std::mem::take(&mut update.leaders), ..Directory::default() })
    }
}

/// A cursor over a view's revocations, which yields the tokens first and then the users.
struct RevocationCursor {
    view: Arc<MetaView>,
    token: Option<String>,
    person: Option<PersonId>,
}

impl RevocationCursor {
    fn next(&mut self) -> Option<Revocation> {
        let tokens = match &self.token {
            Some(last_sent) => self.view.tokens.range::<String, _>((Excluded(last_sent), Unbounded)).next(),
            None => self.view.tokens.first_key_value(),
        };
        if let Some((token, expires_s)) = tokens {
            self.token = Some(token.clone());
            return Some(directory_updates::revoked_token(token, *expires_s));
        }
        let (person, epoch) = match &self.person {
            Some(last_sent) => self.view.people.range((Excluded(last_sent), Unbounded)).next()?,
            None => self.view.people.first_key_value()?,
        };
        self.person = Some(*person);
        Some(directory_updates::revoked_person(*person, *epoch))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use hansard_domain::{
        ClusterId, RoomId, ShardId,
        limits::{
            MAX_MOVED_ROOMS, MAX_NODE_TEXT_BYTES, MAX_NODES, MAX_OBSERVERS, MAX_OFFICE_BYTES, MAX_REVOKED_TOKENS,
            MAX_SHARDS, MAX_TOKEN_ID_BYTES, MAX_VOTERS, SLOTS,
        },
        meta::{Form, Home, MovedRoom, Node, NodeInfo, NodeState, PersonEpoch, ShardPlace},
    };

    use super::*;
    use crate::rpc::server::MAX_LINK_MESSAGE_BYTES;

    #[test]
    fn pending_directory_updates_are_merged() {
        let mut pending = PendingDirectory::default();
        let revoked = |token: &str| vec![directory_updates::revoked_token(token, 9)];
        pending.add(Directory { revision: 3, revoked: revoked("a"), ..Directory::default() });
        pending.add(Directory { revision: 2, fresh: true, revoked: revoked("b"), ..Directory::default() });
        let update = pending.take().unwrap();
        assert_eq!((update.revision, update.fresh, update.revoked.len()), (3, true, 2));
        assert_eq!(pending.take(), None);
    }

    // Promise revoked-within-a-second: A restarted router receives all revocations, however many there are, before it
    // admits any client.
    #[test]
    fn new_router_gets_all_revocations_in_parts_before_fresh_flag() {
        const PEOPLE: usize = 200_000;
        let id = |n: usize| (n as u128).to_be_bytes();
        let view = MetaView {
            revision: 7,
            tokens: (0..MAX_REVOKED_TOKENS).map(|n| (format!("{n:0>MAX_TOKEN_ID_BYTES$}"), 99)).collect(),
            people: (0..PEOPLE)
                .map(|n| (PersonId::from_bytes(id(n)), PersonEpoch { epoch: 1, not_before_s: 5 }))
                .collect(),
            ..MetaView::default()
        };
        let mut pending = PendingDirectory::default();
        pending.begin(Arc::new(view));
        pending.add(Directory { revision: 7, ..Directory::default() });
        pending.add(Directory {
            revision: 8,
            fresh: true,
            revoked: vec![directory_updates::revoked_token("now", 9)],
            ..Directory::default()
        });
        let (mut tokens, mut people, mut last) = (BTreeSet::new(), BTreeSet::new(), Directory::default());
        while let Some(part) = pending.take() {
            assert!(last.revision == 0 && !last.fresh, "a partial update has no revision and is not fresh");
            assert!(part.encoded_len() < PART_BYTES + 1_024);
            for revoked in &part.revoked {
                let new = match revoked.token_id.is_empty() {
                    true => people.insert(revoked.person.clone()),
                    false => tokens.insert(revoked.token_id.clone()),
                };
                assert!(new, "sent once");
            }
            last = part;
        }
        assert_eq!((last.revision, last.fresh), (8, true));
        assert_eq!((tokens.len(), people.len()), (MAX_REVOKED_TOKENS + 1, PEOPLE));
    }

    // Promise revoked-within-a-second.
    #[test]
    fn the_largest_placement_fits_a_message() {
        let text = "x".repeat(MAX_NODE_TEXT_BYTES);
        let node = |n: usize| {
            let info =
                NodeInfo { id: u64::MAX - n as u64, name: text.clone(), site: text.clone(), address: text.clone() };
            (info.id, Node { info, state: NodeState::Active, key: None })
        };
        let shard = ShardPlace::new(ShardId::from_bytes([1; 16]), &[u64::MAX; MAX_VOTERS]);
        let home = Some(Home { site: "x".repeat(MAX_OFFICE_BYTES), form: Form::Inside });
        let shard = ShardPlace { epoch: u64::MAX, home, observers: vec![u64::MAX; MAX_OBSERVERS], ..shard };
        let moved =
            |n: usize| (RoomId::from_bytes((n as u128).to_be_bytes()), MovedRoom { shard: u16::MAX, epoch: u64::MAX });
        let view = MetaView {
            cluster: Some(ClusterId::from_bytes([1; 16])),
            nodes: (0..MAX_NODES).map(node).collect(),
            shards: vec![shard; MAX_SHARDS],
            slots: vec![u16::MAX; SLOTS],
            moved: (0..MAX_MOVED_ROOMS).map(moved).collect(),
            ..MetaView::default()
        };
        assert!(directory_updates::all(&view).encoded_len() < MAX_LINK_MESSAGE_BYTES);
    }
}
