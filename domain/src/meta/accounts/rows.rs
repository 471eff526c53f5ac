//! The rows of accounts, credentials, groups and approval requests. As in all rows, readable text is wrapped in a
//! `Envelope` envelope.

use bytes::Bytes;

use super::acts::{ApprovalRequest, ApprovalState};
use super::attributes::Attributes;
use super::change::ApprovalAction;
use super::credentials::{Credential, CredentialKind};
use super::{audit, push, social};
use crate::base::ids::{CredentialId, PersonId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{
    MAX_CREDENTIALS, MAX_DATA_BYTES, MAX_ENVELOPE_BYTES, MAX_NOTES_BYTES, MAX_OPEN_APPROVALS, MAX_OPERATORS,
};
use crate::store::rows::Table;

const VERSION: u8 = 1;

fn read<T>(
    bytes: &[u8],
    what: &'static str,
    body: impl FnOnce(&mut Reader<'_>) -> Result<T, CodecError>,
) -> Result<T, CodecError> {
    let mut r = Reader::new(bytes, what);
    r.version(VERSION)?;
    let value = body(&mut r)?;
    r.end()?;
    Ok(value)
}

fn put_attributes(attributes: &Attributes, out: &mut Vec<u8>) {
    let mut content = Vec::new();
    attributes.encode_to(&mut content);
    Envelope::clear(content.into()).encode(out);
}

fn take_attributes(r: &mut Reader<'_>) -> Result<Attributes, CodecError> {
    let content = plaintext(Envelope::decode_bounded(r, MAX_ENVELOPE_BYTES)?).ok_or(r.malformed())?;
    let mut inner = Reader::new(&content, "attributes");
    let attributes = Attributes::decode_from(&mut inner)?;
    inner.end()?;
    Ok(attributes)
}

/// Returns an envelope's plaintext, or `None` if it is encrypted. Without the key, a row must not appear empty.
fn plaintext(envelope: Envelope) -> Option<Bytes> {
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
    /// Returns the next revision of the row, with these attributes.
    pub(super) fn next(&self, time_us: i64, attributes: Attributes) -> Self {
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

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "account row", |r| {
            let (revision, created_us, changed_us) = (r.varint()?, r.i64()?, r.i64()?);
            Ok(Self { revision, created_us, changed_us, members: r.varint()?, attributes: take_attributes(r)? })
        })
    }
}

impl Credential {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.kind as u8];
        out.put_array(self.person.as_bytes());
        out.put_i64(self.created_us);
        put_attributes(&self.attributes, &mut out);
        Envelope::clear(self.data.clone()).encode(&mut out);
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "credential row", |r| {
            let kind = CredentialKind::from_number(r.u8()?).ok_or(r.malformed())?;
            let (person, created_us) = (PersonId::from_bytes(r.array()?), r.i64()?);
            let attributes = take_attributes(r)?;
            let data = plaintext(Envelope::decode_bounded(r, MAX_DATA_BYTES)?).ok_or(r.malformed())?;
            Ok(Self { kind, person, created_us, attributes, data })
        })
    }
}

/// The id, kind and expiry time (in Unix seconds) of each of a user's credentials.
pub(super) type Keyring = Vec<(CredentialId, CredentialKind, i64)>;

pub(super) fn encode_keyring(keyring: &Keyring) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_varint(keyring.len() as u64);
    for (id, kind, expires_s) in keyring {
        out.put_array(id.as_bytes());
        out.put_u8(*kind as u8);
        out.put_i64(*expires_s);
    }
    out
}

pub(super) fn decode_keyring(bytes: &[u8]) -> Result<Keyring, CodecError> {
    read(bytes, "keyring row", |r| {
        let count = r.count(MAX_CREDENTIALS)?;
        let read_entry = |r: &mut Reader<'_>| {
            let id = CredentialId::from_bytes(r.array()?);
            Ok((id, CredentialKind::from_number(r.u8()?).ok_or(r.malformed())?, r.i64()?))
        };
        (0..count).map(|_| read_entry(r)).collect()
    })
}

