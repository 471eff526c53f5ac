//! Reads a shard's audit log for workers: every entry, by index, without permission checks.

use std::collections::HashMap;

use bytes::Bytes;

use crate::audit_log::event::{ContentState, EventRow};
use crate::audit_log::head::Head;
use crate::audit_log::record::{Header, HeaderPrefix, entry_hash};
use crate::audit_log::record_block::{Recorded, decode_record};
use crate::base::ids::{RoomId, ShardId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Body, Commitment, Envelope, Salt};
use crate::crypto::tree::Hash;
use crate::limits::{MAX_LEAF_BYTES, MAX_META_BYTES, MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::leaf::Leaf;
use crate::lookup::{events, pages};
use crate::model::cursor::Cursor;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

/// An audit log entry, with its current state.
///
/// Encoding, version 1: version u8, state u8, `changed_by` varint, header blob, and then either 0 (u8), salt 32 and the
/// content's envelope, or 1 (u8) and the commitment 32 if the content was erased.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordEntry {
    pub header: Header,
    /// The content's state at the time of reading. Later changes appear as later entries.
    pub state: ContentState,
    /// The seq of the entry's latest edit or deletion, or 0 if there is none.
    pub changed_by: u64,
    pub body: Body,
}

impl RecordEntry {
    /// Returns the content's canonical bytes, even if it is hidden from members. `None` if it is erased or encrypted.
    pub fn content(&self) -> Option<Bytes> {
        match &self.body {
            Body::Kept { content, .. } if content.scheme == 0 => Some(content.open()),
            _ => None,
        }
    }

    pub(super) fn content_bytes(&self) -> usize {
        match &self.body {
            Body::Kept { content, .. } => content.bytes.len(),
            Body::Erased(_) => 0,
        }
    }

    /// Whether members can still see the content.
    pub fn is_visible(&self) -> bool {
        !self.state.is_hidden() && matches!(self.body, Body::Kept { .. })
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(256);
        out.put_u8(VERSION);
        out.put_u8(self.state as u8);
        out.put_varint(self.changed_by);
        out.put_blob(&self.header.encode());
        match &self.body {
            Body::Kept { salt, content } => {
                out.put_u8(0);
                out.put_array(&salt.0);
                content.encode(&mut out);
            }
            Body::Erased(commitment) => {
                out.put_u8(1);
                out.put_array(&commitment.0);
            }
        }
        out
    }

    /// Decodes the output of `encode`. The content shares the `bytes` buffer.
    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        OpaqueEntry::decode(bytes)?.interpret()
    }
}

/// A [`RecordEntry`] whose header is still encoded. It can be hashed and copied even if a later release added its kind.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OpaqueEntry {
    pub shard: ShardId,
    pub index: u64,
    /// The header's canonical encoding.
    pub header: Bytes,
    pub body: Body,
    state: ContentState,
    changed_by: u64,
}

impl OpaqueEntry {
    pub fn leaf_hash(&self) -> Hash {
        entry_hash(&self.header, &self.body.commitment())
    }

    /// Decodes the header.
    pub fn interpret(self) -> Result<RecordEntry, CodecError> {
        let Self { header, state, changed_by, body, .. } = self;
        Ok(RecordEntry { header: Header::decode(&header)?, state, changed_by, body })
    }

    /// Like [`OpaqueEntry::interpret`], but returns `None` if the kind belongs to a later feature level.
    pub fn interpret_known(self) -> Result<Option<RecordEntry>, CodecError> {
        match self.interpret() {
            Err(CodecError::Level { .. }) => Ok(None),
            entry => entry.map(Some),
        }
    }

