//! The messages that mention a person: by name, through a group, or as one of everybody in a room. The inbox also has
//! the replies in their threads.

use bytes::Bytes;

use super::{current, newest_first};
use crate::base::ids::{PersonId, RoomId};
use crate::lookup::listing::Listing;
use crate::lookup::mark;
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::mentions::{InboxReply, Mention, decode};
use crate::model::row::{Row, SeqRow};
use crate::model::sight::Sight;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// A message that mentions a person.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MentionView {
    /// The room.
    pub room: RoomId,
    /// The message as it reads now.
    pub entry: Entry,
    /// When it came to mention the person, microseconds UTC: unique in a shard.
    pub told_us: i64,
    /// The person has not read it.
    pub unread: bool,
    /// It does not mention the person, but replies in a thread of theirs.
    pub is_reply: bool,
}

/// The newest mentions of a person in the rooms of this shard, newest first: those before a time and room, at most
/// `limit`.
pub fn mentions<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<MentionView>, R::Error> {
    inbox(rows, person, before, limit, false)
}

/// The same, and if wanted the replies in the person's threads.
pub fn inbox<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
    with_replies: bool,
) -> Result<Listing<MentionView>, R::Error> {
    let of_room = |room| {
        let Some(member) = super::member(rows, room, person)?.filter(Member::is_current) else { return Ok(Vec::new()) };
        let mentions = in_room(rows, person, room, &member)?;
        let replies = if with_replies { replies_in_room(rows, person, room, &member, false)? } else { Vec::new() };
        let read = if mentions.is_empty() { 0 } else { mark::of(rows, person, room)? };
        let unread = unread_among(rows, (person, room), &mentions, read)?;
        let mentions =
            mentions.iter().map(|it| (it.time_us, (it.message, it.time_us, unread.contains(&it.message), false)));
        Ok(mentions.chain(replies.iter().map(|it| (it.time_us, (it.seq, it.time_us, !it.is_read, true)))).collect())
    };
    let load = |room, (seq, told_us, unread, is_reply)| {
        let Some(member) = super::member(rows, room, person)? else { return Ok(None) };
        Ok(current::message(rows, room, &Sight::from(&member), seq)?.map(|entry| {
            let bytes = entry.content.len();
            (MentionView { room, entry, told_us, unread, is_reply }, bytes)
        }))
    };
    let sources = newest_first::Sources {
        rooms: Table::PersonRoom,
        personal: if with_replies { &[Table::Mentioned, Table::Replied] } else { &[Table::Mentioned] },
        room_wide: &[Table::Mentioned],
        exact_times: true,
    };
    newest_first::page(rows, (sources, person), (before, limit), of_room, load)
}

/// The messages of those mentions that came after the read mark, and that the person has not read one by one.
pub(super) fn unread_among<R: Rows>(
    rows: &R,
    (person, room): (PersonId, RoomId),
    mentions: &[Mention],
    mark: u64,
) -> Result<Vec<u64>, R::Error> {
    let mut unread: Vec<u64> = mentions.iter().filter(|it| it.by > mark).map(|it| it.message).collect();
    if !unread.is_empty() {
        let row = rows.get(Table::MentionsRead, &keys::person_room(person, room))?;
        let read: Vec<SeqRow> = Row::stored(Table::MentionsRead, row).unwrap_or_default();
        unread.retain(|&seq| !read.contains(&SeqRow { seq }));
    }
    Ok(unread)
}

/// The replies in a member's threads of a room, but for those that mention the member; ascending.
pub(super) fn replies_in_room<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    member: &Member,
    only_unread: bool,
) -> Result<Vec<InboxReply>, R::Error> {
    let row = rows.get(Table::Replied, &keys::person_room(person, room))?;
    let mut found: Vec<InboxReply> = Row::stored(Table::Replied, row).unwrap_or_default();
    found.retain(|reply| member.sees(reply.seq) && !(only_unread && reply.is_read));
    if !found.is_empty() {
        let mentions = in_room(rows, person, room, member)?;
        found.retain(|reply| mentions.iter().all(|mention| mention.message != reply.seq));
    }
    Ok(found)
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
