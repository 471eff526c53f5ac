//! Reads link previews: those that members see with a message, and the new links that still need one.

use crate::audit_log::event::{ContentState, EventRow};
use crate::base::ids::{PersonId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::events::event;
use crate::lookup::record::{RecordEntry, record, record_size};
use crate::lookup::{leaf, pages};
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::link_preview::{LinkPreview, PreviewRow, links};
use crate::model::row::Row;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::pages::PageKind;
use crate::store::rows::{Rows, Table, expect_intact};

/// The bytes of previews after which a page's older messages get none. It covers over a hundred ordinary previews.
const MAX_PAGE_PREVIEW_BYTES: usize = 64 << 10;

fn row<R: Rows>(rows: &R, room: RoomId, message: u64) -> Result<PreviewRow, R::Error> {
    let found = rows.get(Table::LinkPreview, &keys::event(room, message))?;
    Ok(PreviewRow::stored(Table::LinkPreview, found).unwrap_or_default())
}

/// Returns all `link_preview` entries of a message, with their seqs.
pub(super) fn entries<R: Rows>(rows: &R, room: RoomId, message: u64) -> Result<Vec<(u64, EventRow)>, R::Error> {
    let mut found = Vec::new();
    for seq in row(rows, room, message)?.entries {
        found.extend(event(rows, room, seq)?.map(|entry| (seq, entry)));
    }
    Ok(found)
}

fn previews_at<R: Rows>(rows: &R, room: RoomId, seq: Option<u64>) -> Result<Vec<LinkPreview>, R::Error> {
    let entry = seq.map(|seq| event(rows, room, seq)).transpose()?.flatten();
    let text = entry.and_then(|entry| super::labels::content(&entry).previews);
    Ok(text.as_deref().and_then(LinkPreview::parse_all).unwrap_or_default())
}

/// Adds to each message's content the previews of the links that its current text has. `entries` ascend by seq.
pub(super) fn add_to_page<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    entries: &mut [Entry],
) -> Result<(), R::Error> {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(()) };
    let (from, to) = (keys::event(room, first.seq), keys::after(&keys::event(room, last.seq)));
    let mut found = Vec::new();
    rows.scan(Table::LinkPreview, &from, &to, false, &mut |key, value| {
        if let Ok(at) = entries.binary_search_by_key(&keys::last_seq(key), |entry| entry.seq) {
            found.push((at, expect_intact(PreviewRow::decode(value), Table::LinkPreview)));
        }
        true
    })?;
    let mut added_bytes = 0;
    for (at, row) in found.into_iter().rev() {
        let entry = &mut entries[at];
        if row.removed_by > 0 || entry.content.is_empty() || added_bytes >= MAX_PAGE_PREVIEW_BYTES {
            continue;
        }
        let Ok(content) = Content::decode(&entry.content) else { continue };
        let text = match entry.changed_by {
            0 => content.text.clone(),
            edit => event(rows, room, edit)?.and_then(|edit| super::labels::content(&edit).text),
        };
        let linked = links(text.as_deref().unwrap_or_default());
        let newest = row.entries.iter().copied().rfind(|seq| sight.covers_all(*seq, *seq));
        let mut previews = previews_at(rows, room, newest)?;
        previews.retain(|preview| !preview.title.is_empty() && linked.contains(&preview.url.as_str()));
        if !previews.is_empty() {
            let previews = LinkPreview::format_all(&previews);
            added_bytes += previews.len();
            entry.content = Content { previews: Some(previews), ..content }.encode();
        }
    }
    Ok(())
}

/// The links in the current version of a message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewLinks {
    pub room: RoomId,
    pub seq: u64,
    /// The seq of the message, or of its latest edit.
    pub version: u64,
    pub author: PersonId,
    pub urls: Vec<String>,
    /// The links that were fetched for the previous version.
    pub fetched: Vec<String>,
}

/// Reads one page of the audit log from the index `from`, and finds up to `limit` messages with links that were written
/// or edited since `since_us`. Also returns the index at which to continue.
pub fn new_links<R: Rows>(
    rows: &R,
    shard: ShardId,
    from: u64,
    since_us: i64,
    limit: usize,
) -> Result<(Vec<NewLinks>, u64), R::Error> {
    // After a change of leader, the search begins far back, and must not fetch history that it would ignore.
    let from = match pages::next(rows, PageKind::Record, from)? {
        Some(_) => from.max(leaf::first_since(rows, shard, record_size(rows)?, since_us)?),
        None => from,
    };
    let (mut found, mut next) = (Vec::new(), from);
    for entry in record(rows, shard, from, MAX_PAGE, MAX_PAGE_BYTES)? {
        if found.len() >= limit {
            break;
        }
        next += 1;
        if entry.header.time_us >= since_us && entry.is_visible() && !entry.header.is_imported() {
            found.extend(links_of(rows, &entry)?);
        }
    }
    Ok((found, next))
}

fn links_of<R: Rows>(rows: &R, entry: &RecordEntry) -> Result<Option<NewLinks>, R::Error> {
    let header = &entry.header;
    let seq = if header.kind == Kind::Edit { header.target } else { header.seq.filter(|_| header.kind.is_message()) };
    let (Some(room), Some(seq), Some(version), Some(content)) = (header.room, seq, header.seq, entry.content()) else {
        return Ok(None);
    };
    let urls = links(Content::text_in(&content).filter(|text| text.contains("://")).unwrap_or_default());
    if urls.is_empty() || room == RoomId::of_profile(header.actor) {
        return Ok(None);
    }
    let Some(message) = event(rows, room, seq)? else { return Ok(None) };
    let current = if message.state == ContentState::Edited { message.changed_by } else { seq };
    // Requesting a meeting's link can open the meeting, and programs format their own messages.
    let Content { call, automatic, .. } = super::labels::content(&message);
    let row = row(rows, room, seq)?;
    if version != current || call.is_some() || automatic.is_some() || !row.accepts(version) {
        return Ok(None);
    }
    let fetched = previews_at(rows, room, row.entries.last().copied())?.into_iter().map(|it| it.url).collect();
    let urls = urls.into_iter().map(str::to_owned).collect();
    Ok(Some(NewLinks { room, seq, version, author: message.actor, urls, fetched }))
}

/// Returns the author of a message that members can still read.
pub fn author<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<PersonId>, R::Error> {
    Ok(event(rows, room, seq)?.filter(|row| row.kind.is_message() && !row.state.is_hidden()).map(|row| row.actor))
}
