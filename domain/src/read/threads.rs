//! Threads: their summaries for pages of history, and the messages of one thread.

use super::reactions::{self, Reactions};
use super::{HistoryRequest, current};
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES, MAX_THREAD_PEOPLE};
use crate::lookup::mark;
use crate::model::entry::Entry;
use crate::model::mentions::decode_followers;
use crate::model::thread::{Reply, SHOWN, Thread};
use crate::model::visible_ranges::VisibleRanges;
use crate::rules::authorize::non_member_refusal;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// A thread's summary as a user sees it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ThreadView {
    /// The seq of the message that started the thread.
    pub seq: u64,
    /// The number of replies, excluding redacted ones.
    pub replies: u64,
    /// The seq of the newest reply, or 0 if there is none.
    pub last: u64,
    /// The time of the newest reply, in microseconds UTC. For an imported reply, its original time.
    pub last_us: i64,
    /// Whether the newest reply was imported.
    pub last_imported: bool,
    /// The users who replied most recently, latest first, at most 5.
    pub people: Vec<PersonId>,
    /// The number of other users' replies above the read mark, among the newest 20. Imported replies do not count.
    pub unread: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ThreadPage {
    /// The messages with their latest edits applied, by ascending seq. The thread's root comes first.
    pub entries: Vec<Entry>,
    /// The first seq that the page covers. When paging backwards reaches the start, this is the root's seq.
    pub from: u64,
    /// The last seq that the page covers. When paging forwards reaches the end, this is `head`.
    pub to: u64,
    /// The newest seq that the user may know of.
    pub head: u64,
    /// The reactions to the page's messages, by ascending seq. Messages without reactions are omitted.
    pub reactions: Vec<Reactions>,
    /// The thread's summary, or `None` if the user sees no replies.
    pub thread: Option<ThreadView>,
    /// Whether the thread's replies go to the user's inbox.
    pub following: bool,
}

struct Reader<'a> {
    person: PersonId,
    sight: &'a VisibleRanges,
    mark: u64,
    /// No entry of the room above this seq was imported.
    last_imported: u64,
}

impl<'a> Reader<'a> {
    fn new<R: Rows>(rows: &R, person: PersonId, room: RoomId, sight: &'a VisibleRanges) -> Result<Self, R::Error> {
        let last_imported = super::imported::room(rows, room)?.map_or(0, |imported| imported.last_seq);
        Ok(Self { person, sight, mark: mark::of(rows, person, room)?, last_imported })
    }

    /// Returns the original time of a reply, or `None` if it was not imported.
    fn imported_us<R: Rows>(&self, rows: &R, room: RoomId, reply: &Reply) -> Result<Option<i64>, R::Error> {
        if reply.seq > self.last_imported {
            return Ok(None);
        }
        Ok(super::event(rows, room, reply.seq)?.filter(|row| row.is_imported()).map(|row| row.original_time_us()))
    }
}

/// Returns the summaries of the threads that a page's messages started, by ascending seq.
pub(super) fn of_page<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    sight: &VisibleRanges,
    entries: &[Entry],
) -> Result<Vec<ThreadView>, R::Error> {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(Vec::new()) };
    let (from, to) = (keys::event(room, first.seq), keys::after(&keys::event(room, last.seq)));
    let mut found = Vec::new();
    rows.scan(Table::Thread, &from, &to, false, &mut |key, value| {
        let seq = keys::last_seq(key);
        if entries.binary_search_by_key(&seq, |entry| entry.seq).is_ok() {
            found.push((seq, expect_intact(Thread::decode(value), Table::Thread)));
        }
        true
    })?;
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let reader = Reader::new(rows, person, room, sight)?;
    let mut threads = Vec::with_capacity(found.len());
    for (seq, thread) in found {
        threads.extend(view(rows, room, &reader, seq, &thread)?);
    }
    Ok(threads)
}

/// Returns a thread's summary, or `None` if the user sees no reply in it.
pub(super) fn summary<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    sight: &VisibleRanges,
    root: u64,
) -> Result<Option<ThreadView>, R::Error> {
    let Some(row) = rows.get(Table::Thread, &keys::event(room, root))? else { return Ok(None) };
    let reader = Reader::new(rows, person, room, sight)?;
    view(rows, room, &reader, root, &expect_intact(Thread::decode(&row), Table::Thread))
}

