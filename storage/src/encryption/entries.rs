//! Encrypts the payload of log entries. The term and index stay unencrypted.

use bytes::Bytes;

use super::{Sealer, is_of};
use crate::entry::{EntryError, LogEntry};

fn place(term: u64, index: u64) -> [u8; 16] {
    let mut place = [0; 16];
    place[..8].copy_from_slice(&term.to_be_bytes());
    place[8..].copy_from_slice(&index.to_be_bytes());
    place
}

/// Returns the frame to write to the log, which is encrypted if encryption is active.
pub(crate) fn seal_entry(sealer: Option<&Sealer>, entry: &LogEntry) -> Bytes {
    match sealer.filter(|sealer| sealer.is_active()) {
        Some(sealer) => {
            let payload = sealer.seal(&place(entry.term, entry.index), &entry.payload);
            LogEntry::sealed_frame(entry.term, entry.index, &payload)
        }
        None => entry.encoded(),
    }
}

/// Decodes a frame from the log, decrypting it if necessary.
pub(crate) fn open_entry(sealer: Option<&Sealer>, frame: Bytes) -> Result<LogEntry, EntryError> {
    let Some((term, index, payload)) = LogEntry::read_sealed(&frame)? else { return LogEntry::decode(frame) };
    let opened = sealer.and_then(|sealer| sealer.unseal(&place(term, index), &payload).ok());
    opened.map(|payload| LogEntry::new(term, index, &payload)).ok_or(EntryError::Closed)
}

/// Prepares a frame for relocation. If encryption is active, the result is encrypted with the newest key.
pub(crate) fn seal_again(sealer: Option<&Sealer>, frame: Bytes) -> Result<Bytes, EntryError> {
    let Some(active) = sealer.filter(|sealer| sealer.is_active()) else { return Ok(frame) };
    match LogEntry::read_sealed(&frame)? {
        Some((_, _, payload)) if is_of(&payload, active.newest) => Ok(frame),
        _ => Ok(seal_entry(sealer, &open_entry(sealer, frame)?)),
    }
}
