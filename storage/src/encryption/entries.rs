//! Encrypts the payload of log entries. The term and index stay unencrypted.

use bytes::Bytes;

use super::{Encryptor, is_encrypted_with};
use crate::entry::{EntryError, LogEntry};

fn associated_data(term: u64, index: u64) -> [u8; 16] {
    let mut associated_data = [0; 16];
    associated_data[..8].copy_from_slice(&term.to_be_bytes());
    associated_data[8..].copy_from_slice(&index.to_be_bytes());
    associated_data
}

/// Returns the frame to write to the log, which is encrypted if encryption is active.
pub(crate) fn encrypt_entry(encryptor: Option<&Encryptor>, entry: &LogEntry) -> Bytes {
    match encryptor.filter(|encryptor| encryptor.is_active()) {
        Some(encryptor) => {
            let payload = encryptor.encrypt(&associated_data(entry.term, entry.index), &entry.payload);
            LogEntry::encrypted_frame(entry.term, entry.index, &payload)
        }
        None => entry.encoded(),
    }
}

/// Decodes a frame from the log, decrypting it if necessary.
pub(crate) fn decrypt_entry(encryptor: Option<&Encryptor>, frame: Bytes) -> Result<LogEntry, EntryError> {
    let Some((term, index, payload)) = LogEntry::read_encrypted(&frame)? else { return LogEntry::decode(frame) };
    let decrypted = encryptor.and_then(|encryptor| encryptor.decrypt(&associated_data(term, index), &payload).ok());
    decrypted.map(|payload| LogEntry::new(term, index, &payload)).ok_or(EntryError::Undecryptable)
}

/// Prepares a frame for relocation. If encryption is active, the result is encrypted with the newest key.
pub(crate) fn reencrypt_entry(encryptor: Option<&Encryptor>, frame: Bytes) -> Result<Bytes, EntryError> {
    let Some(active) = encryptor.filter(|encryptor| encryptor.is_active()) else { return Ok(frame) };
    match LogEntry::read_encrypted(&frame)? {
        Some((_, _, payload)) if is_encrypted_with(&payload, active.newest) => Ok(frame),
        _ => Ok(encrypt_entry(encryptor, &decrypt_entry(encryptor, frame)?)),
    }
}
