//! Rooms as a person may see them.

use super::labels;
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::crypto::sealed::Body;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::Listing;
use crate::model::content::Content;
use crate::model::member::Member;
use crate::model::room::{Notify, Role, Room, Visibility};
use crate::store::rows::{Rows, Table};

/// A room as a person may see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoomView {
    /// The room.
    pub room: RoomId,
    /// Its name; empty for a direct room.
    pub name: String,
    /// Its topic.
    pub topic: String,
    /// Who may find and enter it.
    pub visibility: Visibility,
    /// Its newest seq that the person may know of.
    pub head: u64,
    /// When it was created, microseconds UTC.
    pub created_us: i64,
    /// How many members it has; 0 for who was removed.
    pub members: u64,
    /// The person's role; none if not a member.
    pub role: Option<Role>,
    /// Direct: the other person.
    pub peer: Option<PersonId>,
    /// The person has left it, though it stays theirs: it is direct or closed, and is hidden from lists.
    pub hidden: bool,
    /// The role as which the person, who has left it, is invited to come back.
    pub invited: Option<Role>,
    /// Closed: it is read, and takes nothing more.
    pub closed: bool,
    /// Of what the person wants to be notified, if they have said so.
    pub notify: Option<Notify>,
    /// Of a branch: the room that it branches from.
    pub origin: Option<RoomId>,
    /// Of a group talk: who else is in it, if the person may know.
    pub group: Option<Vec<PersonId>>,
    /// An owner has archived it.
    pub archived: bool,
    /// It is private, and new members read what was said before.
    pub history_shared: bool,
    /// Only its owners post.
    pub posting_restricted: bool,
}

/// Which rooms to list.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RoomFilter {
    /// Those that the person is a member of.
    Joined,
    /// The public ones.
    Public,
    /// Those that the person has left, and is invited to come back to.
    Invited,
}

/// A room that the person is in or invited to, or a public one.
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

/// Rooms of this shard above `after`, at most `limit`.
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

/// A room's state, whoever asks: for the rule book.
pub fn room_state<R: Rows>(rows: &R, id: RoomId) -> Result<Option<Room>, R::Error> {
    super::room(rows, id)
}

/// Ids of this shard's rooms above `after`, at most `limit`: those that a person is in, or all.
pub fn room_ids<R: Rows>(
    rows: &R,
    of: Option<PersonId>,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomId>, R::Error> {
    let (table, prefix): (_, &[u8]) = match &of {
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
    // Who was removed learns nothing that came after, nor does who left a room that is not public; other strangers find
    // a public room as it is.
    let (head, members) = match member {
        Some(member) if member.removed || (room.visibility != Visibility::Public && !member.is_current()) => {
            (member.visible_head(room.head), 0)
        }
        _ => (room.head, room.members),
    };

    let topic = match room.topic_seq {
        seq if seq <= head.max(1) => said(rows, id, seq)?.topic,
        _ => None,
    };
    let mut group = group_of(rows, id, room, members > 0)?;
    if let Some(people) = &mut group {
        people.retain(|other| *other != person);
    }
    Ok(RoomView {
        room: id,
        name: name_at(rows, id, room, head)?,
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
        // So is a direct talk that the rule book has ended.
        closed: room.closed || (room.visibility == Visibility::Direct && !member.is_some_and(Member::is_current)),
        notify: member.and_then(|m| m.notify),
        origin: room.origin.map(|origin| origin.room),
    })
}

/// A room's name for somebody who knows of it up to `head`: its first, if the newest was given later.
pub(super) fn name_at<R: Rows>(rows: &R, id: RoomId, room: &Room, head: u64) -> Result<String, R::Error> {
    let seq = room.settings.name_seq.filter(|seq| *seq <= head).unwrap_or(1);
    Ok(match super::event(rows, id, seq)? {
        Some(row) if matches!(row.body, Body::Erased(_)) => labels::placeholder(id),
        row => row.and_then(|row| labels::content(&row).name).unwrap_or_default(),
    })
}

/// The people of a group talk, if they may be `shown`. None for any other room.
pub(super) fn group_of<R: Rows>(
    rows: &R,
    id: RoomId,
    room: &Room,
    shown: bool,
) -> Result<Option<Vec<PersonId>>, R::Error> {
    if room.visibility != Visibility::Group {
        return Ok(None);
    }
    let present = if shown { super::present(rows, id)? } else { Vec::new() };
    Ok(Some(present.into_iter().map(|member| member.person).collect()))
}

/// The content of an entry; nothing if it is erased, sealed, or not what a proposer should have let through.
pub(super) fn said<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Content, R::Error> {
    Ok(super::event(rows, room, seq)?.as_ref().map(labels::content).unwrap_or_default())
}
