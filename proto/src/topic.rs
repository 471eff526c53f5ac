//! The topics in which a router declares its interest, so that nodes send it only the signals that it needs (ADR 43).

use hansard_domain::{PersonId, RoomId};

use crate::cluster::v1::{Declaration, declaration};
use crate::convert::bytes;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// A user with a session at the router.
    Sessions(PersonId),
    /// A known member of a room that the router follows.
    Member(PersonId),
    /// A room that the router follows. Presence that lists it tells the router of members who have not posted.
    Room(RoomId),
}

impl Topic {
    /// Returns `None` for a malformed id, and for topics that only later releases know.
    pub fn of(declaration: &Declaration) -> Option<Self> {
        match declaration.topic.as_ref()? {
            declaration::Topic::SessionsOf(id) => PersonId::from_slice(id).ok().map(Self::Sessions),
            declaration::Topic::Member(id) => PersonId::from_slice(id).ok().map(Self::Member),
            declaration::Topic::Room(id) => RoomId::from_slice(id).ok().map(Self::Room),
        }
    }

    pub fn declaration(self, withdrawn: bool) -> Declaration {
        let topic = match self {
            Self::Sessions(person) => declaration::Topic::SessionsOf(bytes(person)),
            Self::Member(person) => declaration::Topic::Member(bytes(person)),
            Self::Room(room) => declaration::Topic::Room(bytes(room)),
        };
        Declaration { topic: Some(topic), withdrawn }
    }

    /// The user whose presence this topic covers.
    pub fn person(self) -> Option<PersonId> {
        match self {
            Self::Sessions(person) | Self::Member(person) => Some(person),
            Self::Room(_) => None,
        }
    }
}
