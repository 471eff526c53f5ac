//! The actions of the spam throttle, and their encoding.

use bytes::Bytes;

use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_HOST_BYTES;

/// A special `SendBlock::fingerprint` that marks a blocked mass deactivation by the company's directory.
/// `conversations` is then the number of users that it would deactivate.
pub const MASS_DEACTIVATION: u64 = u64::MAX;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ThrottleAction {
    /// Blocks a sender's content.
    Stop {
        person: PersonId,
        /// The fingerprint by which nodes recognise the content.
        fingerprint: u64,
        /// The host of the link, or empty if the content is a text or a file.
        host: String,
        /// The number of conversations that have received the content.
        conversations: u64,
    },
    /// Lifts a sender's block.
    Release { person: PersonId },
}

impl ThrottleAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Stop { .. } => Kind::SendingStopped,
            Self::Release { .. } => Kind::SendingReleased,
        }
    }

    /// Whether entries of this kind are written by a throttle action.
    pub const fn has_kind(kind: Kind) -> bool {
        matches!(kind, Kind::SendingStopped | Kind::SendingReleased)
    }

    pub const fn person(&self) -> PersonId {
        match self {
            Self::Stop { person, .. } | Self::Release { person } => *person,
        }
    }

    /// Returns the canonical encoding of all fields.
    pub fn content(&self) -> Bytes {
        let mut out = Vec::new();
        out.put_array(self.person().as_bytes());
        if let Self::Stop { fingerprint, host, conversations, .. } = self {
            out.put_u64(*fingerprint);
            out.put_blob(host.as_bytes());
            out.put_varint(*conversations);
        }
        out.into()
    }

    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(content, "spam throttle command");
        let person = PersonId::from_bytes(r.array()?);
        let action = match kind {
            Kind::SendingStopped => Self::Stop {
                person,
                fingerprint: r.u64()?,
                host: r.text(MAX_HOST_BYTES)?.to_owned(),
                conversations: r.varint()?,
            },
            Kind::SendingReleased => Self::Release { person },
            _ => return Err(r.malformed()),
        };
        r.end()?;
        Ok(action)
    }
}
