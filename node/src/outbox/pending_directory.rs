//! Directory updates that are queued for a router.
//!
//! Revocations are not queued. They are read from the newest view when the link can take them, starting after the
//! revision that the router has, and sent in parts. The revision and the freshness flag are sent with the last part.

use std::sync::Arc;

use hansard_domain::{
    bug::{self, Bug},
    meta::MetaView,
};
use hansard_proto::cluster::v1::{Directory, Revocation};
use prost::Message;

use super::{directory_updates, office_revocations::PendingOfficeRevocations};

/// The maximum bytes of revocations in one message. The rest of a response is small, so the total stays below gRPC's
/// limit of 4 MiB.
pub(super) const PART_BYTES: usize = 256 << 10;

/// The protobuf overhead of each revocation in a message: the field number and the length.
const FIELD_BYTES: usize = 3;

/// The updates that are queued for one link, merged as far as possible.
#[derive(Default)]
pub(super) struct PendingDirectory {
    /// The newest state of `meta`. No queued update has a later revision.
    view: Arc<MetaView>,
    /// Once `unsent` is drained, the router has all revocations up to this revision. `None` until it has reported one.
    revision: Option<u64>,
    unsent: Option<Box<dyn Iterator<Item = Revocation> + Send>>,
    pub(super) office_revoked: PendingOfficeRevocations,
    /// All other changes, merged into one update.
    update: Option<Directory>,
}

impl PendingDirectory {
    /// Starts sending revocations to a router that has all of those up to `revision`. Only the first call counts.
    pub(super) fn start_after(&mut self, revision: u64) {
        let revision = if revision > 0 && bug::is(Bug::DifferenceSkippedOnRelink) { u64::MAX } else { revision };
        // A router that is ahead of this node may know a history that was rolled back, so it gets every later change.
        self.revision.get_or_insert(revision.min(self.view.revision));
    }

    /// Sets the state from which revocations are read. An update with its revision must follow.
    pub(super) fn advance(&mut self, view: &Arc<MetaView>) {
        if view.revision > self.view.revision {
            self.view = view.clone();
        }
    }

    pub(super) fn add(&mut self, update: Directory) {
        if update.placement.is_some() {
            // A router discards its office's revocations if their shard has lost its home office.
            self.office_revoked.start_over();
        }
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
        if !update.routers.is_empty() {
            waiting.routers = update.routers;
            waiting.ws_routers = update.ws_routers;
            waiting.linked_routers = update.linked_routers;
        }
    }

    /// Returns the next message, or `None` if there is nothing to send yet.
    pub(super) fn take(&mut self) -> Option<Directory> {
        self.update.as_ref()?;
        let (mut revoked, mut bytes) = (Vec::new(), 0);
        while bytes < PART_BYTES
            && let Some(next) = self.next_revocation()
        {
            bytes += next.encoded_len() + FIELD_BYTES;
            revoked.push(next);
        }
        if bytes < PART_BYTES && self.revision.is_some() {
            let office_revoked = self.office_revoked.take();
            return self.update.take().map(|update| Directory { revoked, office_revoked, ..update });
        }
        // Leader changes do not wait for the revocations, because calls are waiting for them.
        let leaders = std::mem::take(&mut self.update.as_mut()?.leaders);
        (!revoked.is_empty() || !leaders.is_empty()).then(|| Directory { revoked, leaders, ..Directory::default() })
    }

