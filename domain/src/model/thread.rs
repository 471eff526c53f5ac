//! The summary of a thread, in [`crate::Table::Thread`] under the room and the seq of its first message: version u8,
//! the number of replies, and seq, time and author of the latest ones, the newest last. Redacted replies are neither
//! counted nor listed.

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_LATEST_REPLIES;

const VERSION: u8 = 1;

/// The value in [`crate::Table::Reply`] of a reply that is shown.
pub(crate) const SHOWN: &[u8] = &[1];
/// The value in [`crate::Table::Reply`] of a reply that is redacted.
pub(crate) const REDACTED: &[u8] = &[2];

/// A thread.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Thread {
    /// How many replies it has.
    pub(crate) replies: u64,
    /// The newest of them, ascending; at most 20.
    pub(crate) latest: Vec<Reply>,
}

/// A reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reply {
    /// Its seq.
    pub(crate) seq: u64,
    /// Its time, microseconds UTC.
    pub(crate) time_us: i64,
    /// Who replied.
    pub(crate) author: PersonId,
}

impl Thread {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(11 + self.latest.len() * 28);
        out.put_u8(VERSION);
        out.put_varint(self.replies);
        for reply in &self.latest {
            out.put_varint(reply.seq);
            out.put_i64(reply.time_us);
            out.put_array(reply.author.as_bytes());
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "thread row");
        r.version(VERSION)?;
        let replies = r.varint()?;
        if r.rest().is_empty() {
            return Ok(Self { replies, latest: Vec::new() });
        }
        let latest = r.items(MAX_LATEST_REPLIES, |r| {
            Ok(Reply { seq: r.varint()?, time_us: r.i64()?, author: PersonId::from_bytes(r.array()?) })
        })?;
        Ok(Self { replies, latest })
    }
}
