//! The rows that stand in for archived history, and the tables that can be archived (ADR 67).

use std::fmt;

use crate::base::ids::RoomId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::{Hash, sha256};
use crate::store::keys;
use crate::store::page_outline::{self, Counted};
use crate::store::rows::Table;

const VERSION: u8 = 1;
/// The maximum length of an object's name, in bytes.
pub const MAX_OBJECT_NAME_BYTES: usize = 255;
/// An object is kept for at least seven days without a live page, because a forced failover can undo a recall.
pub const MIN_UNUSED_US: i64 = 7 * 86_400_000_000;

/// The tables of a room page, in the order of their numbers. Their keys begin with a room and a seq.
const ROOM_TABLES: [Table; 6] =
    [Table::Event, Table::Reaction, Table::Thread, Table::Reply, Table::Mentions, Table::Participants];

impl Table {
    /// Whether pages can hold rows of this table. All other tables are always local.
    #[inline]
    pub const fn is_archivable(self) -> bool {
        matches!(
            self,
            Self::Event
                | Self::Reaction
                | Self::Thread
                | Self::Reply
                | Self::Mentions
                | Self::Participants
                | Self::Record
                | Self::Leaves
        )
    }
}

/// The sequence of rows from which a page takes a range.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum PageKind {
    /// A room's entries by seq, with the reactions, threads and mentions of its messages.
    Room(RoomId),
    /// The rows of [`Table::Record`], by audit log index.
    Record,
    /// The rows of [`Table::Leaves`], by row number.
    Leaves,
}

impl PageKind {
    pub(crate) const fn tables(self) -> &'static [Table] {
        match self {
            Self::Room(_) => &ROOM_TABLES,
            Self::Record => &[Table::Record],
            Self::Leaves => &[Table::Leaves],
        }
    }

    /// The bytes that precede the number in the keys of the rows.
    pub(crate) fn prefix(&self) -> &[u8] {
        match self {
            Self::Room(room) => room.as_bytes(),
            Self::Record | Self::Leaves => &[],
        }
    }

    pub(crate) fn key(&self, number: u64) -> Vec<u8> {
        [self.prefix(), &number.to_be_bytes()].concat()
    }

    /// Returns the keys of a table's rows for the numbers `first..=last`, with an exclusive end.
    pub(crate) fn range(&self, table: Table, first: u64, last: u64) -> (Vec<u8>, Vec<u8>) {
        let last = self.key(last);
        (self.key(first), if table == Table::Reply { keys::end_of(&last) } else { keys::after(&last) })
    }
}

/// The key of a row of [`Table::Page`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PageId {
    pub kind: PageKind,
    /// The last seq, index or row number in the page.
    pub last: u64,
}

impl PageId {
    /// An id that no page has. A read that names it has met a concurrent change, and only has to be repeated.
    pub const NONE: Self = Self { kind: PageKind::Leaves, last: u64::MAX };

    /// Returns the kind u8, the room or 16 zeros, and `last` u64.
    pub fn encode(&self) -> [u8; 25] {
        let mut key = [0; 25];
        match self.kind {
            PageKind::Room(room) => key[1..17].copy_from_slice(room.as_bytes()),
            PageKind::Record => key[0] = 1,
            PageKind::Leaves => key[0] = 2,
        }
        key[17..].copy_from_slice(&self.last.to_be_bytes());
        key
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "page id");
        let id = Self::read(&mut r)?;
        r.end().map(|()| id)
    }

    pub(crate) fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let kind = match (r.u8()?, r.array()?) {
            (0, room) => PageKind::Room(RoomId::from_bytes(room)),
            (1, room) if room == [0; 16] => PageKind::Record,
            (2, room) if room == [0; 16] => PageKind::Leaves,
            _ => return Err(r.malformed()),
        };
        Ok(Self { kind, last: r.u64()? })
    }

    /// Reads the first number of the page with this id.
    pub(crate) fn read_first(&self, r: &mut Reader<'_>) -> Result<u64, CodecError> {
        Some(r.varint()?).filter(|first| *first <= self.last).ok_or(r.malformed())
    }
}

impl fmt::Display for PageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            PageKind::Room(room) => write!(f, "room {room} up to seq {}", self.last),
            PageKind::Record => write!(f, "the audit log up to index {}", self.last),
            PageKind::Leaves => write!(f, "the leaf hashes up to row {}", self.last),
        }
    }
}

/// The random key that encrypts one page. Discarding it makes the stored page unreadable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct PageKey(pub [u8; 32]);

impl fmt::Debug for PageKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PageKey(..)")
    }
}

/// The key of a row of [`Table::Object`]: the first half of the SHA-256 of the object's name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ObjectId(pub [u8; 16]);

impl ObjectId {
    pub fn of(name: &str) -> Self {
        let hash = sha256(name.as_bytes());
        Self(std::array::from_fn(|at| hash[at]))
    }
}

