//! The summary of a thread, stored in [`crate::Table::Thread`] under the room and the seq of the thread's first
//! message. The value is version u8, the number of replies, then the seq, time and author of the latest replies, oldest
//! first. Deleted replies are neither counted nor listed.

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_LATEST_REPLIES;

const VERSION: u8 = 1;

/// The value in [`crate::Table::Reply`] of a reply that is shown.
pub(crate) const SHOWN: &[u8] = &[1];
/// The value in [`crate::Table::Reply`] of a deleted reply.
pub(crate) const REDACTED: &[u8] = &[2];

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Thread {
    pub(crate) replies: u64,
    /// Up to 20 of the latest replies, oldest first.
    pub(crate) latest: Vec<Reply>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reply {
    pub(crate) seq: u64,
    /// In microseconds UTC.
    pub(crate) time_us: i64,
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
