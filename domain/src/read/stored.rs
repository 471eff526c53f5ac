//! A shard's record in storage order, which is the fastest way to read all of it. Nothing is trusted: a row that cannot
//! be decoded is reported, and the scan continues.

use bytes::Bytes;

use crate::audit_log::event_block::decode_events;
use crate::audit_log::record_block::{Recorded, decode_record};
use crate::base::ids::{RoomId, ShardId};
use crate::base::wire::CodecError;
use crate::lookup::leaf::Leaf;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// A row of the record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StoredBlock {
    /// Consecutive entries of a room.
    Room {
        /// The room.
        room: RoomId,
        /// The last one's seq, as the key has it.
        last: u64,
        /// The entries, ascending.
        entries: Result<Vec<Leaf>, CodecError>,
    },
    /// Consecutive places of the record.
    Record {
        /// The last one, as the key has it.
        last: u64,
        /// For each of them the room and the seq where the entry is, or all of it.
        places: Result<Vec<EntryLocation>, CodecError>,
    },
}

/// What the record has at an index.
#[allow(clippy::large_enum_variant, reason = "values are short-lived")]
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum EntryLocation {
    /// An entry of a room.
    InRoom(RoomId, u64),
    /// An entry of no room.
    Whole(Leaf),
}

/// Visits all rooms' entries, by room and seq, and then the record's places, by index; until `visit` says false.
pub fn each_block<R: Rows>(
    rows: &R,
    shard: ShardId,
    visit: &mut dyn FnMut(StoredBlock) -> bool,
) -> Result<(), R::Error> {
    let (end, mut goes_on) = (keys::end_of(&[]), true);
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
        goes_on = visit(StoredBlock::Room { room, last, entries });
        goes_on
    })?;
    if !goes_on {
        return Ok(());
    }
    rows.scan(Table::Record, &[], &end, false, &mut |key, value| {
        let last = u64::from_be_bytes(*key.last_chunk().expect("record keys are indexes"));
        let places = decode_record(&Bytes::copy_from_slice(value)).map(|places| {
            let place = |recorded| match recorded {
                Recorded::InRoom { room, seq } => EntryLocation::InRoom(room, seq),
                Recorded::Whole { header, body } => EntryLocation::Whole(Leaf { header, body }),
            };
            places.into_iter().map(place).collect()
        });
        visit(StoredBlock::Record { last, places })
    })
}