/// Encodes an account's notes row: the revision and the text.
pub(super) fn encode_notes(revision: u64, text: &str) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_varint(revision);
    Envelope::clear(Bytes::copy_from_slice(text.as_bytes())).encode(&mut out);
    out
}

pub(super) fn decode_notes(bytes: &[u8]) -> Result<(u64, String), CodecError> {
    read(bytes, "notes row", |r| {
        let revision = r.varint()?;
        let text = plaintext(Envelope::decode_bounded(r, MAX_NOTES_BYTES)?).ok_or(r.malformed())?;
        Ok((revision, String::from_utf8(text.into()).map_err(|_| r.malformed())?))
    })
}

/// Encodes a row of the unique index: the id of the value's owner.
pub(super) fn encode_owner(owner: &[u8; 16]) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_array(owner);
    out
}

pub(super) fn decode_owner(bytes: &[u8]) -> Result<[u8; 16], CodecError> {
    read(bytes, "owner row", |r| r.array())
}

impl ApprovalRequest {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.state as u8];
        self.action.encode_to(&mut out);
        out.put_array(self.requested_by.as_bytes());
        out.put_i64(self.requested_us);
        out.put_i64(self.auto_approve_us);
        out.put_array(self.decided_by.as_bytes());
        out.put_i64(self.decided_us);
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "approval request row", |r| {
            let state = match r.u8()? {
                1 => ApprovalState::Open,
                2 => ApprovalState::Done,
                3 => ApprovalState::Refused,
                4 => ApprovalState::Used,
                _ => return Err(r.malformed()),
            };
            let action = ApprovalAction::decode_from(r)?;
            let (requested_by, requested_us, auto_approve_us) = (PersonId::from_bytes(r.array()?), r.i64()?, r.i64()?);
            let (decided_by, decided_us) = (PersonId::from_bytes(r.array()?), r.i64()?);
            Ok(Self { state, action, requested_by, requested_us, auto_approve_us, decided_by, decided_us })
        })
    }
}

/// The single row that lists the open approval requests and the operators, and counts the users.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Board {
    /// The number of the newest approval request.
    pub(super) last_request: u64,
    /// The numbers of the open approval requests, ascending.
    pub(super) open: Vec<u64>,
    /// Sorted by id.
    pub(super) operators: Vec<PersonId>,
    /// The number of accounts that have a user name and are not bots.
    pub(super) users: u64,
}

impl Board {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.last_request);
        out.put_varint(self.open.len() as u64);
        self.open.iter().for_each(|number| out.put_varint(*number));
        out.put_varint(self.operators.len() as u64);
        self.operators.iter().for_each(|person| out.put_array(person.as_bytes()));
        out.put_varint(self.users);
        out
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "board row", |r| {
            let last_request = r.varint()?;
            let count = r.count(MAX_OPEN_APPROVALS)?;
            let open = (0..count).map(|_| r.varint()).collect::<Result<_, _>>()?;
            let count = r.count(MAX_OPERATORS)?;
            let operators = (0..count).map(|_| r.array().map(PersonId::from_bytes)).collect::<Result<_, _>>()?;
            Ok(Self { last_request, open, operators, users: r.varint()? })
        })
    }
}

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not an account table.
pub(crate) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::Account | Table::Group => Account::decode(bytes).map(|row| row.encode()),
        Table::Unique => decode_owner(bytes).map(|row| encode_owner(&row)),
        Table::Credential => Credential::decode(bytes).map(|row| row.encode()),
        Table::Keyring => decode_keyring(bytes).map(|row| encode_keyring(&row)),
        Table::Notes => decode_notes(bytes).map(|(revision, text)| encode_notes(revision, &text)),
        Table::Act => ApprovalRequest::decode(bytes).map(|row| row.encode()),
        Table::Board => Board::decode(bytes).map(|row| row.encode()),
        Table::PersonWord | Table::GroupWord | Table::GroupMember | Table::PersonGroup => Ok(bytes.to_vec()),
        _ => return audit::row(table, bytes).or_else(|| social::row(table, bytes)).or_else(|| push::row(table, bytes)),
    })
}
