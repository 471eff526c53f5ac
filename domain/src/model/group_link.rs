//! The rooms of a shard whose members follow a group. All share one row, which the leader reads periodically.

use std::fmt;

use super::field::{Field, coded};
use super::row::Row;
use crate::base::ids::{GroupId, RoomId};
use crate::base::wire::{CodecError, Reader};

/// The row's key in [`crate::Table::Keeping`]. Its first byte is a row kind that no other row uses.
pub(crate) const KEY: [u8; 17] = [36; 17];

/// The users that a room follows.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Audience {
    /// All employees, which makes the room a default room.
    #[default]
    Everyone,
    Group(GroupId),
}

impl Audience {
    /// Parses the text of a `group_linked` entry.
    pub fn parse(text: &str) -> Option<Self> {
        if text == "everyone" { Some(Self::Everyone) } else { text.parse().ok().map(Self::Group) }
    }
}

impl fmt::Display for Audience {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Everyone => f.write_str("everyone"),
            Self::Group(group) => group.fmt(f),
        }
    }
}

impl Field for Audience {
    const EXAMPLE: Self = Self::Everyone;

    fn put(&self, out: &mut Vec<u8>) {
        let group = if let Self::Group(group) = self { Some(*group) } else { None };
        group.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Option::read(r)?.map_or(Self::Everyone, Self::Group))
    }
}

coded! {
    #[derive(Copy)]
    struct GroupLink {
        room: RoomId,
        audience: Audience,
        /// The seq of the `group_linked` entry.
        seq: u64,
        /// The time of that entry, in microseconds UTC.
        linked_us: i64,
        /// The time of the newest entry of `meta` that a change of members was based on. A leader whose replica of
        /// `meta` is older must wait, or it would undo that change.
        synced_us: i64,
    }
}

impl Row for GroupLink {}
