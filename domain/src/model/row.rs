//! Rows that are a version and then their fields, each in the form that it has in actions.

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader};
use crate::model::field::Field;
use crate::store::rows::{Table, expect_intact};

const VERSION: u8 = 1;

/// The value of a row.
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

    /// Reads what was found in a table.
    fn stored(table: Table, found: Option<Bytes>) -> Option<Self> {
        found.map(|bytes| expect_intact(Self::decode(&bytes), table))
    }
}

impl<T: Row> Row for Vec<T> {}

/// Defines a struct that is a [`Row`]. The order of its fields is its format.
macro_rules! row {
    ($(#[$doc:meta])* $vis:vis struct $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        $vis struct $name {
            $($(#[$field_doc])* $vis $field: $type,)*
        }

        impl $crate::model::field::Field for $name {
            const EXAMPLE: Self = Self { $($field: <$type>::EXAMPLE,)* };

            fn put(&self, out: &mut Vec<u8>) {
                $(self.$field.put(out);)*
            }

            fn read(r: &mut $crate::base::wire::Reader<'_>) -> Result<Self, $crate::base::wire::CodecError> {
                Ok(Self { $($field: <$type>::read(r)?,)* })
            }
        }

        impl $crate::model::row::Row for $name {}
    };
}

pub(super) use row;

row! {
    /// A row that points to an entry of its room.
    pub(crate) struct SeqRow {
        seq: u64,
    }
}
