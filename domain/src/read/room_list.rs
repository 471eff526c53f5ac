//! Detects changes to a user's room list that following the rooms does not reveal (ADR 40).

use super::rooms::{self, RoomView};
use super::unread::{self, Unread, UnreadBudget};
use crate::base::ids::{PersonId, RoomId};
use crate::crypto::hash::sha256;
use crate::lookup::mark::{self, Mark};
use crate::model::member::Member;
use crate::model::room::Room;
use crate::store::keys;
use crate::store::rows::{Change, Rows, Table};

/// The tables, keyed by user and room, that change unread counts without an event or a new read mark.
const COUNT_TABLES: [Table; 3] = [Table::UnreadMark, Table::Replied, Table::MentionsRead];

/// A change to one room in one user's room list.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ListChange {
    pub person: PersonId,
    pub room: RoomId,
    pub kind: ListChangeKind,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ListChangeKind {
    /// The membership, including whether the room is hidden and its notification preference.
    Membership,
    /// The read mark, which is now at this seq.
    ReadMark(u64),
    /// Other state that unread counts depend on.
    Counts,
    /// The user's drafts in the room.
    Drafts,
}

impl ListChange {
    /// Interprets a changed row. Using rows instead of commands covers every way to gain or lose a room.
    pub fn from_row(row: &Change) -> Option<Self> {
        let kind = match row.table {
            Table::Member => ListChangeKind::Membership,
            Table::ReadMark => ListChangeKind::ReadMark(Mark::decode(row.value.as_ref()?).ok()?.seq),
            Table::Drafts => ListChangeKind::Drafts,
            table if COUNT_TABLES.contains(&table) => ListChangeKind::Counts,
            _ => return None,
        };
        let (first, second) = row.key.split_at_checked(16)?;
        let (person, room) = if row.table == Table::Member { (second, first) } else { (first, second) };
        let (person, room) = (PersonId::from_slice(person).ok()?, RoomId::from_slice(room).ok()?);
        // A user is a member of their profile history, but it is in no list.
        let is_unlisted = row.table == Table::Member && room == RoomId::of_profile(person);
        (!is_unlisted).then_some(Self { person, room, kind })
    }
}

/// A room in a user's room list. Its rows are read once, so its view and its counts have the same head.
pub struct ListedRoom {
    person: PersonId,
    id: RoomId,
    room: Room,
    member: Member,
    /// The user's read mark; 0 if there is none.
    pub read_seq: u64,
}

impl ListedRoom {
    /// Returns `None` for a room that is not in the user's list, whether or not it exists.
    pub fn read<R: Rows>(rows: &R, person: PersonId, id: RoomId) -> Result<Option<Self>, R::Error> {
        let (Some(room), Some(member)) = (super::room(rows, id)?, super::member(rows, id, person)?) else {
            return Ok(None);
        };
        // A direct message stays listed after the policy has ended it.
        if member.hidden || !(member.is_current() || room.peer(person).is_some()) {
            return Ok(None);
        }
        Ok(Some(Self { person, id, room, member, read_seq: mark::of(rows, person, id)? }))
    }

    pub fn view<R: Rows>(&self, rows: &R) -> Result<RoomView, R::Error> {
        rooms::view(rows, self.person, self.id, &self.room, Some(&self.member))
    }

    pub fn unread<R: Rows>(&self, rows: &R, budget: &mut UnreadBudget) -> Result<Option<Unread>, R::Error> {
        unread::count(rows, (self.person, self.id), (&self.room, &self.member), self.read_seq, budget)
    }
}

/// Returns a hash that changes when a room's item in the user's room list does. It covers `details`, the encoded room
/// as the user sees it, and the user's unread state apart from the read mark.
pub fn version<R: Rows>(rows: &R, person: PersonId, room: RoomId, mut details: Vec<u8>) -> Result<u64, R::Error> {
    for table in COUNT_TABLES {
        let row = rows.get(table, &keys::person_room(person, room))?.unwrap_or_default();
        details.extend_from_slice(&row);
        details.extend_from_slice(&(row.len() as u64).to_be_bytes());
    }
    let hash = sha256(&details);
    Ok(u64::from_be_bytes(std::array::from_fn(|at| hash[at])))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::rows::Key;
    use crate::testkit::{ANN, ROOM};

    #[test]
    fn membership_of_a_profile_history_changes_no_list() {
        let joined = |room: RoomId| {
            let key = Key::new(&[room.as_bytes().as_slice(), ANN.as_bytes()].concat());
            ListChange::from_row(&Change { table: Table::Member, key, value: None }).map(|change| change.room)
        };
        assert_eq!((joined(ROOM), joined(RoomId::of_profile(ANN))), (Some(ROOM), None));
    }
}
