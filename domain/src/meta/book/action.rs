//! The actions on the rule book and on contacts.

use bytes::Bytes;

use super::rules::Book;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_BOOK_BYTES, MAX_REASON_BYTES, MAX_SUBJECT_BYTES};

/// An action on the rule book or on contacts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BookAction {
    /// A book is proposed. It comes into force by an act of two people.
    Propose(Box<Book>),
    /// Somebody asks for a contact.
    AskContact {
        /// With whom; the system if nobody has this name.
        person: PersonId,
        /// The name, as it was written.
        name: String,
        /// Why.
        reason: String,
    },
    /// A contact is approved.
    AllowContact {
        /// Between whom.
        pair: [PersonId; 2],
        /// Until when, microseconds UTC; 0: until it is ended.
        until_us: i64,
        /// The question that this answers; 0 if nobody asked.
        ask: u64,
    },
    /// Since the third feature level: somebody may be in a room, whoever is there with whom they need an approval.
    AllowInRoom {
        /// Who.
        person: PersonId,
        /// Where.
        room: RoomId,
        /// Until when, microseconds UTC; 0: until it is ended.
        until_us: i64,
    },
    /// Somebody says no to a question.
    RefuseContact(u64),
    /// A contact ends.
    EndContact([PersonId; 2]),
    /// Some more contacts of before are found by their people from now on.
    IndexContacts,
}

impl BookAction {
    /// The kind of entry that it makes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Propose(_) => Kind::BookProposed,
            Self::AskContact { .. } => Kind::ContactAsked,
            Self::AllowContact { .. } => Kind::ContactAllowed,
            Self::AllowInRoom { .. } => Kind::RoomAllowed,
            Self::RefuseContact(_) => Kind::ContactRefused,
            Self::EndContact(_) => Kind::ContactEnded,
            Self::IndexContacts => Kind::ContactsIndexed,
        }
    }

    /// Whether actions of this kind are among these.
    pub const fn has(kind: Kind) -> bool {
        matches!(
            kind,
            Kind::BookProposed
                | Kind::ContactAsked
                | Kind::ContactAllowed
                | Kind::RoomAllowed
                | Kind::ContactRefused
                | Kind::ContactEnded
                | Kind::ContactsIndexed
        )
    }

    /// Whom it is about.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::AllowContact { pair, .. } | Self::EndContact(pair) => Some(pair[0]),
            Self::AllowInRoom { person, .. } => Some(*person),
            _ => None,
        }
    }

    /// All fields, canonical.
    pub fn content(&self) -> Bytes {
        let mut out = Vec::new();
        match self {
            Self::Propose(book) => return book.encode().into(),
            Self::AskContact { person, name, reason } => {
                out.put_array(person.as_bytes());
                out.put_blob(name.as_bytes());
                out.put_blob(reason.as_bytes());
            }
            Self::AllowContact { pair, until_us, ask } => {
                pair.iter().for_each(|person| out.put_array(person.as_bytes()));
                out.put_i64(*until_us);
                out.put_varint(*ask);
            }
            Self::AllowInRoom { person, room, until_us } => {
                out.put_array(person.as_bytes());
                out.put_array(room.as_bytes());
                out.put_i64(*until_us);
            }
            Self::RefuseContact(ask) => out.put_varint(*ask),
            Self::EndContact(pair) => pair.iter().for_each(|person| out.put_array(person.as_bytes())),
            Self::IndexContacts => {}
        }
        out.into()
    }

    /// Reads what `content` wrote.
    ///
    /// # Errors
    /// When it is something else.
    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(content, "policy command");
        let person = |r: &mut Reader<'_>| r.array().map(PersonId::from_bytes);
        let action = match kind {
            Kind::BookProposed if content.len() <= MAX_BOOK_BYTES => {
                return Book::decode(content).map(|book| Self::Propose(Box::new(book)));
            }
            Kind::ContactAsked => Self::AskContact {
                person: person(r)?,
                name: r.text(MAX_SUBJECT_BYTES)?.to_owned(),
                reason: r.text(MAX_REASON_BYTES)?.to_owned(),
            },
            Kind::ContactAllowed => {
                Self::AllowContact { pair: [person(r)?, person(r)?], until_us: r.i64()?, ask: r.varint()? }
            }
            Kind::RoomAllowed => {
                Self::AllowInRoom { person: person(r)?, room: RoomId::from_bytes(r.array()?), until_us: r.i64()? }
            }
            Kind::ContactRefused => Self::RefuseContact(r.varint()?),
            Kind::ContactEnded => Self::EndContact([person(r)?, person(r)?]),
            Kind::ContactsIndexed => Self::IndexContacts,
            _ => return Err(r.malformed()),
        };
        r.end()?;
        Ok(action)
    }
}
