//! The rows of policies and contacts.

use super::contacts::{Ask, AskState, Contact};
use super::rules::Book;
use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::Sealed;
use crate::limits::{MAX_BOOK_BYTES, MAX_REASON_BYTES, MAX_SEALED_BYTES, MAX_SUBJECT_BYTES};
use crate::model::book_head::{BookHead, HEAD};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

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

/// The row version of a contact between a user and a room.
const ROOM_VERSION: u8 = 2;

pub(super) fn head(stage: &Stage<'_>) -> Result<BookHead, ReadFailed> {
    let row = stage.get(Table::Book, &HEAD)?;
    Ok(row.map_or_else(BookHead::default, |row| expect_intact(BookHead::decode(&row), Table::Book)))
}

pub(super) fn put_head(stage: &mut Stage<'_>, head: &BookHead) {
    stage.put(Table::Book, &HEAD, Some(head.encode()));
}

/// A proposed policy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BookRow {
    /// When the policy was activated, in microseconds UTC, or 0 if it never was.
    pub since_us: i64,
    pub book: Book,
}

impl BookRow {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_i64(self.since_us);
        Sealed::clear(self.book.encode().into()).encode(&mut out);
        out
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "policy row", |r| {
            Ok(Self { since_us: r.i64()?, book: Book::decode(&Sealed::decode_bounded(r, MAX_BOOK_BYTES)?.open())? })
        })
    }
}

/// Returns a contact's key, which does not depend on the order of the two users.
pub(super) fn contact_key([one, other]: [PersonId; 2]) -> [u8; 32] {
    keys::pair(one.min(other).as_bytes(), one.max(other).as_bytes())
}

impl Contact {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![if self.room.is_some() { ROOM_VERSION } else { VERSION }];
        [self.since_us, self.until_us, self.ended_us].into_iter().for_each(|time_us| out.put_i64(time_us));
        out.put_array(self.by.as_bytes());
        self.room.iter().for_each(|room| out.put_array(room.as_bytes()));
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "contact row");
        let is_room = bytes.first() == Some(&ROOM_VERSION);
        r.version(if is_room { ROOM_VERSION } else { VERSION })?;
        let (since_us, until_us, ended_us) = (r.i64()?, r.i64()?, r.i64()?);
        let by = r.array().map(PersonId::from_bytes)?;
        let room = if is_room { Some(RoomId::from_bytes(r.array()?)) } else { None };
        let contact = Self { since_us, until_us, ended_us, by, room };
        r.end()?;
        Ok(contact)
    }
}

impl Ask {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.state as u8];
        [self.asker, self.person, self.ended_by].iter().for_each(|person| out.put_array(person.as_bytes()));
        out.put_i64(self.asked_us);
        out.put_i64(self.ended_us);
        let mut content = Vec::new();
        content.put_blob(self.name.as_bytes());
        content.put_blob(self.reason.as_bytes());
        Sealed::clear(content.into()).encode(&mut out);
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read(bytes, "contact request row", |r| {
            let state = match r.u8()? {
                1 => AskState::Open,
                2 => AskState::Allowed,
                3 => AskState::Refused,
                _ => return Err(r.malformed()),
            };
            let mut person = || r.array().map(PersonId::from_bytes);
            let (asker, person, ended_by) = (person()?, person()?, person()?);
            let (asked_us, ended_us) = (r.i64()?, r.i64()?);
            let content = Sealed::decode_bounded(r, MAX_SEALED_BYTES)?.open();
            let mut inner = Reader::new(&content, "contact request");
            let (name, reason) = (inner.text(MAX_SUBJECT_BYTES)?.to_owned(), inner.text(MAX_REASON_BYTES)?.to_owned());
            inner.end()?;
            Ok(Self { state, asker, person, name, reason, asked_us, ended_by, ended_us })
        })
    }
}

/// Decodes and re-encodes a policy or contact row for [`crate::fuzzing`].
pub(crate) fn row(table: Table, key: &[u8], bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    match table {
        Table::Book if key == HEAD => BookHead::decode(bytes).map(|row| row.encode()),
        Table::Book => BookRow::decode(bytes).map(|row| row.encode()),
        Table::Contact => Contact::decode(bytes).map(|row| row.encode()),
        _ => Ask::decode(bytes).map(|row| row.encode()),
    }
}
