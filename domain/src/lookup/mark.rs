//! The row of a read mark: version u8, the seq, and in version 2 (since the second feature level) the time of reading.

use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::FIRST;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const UNTIMED: u8 = 1;
const TIMED: u8 = 2;

/// The seq up to which a user has read a room, and when.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Mark {
    /// 0 if there is no mark.
    pub(crate) seq: u64,
    /// In microseconds UTC. 0 for a mark written at feature level 1.
    pub(crate) time_us: i64,
}

/// Returns the seq up to which a user has read a room, or 0 if there is no mark.
pub(crate) fn of<R: Rows>(rows: &R, person: PersonId, room: RoomId) -> Result<u64, R::Error> {
    Ok(read(rows, person, room)?.seq)
}

pub(crate) fn read<R: Rows>(rows: &R, person: PersonId, room: RoomId) -> Result<Mark, R::Error> {
    let row = rows.get(Table::ReadMark, &keys::person_room(person, room))?;
    Ok(row.map_or(Mark::default(), |row| expect_intact(Mark::decode(&row), Table::ReadMark)))
}

impl Mark {
    /// Builds the mark to store at a feature level. Level 1 stores no time.
    pub(crate) fn at(level: u64, seq: u64, time_us: i64) -> Self {
        Self { seq, time_us: if level > FIRST { time_us } else { 0 } }
    }

    pub(crate) fn encode(self) -> Vec<u8> {
        let mut out = Vec::with_capacity(14);
        out.put_u8(if self.time_us == 0 { UNTIMED } else { TIMED });
        out.put_varint(self.seq);
        if self.time_us != 0 {
            out.put_i64(self.time_us);
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "read mark row");
        let version = r.u8()?;
        let seq = r.varint()?;
        let time_us = match version {
            UNTIMED => 0,
            TIMED => r.i64()?,
            found => return Err(CodecError::Version { what: "read mark row", found }),
        };
        // Reject the non-canonical encoding of a mark without a time.
        if version == TIMED && time_us == 0 {
            return Err(r.malformed());
        }
        r.end()?;
        Ok(Self { seq, time_us })
    }
}
