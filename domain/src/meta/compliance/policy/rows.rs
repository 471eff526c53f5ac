//! The rows of policies and contacts.

use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{MAX_ENVELOPE_BYTES, MAX_POLICY_BYTES, MAX_REASON_BYTES, MAX_SUBJECT_BYTES};
use crate::meta::command::policy::RoomAccess;
use crate::meta::model::encoding::read_row;
use crate::meta::model::policy::Policy;
use crate::model::field::Field;
use crate::model::policy_head::{HEAD, PolicyHead};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// An approved contact, past or present.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Contact {
    /// When the contact was approved, in microseconds UTC.
    pub since_us: i64,
    /// When the contact expires, in microseconds UTC, or 0 for never.
    pub until_us: i64,
    /// The approver.
    pub by: PersonId,
    /// When the contact was ended, in microseconds UTC, or 0 if it has not been.
    pub ended_us: i64,
    /// Set if the approval is for all members of this room. The room's id then replaces the second user's id in the
    /// key.
    pub room: Option<RoomId>,
    /// Whether an approval for a room includes its earlier messages.
    pub with_history: bool,
}

/// Converts a room id to the user id that stands for the room in a contact. Ids are random, so it matches no user.
pub fn as_contact(room: RoomId) -> PersonId {
    PersonId::from_bytes(*room.as_bytes())
}

impl Contact {
    pub fn is_active(&self, now_us: i64) -> bool {
        self.ended_us == 0 && (self.until_us == 0 || now_us < self.until_us)
    }
}

/// The state of a contact request. The numbers match `hansard.v1.AskState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ContactRequestState {
    Open = 1,
    Allowed = 2,
    Refused = 3,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ContactRequest {
    pub state: ContactRequestState,
    pub requester: PersonId,
    /// The other user, or `PersonId::SYSTEM` if no user has this name. The requester does not learn which is the case.
    pub person: PersonId,
    /// The other user's name, as the requester typed it.
    pub name: String,
    pub reason: String,
    /// When the request was made, in microseconds UTC.
    pub requested_us: i64,
    /// The user who approved or rejected the request.
    pub decided_by: PersonId,
    /// When the request was decided, in microseconds UTC, or 0 while it is open.
    pub decided_us: i64,
    /// Set if the request is to add the other user to a room.
    pub room: Option<RoomAccess>,
}

const VERSION: u8 = 1;

/// The row version of a contact between a user and a room.
const ROOM_VERSION: u8 = 2;
/// The row version of such a contact that includes the room's history.
const HISTORY_VERSION: u8 = 3;

pub(super) fn head(stage: &Stage<'_>) -> Result<PolicyHead, ReadFailed> {
    let row = stage.get(Table::Book, &HEAD)?;
    Ok(row.map_or_else(PolicyHead::default, |row| expect_intact(PolicyHead::decode(&row), Table::Book)))
}

pub(super) fn put_head(stage: &mut Stage<'_>, head: &PolicyHead) {
    stage.put(Table::Book, &HEAD, Some(head.encode()));
}

/// A proposed policy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PolicyRow {
    /// When the policy was activated, in microseconds UTC, or 0 if it never was.
    pub since_us: i64,
    pub policy: Policy,
}

impl PolicyRow {
    pub(in crate::meta) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_i64(self.since_us);
        Envelope::clear(self.policy.encode().into()).encode(&mut out);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "policy row", VERSION, |r| {
            Ok(Self {
                since_us: r.i64()?,
                policy: Policy::decode(&Envelope::decode_bounded(r, MAX_POLICY_BYTES)?.open())?,
            })
        })
    }
}

/// Returns a contact's key, which does not depend on the order of the two users.
pub(super) fn contact_key([one, other]: [PersonId; 2]) -> [u8; 32] {
    keys::pair(one.min(other).as_bytes(), one.max(other).as_bytes())
}

impl Contact {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![match self.room {
            Some(_) if self.with_history => HISTORY_VERSION,
            Some(_) => ROOM_VERSION,
            None => VERSION,
        }];
        [self.since_us, self.until_us, self.ended_us].into_iter().for_each(|time_us| out.put_i64(time_us));
        out.put_array(self.by.as_bytes());
        self.room.iter().for_each(|room| out.put_array(room.as_bytes()));
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "contact row");
        let version = bytes.first().copied().filter(|version| matches!(*version, ROOM_VERSION | HISTORY_VERSION));
        let (is_room, with_history) = (version.is_some(), version == Some(HISTORY_VERSION));
        r.version(version.unwrap_or(VERSION))?;
        let (since_us, until_us, ended_us) = (r.i64()?, r.i64()?, r.i64()?);
        let by = r.array().map(PersonId::from_bytes)?;
        let room = if is_room { Some(RoomId::from_bytes(r.array()?)) } else { None };
        let contact = Self { since_us, until_us, ended_us, by, room, with_history };
        r.end()?;
        Ok(contact)
    }
}

impl ContactRequest {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.state as u8];
        [self.requester, self.person, self.decided_by].iter().for_each(|person| out.put_array(person.as_bytes()));
        out.put_i64(self.requested_us);
        out.put_i64(self.decided_us);
        let mut content = Vec::new();
        content.put_blob(self.name.as_bytes());
        content.put_blob(self.reason.as_bytes());
        Envelope::clear(content.into()).encode(&mut out);
        self.room.iter().for_each(|access| access.put(&mut out));
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "contact request row", VERSION, |r| {
            let state = match r.u8()? {
                1 => ContactRequestState::Open,
                2 => ContactRequestState::Allowed,
                3 => ContactRequestState::Refused,
                _ => return Err(r.malformed()),
            };
            let mut person = || r.array().map(PersonId::from_bytes);
            let (requester, person, decided_by) = (person()?, person()?, person()?);
            let (requested_us, ended_us) = (r.i64()?, r.i64()?);
            let content = Envelope::decode_bounded(r, MAX_ENVELOPE_BYTES)?.open();
            let mut inner = Reader::new(&content, "contact request");
            let (name, reason) = (inner.text(MAX_SUBJECT_BYTES)?.to_owned(), inner.text(MAX_REASON_BYTES)?.to_owned());
            inner.end()?;
            let room = if r.rest().is_empty() { None } else { Some(RoomAccess::read(r)?) };
            Ok(Self { state, requester, person, name, reason, requested_us, decided_by, decided_us: ended_us, room })
        })
    }
}

/// Parses the two user ids at the end of a key.
pub(super) fn pair_of(key: &[u8]) -> [PersonId; 2] {
    let (one, other) = key[key.len() - 32..].split_at(16);
    [one, other].map(|id| PersonId::from_slice(id).expect("keys of these tables end with two people"))
}
