//! Cases, scopes, holds, notices, collections and retention rules.

use super::encoding::{decode, encode};
use super::extent::Extent;
use crate::base::ids::{GroupId, PersonId, RoomId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::model::field::{Field, coded};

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

    struct Acceptance {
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

/// Implements the public encoding in which nodes send these rows to routers.
macro_rules! public {
    ($($name:ident)*) => {
        $(impl $name {
            pub fn encode(&self) -> Vec<u8> {
                encode(self)
            }

            pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
                decode(bytes)
            }
        })*
    };
}

public! { Case Scope Hold Notice Acceptance Collection Collected }

impl Scope {
    pub fn is_in_force(&self, now_us: i64) -> bool {
        self.state == ScopeState::Granted && now_us < self.ends_us
    }
}

coded! {
    /// A named set of messages that an auditor has gathered for a case.
    struct Collection {
        /// The case number.
        case: String,
        /// The name, which is unique within the case.
        name: String,
        /// The purpose of the collection.
        note: String,
        created_by: PersonId,
        /// The creation time, in microseconds UTC.
        created_us: i64,
        /// The number of messages in the collection.
        messages: u64,
    }

    /// An auditor's annotation of a message in a collection.
    struct Collected {
        /// The reason for collecting the message.
        note: String,
        tags: Vec<String>,
        /// The user who added the message or last changed the annotation.
        by: PersonId,
        /// The time of the last change, in microseconds UTC.
        time_us: i64,
    }

    struct MessageAt {
        room: RoomId,
        seq: u64,
    }
}

/// The content to which a retention rule applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RetentionTarget {
    /// All content that no other rule covers.
    Everything,
    Room(RoomId),
    /// Messages written by the members of a group.
    Group(GroupId),
}

impl Field for RetentionTarget {
    const EXAMPLE: Self = Self::Everything;

    fn put(&self, out: &mut Vec<u8>) {
        match self {
            Self::Everything => out.put_u8(1),
            Self::Room(room) => {
                out.put_u8(2);
                out.put_array(room.as_bytes());
            }
            Self::Group(group) => {
                out.put_u8(3);
                out.put_array(group.as_bytes());
            }
        }
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match r.u8()? {
            1 => Self::Everything,
            2 => Self::Room(Field::read(r)?),
            3 => Self::Group(Field::read(r)?),
            _ => return Err(r.malformed()),
        })
    }
}

coded! {
    struct MinRetention {
        seconds: u64,
        /// If set, the content cannot be erased early, and the rule cannot be relaxed or removed.
        strict: bool,
    }

    /// The minimum retention that still applies to messages that a user wrote before leaving a group.
    struct LeftGroup {
        /// When the user left the group, in microseconds UTC.
        until_us: i64,
        minimum: MinRetention,
    }

    /// A request to erase content before its minimum retention ends.
    struct EarlyErasure {
        /// The case number, or empty if there is no case.
        case: String,
        /// The legal basis for the erasure.
        ground: String,
        room: RoomId,
        /// The author, if the erasure is limited to one user.
        person: Option<PersonId>,
        /// The selected seqs, as text.
        seqs: String,
        state: ScopeState,
        requested_by: PersonId,
        /// When the erasure was requested, in microseconds UTC. Later messages are not covered.
        requested_us: i64,
    }
}

impl Copy for MinRetention {}

impl MinRetention {
    /// Returns the weakest rule that satisfies both rules.
    pub(in crate::meta) fn strictest(self, other: Self) -> Self {
        Self { seconds: self.seconds.max(other.seconds), strict: self.strict || other.strict }
    }
}

coded! {
    /// The trusted cluster time, and the clock reading at which it was recorded.
    struct TrustedTime {
        /// The number of updates so far, including this one.
        revision: u64,
        /// The trusted time, in microseconds UTC.
        trusted_us: i64,
        /// The time on the clocks of a majority of nodes, in microseconds UTC. If it is far ahead, it is not trusted
        /// yet.
        clock_us: i64,
        /// How long the clocks had agreed on `clock_us` while the nodes were running, in microseconds.
        clock_agreed_for_us: i64,
    }
}

impl Copy for TrustedTime {}
