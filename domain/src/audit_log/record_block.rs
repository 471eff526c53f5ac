//! A block holds the audit log entries of one batch, stored as one row. Each is either a pointer to a room's entry, or
//! stored inline.
//!
//! The key is the last entry's index, u64. The value (version 2) is: version u8, number of rooms varint, the room ids,
//! number of entries varint, then the entries. Version 1 held a single entry. An entry has one of these forms:
//!
//! - Pointer: the room's position in the list, counted from 1, and the seq, both as varints.
//! - Inline: 0, header blob, salt 32, content.
//! - Inline without content, since feature level 2: 0, header blob, commitment 32, [`WITHHELD`].

use bytes::Bytes;

use crate::audit_log::record::Header;
use crate::base::ids::RoomId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Body, Commitment, Envelope, Salt};
use crate::limits::{MAX_LEAF_BYTES, MAX_META_BYTES};

const VERSION: u8 = 2;
/// The maximum number of entries in a block. A batch cannot reach it, since each command adds at most one entry.
const MAX_ENTRIES: usize = 1 << 16;
/// Stored instead of the envelope's scheme if there is no content. The preceding 32 bytes are then the commitment, not
/// a salt.
const WITHHELD: u8 = 0xff;

/// The location of an audit log entry.
#[allow(clippy::large_enum_variant, reason = "the large variant is rare and short-lived")]
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Recorded {
    /// The entry belongs to a room, whose rows store its header, salt and content.
    InRoom { room: RoomId, seq: u64 },
    /// The entry belongs to no room, and is stored inline.
    Inline {
        header: Header,
        /// The content, or only its commitment.
        body: Body,
    },
}

/// Collects consecutive audit log entries to be written as one row.
#[derive(Default)]
pub(crate) struct RecordBlock {
    rooms: Vec<RoomId>,
    count: u64,
    entries: Vec<u8>,
}

impl RecordBlock {
    /// Adds a room to the block's list, and returns its position, counted from 1.
    pub(crate) fn add_room(&mut self, room: RoomId) -> u64 {
        self.rooms.push(room);
        self.rooms.len() as u64
    }

    /// Appends a pointer to an entry of the room at `position` in the list.
    pub(crate) fn push_in_room(&mut self, position: u64, seq: u64) {
        self.count += 1;
        self.entries.put_varint(position);
        self.entries.put_varint(seq);
    }

    pub(crate) fn push_inline(&mut self, header: &Header, salt: &Salt, content: &Envelope) {
        self.push_header(header);
        self.entries.put_array(&salt.0);
        content.encode(&mut self.entries);
    }

    /// Appends an entry that belongs to no room, with a commitment instead of its content.
    pub(crate) fn push_withheld(&mut self, header: &Header, commitment: &Commitment) {
        self.push_header(header);
        self.entries.put_array(&commitment.0);
        self.entries.put_u8(WITHHELD);
    }

    fn push_header(&mut self, header: &Header) {
        self.count += 1;
        self.entries.put_varint(0);
        self.entries.put_blob(&header.encode());
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Writes the row's value to `out` and clears the block.
    pub(crate) fn take(&mut self, out: &mut Vec<u8>) {
        out.put_u8(VERSION);
        out.put_varint(self.rooms.len() as u64);
        self.rooms.iter().for_each(|room| out.put_array(room.as_bytes()));
        out.put_varint(self.count);
        out.put_array(&self.entries);
        self.rooms.clear();
        self.entries.clear();
        self.count = 0;
    }
}

/// Decodes a row into its entries, in ascending order. A valid row has at least one.
pub(crate) fn decode_record(bytes: &Bytes) -> Result<Vec<Recorded>, CodecError> {
    let mut r = Reader::sharing(bytes, "audit log block");
    r.version(VERSION)?;
    let mut rooms = Vec::new();
    for _ in 0..r.count(MAX_ENTRIES)? {
        rooms.push(RoomId::from_bytes(r.array()?));
    }
    let count = r.count(MAX_ENTRIES)?;
    if count == 0 {
        return Err(r.malformed());
    }
    let mut entries = Vec::new();
    for _ in 0..count {
        entries.push(match r.count(rooms.len())? {
            0 => {
                let len = r.count(MAX_LEAF_BYTES)?;
                let header = Header::decode(r.take(len)?)?;
                let secret = r.array()?;
                let body = if r.rest().first() == Some(&WITHHELD) {
                    r.u8()?;
                    Body::Erased(Commitment(secret))
                } else {
                    Body::Kept { salt: Salt(secret), content: Envelope::decode_bounded(&mut r, MAX_META_BYTES)? }
                };
                Recorded::Inline { header, body }
            }
            position => Recorded::InRoom { room: rooms[position - 1], seq: r.varint()? },
        });
    }
    r.end()?;
    Ok(entries)
}
