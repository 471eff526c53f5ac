//! The rows of cases, scopes, holds and notices. As in all rows, readable text is sealed.

use bytes::Bytes;

use super::{Collected, Collection, Extent};
use crate::base::ids::{PersonId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::Sealed;
use crate::limits::MAX_META_BYTES;
use crate::model::field::{Field, coded};
use crate::store::rows::Table;

const VERSION: u8 = 1;

coded! {
    /// A case. Its number is its key.
    struct Case {
        /// The company's own number of it.
        number: String,
        /// What it is about.
        title: String,
        /// Who opened it.
        opened_by: PersonId,
        /// When, microseconds UTC.
        opened_us: i64,
        /// When it was closed; 0 while it is open.
        closed_us: i64,
        /// All scopes that were asked for.
        scopes: Vec<ScopeId>,
        /// Who works on it: the auditors to whom one was given.
        people: Vec<PersonId>,
    }

    /// What an auditor may read.
    struct Scope {
        /// The number of the case.
        case: String,
        /// Who may.
        auditor: PersonId,
        /// What.
        extent: Extent,
        /// Until when, microseconds UTC.
        ends_us: i64,
        /// What it is good for.
        grant: Grant,
        /// How it stands.
        state: ScopeState,
        /// Who asked for it.
        asked_by: PersonId,
        /// When, microseconds UTC.
        asked_us: i64,
    }

    /// What must be kept.
    struct Hold {
        /// The number of the case.
        case: String,
        /// Why.
        reason: String,
        /// What.
        extent: Extent,
        /// Who placed it.
        placed_by: PersonId,
        /// When, microseconds UTC.
        placed_us: i64,
        /// When it was lifted; 0 while it is in force.
        lifted_us: i64,
    }

    /// A notice that talks are recorded.
    struct Notice {
        /// What it says.
        text: String,
        /// Where people accept it.
        address: String,
        /// Who published it.
        published_by: PersonId,
        /// When, microseconds UTC.
        published_us: i64,
        /// Until then tokens of before are good without it, microseconds UTC.
        programs_until_us: i64,
    }

    /// Somebody has accepted a notice.
    struct Acceptance {
        /// Which.
        version: u64,
        /// When, microseconds UTC.
        time_us: i64,
    }
}

/// What a scope is good for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum Grant {
    /// To read and to review what it shows.
    #[default]
    Reading = 0,
    /// To export direct talks, too.
    DirectExports = 1,
    /// To decide about what waits for review, and to read nothing else.
    Reviews = 2,
    /// To be told how much is said, without names, and to read nothing.
    Figures = 3,
}

impl Grant {
    /// Whether whoever has this has the other as well.
    pub const fn includes(self, other: Self) -> bool {
        match other {
            Self::Reading => matches!(self, Self::Reading | Self::DirectExports),
            Self::Reviews => !matches!(self, Self::Figures),
            Self::DirectExports | Self::Figures => self as u8 == other as u8,
        }
    }
}

impl Field for Grant {
    const EXAMPLE: Self = Self::DirectExports;

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u8(*self as u8);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        match r.u8()? {
            0 => Ok(Self::Reading),
            1 => Ok(Self::DirectExports),
            2 => Ok(Self::Reviews),
            3 => Ok(Self::Figures),
            _ => Err(r.malformed()),
        }
    }
}

/// How a scope stands; the numbers are those of `hansard.v1.ScopeState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum ScopeState {
    /// It waits for a second person's yes.
    #[default]
    Asked = 1,
    /// It is in force until its end.
    Given = 2,
    /// It was refused, or somebody ended it.
    Ended = 3,
}

impl Field for ScopeState {
    const EXAMPLE: Self = Self::Given;

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u8(*self as u8);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        match r.u8()? {
            1 => Ok(Self::Asked),
            2 => Ok(Self::Given),
            3 => Ok(Self::Ended),
            _ => Err(r.malformed()),
        }
    }
}

/// A row's bytes.
pub(in crate::meta::accounts) fn encode<T: Field>(value: &T) -> Vec<u8> {
    let mut content = Vec::new();
    value.put(&mut content);
    seal(content.into())
}

/// Reads what `encode` wrote.
pub(in crate::meta::accounts) fn decode<T: Field>(bytes: &[u8]) -> Result<T, CodecError> {
    let content = unsealed(bytes)?;
    let mut r = Reader::new(&content, "compliance row");
    let value = T::read(&mut r)?;
    r.end()?;
    Ok(value)
}

fn seal(content: Bytes) -> Vec<u8> {
    let mut out = vec![VERSION];
    Sealed::clear(content).encode(&mut out);
    out
}

fn unsealed(bytes: &[u8]) -> Result<Bytes, CodecError> {
    let mut r = Reader::new(bytes, "compliance row");
    r.version(VERSION)?;
    let sealed = Sealed::decode_bounded(&mut r, MAX_META_BYTES)?;
    r.end()?;
    // Without its key it is not taken for something that is empty.
    Some(sealed).filter(|sealed| sealed.scheme == 0).map(|sealed| sealed.bytes).ok_or(r.malformed())
}

/// Their public forms, as nodes tell them to routers.
macro_rules! public {
    ($($name:ident)*) => {
        $(impl $name {
            /// The row's bytes.
            pub fn encode(&self) -> Vec<u8> {
                encode(self)
            }

            /// Reads what `encode` wrote.
            ///
            /// # Errors
            /// When it is something else.
            pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
                decode(bytes)
            }
        })*
    };
}

public! { Case Scope Hold Notice Acceptance Collection Collected }

/// Reads a row of these tables and writes it again; see [`crate::fuzzing`]. `None`: it is none of them.
pub(in crate::meta::accounts) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::Case => Case::decode(bytes).map(|row| row.encode()),
        Table::Scope => Scope::decode(bytes).map(|row| row.encode()),
        Table::Hold => Hold::decode(bytes).map(|row| row.encode()),
        // What it says depends on its key.
        Table::Keeping => unsealed(bytes).map(seal),
        Table::Audited => Ok(bytes.to_vec()),
        _ => return None,
    })
}
