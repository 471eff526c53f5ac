//! The outcome of a command: committed or refused.

use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};

const VERSION: u8 = 1;

/// The result of one command. For a client, the third case, "unknown", is the absence of an outcome.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The command took effect permanently.
    Committed {
        /// The new entry's seq in its room, the mark for a read mark, or 0 outside a room.
        seq: u64,
        /// The entry's time, microseconds UTC.
        time_us: i64,
        /// Whether the request was a retry, and this is the original outcome.
        repeated: bool,
    },
    /// The command had no effect.
    Refused(Refusal),
}

impl Outcome {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(20);
        out.put_u8(VERSION);
        self.encode_to(&mut out);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut reader = Reader::new(bytes, "outcome");
        reader.version(VERSION)?;
        let outcome = Self::decode_from(&mut reader)?;
        reader.end()?;
        Ok(outcome)
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        match *self {
            Self::Committed { seq, time_us, repeated } => {
                out.put_u8(if repeated { 2 } else { 1 });
                out.put_varint(seq);
                out.put_i64(time_us);
            }
            Self::Refused(refusal) => {
                out.put_u8(3);
                out.put_u16(refusal.number());
            }
        }
    }

    pub(crate) fn decode_from(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let tag = reader.u8()?;
        match tag {
            1 | 2 => Ok(Self::Committed { seq: reader.varint()?, time_us: reader.i64()?, repeated: tag == 2 }),
            3 => {
                let number = reader.u16()?;
                Refusal::from_number(number).map(Self::Refused).ok_or(reader.malformed())
            }
            _ => Err(reader.malformed()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn outcomes_round_trip(seq: u64, time_us: i64, repeated: bool, at in 0..Refusal::ALL.len()) {
            for outcome in [Outcome::Committed { seq, time_us, repeated }, Outcome::Refused(Refusal::ALL[at])] {
                prop_assert_eq!(Outcome::decode(&outcome.encode()), Ok(outcome));
            }
        }

        #[test]
        fn decode_never_panics_on_arbitrary_bytes(bytes: Vec<u8>) {
            let _ = Outcome::decode(&bytes);
        }
    }
}
