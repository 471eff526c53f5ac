//! Selects the entries of one user's export: their actions, actions that affected them, and what they received in
//! direct messages and group DMs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hansard_domain::{Header, Kind, PersonId, RoomId, Visibility};

/// The user whom an export is about.
#[derive(Default)]
pub(super) struct Subject {
    /// All ids that the audit log has for the user.
    ids: BTreeSet<PersonId>,
    direct: BTreeSet<RoomId>,
    groups: BTreeMap<RoomId, Group>,
}

/// The user's membership of a group DM.
#[derive(Default)]
struct Group {
    /// The seq at which the current membership began.
    since: Option<u64>,
    earlier: Vec<Range<u64>>,
    /// An invitation does not bring back a user who has left.
    has_left: bool,
    /// The seq at which the group DM became a room.
    converted: Option<u64>,
}

impl Subject {
    pub(super) fn new(ids: BTreeSet<PersonId>) -> Self {
        Self { ids, ..Self::default() }
    }

    /// Whether the entry belongs in the export. Call it for all entries of a room, in order.
    pub(super) fn selects(&mut self, header: &Header) -> bool {
        let is_actor = self.ids.contains(&header.actor);
        let is_affected = header.person.is_some_and(|person| self.ids.contains(&person));
        let is_own = is_actor || is_affected;
        let Some(room) = header.room else { return is_own };
        match (header.kind, header.visibility) {
            (Kind::RoomCreated, Some(Visibility::Direct)) if is_own => {
                self.direct.insert(room);
            }
            (Kind::RoomCreated, Some(Visibility::Group)) => {
                // An import creates a room without a role if it cannot admit any user.
                let is_member = is_own && (header.role.is_some() || !header.is_imported());
                self.groups.insert(room, Group { since: is_member.then_some(1), ..Group::default() });
            }
            _ => {}
        }
        let in_group = self.groups.get_mut(&room).is_some_and(|group| group.receives(header, is_actor, is_affected));
        is_own || ((in_group || self.direct.contains(&room)) && !header.kind.is_concealed())
    }
}

impl Group {
    fn receives(&mut self, header: &Header, is_actor: bool, is_affected: bool) -> bool {
        let Some(seq) = header.seq else { return false };
        match (header.kind, self.since) {
            // An import that adds a member late shows them only the history before the first message of a user.
            (Kind::Joined, None) if is_actor && let Some(last) = header.target => {
                self.earlier.push(1..last + 1);
                self.since = Some(seq);
            }
            (Kind::Joined, None) if is_actor => self.since = Some(if header.is_imported() { 1 } else { seq }),
            (Kind::Invited, None) if is_affected && !self.has_left => self.since = Some(seq),
            (Kind::Left, Some(since)) if is_actor => self.end(since..seq, true),
            (Kind::Removed, Some(since)) if is_affected => self.end(since..seq, false),
            (Kind::Renamed, _) => self.converted = self.converted.or(Some(seq)),
            _ => {}
        }
        // An edit, deletion or reaction is included only if its message is included.
        let follows_target = header.kind.reveals_target() || header.kind == Kind::Redaction;
        let message = header.target.filter(|_| follows_target).unwrap_or(seq);
        self.converted.is_none_or(|converted| message <= converted)
            && self.since.is_some_and(|since| since <= message || self.earlier.iter().any(|it| it.contains(&message)))
    }

    fn end(&mut self, period: Range<u64>, has_left: bool) {
        self.earlier.push(period);
        (self.since, self.has_left) = (None, has_left);
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::{RequestId, ShardId};

    use super::*;

    #[test]
    fn group_dm_export_has_entries_the_user_received_and_their_later_edits() {
        let [ann, bob] = [1, 2].map(|byte| PersonId::from_bytes([byte; 16]));
        let mut subject = Subject::new(BTreeSet::from([bob]));
        let entries = [
            (1, Kind::RoomCreated, ann, None, false),
            (2, Kind::Message, ann, None, false),
            (3, Kind::Invited, ann, None, true),
            (4, Kind::Message, ann, None, true),
            (5, Kind::Edit, ann, Some(2), false),
            (6, Kind::Scheduled, ann, None, false),
            (7, Kind::Left, bob, None, true),
            (8, Kind::Invited, ann, None, true),
            (9, Kind::Message, ann, None, false),
            (10, Kind::Joined, bob, None, true),
            (11, Kind::Renamed, ann, None, true),
            (12, Kind::Message, ann, None, false),
            (13, Kind::Edit, ann, Some(4), true),
        ];
        // An export may read the audit log more than once.
        for (seq, kind, actor, target, expected) in entries.repeat(2) {
            let header = Header {
                room: Some(RoomId::from_bytes([5; 16])),
                seq: Some(seq),
                target,
                person: (kind == Kind::Invited).then_some(bob),
                visibility: (seq == 1).then_some(Visibility::Group),
                ..Header::new(ShardId::from_bytes([1; 16]), seq, 0, kind, actor, RequestId::from_bytes([4; 16]))
            };
            assert_eq!(subject.selects(&header), expected, "{seq}");
        }
    }
}
