//! Raft log entries and their payload format.
//!
//! A payload is `version u8 = 1`, `kind u8` (0 blank, 1 batch, 2 membership), then a body: nothing, the `domain`
//! crate's batch format, or the format of [`super::membership`]. The `storage` crate wraps the payload in a frame with
//! the term, index, length and checksum.

use std::fmt;

use bytes::{BufMut, Bytes, BytesMut};
use hansard_storage::LogEntry;
use openraft::entry::{RaftEntry, RaftPayload};

use super::membership;
use super::proposal::Proposal;
use super::types::{LogId, Membership, Payload, Term, log_id, parts};

/// The version of the payload format that this code writes.
pub const PAYLOAD_VERSION: u8 = 1;
const BLANK: u8 = 0;
const BATCH: u8 = 1;
const MEMBERSHIP: u8 = 2;

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum PayloadError {
    #[error("log payload version {0} is newer than this release supports ({PAYLOAD_VERSION}): start the newer release")]
    Version(u8),
    #[error("log payload kind {0} is unknown")]
    Kind(u8),
    #[error("log payload is malformed: {0}")]
    Malformed(&'static str),
}

/// A Raft log entry. The leader encodes its frame once, and the same bytes are used on disk and on the wire.
#[derive(Clone)]
pub struct Entry {
    log_id: LogId,
    payload: Payload,
    stored: Option<LogEntry>,
}

impl Entry {
    pub fn from_stored(stored: LogEntry) -> Result<Entry, PayloadError> {
        let payload = decode_payload(stored.payload.clone())?;
        Ok(Entry { log_id: log_id(stored.term, stored.index), payload, stored: Some(stored) })
    }

    /// Returns the stored form, reusing the original frame if the entry was decoded from one.
    pub fn to_stored(&self) -> LogEntry {
        let (term, index) = parts(&self.log_id);
        self.stored.clone().unwrap_or_else(|| LogEntry::new(term, index, &encode_payload(&self.payload)))
    }

    pub fn payload(&self) -> &Payload {
        &self.payload
    }

    pub fn into_payload(self) -> Payload {
        self.payload
    }

    pub fn position(&self) -> LogId {
        self.log_id
    }

    /// Releases the entry's buffer. A batch becomes an empty payload, and the state machine reads it from the log.
    pub(super) fn unloaded(self) -> Entry {
        match self.payload {
            Payload::Normal(_) => Entry::new(self.log_id, Payload::Normal(Proposal::stored(Bytes::new()))),
            other => Entry::new(self.log_id, other),
        }
    }

    /// Attaches the in-memory decoded batch and tracing spans of a proposal that this node made.
    pub fn with_local_proposal(mut self, local_proposal: &Proposal) -> Entry {
        if let Payload::Normal(proposal) = &mut self.payload {
            debug_assert_eq!(proposal, local_proposal, "one index and term, one payload");
            proposal.decoded = local_proposal.decoded.clone();
            proposal.spans = local_proposal.spans.clone();
        }
        self
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        self.log_id == other.log_id && self.payload == other.payload
    }
}

/// Starts a batch's payload: append the encoded batch, and the result is [`Proposal::payload`].
pub fn batch_payload(capacity: usize) -> BytesMut {
    let mut payload = BytesMut::with_capacity(capacity + 2);
    payload.put_u8(PAYLOAD_VERSION);
    payload.put_u8(BATCH);
    payload
}

/// Returns the encoded batch inside a batch payload.
///
/// # Panics
/// Panics if `payload` is of another kind. Only [`decode_payload`] and [`batch_payload`] create the payloads of
/// proposals.
pub fn batch_of(payload: &Bytes) -> Bytes {
    assert!(payload.len() >= 2 && payload[1] == BATCH, "a proposal holds a batch");
    payload.slice(2..)
}

pub fn encode_payload(payload: &Payload) -> Bytes {
    match payload {
        Payload::Blank => Bytes::from_static(&[PAYLOAD_VERSION, BLANK]),
        Payload::Normal(proposal) => proposal.payload.clone(),
        Payload::Membership(members) => {
            let mut bytes = vec![PAYLOAD_VERSION, MEMBERSHIP];
            membership::encode(members, &mut bytes);
            bytes.into()
        }
    }
}

pub fn decode_payload(bytes: Bytes) -> Result<Payload, PayloadError> {
    let (Some(&version), Some(&kind)) = (bytes.first(), bytes.get(1)) else {
        return Err(PayloadError::Malformed("shorter than its header"));
    };
    if version != PAYLOAD_VERSION {
        return Err(PayloadError::Version(version));
    }
    match kind {
        BLANK if bytes.len() > 2 => Err(PayloadError::Malformed("trailing bytes after a blank entry")),
        BLANK => Ok(Payload::Blank),
        BATCH => Ok(Payload::Normal(Proposal::stored(bytes))),
        MEMBERSHIP => membership::decode(&bytes[2..]).map(Payload::Membership),
        other => Err(PayloadError::Kind(other)),
    }
}

impl RaftEntry for Entry {
    type CommittedLeaderId = Term;
    type Payload = Payload;

    fn new(log_id: LogId, payload: Payload) -> Self {
        Entry { log_id, payload, stored: None }
    }

    fn log_id_parts(&self) -> (&Term, u64) {
        (&self.log_id.leader_id, self.log_id.index)
    }

    fn get_membership(&self) -> Option<Membership> {
        self.payload.get_membership()
    }
}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.log_id, self.payload)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.log_id, self.payload)
    }
}

#[cfg(test)]
#[path = "entry_tests.rs"]
mod tests;
