//! History that was imported from another messenger (ADR 49): the claim that each imported entry carries, and the rows
//! of [`crate::Table::Imported`].

use crate::base::ids::{FileId, PersonId, RequestId, RoomId};
use crate::base::wire::{CodecError, Reader};
use crate::limits::{MAX_SOURCE_BYTES, MAX_SOURCE_ID_BYTES};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

/// Where an imported entry comes from, according to the importer. It is part of the entry's content.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Claim {
    /// The messenger that made the export, in lower-case letters.
    pub source: String,
    /// The import's number, which is never 0.
    pub import: u64,
    /// The item's id in the export. In an `imported` entry, the export's SHA-256.
    pub source_id: String,
    /// The author's id in the export.
    pub source_author: String,
    /// When the message was last edited in the other messenger, in microseconds UTC.
    pub edited_us: Option<i64>,
}

impl Claim {
    /// Formats the claim as five lines: source, import, time of the edit (empty if there is none), id and author.
    pub fn format(&self) -> String {
        let Self { source, import, source_id, source_author, edited_us } = self;
        let edited = edited_us.map(|time_us| time_us.to_string()).unwrap_or_default();
        format!("{source}\n{import}\n{edited}\n{source_id}\n{source_author}")
    }

    /// Parses the output of [`Self::format`]. Returns `None` for other input, or if a field is not valid.
    pub fn parse(text: &str) -> Option<Self> {
        let mut lines = text.split('\n');
        let (source, import, edited) = (lines.next()?, lines.next()?, lines.next()?);
        let claim = Self {
            source: source.to_owned(),
            import: import.parse().ok()?,
            edited_us: if edited.is_empty() { None } else { Some(edited.parse().ok()?) },
            source_id: lines.next()?.to_owned(),
            source_author: lines.next()?.to_owned(),
        };
        (claim.is_valid() && claim.format() == text).then_some(claim)
    }

    fn is_valid(&self) -> bool {
        let is_id = |id: &str| id.len() <= MAX_SOURCE_ID_BYTES && !id.chars().any(char::is_control);
        (1..=MAX_SOURCE_BYTES).contains(&self.source.len())
            && self.source.bytes().all(|byte| byte.is_ascii_lowercase())
            && self.import > 0
            && is_id(&self.source_id)
            && is_id(&self.source_author)
    }
}

/// Returns the request id of the entry that brings the message `item` up to its version of `edited_us`.
pub fn edit_request(item: RequestId, edited_us: i64) -> RequestId {
    RequestId::from_parts(&[b"imported edit", item.as_bytes(), &edited_us.to_be_bytes()])
}

coded! {
    /// The state of a room that accepts imports.
    #[derive(Copy)]
    struct ImportedRoom {
        /// The import that the room's newest `imported` entry names, or 0 if there is none.
        last_import: u64,
        /// The seq of the first imported entry, or 0 if there is none.
        first_seq: u64,
        /// The seq of the last imported entry, or 0 if there is none.
        last_seq: u64,
        /// The number of imported messages, which [`crate::Room::messages`] leaves out.
        messages: u64,
    }

    /// An item that a room has, or has had. The row outlives an erasure, so that no later import restores the item.
    #[derive(Copy)]
    struct ImportedItem {
        /// The seq of the item's entry, or 0 if a user had already made the same change.
        seq: u64,
        /// For a message, the time of the newest imported edit, in microseconds UTC.
        edited_us: Option<i64>,
    }

    /// The seqs of a user's first and last imported entry in a room.
    #[derive(Copy)]
    struct AuthorSpan {
        first: u64,
        last: u64,
    }
}

impl Row for ImportedRoom {}
impl Row for ImportedItem {}
impl Row for AuthorSpan {}

/// Whether a room's history was imported.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Provenance {
    #[default]
    Native,
    Imported,
    Withdrawn,
}

impl Provenance {
    /// Looks a room up with `get`, which reads a row of [`crate::Table::Imported`].
    pub(crate) fn of<T, E>(room: RoomId, get: impl Fn(&[u8]) -> Result<Option<T>, E>) -> Result<Self, E> {
        Ok(match get(&ImportKey::Room.of(room))? {
            None => Self::Native,
            Some(_) if get(&ImportKey::Withdrawn.of(room))?.is_some() => Self::Withdrawn,
            Some(_) => Self::Imported,
        })
    }
}

/// Identifies one of a room's rows. A key is the kind of row and two ids, one of which is the room.
#[derive(Clone, Copy)]
pub(crate) enum ImportKey {
    /// An [`ImportedRoom`].
    Room,
    /// An [`ImportedItem`].
    Item(RequestId),
    /// An [`AuthorSpan`]. The room comes last, so that a scan finds a user's rooms.
    Author(PersonId),
    /// The seq of the `imported` entry of the import with this number.
    Import(u64),
    /// The seq of the message with this attachment. The room comes last.
    File(FileId),
    /// A marker: the room's history was withdrawn, and no import has begun since.
    Withdrawn,
    /// The [`crate::Member`] row that a user had when an import removed them.
    Revoked(PersonId),
}

impl ImportKey {
    pub(crate) const ROOM: u8 = 0;
    pub(crate) const ITEM: u8 = 1;
    pub(crate) const AUTHOR: u8 = 2;
    pub(crate) const IMPORT: u8 = 3;
    const FILE: u8 = 4;
    pub(crate) const WITHDRAWN: u8 = 5;
    pub(crate) const REVOKED: u8 = 6;

    pub(crate) fn of(self, room: RoomId) -> [u8; 33] {
        let room = *room.as_bytes();
        let (kind, first, second) = match self {
            Self::Room => (Self::ROOM, room, [0; 16]),
            Self::Item(item) => (Self::ITEM, room, *item.as_bytes()),
            Self::Author(person) => (Self::AUTHOR, *person.as_bytes(), room),
            Self::Import(number) => (Self::IMPORT, room, u128::from(number).to_be_bytes()),
            Self::File(file) => (Self::FILE, *file.as_bytes(), room),
            Self::Withdrawn => (Self::WITHDRAWN, room, [0; 16]),
            Self::Revoked(person) => (Self::REVOKED, room, *person.as_bytes()),
        };
        let mut key = [kind; 33];
        key[1..17].copy_from_slice(&first);
        key[17..].copy_from_slice(&second);
        key
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn parse_rejects_malformed_and_non_canonical_claims() {
        assert!(Claim::parse("slack\n7\n\n\n").is_some());
        let long = format!("slack\n7\n\n{}\n", "x".repeat(MAX_SOURCE_ID_BYTES + 1));
        let numbers = ["slack\n0\n\n\n", "slack\n07\n\n\n", "slack\n7\n+1\n\n", "slack\n7\nx\n\n"];
        let texts = ["", "slack\n7\n\n", "slack\n7\n\n\n\n", "\n7\n\n\n", "Slack\n7\n\n\n", "slack\n7\n\n\t\n", &long];
        for bad in numbers.iter().chain(&texts) {
            assert_eq!(Claim::parse(bad), None, "{bad:?}");
        }
    }

    proptest! {
        #[test]
        fn claim_round_trips(
            source in "[a-z]{1,32}",
            import in 1..=u64::MAX,
            source_id in "\\PC{0,32}",
            source_author in "\\PC{0,32}",
            edited_us: Option<i64>,
        ) {
            let claim = Claim { source, import, source_id, source_author, edited_us };
            prop_assert!(claim.format().len() <= crate::limits::MAX_CLAIM_BYTES);
            prop_assert_eq!(Claim::parse(&claim.format()), Some(claim));
        }
    }
}
