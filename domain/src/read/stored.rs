//! Reads a shard's audit log in storage order, which is the fastest way to read all of it. No row is trusted: one that
//! cannot be decoded is reported, and the scan continues.

use bytes::Bytes;

use crate::audit_log::event_block::decode_events;
use crate::audit_log::record_block::{Recorded, decode_record};
use crate::base::ids::{RoomId, ShardId};
use crate::base::wire::CodecError;
use crate::lookup::leaf::Leaf;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// A stored block of the audit log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StoredBlock {
    /// Consecutive entries of a room.
    Room {
        room: RoomId,
        /// The seq of the block's last entry, according to its key.
        last: u64,
        /// The entries, by ascending seq.
        entries: Result<Vec<Leaf>, CodecError>,
    },
    /// Consecutive indexes of the audit log.
    Record {
        /// The block's last index, according to its key.
        last: u64,
        /// The location of the entry at each index.
        locations: Result<Vec<EntryLocation>, CodecError>,
    },
}

/// Where the entry at an audit log index is stored.
#[allow(clippy::large_enum_variant, reason = "values are short-lived")]
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum EntryLocation {
    /// In a room, at this seq.
    InRoom(RoomId, u64),
    /// In the block itself, because the entry belongs to no room.
    Inline(Leaf),
}

/// Visits the blocks of all rooms by room and seq, and then the index blocks by index, until `visit` returns `false`.
pub fn each_block<R: Rows>(
    rows: &R,
    shard: ShardId,
    visit: &mut dyn FnMut(StoredBlock) -> bool,
) -> Result<(), R::Error> {
    let (end, mut keep_going) = (keys::end_of(&[]), true);
    rows.scan(Table::Event, &[], &end, false, &mut |key, value| {
        let room = RoomId::from_bytes(*key.first_chunk().expect("event keys begin with a room"));
        let last = keys::last_seq(key);
        let entries = decode_events(last, &Bytes::copy_from_slice(value)).map(|entries| {
            let leaf = |(seq, row): (u64, crate::audit_log::event::EventRow)| Leaf {
                header: row.header(shard, room, seq),
                body: row.body,
            };
            entries.into_iter().map(leaf).collect()
        });
        keep_going = visit(StoredBlock::Room { room, last, entries });
        keep_going
    })?;
    if !keep_going {
        return Ok(());
    }
    rows.scan(Table::Record, &[], &end, false, &mut |key, value| {
        let last = u64::from_be_bytes(*key.last_chunk().expect("record keys are indexes"));
        let locations = decode_record(&Bytes::copy_from_slice(value)).map(|locations| {
            let to_location = |recorded| match recorded {
                Recorded::InRoom { room, seq } => EntryLocation::InRoom(room, seq),
                Recorded::Inline { header, body } => EntryLocation::Inline(Leaf { header, body }),
            };
            locations.into_iter().map(to_location).collect()
        });
        visit(StoredBlock::Record { last, locations })
    })
}
