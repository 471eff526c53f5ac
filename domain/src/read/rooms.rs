//! Reads rooms as a user may see them.

use super::labels;
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Body;
use crate::limits::MAX_PAGE;
use crate::lookup::events::last_in_block;
use crate::lookup::listing::Listing;
use crate::model::content::Content;
use crate::model::import::Provenance;
use crate::model::member::Member;
use crate::model::room::{Notify, Role, Room, Visibility};
use crate::store::rows::{Rows, Table};

/// A room as a user may see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoomView {
    pub room: RoomId,
    /// The room's name, which is empty for a DM.
    pub name: String,
    pub topic: String,
    pub visibility: Visibility,
    /// The newest seq that the user may know of.
    pub head: u64,
    /// The creation time, in microseconds UTC.
    pub created_us: i64,
    /// The number of members, or 0 if the user may no longer know it.
    pub members: u64,
    /// The user's role, or `None` if they are not a member.
    pub role: Option<Role>,
    pub peer: Option<PersonId>,
    /// Whether the user has left a DM or a closed room, which hides it from their lists but keeps the membership.
    pub hidden: bool,
    /// The role with which the user, a former member, is invited to return.
    pub invited: Option<Role>,
    /// Whether the room is closed, and therefore read-only.
    pub closed: bool,
    pub notify: Option<Notify>,
    /// In a branch: its origin room.
    pub origin: Option<RoomId>,
    /// In a group DM: the other members, if the user may know them.
    pub group: Option<Vec<PersonId>>,
    pub archived: bool,
    /// Whether new members of this private room can read its earlier messages.
    pub history_shared: bool,
    /// Whether only owners may post.
    pub posting_restricted: bool,
    /// Whether this is a DM or group DM that another user opened, and that has no message yet.
    pub awaits_message: bool,
    /// Whether an import made the user a member.
    pub joined_by_import: bool,
    /// Whether this is an archived public room that a user can still join, to read its imported history.
    pub is_open_archive: bool,
    /// Whether this is a group DM that all other members have left.
    pub abandoned: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RoomFilter {
    /// The rooms that the user is a member of.
    Joined,
    Public,
    /// The rooms that the user has left and is invited to rejoin.
    Invited,
}

/// Returns a room if it is public, or if the user is a member of it or invited to it.
pub fn room_view<R: Rows>(rows: &R, person: PersonId, id: RoomId) -> Result<Result<RoomView, Refusal>, R::Error> {
    let Some(room) = super::room(rows, id)? else {
        return Ok(Err(Refusal::RoomUnknown));
    };
    let member = super::member(rows, id, person)?;
    let direct = room.visibility == Visibility::Direct;
    let knows = |member: &Member| direct || member.is_current() || member.invited.is_some();
    if room.visibility != Visibility::Public && !member.as_ref().is_some_and(knows) {
        return Ok(Err(Refusal::RoomUnknown));
    }
    view(rows, person, id, &room, member.as_ref()).map(Ok)
}

