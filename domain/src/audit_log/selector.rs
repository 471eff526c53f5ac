//! Names the sets of audit log entries that [`Table::EntryIndex`](crate::Table::EntryIndex) can find (ADR 58).

use crate::Kind;
use crate::audit_log::record::Header;
use crate::base::ids::{FileId, PersonId, RoomId};
use crate::base::wire::{CodecError, Reader};
use crate::model::content::Content;

/// The key of the row that tracks the initial build. Its value is empty once the index is complete.
pub(crate) const PROGRESS: &[u8] = &[0];
/// A user's entries in a room share one index row per span of this many seqs.
pub(crate) const SPAN: u64 = 1_024;
const SPANS_TAG: u8 = 10;

/// The kinds that change a room's members, their roles or what they may read.
pub const MEMBERSHIP_KINDS: [Kind; 11] = [
    Kind::RoomCreated,
    Kind::Joined,
    Kind::Left,
    Kind::Invited,
    Kind::Removed,
    Kind::Role,
    Kind::OwnerNamed,
    Kind::Renamed,
    Kind::MadePrivate,
    Kind::HistoryShared,
    Kind::HistoryUnshared,
];

/// A set of a shard's entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Selector {
    Kind(Kind),
    /// A room's entries, and the other entries that name it.
    Room(RoomId),
    /// The entries that name a user, and all entries of the user's direct messages and group DMs.
    User(PersonId),
    /// A room's entries of the [`MEMBERSHIP_KINDS`].
    Membership(RoomId),
    /// The edits and the redaction of a message.
    Changes(RoomId, u64),
    /// The messages with files or a picture.
    Attachments,
    /// A room's messages with files or a picture.
    AttachmentsIn(RoomId),
    /// The messages with this file.
    File(FileId),
    /// The entries from this time onwards, in microseconds UTC.
    Since(i64),
}

impl Selector {
    /// Selects each kind for which `is_needed` holds.
    pub fn kinds(is_needed: impl Fn(Kind) -> bool) -> Vec<Self> {
        Kind::ALL.iter().copied().filter(|kind| is_needed(*kind)).map(Self::Kind).collect()
    }

    /// Returns the selector's form in requests, which is also the prefix of its index keys.
    pub fn encode(&self) -> Vec<u8> {
        let tagged = |tag: u8, value: &[u8]| [&[tag], value].concat();
        match self {
            Self::Kind(kind) => tagged(1, &kind.number().to_be_bytes()),
            Self::Room(room) => tagged(2, room.as_bytes()),
            Self::User(user) => tagged(3, user.as_bytes()),
            Self::Membership(room) => tagged(4, room.as_bytes()),
            Self::Changes(room, seq) => key(&tagged(5, room.as_bytes()), *seq),
            Self::Attachments => vec![6],
            Self::AttachmentsIn(room) => tagged(7, room.as_bytes()),
            Self::File(file) => tagged(8, file.as_bytes()),
            Self::Since(time_us) => tagged(9, &time_us.to_be_bytes()),
        }
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "selector");
        let selector = match r.u8()? {
            1 => Self::Kind(Kind::from_number(r.u16()?).ok_or(r.malformed())?),
            2 => Self::Room(RoomId::from_bytes(r.array()?)),
            3 => Self::User(PersonId::from_bytes(r.array()?)),
            4 => Self::Membership(RoomId::from_bytes(r.array()?)),
            5 => Self::Changes(RoomId::from_bytes(r.array()?), r.u64()?),
            6 => Self::Attachments,
            7 => Self::AttachmentsIn(RoomId::from_bytes(r.array()?)),
            8 => Self::File(FileId::from_bytes(r.array()?)),
            9 => Self::Since(r.i64()?),
            _ => return Err(r.malformed()),
        };
        r.end()?;
        Ok(selector)
    }
}

pub(crate) fn key(prefix: &[u8], number: u64) -> Vec<u8> {
    [prefix, &number.to_be_bytes()].concat()
}

/// The prefix of the rows for the spans that name a user, in one room or in all.
pub(crate) fn spans(user: PersonId, room: Option<RoomId>) -> Vec<u8> {
    [&[SPANS_TAG][..], user.as_bytes(), room.as_ref().map_or(&[], |room| room.as_bytes())].concat()
}

/// Calls `add` with the selector and the number of each of an entry's index rows, except those for spans.
#[inline]
pub(crate) fn rows_of(header: &Header, content: &[u8], mut add: impl FnMut(Selector, u64)) {
    let Header { kind, index, .. } = *header;
    if !kind.is_frequent() {
        add(Selector::Kind(kind), index);
    }
    let Some((room, seq)) = header.room.zip(header.seq) else {
        let named =
            [Some(Selector::User(header.actor)), header.person.map(Selector::User), header.room.map(Selector::Room)];
        return named.into_iter().flatten().for_each(|selector| add(selector, index));
    };
    if kind.is_message() {
        if Content::has_attachments(content) {
            add(Selector::Attachments, index);
            add(Selector::AttachmentsIn(room), seq);
            for file in Content::decode(content).unwrap_or_default().attached() {
                add(Selector::File(file.id), index);
            }
        }
    } else if MEMBERSHIP_KINDS.contains(&kind) {
        add(Selector::Membership(room), seq);
    } else if let (Kind::Edit | Kind::Redaction, Some(target)) = (kind, header.target) {
        add(Selector::Changes(room, target), seq);
    }
}
