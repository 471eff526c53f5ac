//! A room's state: the row that every command in the room reads and writes. It holds no content: name and topic are
//! read from the entries that set them, so that erasing an entry leaves no copy.

use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};

const VERSION: u8 = 1;

/// What a row says of the room's state, a bit each.
mod state {
    pub(super) const OPEN: u8 = 1;
    pub(super) const CLOSED: u8 = 1 << 1;
    /// Its origin follows. Since the third feature level, as are the next.
    pub(super) const BRANCH: u8 = 1 << 2;
    pub(super) const REJOINED: u8 = 1 << 3;
    pub(super) const ARCHIVED: u8 = 1 << 4;
    /// The seq of its name follows.
    pub(super) const RENAMED: u8 = 1 << 5;
    /// The seq follows from which on its history is shared.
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
            /// All of them.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            /// The one with this number.
            pub const fn from_number(number: u8) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)*
                    _ => None,
                }
            }

            /// Its number in every format, and on the wire.
            pub const fn number(self) -> u8 {
                self as u8
            }
        }
    };
}

numbered! {
    /// What a member may do.
    Role {
        /// Reads, speaks, and governs the room.
        Owner = 1,
        /// Reads, speaks, invites.
        Member = 2,
        /// Reads and speaks.
        Guest = 3,
    }
}

numbered! {
    /// Who may find and enter a room.
    Visibility {
        /// Everybody finds it and may join; members see all of its history.
        Public = 1,
        /// Only members know of it; they see what happened since they came.
        Private = 2,
        /// Two people, for good.
        Direct = 3,
        /// A group talk: private, of a few people, without a name or an owner. Since the third feature level.
        Group = 4,
    }
}

impl Visibility {
    /// What clients are told. A group talk is private to them, which programs of all releases understand.
    #[must_use]
    pub const fn for_clients(self) -> Self {
        if matches!(self, Self::Group) { Self::Private } else { self }
    }
}

numbered! {
    /// Of what in a room a member wants to be notified.
    Notify {
        /// Of every message.
        All = 1,
        /// Of messages that mention them.
        Mentions = 2,
        /// Of none.
        Nothing = 3,
    }
}

/// The room that a branch stands in for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Origin {
    /// The room.
    pub room: RoomId,
    /// Its newest seq that the branch's office had when it could not reach it.
    pub since: u64,
    /// It has been reached since then, and links to the branch unless it is closed.
    pub rejoined: bool,
}

/// What owners have made of a room since it was created.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RoomSettings {
    /// It takes no messages and no members until an owner brings it back.
    pub archived: bool,
    /// Only owners post outside threads.
    pub posting_restricted: bool,
    /// The entry that renamed it last.
    pub name_seq: Option<u64>,
    /// Of a private room: the seq from which on new members read it.
    pub shared_from: Option<u64>,
}

/// A room.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Room {
    /// Who may find and enter it.
    pub visibility: Visibility,
    /// Whether it takes commands; closed while it moves to another shard.
    pub open: bool,
    /// Closed by an operator, for good: members can read it, and it takes nothing more.
    pub closed: bool,
    /// Its newest seq.
    pub head: u64,
    /// When it was created, microseconds UTC.
    pub created_us: i64,
    /// Members at present.
    pub members: u64,
    /// Owners among them.
    pub owners: u64,
    /// Messages so far, the redacted ones included.
    pub messages: u64,
    /// The entry that set the topic; 1 at first.
    pub topic_seq: u64,
    /// Direct: the two people.
    pub pair: Option<[PersonId; 2]>,
    /// Of a branch: the room that it branches from.
    pub origin: Option<Origin>,
    /// What owners have made of it.
    pub settings: RoomSettings,
}

impl Room {
    /// The other person of a direct room.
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
