//! Encodes rows that consist of [`Field`]s. As in all rows, readable text is wrapped in an envelope.

use bytes::Bytes;

use crate::base::ids::CredentialId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{MAX_META_BYTES, MAX_PICTURE_BYTES};
use crate::model::field::Field;

const VERSION: u8 = 1;

/// Decodes a row that consists of its format version and `body`. `what` names the row in errors.
pub(in crate::meta) fn read_row<T>(
    bytes: &[u8],
    what: &'static str,
    version: u8,
    body: impl FnOnce(&mut Reader<'_>) -> Result<T, CodecError>,
) -> Result<T, CodecError> {
    let mut r = Reader::new(bytes, what);
    r.version(version)?;
    let value = body(&mut r)?;
    r.end()?;
    Ok(value)
}

pub(in crate::meta) fn encode<T: Field>(value: &T) -> Vec<u8> {
    let mut content = Vec::new();
    value.put(&mut content);
    wrap_envelope(content.into())
}

pub(in crate::meta) fn decode<T: Field>(bytes: &[u8]) -> Result<T, CodecError> {
    let content = open_envelope(bytes)?;
    let mut r = Reader::new(&content, "compliance row");
    let value = T::read(&mut r)?;
    r.end()?;
    Ok(value)
}

pub(in crate::meta) fn wrap_envelope(content: Bytes) -> Vec<u8> {
    let mut out = vec![VERSION];
    Envelope::clear(content).encode(&mut out);
    out
}

pub(in crate::meta) fn open_envelope(bytes: &[u8]) -> Result<Bytes, CodecError> {
    let mut r = Reader::new(bytes, "compliance row");
    r.version(VERSION)?;
    let envelope = Envelope::decode_bounded(&mut r, MAX_META_BYTES)?;
    r.end()?;
    // Without the key, an encrypted row must fail to decode instead of appearing empty.
    Some(envelope).filter(|envelope| envelope.scheme == 0).map(|envelope| envelope.bytes).ok_or(r.malformed())
}

impl Field for (u64, u64) {
    const EXAMPLE: Self = (1, 2);

    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn read(r: &mut crate::base::wire::Reader<'_>) -> Result<Self, crate::base::wire::CodecError> {
        Ok((u64::read(r)?, u64::read(r)?))
    }
}

impl Field for Vec<u8> {
    const EXAMPLE: Self = Self::new();

    fn put(&self, out: &mut Vec<u8>) {
        out.put_blob(self);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        r.blob(MAX_PICTURE_BYTES).map(Vec::from)
    }
}

impl Field for CredentialId {
    const EXAMPLE: Self = Self::from_bytes([9; 16]);

    fn put(&self, out: &mut Vec<u8>) {
        out.put_array(self.as_bytes());
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        r.array().map(Self::from_bytes)
    }
}