    /// Decodes the output of [`RecordEntry::encode`].
    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "audit log entry");
        r.version(VERSION)?;
        let state = ContentState::from_number(r.u8()?).ok_or(r.malformed())?;
        let changed_by = r.varint()?;
        let len = r.count(MAX_LEAF_BYTES)?;
        let header = bytes.slice_ref(r.take(len)?);
        let HeaderPrefix { shard, index, .. } = HeaderPrefix::decode(&header)?;
        let body = match r.u8()? {
            0 => Body::Kept { salt: Salt(r.array()?), content: Envelope::decode_bounded(&mut r, MAX_META_BYTES)? },
            1 => Body::Erased(Commitment(r.array()?)),
            _ => return Err(r.malformed()),
        };
        r.end()?;
        Ok(Self { shard, index, header, body, state, changed_by })
    }
}

/// Returns consecutive entries of the audit log of `shard`, starting at the index `from`. The page has at most `limit`
/// entries (capped at 1,000) and `limit_bytes` of content (capped at 1 MiB), which the last entry may exceed.
pub fn record<R: Rows>(
    rows: &R,
    shard: ShardId,
    from: u64,
    limit: usize,
    limit_bytes: usize,
) -> Result<Vec<RecordEntry>, R::Error> {
    load(rows, shard, locations(rows, from, limit.clamp(1, MAX_PAGE))?, limit_bytes)
}

/// Returns up to `limit` consecutive entries from the index `from`, for their hashes. Unlike [`record`], it does not read
/// the targets of edits, which may be archived.
pub(crate) fn leaves<R: Rows>(rows: &R, shard: ShardId, from: u64, limit: usize) -> Result<Vec<Leaf>, R::Error> {
    let mut blocks = Blocks { rows, rooms: HashMap::new() };
    let leaf = |recorded| match recorded {
        Recorded::Inline { header, body } => Ok(Leaf { header, body }),
        Recorded::InRoom { room, seq } => {
            let row = blocks.event(room, seq)?.expect("a logged entry exists in its room");
            Ok(Leaf { header: row.header(shard, room, seq), body: row.body })
        }
    };
    locations(rows, from, limit)?.into_iter().map(leaf).collect()
}

pub(super) fn load<R: Rows>(
    rows: &R,
    shard: ShardId,
    locations: Vec<Recorded>,
    limit_bytes: usize,
) -> Result<Vec<RecordEntry>, R::Error> {
    let mut bytes_left = limit_bytes.clamp(1, MAX_PAGE_BYTES) as i64;
    let mut blocks = Blocks { rows, rooms: HashMap::new() };
    let mut entries = Vec::new();
    for recorded in locations {
        let entry = match recorded {
            Recorded::Inline { header, body } => {
                RecordEntry { header, state: ContentState::Shown, changed_by: 0, body }
            }
            Recorded::InRoom { room, seq } => {
                let row = blocks.event(room, seq)?.expect("a logged entry exists in its room");
                in_room(rows, shard, (room, seq), row)?
            }
        };
        bytes_left -= entry.content_bytes() as i64;
        entries.push(entry);
        if bytes_left <= 0 {
            break;
        }
    }
    Ok(entries)
}

pub(super) fn in_room<R: Rows>(
    rows: &R,
    shard: ShardId,
    (room, seq): (RoomId, u64),
    row: EventRow,
) -> Result<RecordEntry, R::Error> {
    // Deleting a message also hides its edits and link previews, but does not update their rows.
    let state = match row.target.filter(|_| row.kind.is_part_of_target() && !row.state.is_hidden()) {
        Some(target) if pages::is_hidden(rows, room, target)? => ContentState::Redacted,
        _ => row.state,
    };
    Ok(RecordEntry { header: row.header(shard, room, seq), state, changed_by: row.changed_by, body: row.body })
}

/// Returns the locations of up to `limit` entries, starting at the index `from`.
pub(crate) fn locations<R: Rows>(rows: &R, from: u64, limit: usize) -> Result<Vec<Recorded>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Record, &from.to_be_bytes(), &keys::end_of(&[]), false, &mut |key, value| {
        let last = u64::from_be_bytes(key.try_into().expect("record keys are indexes"));
        let block = expect_intact(decode_record(&Bytes::copy_from_slice(value)), Table::Record);
        let first = last + 1 - block.len() as u64;
        let skipped = usize::try_from(from.saturating_sub(first)).unwrap_or(usize::MAX);
        found.extend(block.into_iter().skip(skipped));
        found.len() < limit
    })?;
    found.truncate(limit);
    Ok(found)
}