pub fn list_rooms<R: Rows>(
    rows: &R,
    person: PersonId,
    filter: RoomFilter,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomView>, R::Error> {
    let (table, prefix): (_, &[u8]) = match filter {
        RoomFilter::Joined => (Table::PersonRoom, person.as_bytes()),
        RoomFilter::Public => (Table::PublicRoom, &[]),
        RoomFilter::Invited => (Table::Invitation, person.as_bytes()),
    };
    let ids = super::ids_after(rows, table, prefix, after.as_ref().map(RoomId::as_bytes), limit.clamp(1, MAX_PAGE))?;
    let mut items = Vec::with_capacity(ids.items.len());
    for id in ids.items {
        if let Ok(view) = room_view(rows, person, RoomId::from_bytes(id))? {
            items.push(view);
        }
    }
    Ok(Listing { items, more: ids.more })
}

/// Returns a room's state without an access check, for policy evaluation.
pub fn room_state<R: Rows>(rows: &R, id: RoomId) -> Result<Option<Room>, R::Error> {
    super::room(rows, id)
}

/// Lists the ids of up to `limit` rooms of this shard above `after`: those of the user `member`, or all if it is
/// `None`.
pub fn room_ids<R: Rows>(
    rows: &R,
    member: Option<PersonId>,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomId>, R::Error> {
    let (table, prefix): (_, &[u8]) = match &member {
        Some(person) => (Table::PersonRoom, person.as_bytes()),
        None => (Table::Room, &[]),
    };
    let ids = super::ids_after(rows, table, prefix, after.as_ref().map(RoomId::as_bytes), limit.clamp(1, MAX_PAGE))?;
    Ok(Listing { items: ids.items.into_iter().map(RoomId::from_bytes).collect(), more: ids.more })
}

pub(super) fn view<R: Rows>(
    rows: &R,
    person: PersonId,
    id: RoomId,
    room: &Room,
    member: Option<&Member>,
) -> Result<RoomView, R::Error> {
    // A user who was removed, or who left a non-public room, sees the room as it was then. Other non-members see a
    // public room's current state.
    let (head, members) = match member {
        Some(member) if member.removed || (room.visibility != Visibility::Public && !member.is_current()) => {
            (member.visible_head(room.head), 0)
        }
        _ => (room.head, room.members),
    };

    let name_seq = name_seq(room, head);
    let named = last_in_block(rows, id, name_seq)?;
    let topic = match room.topic_seq {
        // Most rooms keep the name and topic that they were created with.
        seq if seq == name_seq => named.as_ref().and_then(|row| labels::content(row).topic),
        seq if seq <= head.max(1) => content_at(rows, id, seq)?.topic,
        _ => None,
    };
    let mut group = group_of(rows, id, room, members > 0)?;
    if let Some(people) = &mut group {
        people.retain(|other| *other != person);
    }
    let awaits_message = room.messages == 0
        && matches!(room.visibility, Visibility::Direct | Visibility::Group)
        && super::event(rows, id, 1)?.is_some_and(|created| created.actor != person)
        && super::imported::room(rows, id)?.is_none_or(|imported| imported.messages == 0);
    let joined_by_import = match member.filter(|member| member.is_current()) {
        Some(member) if super::imported::room(rows, id)?.is_some() => {
            super::event(rows, id, member.since)?.is_some_and(|joined| joined.is_imported())
        }
        _ => false,
    };
    let is_open_archive = (room.settings.archived && room.visibility == Visibility::Public && room.messages == 0)
        && super::level(rows)? >= Some(crate::level::IMPORT_REPAIRS)
        && super::imported::provenance(rows, id)? == Provenance::Imported;
    let abandoned = members == 1
        && group.as_ref().is_some_and(Vec::is_empty)
        && super::ids_after(rows, Table::Member, id.as_bytes(), None, 1)?.more;
    Ok(RoomView {
        abandoned,
        joined_by_import,
        is_open_archive,
        room: id,
        awaits_message,
        name: name_in(id, named),
        group,
        archived: room.settings.archived && head == room.head,
        history_shared: room.settings.shared_from.is_some() && head == room.head,
        posting_restricted: room.settings.posting_restricted && head == room.head,
        topic: topic.unwrap_or_default(),
        visibility: room.visibility.for_clients(),
        head,
        created_us: room.created_us,
        members,
        role: member.filter(|m| m.is_current()).map(|m| m.role),
        peer: room.peer(person),
        hidden: member.is_some_and(|m| m.hidden),
        invited: member.and_then(|m| m.invited),
        // A DM that the policy has ended also counts as closed.
        closed: room.closed || (room.visibility == Visibility::Direct && !member.is_some_and(Member::is_current)),
        notify: member.and_then(|m| m.notify),
        origin: room.origin.map(|origin| origin.room),
    })
}

/// Returns a room's name for a user who knows the room up to `head`. If the current name was set later, returns the
/// first.
pub(super) fn name_at<R: Rows>(rows: &R, id: RoomId, room: &Room, head: u64) -> Result<String, R::Error> {
    Ok(name_in(id, super::event(rows, id, name_seq(room, head))?))
}

fn name_seq(room: &Room, head: u64) -> u64 {
    room.settings.name_seq.filter(|seq| *seq <= head).unwrap_or(1)
}

fn name_in(id: RoomId, entry: Option<EventRow>) -> String {
    match entry {
        Some(row) if matches!(row.body, Body::Erased(_)) => labels::placeholder(id),
        row => row.and_then(|row| labels::content(&row).name).unwrap_or_default(),
    }
}

/// Returns the members of a group DM (none unless `shown`), or `None` for any other room.
pub(super) fn group_of<R: Rows>(
    rows: &R,
    id: RoomId,
    room: &Room,
    shown: bool,
) -> Result<Option<Vec<PersonId>>, R::Error> {
    if room.visibility != Visibility::Group {
        return Ok(None);
    }
    let present = if shown { super::current_members(rows, id)? } else { Vec::new() };
    Ok(Some(present.into_iter().map(|member| member.person).collect()))
}

/// Returns an entry's content, which is empty if it is erased, still encrypted, or malformed.
pub(super) fn content_at<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Content, R::Error> {
    Ok(super::event(rows, room, seq)?.as_ref().map(labels::content).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{ANN, BOB, ROOM, World, named};
    use crate::{Action, Content};

    #[test]
    fn only_a_group_dm_that_all_others_have_left_is_abandoned() {
        for (visibility, content) in [(Visibility::Group, Content::default()), (Visibility::Private, named("room"))] {
            let mut world = World::empty();
            let is_abandoned = |world: &World| room_view(&world.rows, ANN, ROOM).unwrap().unwrap().abandoned;
            world.run_at(3, ANN, Action::CreateRoom { room: ROOM, visibility, peer: None }, &content).unwrap();
            assert!(!is_abandoned(&world), "these are Ann's notes");
            world.act_at_level_3(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }).unwrap();
            assert!(!is_abandoned(&world));
            world.act_at_level_3(BOB, Action::Leave { room: ROOM }).unwrap();
            assert_eq!(is_abandoned(&world), visibility == Visibility::Group);
        }
    }
}