    fn next_revocation(&mut self) -> Option<Revocation> {
        loop {
            if let Some(next) = self.unsent.as_mut().and_then(|unsent| unsent.next()) {
                return Some(next);
            }
            self.unsent = None;
            let behind = self.revision.filter(|revision| *revision < self.view.revision)?;
            self.unsent = Some(directory_updates::revoked_after(&self.view, behind));
            self.revision = Some(self.view.revision);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use hansard_domain::{
        ClusterId, PersonId, ShardId,
        limits::{
            MAX_NODE_TEXT_BYTES, MAX_NODES, MAX_OBSERVERS, MAX_OFFICE_BYTES, MAX_REVOKED_TOKENS, MAX_SHARDS,
            MAX_TOKEN_ID_BYTES, MAX_VOTERS, SLOTS,
        },
        meta::{Form, Home, Node, NodeInfo, NodeState, PersonEpoch, ShardPlace},
    };
    use hansard_proto::cluster::v1::Leader;

    use super::*;
    use crate::rpc::server::MAX_LINK_MESSAGE_BYTES;

    /// Returns a view in which each revision has revoked one token, named after it.
    fn view_at(revision: u64) -> Arc<MetaView> {
        let mut view = MetaView { revision, ..MetaView::default() };
        (1..=revision).for_each(|revision| view.tokens.insert(&revision.to_string(), 9, revision));
        Arc::new(view)
    }

    fn confirm(pending: &mut PendingDirectory, view: &Arc<MetaView>) {
        pending.advance(view);
        pending.add(Directory { revision: view.revision, fresh: true, ..Directory::default() });
    }

    /// Returns the revision and the tokens of the next message, which must be fresh.
    fn take_fresh(pending: &mut PendingDirectory) -> (u64, String) {
        let update = pending.take().unwrap();
        assert!(update.fresh);
        (update.revision, update.revoked.iter().map(|revoked| revoked.token_id.as_str()).collect())
    }

    #[test]
    fn pending_directory_updates_are_merged() {
        let mut pending = PendingDirectory::default();
        pending.start_after(0);
        pending.advance(&view_at(3));
        pending.add(Directory { revision: 3, ..Directory::default() });
        confirm(&mut pending, &view_at(2));
        assert_eq!(take_fresh(&mut pending), (3, "123".into()));
        assert_eq!(pending.take(), None);
        confirm(&mut pending, &view_at(4));
        assert_eq!(take_fresh(&mut pending), (4, "4".into()));
    }

    // Promise revoked-within-a-second.
    #[test]
    fn relinked_router_gets_only_leaders_until_it_asks_and_then_the_difference() {
        let (mut pending, leaders) = (PendingDirectory::default(), vec![Leader::default()]);
        confirm(&mut pending, &view_at(5));
        pending.add(Directory { leaders: leaders.clone(), ..Directory::default() });
        assert_eq!([pending.take(), pending.take()], [Some(Directory { leaders, ..Directory::default() }), None]);
        pending.start_after(3);
        assert_eq!(take_fresh(&mut pending), (5, "45".into()));
    }

    // Promise revoked-within-a-second.
    #[test]
    fn router_that_is_ahead_of_the_node_still_gets_later_revocations() {
        let mut pending = PendingDirectory::default();
        confirm(&mut pending, &view_at(2));
        pending.start_after(9);
        confirm(&mut pending, &view_at(3));
        assert_eq!(take_fresh(&mut pending), (3, "3".into()));
    }

    // Promise revoked-within-a-second.
    #[test]
    fn revocations_from_a_snapshot_reach_a_linked_router() {
        let mut pending = PendingDirectory::default();
        pending.start_after(0);
        confirm(&mut pending, &view_at(1));
        assert_eq!(take_fresh(&mut pending), (1, "1".into()));
        let mut installed = MetaView { revision: 3, ..MetaView::default() };
        ["1", "2", "3"].into_iter().for_each(|token| installed.tokens.load(token, 9, 3));
        confirm(&mut pending, &Arc::new(installed));
        assert_eq!(take_fresh(&mut pending), (3, "123".into()));
    }

    // Promise revoked-within-a-second: A restarted router receives all revocations, however many there are, before it
    // admits any client.
    #[test]
    fn new_router_gets_all_revocations_in_parts_before_fresh_flag() {
        const PEOPLE: usize = 200_000;
        let id = |n: usize| (n as u128).to_be_bytes();
        let mut view = MetaView { revision: 7, ..MetaView::default() };
        (0..MAX_REVOKED_TOKENS).for_each(|n| view.tokens.load(&format!("{n:0>MAX_TOKEN_ID_BYTES$}"), 99, 7));
        let epoch = PersonEpoch { epoch: 1, not_before_s: 5 };
        (0..PEOPLE).for_each(|n| view.people.load(PersonId::from_bytes(id(n)), epoch, 7));
        let mut later = MetaView { revision: 8, ..view.clone() };
        later.tokens.insert("now", 9, 8);
        let (mut pending, later) = (PendingDirectory::default(), Arc::new(later));
        pending.start_after(0);
        confirm(&mut pending, &Arc::new(view));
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
            if part.revision == 0 {
                confirm(&mut pending, &later);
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
        let view = MetaView {
            cluster: Some(ClusterId::from_bytes([1; 16])),
            nodes: (0..MAX_NODES).map(node).collect(),
            shards: vec![shard; MAX_SHARDS],
            slots: vec![u16::MAX; SLOTS],
            ..MetaView::default()
        };
        assert!(directory_updates::all(&view).encoded_len() < MAX_LINK_MESSAGE_BYTES);
    }
}
