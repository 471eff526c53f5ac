//! The items of the review queue: messages that a content rule held or flagged, or that were sampled, and the
//! reviewers' decisions on them.

use bytes::Bytes;

use crate::base::ids::{PersonId, RequestId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::Sealed;
use crate::limits::{MAX_FOUND_RULES_BYTES, MAX_REASON_BYTES, MAX_SEALED_BYTES};
use crate::proposal::action::Action;

const VERSION: u8 = 1;
/// Bytes of an action, at most: fields of each have far less.
const MAX_ACTION_BYTES: usize = 256;

/// What a command says of reviewers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Review {
    /// Content rules have found something in it: their names, a line each.
    Found(String),
    /// It was drawn, by this part of the rule book.
    Drawn(String),
    /// A reviewer lets pass what was held.
    Release {
        /// Its number in the shard's queue.
        item: u64,
        /// Who.
        by: PersonId,
        /// Why.
        note: String,
    },
}

impl Review {
    /// A bound on its bytes.
    pub(crate) fn encoded_len(&self) -> usize {
        match self {
            Self::Found(rules) | Self::Drawn(rules) => 4 + rules.len(),
            Self::Release { note, .. } => 30 + note.len(),
        }
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        match self {
            Self::Found(rules) => {
                out.put_u8(1);
                out.put_blob(rules.as_bytes());
            }
            Self::Drawn(share) => {
                out.put_u8(2);
                out.put_blob(share.as_bytes());
            }
            Self::Release { item, by, note } => {
                out.put_u8(3);
                out.put_varint(*item);
                out.put_array(by.as_bytes());
                out.put_blob(note.as_bytes());
            }
        }
    }

    pub(crate) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match r.u8()? {
            1 => Self::Found(r.text(MAX_FOUND_RULES_BYTES)?.to_owned()),
            2 => Self::Drawn(r.text(MAX_FOUND_RULES_BYTES)?.to_owned()),
            3 => Self::Release {
                item: r.varint()?,
                by: r.array().map(PersonId::from_bytes)?,
                note: r.text(MAX_REASON_BYTES)?.to_owned(),
            },
            _ => return Err(r.malformed()),
        })
    }
}

/// Why something is in the queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ReviewReason {
    /// Nobody sees it before a reviewer has let it pass.
    Held = 1,
    /// A content rule has found something, and it has passed.
    Found = 2,
    /// It was drawn, whatever it says.
    Drawn = 3,
}

/// What a reviewer has decided.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Decision {
    /// What was held is said.
    Released = 1,
    /// What was held stays unsaid.
    Rejected = 2,
    /// What had passed was seen.
    Seen = 3,
}

/// By whom it was decided, and why.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Decided {
    /// What.
    pub decision: Decision,
    /// Who.
    pub by: PersonId,
    /// The request by which it was, so that a repeated one is known.
    pub request: RequestId,
    /// When, microseconds UTC.
    pub time_us: i64,
    /// Why, as the reviewer said.
    pub note: String,
}

/// Something in the queue; a row of [`crate::Table::Review`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReviewItem {
    /// Why it is there.
    pub why: ReviewReason,
    /// What was wanted.
    pub action: Action,
    /// Who wanted it.
    pub writer: PersonId,
    /// When, microseconds UTC.
    pub written_us: i64,
    /// The room's seq that it has; 0 if it has none.
    pub seq: u64,
    /// The parts of the rule book that speak of it, a line each.
    pub rules: String,
    /// What was held; else the room has it, and here it is empty.
    pub held: Bytes,
    /// None while it waits.
    pub decided: Option<Decided>,
}

impl ReviewItem {
    /// The row's bytes. What people have written stands in an envelope of its own.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.why as u8];
        out.put_blob(&self.action.encode());
        out.put_array(self.writer.as_bytes());
        out.put_i64(self.written_us);
        out.put_varint(self.seq);
        out.put_blob(self.rules.as_bytes());
        Sealed::clear(self.held.clone()).encode(&mut out);
        match &self.decided {
            None => out.put_u8(0),
            Some(Decided { decision, by, request, time_us, note }) => {
                out.put_u8(*decision as u8);
                out.put_array(by.as_bytes());
                out.put_array(request.as_bytes());
                out.put_i64(*time_us);
                out.put_blob(note.as_bytes());
            }
        }
        out
    }

    /// Reads what `encode` wrote.
    ///
    /// # Errors
    /// When it is something else.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "review queue row");
        r.version(VERSION)?;
        let why = match r.u8()? {
            1 => ReviewReason::Held,
            2 => ReviewReason::Found,
            3 => ReviewReason::Drawn,
            _ => return Err(r.malformed()),
        };
        let action = Action::decode(&r.blob(MAX_ACTION_BYTES)?)?;
        let (writer, written_us, seq) = (r.array().map(PersonId::from_bytes)?, r.i64()?, r.varint()?);
        let (rules, held) = (r.text(MAX_FOUND_RULES_BYTES)?.to_owned(), Sealed::decode_bounded(r, MAX_SEALED_BYTES)?);
        let decision = match r.u8()? {
            0 => None,
            1 => Some(Decision::Released),
            2 => Some(Decision::Rejected),
            3 => Some(Decision::Seen),
            _ => return Err(r.malformed()),
        };
        let decided = match decision {
            None => None,
            Some(decision) => Some(Decided {
                decision,
                by: r.array().map(PersonId::from_bytes)?,
                request: r.array().map(RequestId::from_bytes)?,
                time_us: r.i64()?,
                note: r.text(MAX_REASON_BYTES)?.to_owned(),
            }),
        };
        r.end()?;
        // There is one way to write it.
        if held.scheme != 0 {
            return Err(r.malformed());
        }
        Ok(Self { why, action, writer, written_us, seq, rules, held: held.bytes, decided })
    }
}