/// The position of a page's ciphertext in its object, and its key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Location {
    pub offset: u64,
    pub len: u64,
    pub key: PageKey,
}

impl Location {
    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_varint(self.offset);
        out.put_varint(self.len);
        out.put_array(&self.key.0);
    }

    pub(crate) fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { offset: r.varint()?, len: r.varint()?, key: PageKey(r.array()?) })
    }
}

/// A row of [`Table::Page`], without the outline of its entries. The times and counts are 0 unless the page is of a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Page {
    pub id: PageId,
    /// The first seq, index or row number in the page.
    pub first: u64,
    /// The SHA-256 of the page's [`PageRows`](crate::archive::PageRows).
    pub hash: Hash,
    pub object: ObjectId,
    pub location: Location,
    /// The time of the first entry, in microseconds UTC.
    pub first_us: i64,
    /// The time of the last entry, in microseconds UTC.
    pub last_us: i64,
    /// The earliest time from which retention counts. For imported entries it is before `first_us`.
    pub written_us: i64,
    /// The room's number of messages before the page.
    pub messages_before: u64,
    /// The number of messages in the page, without imported ones.
    pub messages: u64,
}

impl Page {
    /// Encodes the row. `outline` has an item for each seq of a room page.
    pub(crate) fn encode(&self, outline: &[Counted]) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.first);
        out.put_array(&self.hash);
        out.put_array(&self.object.0);
        self.location.encode_to(&mut out);
        if let PageKind::Room(_) = self.id.kind {
            out.put_i64(self.first_us);
            out.put_varint(self.last_us.wrapping_sub(self.first_us).cast_unsigned());
            out.put_varint(self.first_us.wrapping_sub(self.written_us).cast_unsigned());
            out.put_varint(self.messages_before);
            out.put_varint(self.messages);
            page_outline::encode_to(outline, &mut out);
        }
        out
    }

    pub fn decode(key: &[u8], value: &[u8]) -> Result<Self, CodecError> {
        Self::read(key, &mut Reader::new(value, "page row"))
    }

    pub(crate) fn decode_with_outline(key: &[u8], value: &[u8]) -> Result<(Self, Vec<Counted>), CodecError> {
        let mut r = Reader::new(value, "page row");
        let page = Self::read(key, &mut r)?;
        let outline = match page.id.kind {
            PageKind::Room(_) => page_outline::read(&mut r, (page.id.last - page.first).saturating_add(1))?,
            PageKind::Record | PageKind::Leaves => Vec::new(),
        };
        r.end().map(|()| (page, outline))
    }

    fn read(key: &[u8], r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let id = PageId::decode(key)?;
        r.version(VERSION)?;
        let (first, hash, object) = (id.read_first(r)?, r.array()?, ObjectId(r.array()?));
        let location = Location::read(r)?;
        let (first_us, span_us, imported_age_us, messages_before, messages) = match id.kind {
            PageKind::Room(_) => (r.i64()?, r.varint()?, r.varint()?, r.varint()?, r.varint()?),
            PageKind::Record | PageKind::Leaves => Default::default(),
        };
        let last_us = first_us.wrapping_add_unsigned(span_us);
        let written_us = first_us.wrapping_sub_unsigned(imported_age_us);
        Ok(Self { id, first, hash, object, location, first_us, last_us, written_us, messages_before, messages })
    }
}

/// A row of [`Table::Object`]: an object in the backup store that holds pages, or is about to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Object {
    pub id: ObjectId,
    /// The object's path in the store.
    pub name: String,
    /// The object's length in bytes.
    pub size: u64,
    /// The number of rows of [`Table::Page`] that point to the object.
    pub live_pages: u64,
    /// The total length of those pages.
    pub live_bytes: u64,
    /// When the object was registered or a page was last recalled from it, in microseconds UTC.
    pub unused_since_us: i64,
    /// Whether the object may be deleted. It then accepts no pages.
    pub is_retired: bool,
}

impl Object {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_blob(self.name.as_bytes());
        [self.size, self.live_pages, self.live_bytes].into_iter().for_each(|number| out.put_varint(number));
        out.put_i64(self.unused_since_us);
        out.put_u8(u8::from(self.is_retired));
        out
    }

    pub fn decode(key: &[u8], value: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(value, "object row");
        r.version(VERSION)?;
        let object = Self {
            id: ObjectId(key.try_into().map_err(|_| r.malformed())?),
            name: r.text(MAX_OBJECT_NAME_BYTES)?.to_owned(),
            size: r.varint()?,
            live_pages: r.varint()?,
            live_bytes: r.varint()?,
            unused_since_us: r.i64()?,
            is_retired: r.count(1)? == 1,
        };
        r.end().map(|()| object)
    }
}
