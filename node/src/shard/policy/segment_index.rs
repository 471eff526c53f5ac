//! Groups users by their segments. Even a large room has few distinct sets of segments, so the policy is evaluated once
//! per group instead of once per user.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use hansard_domain::meta::compliance::policy::Segments;
use hansard_domain::{PersonId, RoomId};

/// A set of users, grouped by their segments.
#[derive(Default)]
pub(in crate::shard) struct SegmentIndex {
    /// The revision of `Rules` that the groups reflect.
    pub(super) revision: u64,
    /// The key of each user's group, or `None` before the first lookup.
    pub(super) users: HashMap<PersonId, Option<Segments>>,
    /// The groups by their segments. No group is empty.
    pub(super) groups: BTreeMap<Segments, SegmentGroup>,
    /// The users whom the next query looks up.
    pub(super) pending: BTreeSet<PersonId>,
    /// The users who have left a segment: what they had, and until when.
    pub(super) moved: BTreeMap<PersonId, Vec<(Segments, i64)>>,
}

/// Users with the same segments. Each is in exactly one of the two sets.
#[derive(Default)]
pub(super) struct SegmentGroup {
    /// The users who are known to be approved for the entire room.
    pub(super) approved: BTreeSet<PersonId>,
    pub(super) others: BTreeSet<PersonId>,
    /// The room that `approved` refers to, and the earliest expiry of those approvals.
    pub(super) validity: Option<(RoomId, i64)>,
}

impl SegmentIndex {
    pub(super) fn size(&self) -> usize {
        self.users.len()
    }

    pub(super) fn insert(&mut self, user: PersonId) {
        self.users.entry(user).or_default();
        self.pending.insert(user);
    }

    pub(super) fn remove(&mut self, user: PersonId) {
        self.pending.remove(&user);
        self.moved.remove(&user);
        let Some(segments) = self.users.remove(&user).flatten() else { return };
        let Some(group) = self.groups.get_mut(&segments) else { return };
        group.approved.remove(&user);
        group.others.remove(&user);
        if group.approved.is_empty() && group.others.is_empty() {
            self.groups.remove(&segments);
        }
    }
}
