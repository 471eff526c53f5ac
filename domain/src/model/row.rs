//! Rows that consist of a version byte and fields, encoded like the fields of actions.

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader};
use crate::model::field::{Field, coded};
use crate::store::rows::{Table, expect_intact};

const VERSION: u8 = 1;

pub(crate) trait Row: Field {
    fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.put(&mut out);
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "row");
        r.version(VERSION)?;
        let row = Self::read(&mut r)?;
        r.end().map(|()| row)
    }

    /// Decodes the result of a table lookup. Panics if the row is corrupt.
    fn stored(table: Table, found: Option<Bytes>) -> Option<Self> {
        found.map(|bytes| expect_intact(Self::decode(&bytes), table))
    }
}

impl<T: Row> Row for Vec<T> {}

coded! {
    /// A row that points to an entry of its room.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct SeqRow {
        seq: u64,
    }
}

impl Row for SeqRow {}

coded! {
    /// A row that holds a time, in microseconds UTC.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct TimeRow {
        time_us: i64,
    }
}

impl Row for TimeRow {}