/// Builds a thread's summary. The stored count is used if the reader may see the whole thread. Otherwise, the visible
/// replies are counted, up to `MAX_PAGE`.
fn view<R: Rows>(
    rows: &R,
    room: RoomId,
    reader: &Reader<'_>,
    root: u64,
    thread: &Thread,
) -> Result<Option<ThreadView>, R::Error> {
    let seen = |reply: &&Reply| reader.sight.withholds(reply.seq, None).is_none();
    let latest: Vec<&Reply> = thread.latest.iter().filter(seen).collect();
    let newest = thread.latest.last().map_or(root, |reply| reply.seq);
    let replies = match reader.sight.covers_all(root, newest) {
        true => thread.replies,
        false => {
            let mut count = 0;
            visit(rows, room, reader.sight, root, (root, u64::MAX), false, &mut |_, shown| {
                count += u64::from(shown);
                count < MAX_PAGE as u64
            })?;
            count
        }
    };
    if replies == 0 {
        return Ok(None);
    }
    let mut people = Vec::new();
    for reply in latest.iter().rev() {
        if people.len() < MAX_THREAD_PEOPLE && !people.contains(&reply.author) {
            people.push(reply.author);
        }
    }
    let mut unread = 0;
    for reply in latest.iter().filter(|reply| reply.seq > reader.mark && reply.author != reader.person) {
        unread += u64::from(reader.imported_us(rows, room, reply)?.is_none());
    }
    let imported_us = match latest.last() {
        Some(reply) => reader.imported_us(rows, room, reply)?,
        None => None,
    };
    Ok(Some(ThreadView {
        seq: root,
        replies,
        last: latest.last().map_or(0, |reply| reply.seq),
        last_us: imported_us.or(latest.last().map(|reply| reply.time_us)).unwrap_or(0),
        last_imported: imported_us.is_some(),
        people,
        unread,
    }))
}

/// Visits the replies with seqs in `above + 1..=to` that `sight` covers, until `visit` returns `false`. `visit` gets
/// each reply's seq, and `false` if the reply is redacted.
fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    root: u64,
    (above, to): (u64, u64),
    backwards: bool,
    visit: &mut dyn FnMut(u64, bool) -> bool,
) -> Result<(), R::Error> {
    let mut intervals: Vec<_> = sight.intervals().iter().collect();
    if backwards {
        intervals.reverse();
    }
    let mut keep_going = true;
    for interval in intervals {
        let (first, last) = (interval.from.max(above.saturating_add(1)), interval.to.unwrap_or(to).min(to));
        if first > last || !keep_going {
            continue;
        }
        let (low, high) = (keys::reply(room, root, first), keys::after(&keys::reply(room, root, last)));
        rows.scan(Table::Reply, &low, &high, backwards, &mut |key, value| {
            keep_going = visit(keys::last_seq(key), value == SHOWN);
            keep_going
        })?;
    }
    Ok(())
}

/// Returns a page of the thread that starts with the message `root`.
pub fn thread<R: Rows>(
    rows: &R,
    person: PersonId,
    id: RoomId,
    root: u64,
    request: &HistoryRequest,
) -> Result<Result<ThreadPage, Refusal>, R::Error> {
    let Some(room) = super::room(rows, id)? else { return Ok(Err(Refusal::RoomUnknown)) };
    let Some(member) = super::member(rows, id, person)?.filter(|member| member.was_admitted()) else {
        return Ok(Err(non_member_refusal(&room, None)));
    };
    let (sight, head) = (VisibleRanges::from(&member), member.visible_head(room.head));
    let root_message = current::previewed(rows, id, &sight, root)?;
    let thread = summary(rows, person, id, &sight, root)?;
    if root_message.is_none() && thread.is_none() {
        return Ok(Err(Refusal::TargetUnknown));
    }
    let backwards = request.before > 0;
    let to = if backwards { head.min(request.before - 1) } else { head };
    let limit = request.limit.clamp(1, MAX_PAGE);
    let root_is_here = root_message.is_some() && root > request.after && root <= to;
    let mut seqs = Vec::new();
    if root_is_here && !backwards {
        seqs.push(root);
    }
    visit(rows, id, &sight, root, (request.after.max(root), to), backwards, &mut |seq, _| {
        seqs.push(seq);
        seqs.len() <= limit
    })?;
    if root_is_here && backwards {
        seqs.push(root);
    }
    let following = member.is_current()
        && match rows.get(Table::Participants, &keys::event(id, root))? {
            Some(row) => expect_intact(decode_followers(&row), Table::Participants).contains(&person),
            None => root_message.is_some_and(|message| message.actor == person),
        };
    let mut page = ThreadPage { head, thread, following, ..ThreadPage::default() };
    let mut bytes_left = request.limit_bytes.clamp(1, MAX_PAGE_BYTES) as i64;
    let mut taken = 0;
    for seq in seqs.iter().take(limit) {
        taken += 1;
        if let Some(entry) = current::previewed(rows, id, &sight, *seq)? {
            bytes_left -= entry.content.len() as i64;
            page.entries.push(entry);
        }
        if bytes_left <= 0 {
            break;
        }
    }
    let truncated_at = (taken < seqs.len()).then(|| seqs[taken - 1]);
    if backwards {
        page.entries.reverse();
        (page.from, page.to) = (truncated_at.unwrap_or(root), to);
    } else {
        (page.from, page.to) = (request.after.saturating_add(1), truncated_at.unwrap_or(to));
    }
    page.reactions = reactions::of_thread(rows, (person, &sight), id, &page.entries)?;
    Ok(Ok(page))
}
