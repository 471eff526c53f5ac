//! The actions on the policy and on contacts.

use bytes::Bytes;

use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_POLICY_BYTES, MAX_REASON_BYTES, MAX_SUBJECT_BYTES};
use crate::meta::model::policy::Policy;
use crate::model::field::{Field, coded};

coded! {
    /// The access to a room that is requested or approved.
    #[derive(Copy)]
    struct RoomAccess {
        room: RoomId,
        /// Whether it includes the room's earlier messages.
        with_history: bool,
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PolicyAction {
    /// Proposes a policy. It becomes active when its approval request is approved.
    Propose(Box<Policy>),
    RequestContact {
        /// The other user, or `PersonId::SYSTEM` if no user has this name.
        person: PersonId,
        /// The other user's name, as the requester typed it.
        name: String,
        reason: String,
        /// Set if the request is to add the other user to a room. Requires feature level 5.
        room: Option<RoomAccess>,
    },
    /// Approves a contact, which lets the two users message each other.
    AllowContact {
        pair: [PersonId; 2],
        /// When the contact expires, in microseconds UTC, or 0 for never.
        until_us: i64,
        /// The number of the contact request that is approved, or 0 if there is none.
        request: u64,
    },
    /// Allows a user in a room without a contact with each of its members. Requires feature level 3.
    AllowInRoom {
        person: PersonId,
        room: RoomId,
        /// When the permission expires, in microseconds UTC, or 0 for never.
        until_us: i64,
        /// The number of the request that is approved, or 0 if there is none. Requires feature level 5.
        request: u64,
        /// Whether the user may read earlier messages, if the room shares them. Requires feature level 5.
        with_history: bool,
    },
    /// Rejects the contact request with this number.
    RefuseContact(u64),
    EndContact([PersonId; 2]),
    /// Adds the next batch of older contacts to the contact index.
    IndexContacts,
}

impl PolicyAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Propose(_) => Kind::BookProposed,
            Self::RequestContact { .. } => Kind::ContactAsked,
            Self::AllowContact { .. } => Kind::ContactAllowed,
            Self::AllowInRoom { .. } => Kind::RoomAllowed,
            Self::RefuseContact(_) => Kind::ContactRefused,
            Self::EndContact(_) => Kind::ContactEnded,
            Self::IndexContacts => Kind::ContactsIndexed,
        }
    }

    /// Whether entries of this kind are written by a policy action.
    pub const fn has_kind(kind: Kind) -> bool {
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

    /// Whether the action has the fields for rooms that feature level 5 has added.
    pub const fn is_about_room_request(&self) -> bool {
        matches!(
            self,
            Self::RequestContact { room: Some(_), .. }
                | Self::AllowInRoom { request: 1.., .. }
                | Self::AllowInRoom { with_history: true, .. }
        )
    }

    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::AllowContact { pair, .. } | Self::EndContact(pair) => Some(pair[0]),
            Self::AllowInRoom { person, .. } => Some(*person),
            _ => None,
        }
    }

    /// Returns the canonical encoding of all fields.
    pub fn content(&self) -> Bytes {
        let mut out = Vec::new();
        match self {
            Self::Propose(policy) => return policy.encode().into(),
            Self::RequestContact { person, name, reason, room } => {
                out.put_array(person.as_bytes());
                out.put_blob(name.as_bytes());
                out.put_blob(reason.as_bytes());
                room.iter().for_each(|access| access.put(&mut out));
            }
            Self::AllowContact { pair, until_us, request } => {
                pair.iter().for_each(|person| out.put_array(person.as_bytes()));
                out.put_i64(*until_us);
                out.put_varint(*request);
            }
            Self::AllowInRoom { person, room, until_us, request, with_history } => {
                out.put_array(person.as_bytes());
                out.put_array(room.as_bytes());
                out.put_i64(*until_us);
                if self.is_about_room_request() {
                    request.put(&mut out);
                    with_history.put(&mut out);
                }
            }
            Self::RefuseContact(request) => out.put_varint(*request),
            Self::EndContact(pair) => pair.iter().for_each(|person| out.put_array(person.as_bytes())),
            Self::IndexContacts => {}
        }
        out.into()
    }

    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(content, "policy command");
        let person = |r: &mut Reader<'_>| r.array().map(PersonId::from_bytes);
        let action = match kind {
            Kind::BookProposed if content.len() <= MAX_POLICY_BYTES => {
                return Policy::decode(content).map(|policy| Self::Propose(Box::new(policy)));
            }
            Kind::ContactAsked => Self::RequestContact {
                person: person(r)?,
                name: r.text(MAX_SUBJECT_BYTES)?.to_owned(),
                reason: r.text(MAX_REASON_BYTES)?.to_owned(),
                room: if r.rest().is_empty() { None } else { Some(RoomAccess::read(r)?) },
            },
            Kind::ContactAllowed => {
                Self::AllowContact { pair: [person(r)?, person(r)?], until_us: r.i64()?, request: r.varint()? }
            }
            Kind::RoomAllowed => {
                let (person, room, until_us) = (person(r)?, RoomId::read(r)?, r.i64()?);
                let is_extended = !r.rest().is_empty();
                let (request, with_history) = if is_extended { (r.varint()?, bool::read(r)?) } else { (0, false) };
                if is_extended && request == 0 && !with_history {
                    return Err(r.malformed());
                }
                Self::AllowInRoom { person, room, until_us, request, with_history }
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
