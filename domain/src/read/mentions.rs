//! The messages that mention a person: by name, through a group, or as one of everybody in a room.

use bytes::Bytes;

use super::current;
use crate::base::ids::{PersonId, RoomId};
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::listing::Listing;
use crate::lookup::mark;
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::mentions::{Mention, decode};
use crate::model::sight::Sight;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Rooms of one person in this shard whose mentions are looked at.
const ROOMS: usize = 10_000;

/// A message that mentions a person.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MentionView {
    /// The room.
    pub room: RoomId,
    /// The message as it reads now.
    pub entry: Entry,
    /// When it came to mention the person, microseconds UTC: unique in a shard.
    pub told_us: i64,
    /// It is above the person's read mark.
    pub unread: bool,
}

/// The newest mentions of a person in the rooms of this shard, newest first: those before a time and room, at most
/// `limit`.
pub fn mentions<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<MentionView>, R::Error> {
    let mut found = Vec::new();
    for id in super::ids_after(rows, Table::PersonRoom, person.as_bytes(), None, ROOMS)?.items {
        let id = RoomId::from_bytes(id);
        let Some(member) = super::member(rows, id, person)?.filter(Member::is_current) else { continue };
        let mentions = in_room(rows, person, id, &member)?;
        found.extend(mentions.into_iter().map(|mention| (mention.time_us, id, mention)));
    }
    found.retain(|(time_us, id, _)| before.is_none_or(|before| (*time_us, *id) < before));
    found.sort_unstable_by_key(|(time_us, id, _)| std::cmp::Reverse((*time_us, *id)));
    let limit = limit.clamp(1, MAX_PAGE);
    let mut listing = Listing { items: Vec::new(), more: found.len() > limit };
    let mut bytes = 0;
    for (told_us, room, mention) in found.into_iter().take(limit) {
        if bytes >= MAX_PAGE_BYTES {
            listing.more = true;
            break;
        }
        let Some(member) = super::member(rows, room, person)? else { continue };
        let unread = mention.by > mark::of(rows, person, room)?;
        if let Some(entry) = current::message(rows, room, &Sight::from(&member), mention.message)? {
            bytes += entry.content.len();
            listing.items.push(MentionView { room, entry, told_us, unread });
        }
    }
    Ok(listing)
}

/// The messages of a room that mention a member, as far as they are kept and the member may see them; ascending.
pub(super) fn in_room<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    member: &Member,
) -> Result<Vec<Mention>, R::Error> {
    let row = |whom: PersonId| rows.get(Table::Mentioned, &keys::person_room(whom, room));
    let read = |row: Bytes| expect_intact(decode(&row), Table::Mentioned);
    let mut found: Vec<Mention> = row(person)?.map(read).unwrap_or_default();
    let to_all: Vec<Mention> = row(PersonId::SYSTEM)?.map(read).unwrap_or_default();
    // Everybody: who was there. Nobody is told of what they said themselves.
    let told = |mention: &Mention| mention.author != person && mention.by >= member.since;
    found.extend(to_all.into_iter().filter(told));
    let sight = Sight::from(member);
    found.retain(|mention| sight.withholds(mention.by, Some(mention.message)).is_none());
    found.sort_unstable_by_key(|mention| (mention.message, mention.by));
    found.dedup_by_key(|mention| mention.message);
    Ok(found)
}
