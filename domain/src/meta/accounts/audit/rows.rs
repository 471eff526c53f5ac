//! The rows of cases, scopes, holds and notices. As in all rows, readable text is wrapped in a `Envelope` envelope.

use bytes::Bytes;

use super::{Collected, Collection, Extent};
use crate::base::ids::{PersonId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::MAX_META_BYTES;
use crate::model::field::{Field, coded};
use crate::store::rows::Table;

const VERSION: u8 = 1;

coded! {
    /// An investigation or legal matter, keyed by its number.
    struct Case {
        /// The case number, assigned by the company.
        number: String,
        title: String,
        opened_by: PersonId,
        /// When the case was opened, in microseconds UTC.
        opened_us: i64,
        /// When the case was closed, in microseconds UTC, or 0 while it is open.
        closed_us: i64,
        /// All scopes that were ever requested for the case.
        scopes: Vec<ScopeId>,
        /// The auditors who were granted a scope in the case.
        people: Vec<PersonId>,
    }

    /// An auditor's permission to read a selection of messages.
    struct Scope {
        /// The case number.
        case: String,
        auditor: PersonId,
        extent: Extent,
        /// When the scope expires, in microseconds UTC.
        ends_us: i64,
        grant: Grant,
        state: ScopeState,
        requested_by: PersonId,
        /// When the scope was requested, in microseconds UTC.
        requested_us: i64,
    }

    /// A legal hold, which protects content from erasure.
    struct Hold {
        /// The case number.
        case: String,
        reason: String,
        extent: Extent,
        placed_by: PersonId,
        /// When the hold was placed, in microseconds UTC.
        placed_us: i64,
        /// When the hold was lifted, in microseconds UTC, or 0 while it is active.
        lifted_us: i64,
    }

    /// A notice that conversations are recorded.
    struct Notice {
        text: String,
        /// The URL at which users accept the notice.
        address: String,
        published_by: PersonId,
        /// When the notice was published, in microseconds UTC.
        published_us: i64,
        /// Until this time, in microseconds UTC, older tokens work without accepting the notice.
        programs_until_us: i64,
    }

    /// A user's acceptance of a notice.
    struct Acceptance {
        /// The version of the notice.
        version: u64,
        /// When the user accepted, in microseconds UTC.
        time_us: i64,
    }
}

/// The kind of access that a scope grants.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum Grant {
    /// Allows reading and reviewing the messages in the scope.
    #[default]
    Reading = 0,
    /// Like `Reading`, and also allows exporting direct messages.
    DirectExports = 1,
    /// Allows deciding on messages that await review, but no other reading.
    Reviews = 2,
    /// Allows anonymous usage statistics, but no reading.
    Statistics = 3,
}

impl Grant {
    /// Whether this grant implies `other`.
    pub const fn includes(self, other: Self) -> bool {
        match other {
            Self::Reading => matches!(self, Self::Reading | Self::DirectExports),
            Self::Reviews => !matches!(self, Self::Statistics),
            Self::DirectExports | Self::Statistics => self as u8 == other as u8,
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
            3 => Ok(Self::Statistics),
            _ => Err(r.malformed()),
        }
    }
}

/// The state of a scope. The numbers match `hansard.v1.ScopeState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum ScopeState {
    /// The scope awaits a second user's approval.
    #[default]
    Pending = 1,
    /// The scope is approved, and is active until it expires.
    Granted = 2,
    /// The scope was rejected or ended early.
    Ended = 3,
}

impl Field for ScopeState {
    const EXAMPLE: Self = Self::Granted;

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u8(*self as u8);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        match r.u8()? {
            1 => Ok(Self::Pending),
            2 => Ok(Self::Granted),
            3 => Ok(Self::Ended),
            _ => Err(r.malformed()),
        }
    }
}

pub(in crate::meta::accounts) fn encode<T: Field>(value: &T) -> Vec<u8> {
    let mut content = Vec::new();
    value.put(&mut content);
    wrap_envelope(content.into())
}

pub(in crate::meta::accounts) fn decode<T: Field>(bytes: &[u8]) -> Result<T, CodecError> {
    let content = open_envelope(bytes)?;
    let mut r = Reader::new(&content, "compliance row");
    let value = T::read(&mut r)?;
    r.end()?;
    Ok(value)
}

fn wrap_envelope(content: Bytes) -> Vec<u8> {
    let mut out = vec![VERSION];
    Envelope::clear(content).encode(&mut out);
    out
}

fn open_envelope(bytes: &[u8]) -> Result<Bytes, CodecError> {
    let mut r = Reader::new(bytes, "compliance row");
    r.version(VERSION)?;
    let envelope = Envelope::decode_bounded(&mut r, MAX_META_BYTES)?;
    r.end()?;
    // Without the key, an encrypted row must fail to decode instead of appearing empty.
    Some(envelope).filter(|envelope| envelope.scheme == 0).map(|envelope| envelope.bytes).ok_or(r.malformed())
}

/// Implements the public encoding in which nodes send these rows to routers.
macro_rules! public {
    ($($name:ident)*) => {
        $(impl $name {
            pub fn encode(&self) -> Vec<u8> {
                encode(self)
            }

            /// Decodes the output of `encode`.
            ///
            /// # Errors
            /// Fails if the bytes are malformed.
            pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
                decode(bytes)
            }
        })*
    };
}

public! { Case Scope Hold Notice Acceptance Collection Collected }

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not a compliance table.
pub(in crate::meta::accounts) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::Case => Case::decode(bytes).map(|row| row.encode()),
        Table::Scope => Scope::decode(bytes).map(|row| row.encode()),
        Table::Hold => Hold::decode(bytes).map(|row| row.encode()),
        // The payload's type depends on the key, so only the envelope is checked.
        Table::Keeping => open_envelope(bytes).map(wrap_envelope),
        Table::Audited => Ok(bytes.to_vec()),
        _ => return None,
    })
}
