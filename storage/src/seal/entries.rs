//! Seals log entries: the payload is encrypted, while term and index are not.

use bytes::Bytes;

use super::{Sealer, is_of};
use crate::entry::{EntryError, LogEntry};

fn place(term: u64, index: u64) -> [u8; 16] {
    let mut place = [0; 16];
    place[..8].copy_from_slice(&term.to_be_bytes());
    place[8..].copy_from_slice(&index.to_be_bytes());
    place
}

/// The frame that the log's files get.
pub(crate) fn seal_entry(sealer: Option<&Sealer>, entry: &LogEntry) -> Bytes {
    match sealer.filter(|sealer| sealer.is_active()) {
        Some(sealer) => {
            let payload = sealer.seal(&place(entry.term, entry.index), &entry.payload);
            LogEntry::sealed_frame(entry.term, entry.index, &payload)
        }
        None => entry.encoded(),
    }
}

/// The entry of such a frame.
pub(crate) fn open_entry(sealer: Option<&Sealer>, frame: Bytes) -> Result<LogEntry, EntryError> {
    let Some((term, index, payload)) = LogEntry::read_sealed(&frame)? else { return LogEntry::decode(frame) };
    let opened = sealer.and_then(|sealer| sealer.unseal(&place(term, index), &payload).ok());
    opened.map(|payload| LogEntry::new(term, index, &payload)).ok_or(EntryError::Closed)
}

/// A frame that is written again: sealed with the newest key, if with any.
pub(crate) fn seal_again(sealer: Option<&Sealer>, frame: Bytes) -> Result<Bytes, EntryError> {
    let Some(active) = sealer.filter(|sealer| sealer.is_active()) else { return Ok(frame) };
    match LogEntry::read_sealed(&frame)? {
        Some((_, _, payload)) if is_of(&payload, active.newest) => Ok(frame),
        _ => Ok(seal_entry(sealer, &open_entry(sealer, frame)?)),
    }
}
