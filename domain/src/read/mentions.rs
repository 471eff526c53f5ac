//! Lists the messages that mention a user: by name, through a group, or with a mention of the whole room. The inbox
//! also includes the replies in the user's threads.

use bytes::Bytes;

use super::{current, newest_first};
use crate::base::ids::{PersonId, RoomId};
use crate::lookup::listing::Listing;
use crate::lookup::mark;
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::mentions::{InboxReply, Mention, decode};
use crate::model::row::{Row, SeqRow};
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// An inbox item: a message that mentions a user, or a reply in one of their threads.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MentionView {
    pub room: RoomId,
    /// The message, with its latest edit applied.
    pub entry: Entry,
    /// When the user was mentioned or replied to, in microseconds UTC. Unique within a shard.
    pub notified_us: i64,
    pub unread: bool,
    /// Whether the item is a reply in a followed thread, rather than a mention.
    pub is_reply: bool,
}

/// Returns up to `limit` mentions of a user in this shard, newest first, starting after the cursor `before`.
pub fn mentions<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<MentionView>, R::Error> {
    inbox(rows, person, before, limit, false)
}

/// Like [`mentions`], but with `with_replies` it also includes the replies in the user's threads.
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
    let load = |room, (seq, notified_us, unread, is_reply)| {
        let Some(member) = super::member(rows, room, person)? else { return Ok(None) };
        Ok(current::message(rows, room, &VisibleRanges::from(&member), seq)?.map(|entry| {
            let bytes = entry.content.len();
            (MentionView { room, entry, notified_us, unread, is_reply }, bytes)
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

/// Returns the seqs of the mentioning messages that are neither covered by the read mark nor individually marked as
/// read.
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

/// Returns the replies in a member's threads in a room, by ascending seq, except those that mention the member.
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

/// Returns the stored mentions of a member in a room that the member may see, by ascending seq.
pub(super) fn in_room<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    member: &Member,
) -> Result<Vec<Mention>, R::Error> {
    let row = |owner: PersonId| rows.get(Table::Mentioned, &keys::person_room(owner, room));
    let read = |row: Bytes| expect_intact(decode(&row), Table::Mentioned);
    let mut found: Vec<Mention> = row(person)?.map(read).unwrap_or_default();
    let to_all: Vec<Mention> = row(PersonId::SYSTEM)?.map(read).unwrap_or_default();
    // A room-wide mention applies to those who were members at the time, except its author.
    let applies = |mention: &Mention| mention.author != person && mention.by >= member.since;
    found.extend(to_all.into_iter().filter(applies));
    let sight = VisibleRanges::from(member);
    found.retain(|mention| sight.withholds(mention.by, Some(mention.message)).is_none());
    found.sort_unstable_by_key(|mention| (mention.message, mention.by));
    found.dedup_by_key(|mention| mention.message);
    Ok(found)
}
