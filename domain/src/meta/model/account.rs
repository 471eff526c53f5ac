//! The rows of accounts, groups and notes. As in all rows, readable text is wrapped in an envelope.

use bytes::Bytes;

use super::attributes::Attributes;
use super::encoding::read_row;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{MAX_ENVELOPE_BYTES, MAX_NOTES_BYTES};

pub(super) const VERSION: u8 = 1;

pub(super) fn put_attributes(attributes: &Attributes, out: &mut Vec<u8>) {
    let mut content = Vec::new();
    attributes.encode_to(&mut content);
    Envelope::clear(content.into()).encode(out);
}

pub(super) fn take_attributes(r: &mut Reader<'_>) -> Result<Attributes, CodecError> {
    let content = plaintext(Envelope::decode_bounded(r, MAX_ENVELOPE_BYTES)?).ok_or(r.malformed())?;
    let mut inner = Reader::new(&content, "attributes");
    let attributes = Attributes::decode_from(&mut inner)?;
    inner.end()?;
    Ok(attributes)
}

/// Returns an envelope's plaintext, or `None` if it is encrypted. Without the key, a row must not appear empty.
pub(super) fn plaintext(envelope: Envelope) -> Option<Bytes> {
    Some(envelope).filter(|envelope| envelope.scheme == 0).map(|envelope| envelope.bytes)
}

/// The row of a user or a group: its attributes and their revision.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Account {
    /// Incremented by every change.
    pub revision: u64,
    /// The creation time, in microseconds UTC.
    pub created_us: i64,
    /// The time of the last change, in microseconds UTC.
    pub changed_us: i64,
    /// A group's number of members. It is 0 for a user.
    pub members: u64,
    pub attributes: Attributes,
}

impl Account {
    pub(in crate::meta) fn next(&self, time_us: i64, attributes: Attributes) -> Self {
        let created_us = if self.revision == 0 { time_us } else { self.created_us };
        Self { revision: self.revision + 1, created_us, changed_us: time_us, members: self.members, attributes }
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.revision);
        out.put_i64(self.created_us);
        out.put_i64(self.changed_us);
        out.put_varint(self.members);
        put_attributes(&self.attributes, &mut out);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "account row", VERSION, |r| {
            let (revision, created_us, changed_us) = (r.varint()?, r.i64()?, r.i64()?);
            Ok(Self { revision, created_us, changed_us, members: r.varint()?, attributes: take_attributes(r)? })
        })
    }
}

pub(in crate::meta) fn encode_notes(revision: u64, text: &str) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_varint(revision);
    Envelope::clear(Bytes::copy_from_slice(text.as_bytes())).encode(&mut out);
    out
}

pub(in crate::meta) fn decode_notes(bytes: &[u8]) -> Result<(u64, String), CodecError> {
    read_row(bytes, "notes row", VERSION, |r| {
        let revision = r.varint()?;
        let text = plaintext(Envelope::decode_bounded(r, MAX_NOTES_BYTES)?).ok_or(r.malformed())?;
        Ok((revision, String::from_utf8(text.into()).map_err(|_| r.malformed())?))
    })
}

/// Encodes a row of the unique index: the id of the value's owner.
pub(in crate::meta) fn encode_owner(owner: &[u8; 16]) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_array(owner);
    out
}

pub(in crate::meta) fn decode_owner(bytes: &[u8]) -> Result<[u8; 16], CodecError> {
    read_row(bytes, "owner row", VERSION, |r| r.array())
}

/// The kind of text that is stored with an account.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum NotesKind {
    /// The user's client settings.
    Settings = 1,
    /// Additional data from the company's directory.
    Directory = 2,
    /// When the user was last sent a digest e-mail, in microseconds UTC.
    Digest = 3,
}

impl NotesKind {
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Settings),
            2 => Some(Self::Directory),
            3 => Some(Self::Digest),
            _ => None,
        }
    }
}
