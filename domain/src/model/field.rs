//! The types that the fields of actions can have, each with its encoding and an example for tests.

use crate::base::ids::{ErasureId, GroupId, HoldId, PersonId, RequestId, RoomId, ScopeId, ShardId, TokenHash};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Salt;
use crate::limits::{MAX_EXTENT_IDS, MAX_NOTES_BYTES};
use crate::model::room::{Notify, Role, Visibility};

/// A type that a field can have. Its encoding is the same in every format.
pub(crate) trait Field: Sized {
    /// A sample value, from which tests build one action of each kind.
    const EXAMPLE: Self;

    fn put(&self, out: &mut Vec<u8>);

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError>;
}

macro_rules! fields {
    ($($type:ty: $example:expr, |$value:ident, $out:ident| $put:expr, |$r:ident| $read:expr;)*) => {
        $(impl Field for $type {
            const EXAMPLE: Self = $example;

            #[inline]
            fn put(&self, $out: &mut Vec<u8>) {
                let $value = self;
                $put;
            }

            #[inline]
            fn read($r: &mut Reader<'_>) -> Result<Self, CodecError> {
                $read
            }
        })*
    };
}

fields! {
    RoomId: Self::from_bytes([1; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    PersonId: Self::from_bytes([2; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    ShardId: Self::from_bytes([4; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    GroupId: Self::from_bytes([5; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    ScopeId: Self::from_bytes([6; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    HoldId: Self::from_bytes([7; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    ErasureId: Self::from_bytes([8; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    TokenHash: Self::from_bytes([9; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    RequestId: Self::from_bytes([11; 16]), |id, out| out.put_array(id.as_bytes()), |r| r.array().map(Self::from_bytes);
    Salt: Self([12; 32]), |salt, out| out.put_array(&salt.0), |r| r.array().map(Self);
    Role: Self::Guest, |role, out| out.put_u8(role.number()), |r| Self::from_number(r.u8()?).ok_or(r.malformed());
    Visibility: Self::Private, |seen, out| out.put_u8(seen.number()),
        |r| Self::from_number(r.u8()?).ok_or(r.malformed());
    Notify: Self::Mentions, |notify, out| out.put_u8(notify.number()),
        |r| Self::from_number(r.u8()?).ok_or(r.malformed());
    // Seqs and counts.
    u64: 7, |number, out| out.put_varint(*number), |r| r.varint();
    // Stable numbers.
    u16: 3, |number, out| out.put_u16(*number), |r| r.u16();
    // Times, microseconds UTC.
    i64: 9, |time_us, out| out.put_i64(*time_us), |r| r.i64();
    bool: true, |holds, out| out.put_u8(u8::from(*holds)), |r| match r.u8()? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(r.malformed()),
    };
    // Text that users write. It counts as content wherever it is stored.
    String: Self::new(), |text, out| out.put_blob(text.as_bytes()), |r| r.text(MAX_NOTES_BYTES).map(str::to_owned);
}

impl<T: Field> Field for Option<T> {
    const EXAMPLE: Self = None;

    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        out.put_u8(u8::from(self.is_some()));
        if let Some(value) = self {
            value.put(out);
        }
    }

    #[inline]
    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        match r.u8()? {
            0 => Ok(None),
            1 => T::read(r).map(Some),
            _ => Err(r.malformed()),
        }
    }
}

impl<T: Field> Field for Vec<T> {
    const EXAMPLE: Self = Self::new();

    fn put(&self, out: &mut Vec<u8>) {
        out.put_varint(self.len() as u64);
        self.iter().for_each(|value| value.put(out));
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let count = r.count(MAX_EXTENT_IDS)?;
        (0..count).map(|_| T::read(r)).collect()
    }
}

/// Defines structs that are encoded as their fields in order.
macro_rules! coded {
    ($($(#[$doc:meta])* struct $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* })*) => {
        $(
            $(#[$doc])*
            #[derive(Clone, PartialEq, Eq, Debug, Default)]
            pub struct $name {
                $($(#[$field_doc])* pub $field: $type,)*
            }

            impl Field for $name {
                const EXAMPLE: Self = Self { $($field: Field::EXAMPLE,)* };

                fn put(&self, out: &mut Vec<u8>) {
                    $(self.$field.put(out);)*
                }

                fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
                    Ok(Self { $($field: Field::read(r)?,)* })
                }
            }
        )*
    };
}
pub(crate) use coded;
