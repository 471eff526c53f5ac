//! A room's state: the row that every command in the room reads and writes. It holds no content: name and topic are
//! read from the entries that set them, so that erasing an entry leaves no copy.

use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};

const VERSION: u8 = 1;

/// The bits of a row's flags byte.
mod state {
    pub(super) const OPEN: u8 = 1;
    pub(super) const CLOSED: u8 = 1 << 1;
    /// The row contains the branch's origin. This and the following flags exist since feature level 3.
    pub(super) const BRANCH: u8 = 1 << 2;
    pub(super) const REJOINED: u8 = 1 << 3;
    pub(super) const ARCHIVED: u8 = 1 << 4;
    /// The row contains the seq of the latest rename.
    pub(super) const RENAMED: u8 = 1 << 5;
    /// The row contains the seq at which the shared history starts.
    pub(super) const SHARED: u8 = 1 << 6;
    pub(super) const RESTRICTED: u8 = 1 << 7;
}

macro_rules! numbered {
    ($(#[$doc:meta])* $name:ident { $($(#[$vdoc:meta])* $variant:ident = $number:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u8)]
        pub enum $name {
            $($(#[$vdoc])* $variant = $number,)*
        }

        impl $name {
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            pub const fn from_number(number: u8) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)*
                    _ => None,
                }
            }

            /// Returns the number used in stored formats and on the wire.
            pub const fn number(self) -> u8 {
                self as u8
            }
        }
    };
}

numbered! {
    Role {
        /// May read, post and manage the room.
        Owner = 1,
        /// May read, post and invite.
        Member = 2,
        /// May read and post.
        Guest = 3,
    }
}

numbered! {
    /// Determines which users can find and join a room.
    Visibility {
        /// Any user can find and join the room. Members see its entire history.
        Public = 1,
        /// Only members know of the room. They see the history since they joined.
        Private = 2,
        /// A DM, which always has the same two users.
        Direct = 3,
        /// A group DM: a small private room without a name or an owner. Since feature level 3.
        Group = 4,
    }
}

impl Visibility {
    /// Returns the visibility reported to clients. A group DM is reported as private, which all releases understand.
    #[must_use]
    pub const fn for_clients(self) -> Self {
        if matches!(self, Self::Group) { Self::Private } else { self }
    }
}

numbered! {
    /// The messages in a room that a member wants to be notified of.
    Notify {
        All = 1,
        /// Only messages that mention the member.
        Mentions = 2,
        Nothing = 3,
    }
}

/// The room that a branch stands in for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Origin {
    pub room: RoomId,
    /// The origin's newest seq that the branch's office had when the origin became unreachable.
    pub since: u64,
    /// Whether the origin has become reachable again. It then links to the branch, unless it is closed.
    pub rejoined: bool,
}

/// The settings that owners can change after a room is created.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RoomSettings {
    /// Whether the room refuses new messages and members until an owner unarchives it.
    pub archived: bool,
    /// Whether only owners may post outside threads.
    pub posting_restricted: bool,
    /// The seq of the latest rename.
    pub name_seq: Option<u64>,
    /// In a private room, the first seq that new members can read.
    pub shared_from: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Room {
    pub visibility: Visibility,
    /// Whether the room accepts commands. False while it moves to another shard.
    pub open: bool,
    /// Whether an operator has permanently closed the room, which makes it read-only.
    pub closed: bool,
    /// The newest seq.
    pub head: u64,
    /// The creation time, in microseconds UTC. For an imported room, the original one if it is known.
    pub created_us: i64,
    /// The number of current members.
    pub members: u64,
    /// The number of current owners.
    pub owners: u64,
    /// The number of messages, including deleted ones but not imported ones.
    pub messages: u64,
    /// The seq of the entry that set the topic. Initially 1.
    pub topic_seq: u64,
    /// The two users of a DM.
    pub pair: Option<[PersonId; 2]>,
    pub origin: Option<Origin>,
    pub settings: RoomSettings,
}

impl Room {
    /// Returns the other user of a DM.
    pub fn peer(&self, person: PersonId) -> Option<PersonId> {
        match self.pair {
            Some([a, b]) if a == person => Some(b),
            Some([a, b]) if b == person => Some(a),
            _ => None,
        }
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_u8(VERSION);
        out.put_u8(self.visibility.number());
        let bit = |is: bool, bit: u8| if is { bit } else { 0 };
        let branch = self.origin.map_or(0, |origin| state::BRANCH | bit(origin.rejoined, state::REJOINED));
        let RoomSettings { archived, posting_restricted, name_seq, shared_from } = self.settings;
        let settings = bit(archived, state::ARCHIVED)
            | bit(posting_restricted, state::RESTRICTED)
            | bit(name_seq.is_some(), state::RENAMED)
            | bit(shared_from.is_some(), state::SHARED);
        out.put_u8(bit(self.open, state::OPEN) | bit(self.closed, state::CLOSED) | branch | settings);
        out.put_i64(self.created_us);
        for number in [self.head, self.members, self.owners, self.messages, self.topic_seq] {
            out.put_varint(number);
        }
        if let Some([a, b]) = &self.pair {
            out.put_array(a.as_bytes());
            out.put_array(b.as_bytes());
        }
        if let Some(origin) = &self.origin {
            out.put_array(origin.room.as_bytes());
            out.put_varint(origin.since);
        }
        name_seq.into_iter().chain(shared_from).for_each(|seq| out.put_varint(seq));
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "room row");
        r.version(VERSION)?;
        let visibility = Visibility::from_number(r.u8()?).ok_or(r.malformed())?;
        let bits = r.u8()?;
        let [open, closed, is_branch, rejoined] =
            [state::OPEN, state::CLOSED, state::BRANCH, state::REJOINED].map(|bit| bits & bit != 0);
        if rejoined && !is_branch {
            return Err(r.malformed());
        }
        let created_us = r.i64()?;
        let (head, members, owners) = (r.varint()?, r.varint()?, r.varint()?);
        let (messages, topic_seq) = (r.varint()?, r.varint()?);
        let pair = match visibility {
            Visibility::Direct => Some([PersonId::from_bytes(r.array()?), PersonId::from_bytes(r.array()?)]),
            _ => None,
        };
        let origin = match is_branch {
            true => Some(Origin { room: RoomId::from_bytes(r.array()?), since: r.varint()?, rejoined }),
            false => None,
        };
        let mut seq_if = |bit: u8| (bits & bit != 0).then(|| r.varint()).transpose();
        let (name_seq, shared_from) = (seq_if(state::RENAMED)?, seq_if(state::SHARED)?);
        let [archived, posting_restricted] = [state::ARCHIVED, state::RESTRICTED].map(|bit| bits & bit != 0);
        let settings = RoomSettings { archived, posting_restricted, name_seq, shared_from };
        r.end()?;
        Ok(Self {
            visibility,
            open,
            closed,
            head,
            created_us,
            members,
            owners,
            messages,
            topic_seq,
            pair,
            origin,
            settings,
        })
    }
}
