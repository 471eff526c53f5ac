//! An entry of a shard's log, encoded once into a frame that both the log and replication use.

use bytes::{BufMut, Bytes, BytesMut};

use crate::codec::{CodecError, Cursor};

/// The maximum payload size of an entry, in bytes. It fits a batch of commands (256 KiB) and its envelope.
pub const MAX_ENTRY_BYTES: usize = 1 << 20;

const VERSION: u8 = 1;
/// The version of a frame with an encrypted payload. Such frames exist only in the log's files.
const ENCRYPTED_VERSION: u8 = 2;
/// The size of the version, term, index and payload length.
const HEADER: usize = 1 + 8 + 8 + 4;
const CRC: usize = 4;

/// The maximum number of bytes that encryption adds to a payload.
const MAX_ENCRYPTION_OVERHEAD: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EntryError {
    /// The bytes are not a frame, or are corrupt.
    #[error("invalid log entry: {0}")]
    Codec(#[from] CodecError),
    #[error("cannot decrypt the log entry: it is damaged, or encrypted with another key")]
    Undecryptable,
}

/// A log entry: its position, its payload, and the frame that encodes both.
///
/// The frame (`version ‖ term ‖ index ‖ payload length ‖ payload ‖ CRC32C`) is built once, when the entry is created.
/// The log and replication both use those bytes, and `payload` is a slice of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    /// The term of the leader that created the entry.
    pub term: u64,
    /// The position in the shard's log, starting at 1. Index 0 is allowed for bootstrapping.
    pub index: u64,
    /// The entry's data, which is opaque to storage.
    pub payload: Bytes,
    frame: Bytes,
}

fn frame(version: u8, term: u64, index: u64, payload: &[u8]) -> Bytes {
    let mut frame = BytesMut::with_capacity(HEADER + payload.len() + CRC);
    frame.put_u8(version);
    frame.put_u64(term);
    frame.put_u64(index);
    frame.put_u32(payload.len() as u32);
    frame.put_slice(payload);
    frame.put_u32(crc32c::crc32c(&frame));
    frame.freeze()
}

impl LogEntry {
    /// Creates an entry by copying `payload` into a new frame. Clones share the frame. The log writer and each
    /// replication stream copy it once more, into their own buffers.
    ///
    /// # Panics
    /// If the payload is longer than [`MAX_ENTRY_BYTES`].
    pub fn new(term: u64, index: u64, payload: &[u8]) -> Self {
        assert!(payload.len() <= MAX_ENTRY_BYTES, "an entry's payload is bounded by MAX_ENTRY_BYTES");
        let frame = frame(VERSION, term, index, payload);
        Self { term, index, payload: frame.slice(HEADER..HEADER + payload.len()), frame }
    }

    /// Builds the frame for an already encrypted payload.
    pub(crate) fn encrypted_frame(term: u64, index: u64, payload: &[u8]) -> Bytes {
        frame(ENCRYPTED_VERSION, term, index, payload)
    }

    /// Returns the term, index and encrypted payload of a frame, or `None` if the frame is not encrypted.
    pub(crate) fn read_encrypted(frame: &Bytes) -> Result<Option<(u64, u64, Bytes)>, EntryError> {
        if frame.first() != Some(&ENCRYPTED_VERSION) {
            return Ok(None);
        }
        let Self { term, index, payload, .. } = Self::read(frame.clone(), ENCRYPTED_VERSION, true)?;
        Ok(Some((term, index, payload)))
    }

    /// Returns the frame, which the log stores and replication sends. Does not copy it.
    pub fn encoded(&self) -> Bytes {
        self.frame.clone()
    }

    pub fn encoded_len(&self) -> usize {
        self.frame.len()
    }

    /// Returns the term and index of a frame whose checksum has already been verified.
    pub(crate) fn peek(frame: &[u8]) -> Result<(u64, u64), EntryError> {
        let mut cursor = Cursor::new(frame);
        match cursor.u8()? {
            VERSION | ENCRYPTED_VERSION => Ok((cursor.u64()?, cursor.u64()?)),
            other => Err(CodecError::Version(other).into()),
        }
    }

    /// Decodes a frame. The entry references `frame` instead of copying it.
    ///
    /// # Errors
    /// Fails if the frame is truncated, has trailing bytes, exceeds the size limit, or has the wrong version or
    /// checksum.
    pub fn decode(frame: Bytes) -> Result<Self, EntryError> {
        Self::read(frame, VERSION, true)
    }

    /// Like [`decode`](Self::decode), but skips the checksum. Use it only for a frame that never left memory.
    pub(crate) fn trusted(frame: Bytes) -> Result<Self, EntryError> {
        Self::read(frame, VERSION, false)
    }

    fn read(frame: Bytes, version: u8, verify: bool) -> Result<Self, EntryError> {
        let mut cursor = Cursor::new(&frame);
        cursor.version(version)?;
        let term = cursor.u64()?;
        let index = cursor.u64()?;
        let len = cursor.u32()? as usize;
        if len > MAX_ENTRY_BYTES + MAX_ENCRYPTION_OVERHEAD {
            return Err(CodecError::Range.into());
        }
        cursor.take(len)?;
        let crc = cursor.u32()?;
        cursor.finish()?;
        if verify && crc != crc32c::crc32c(&frame[..HEADER + len]) {
            return Err(CodecError::Checksum.into());
        }
        Ok(Self { term, index, payload: frame.slice(HEADER..HEADER + len), frame })
    }
}
