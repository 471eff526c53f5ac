//! The outcome of a `meta` command, and its encoding.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};

const VERSION: u8 = 1;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MetaOutcome {
    /// The command took effect.
    Committed {
        /// The revision of the view that includes the change.
        revision: u64,
        /// The entry's timestamp, in microseconds UTC.
        time_us: i64,
        /// Whether the request is a retry, and this is its original outcome.
        repeated: bool,
    },
    /// The result of an enrolment.
    Enrolled {
        /// The user's id. It differs from the proposed id if the subject was already enrolled.
        person: PersonId,
        epoch: u64,
        /// Tokens issued before this time are revoked, in Unix seconds.
        not_before_s: i64,
        /// Whether the subject was already enrolled.
        repeated: bool,
    },
    /// The command had no effect.
    Refused(Refusal),
}

impl MetaOutcome {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        match self {
            Self::Committed { revision, time_us, repeated } => {
                out.put_u8(1);
                out.put_varint(*revision);
                out.put_i64(*time_us);
                out.put_u8(u8::from(*repeated));
            }
            Self::Enrolled { person, epoch, not_before_s, repeated } => {
                out.put_u8(2);
                out.put_array(person.as_bytes());
                out.put_varint(*epoch);
                out.put_i64(*not_before_s);
                out.put_u8(u8::from(*repeated));
            }
            Self::Refused(refusal) => {
                out.put_u8(3);
                out.put_u16(refusal.number());
            }
        }
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "meta outcome");
        r.version(VERSION)?;
        let outcome = match r.u8()? {
            1 => Self::Committed { revision: r.varint()?, time_us: r.i64()?, repeated: flag(&mut r)? },
            2 => Self::Enrolled {
                person: PersonId::from_bytes(r.array()?),
                epoch: r.varint()?,
                not_before_s: r.i64()?,
                repeated: flag(&mut r)?,
            },
            3 => Self::Refused(Refusal::from_number(r.u16()?).ok_or(r.malformed())?),
            _ => return Err(r.malformed()),
        };
        r.end()?;
        Ok(outcome)
    }
}

fn flag(r: &mut Reader<'_>) -> Result<bool, CodecError> {
    match r.u8()? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(r.malformed()),
    }
}