/// Caches the last block read for each room. The entries that one batch added to a room share a block, and are also
/// close together in the audit log.
struct Blocks<'a, R> {
    rows: &'a R,
    rooms: HashMap<RoomId, Vec<(u64, EventRow)>>,
}

impl<R: Rows> Blocks<'_, R> {
    fn event(&mut self, room: RoomId, seq: u64) -> Result<Option<EventRow>, R::Error> {
        let find = |block: &[(u64, EventRow)]| {
            let at = block.binary_search_by_key(&seq, |(seq, _)| *seq).ok()?;
            Some(block[at].1.clone())
        };
        if let Some(row) = self.rooms.get(&room).and_then(|block| find(block)) {
            return Ok(Some(row));
        }
        let block = events::block_entries(self.rows, room, seq)?;
        let row = find(&block);
        self.rooms.insert(room, block);
        Ok(row)
    }
}

pub fn record_size<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    let head = rows.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    Ok(head.map_or(0, |head| head.size))
}

pub fn record_root<R: Rows>(rows: &R) -> Result<Hash, R::Error> {
    let head = rows.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    Ok(head.unwrap_or_default().frontier.root())
}

pub fn cursors<R: Rows>(rows: &R) -> Result<Vec<Cursor>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Cursor, &[], &keys::end_of(&[]), false, &mut |key, value| {
        found.push(expect_intact(Cursor::decode(key, value), Table::Cursor));
        true
    })?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, ROOM, SHARD, World};

    fn texts(entries: &[RecordEntry]) -> Vec<(u64, Option<String>, bool)> {
        let text = |entry: &RecordEntry| Content::decode(&entry.content()?).ok()?.text;
        entries.iter().map(|entry| (entry.header.index, text(entry), entry.is_visible())).collect()
    }

    // Promise exports-are-complete.
    #[test]
    fn audit_log_pages_are_contiguous_and_report_visibility() {
        let mut world = World::with_room(Visibility::Private);
        assert_eq!((world.say(ANN, "one"), world.say(ANN, "two")), (Ok(2), Ok(3)));
        assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 2 }, &Content::text("uno")), Ok(4));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 2 }), Ok(5));
        let first = world.shard.record_size() - 4;
        let Ok(all) = record(&world.rows, SHARD, first, 100, 1 << 20);
        let some = |text: &str| Some(text.to_owned());
        let wanted = [(first, some("one"), false), (first + 1, some("two"), true), (first + 2, some("uno"), false)];
        assert_eq!(texts(&all)[..3], wanted);
        assert_eq!((all.len(), all[0].changed_by, all[3].header.target), (4, 5, Some(2)));
        for size in [1, 2, 3] {
            let mut paged = vec![];
            while paged.len() < all.len() {
                let Ok(page) = record(&world.rows, SHARD, first + paged.len() as u64, size, 1 << 20);
                assert!((1..=size).contains(&page.len()));
                paged.extend(page);
            }
            assert_eq!(paged, all);
        }
        let Ok(one) = record(&world.rows, SHARD, first, 100, 1);
        assert_eq!(one.len(), 1, "a page has one entry even if it exceeds the byte limit");
        let Ok(none) = record(&world.rows, SHARD, first + 4, 100, 1 << 20);
        assert!(none.is_empty());
        for entry in all {
            assert_eq!(RecordEntry::decode(&entry.encode().into()), Ok(entry.clone()));
            let Ok(leaf) = crate::lookup::leaf::leaf(&world.rows, SHARD, entry.header.index);
            assert_eq!(leaf.map(|leaf| (leaf.header, leaf.body)), Some((entry.header, entry.body)));
        }
    }
}
