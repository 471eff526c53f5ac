//! The items of the review queue: messages that a content rule held or flagged, or that were sampled, and the
//! reviewers' decisions on them.

use bytes::Bytes;

use crate::base::ids::{PersonId, RequestId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{MAX_ENVELOPE_BYTES, MAX_FOUND_RULES_BYTES, MAX_REASON_BYTES};
use crate::proposal::action::Action;

const VERSION: u8 = 1;
/// A generous upper bound on the size of an encoded action.
const MAX_ACTION_BYTES: usize = 256;

/// A command's effect on the review queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Review {
    /// Content rules matched the text. Holds their names, one per line.
    Found(String),
    /// The text was sampled for review by the named policy rule.
    Drawn(String),
    /// A reviewer releases a held text.
    Release {
        /// The item's number in the shard's review queue.
        item: u64,
        /// The reviewer.
        by: PersonId,
        /// The reviewer's reason.
        note: String,
    },
}

impl Review {
    /// Returns an upper bound on the encoded size.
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
            Self::Drawn(rule) => {
                out.put_u8(2);
                out.put_blob(rule.as_bytes());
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

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ReviewReason {
    /// The text is not posted until a reviewer releases it.
    Held = 1,
    /// A content rule flagged the text, which was posted anyway.
    Found = 2,
    /// The text was sampled, regardless of its content.
    Drawn = 3,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Decision {
    /// The held text is posted.
    Released = 1,
    /// The held text is not posted.
    Rejected = 2,
    /// The reviewer has seen a text that was already posted.
    Seen = 3,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Decided {
    pub decision: Decision,
    /// The reviewer.
    pub by: PersonId,
    /// The deciding request, stored to recognise a retry.
    pub request: RequestId,
    /// In microseconds UTC.
    pub time_us: i64,
    /// The reviewer's reason.
    pub note: String,
}

/// An item of the review queue, stored as a row of [`crate::Table::Review`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReviewItem {
    pub reason: ReviewReason,
    /// The action that the author requested.
    pub action: Action,
    pub writer: PersonId,
    /// In microseconds UTC.
    pub written_us: i64,
    /// The text's seq in its room, or 0 if it has none.
    pub seq: u64,
    /// The names of the policy rules that matched, one per line.
    pub rules: String,
    /// The held content. Empty if the content is stored in the room.
    pub held: Bytes,
    /// `None` while the item is pending.
    pub decided: Option<Decided>,
}

impl ReviewItem {
    /// Encodes the row. The held content is wrapped in its own envelope.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.reason as u8];
        out.put_blob(&self.action.encode());
        out.put_array(self.writer.as_bytes());
        out.put_i64(self.written_us);
        out.put_varint(self.seq);
        out.put_blob(self.rules.as_bytes());
        Envelope::clear(self.held.clone()).encode(&mut out);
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

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "review queue row");
        r.version(VERSION)?;
        let reason = match r.u8()? {
            1 => ReviewReason::Held,
            2 => ReviewReason::Found,
            3 => ReviewReason::Drawn,
            _ => return Err(r.malformed()),
        };
        let action = Action::decode(&r.blob(MAX_ACTION_BYTES)?)?;
        let (writer, written_us, seq) = (r.array().map(PersonId::from_bytes)?, r.i64()?, r.varint()?);
        let (rules, held) =
            (r.text(MAX_FOUND_RULES_BYTES)?.to_owned(), Envelope::decode_bounded(r, MAX_ENVELOPE_BYTES)?);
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
        // Accept only the plaintext envelope that `encode` writes.
        if held.scheme != 0 {
            return Err(r.malformed());
        }
        Ok(Self { reason, action, writer, written_us, seq, rules, held: held.bytes, decided })
    }
}
