//! Deduplication of requests: the same request id gets the same outcome until its entry is archived.

pub(crate) mod forget;
pub(crate) mod request_block;
pub(crate) mod requests;
mod small_bytes;

use bytes::Bytes;

use crate::audit_log::event::EventRow;
use crate::base::bug::{self, Bug};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Commitment, Salt};
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;

const VERSION: u8 = 1;

/// The data with which the content of a retry is compared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Fingerprint {
    /// The event row at the outcome's seq, which holds the salt and content, or the commitment.
    Event,
    /// The salt and commitment of the original content.
    Salted(Salt, Commitment),
    /// The action has no content.
    Nothing,
}

/// A row of [`crate::Table::Dedup`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct DedupRow {
    pub(crate) action: u16,
    /// The action's encoded fields, without its number.
    pub(crate) fields: Bytes,
    pub(crate) outcome: Outcome,
    pub(crate) fingerprint: Fingerprint,
}

impl DedupRow {
    /// Encodes a row. `fields` writes the action's fields.
    pub(crate) fn encode(
        action: u16,
        outcome: &Outcome,
        fingerprint: &Fingerprint,
        fields: impl FnOnce(&mut Vec<u8>),
    ) -> Vec<u8> {
        let mut out = Vec::with_capacity(96);
        Self::encode_to(&mut out, action, outcome, fingerprint, fields);
        out
    }

    /// Appends an encoded row to `out`. `fields` writes the action's fields.
    pub(crate) fn encode_to(
        out: &mut Vec<u8>,
        action: u16,
        outcome: &Outcome,
        fingerprint: &Fingerprint,
        fields: impl FnOnce(&mut Vec<u8>),
    ) {
        out.put_u8(VERSION);
        out.put_u16(action);
        outcome.encode_to(out);
        match fingerprint {
            Fingerprint::Event => out.put_u8(0),
            Fingerprint::Salted(salt, commitment) => {
                out.put_u8(1);
                out.put_array(&salt.0);
                out.put_array(&commitment.0);
            }
            Fingerprint::Nothing => out.put_u8(2),
        }
        fields(out);
    }

    pub(crate) fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "dedup row");
        r.version(VERSION)?;
        let action = r.u16()?;
        let outcome = Outcome::decode_from(&mut r)?;
        let fingerprint = match r.u8()? {
            0 => Fingerprint::Event,
            1 => Fingerprint::Salted(Salt(r.array()?), Commitment(r.array()?)),
            2 => Fingerprint::Nothing,
            _ => return Err(r.malformed()),
        };
        Ok(Self { action, fields: bytes.slice_ref(r.rest()), outcome, fingerprint })
    }

    /// Returns the outcome for a command with this row's request id: the original outcome, or `RequestReused` if the
    /// command differs. `event` looks up the event row at a seq in the command's room.
    pub(crate) fn resolve_retry<E>(
        &self,
        command: &Command,
        event: impl FnOnce(u64) -> Result<Option<EventRow>, E>,
    ) -> Result<Outcome, E> {
        let is_same = |same_content| self.same_action(command) && (same_content || bug::is(Bug::DedupIgnoresContent));
        let same_content = match (&self.fingerprint, self.outcome) {
            (Fingerprint::Nothing, _) => is_same(true),
            (Fingerprint::Salted(salt, commitment), _) => {
                is_same(salt.commit(&compared_content(command)) == *commitment)
            }
            // A text that was recovered after a failover differs from the original in its marker and in the seq that it
            // refers to.
            (Fingerprint::Event, Outcome::Committed { seq, .. }) => {
                event(seq)?.is_some_and(|row| is_same(row.has_content(command)) || row.is_recovered())
            }
            (Fingerprint::Event, Outcome::Refused(_)) => is_same(false),
        };
        Ok(match self.outcome {
            _ if !same_content => Outcome::Refused(Refusal::RequestReused),
            Outcome::Committed { seq, time_us, .. } => Outcome::Committed { seq, time_us, repeated: true },
            refused => refused,
        })
    }

    fn same_action(&self, command: &Command) -> bool {
        let mut fields = Vec::with_capacity(40);
        let action = canonical_action(&command.action);
        action.encode_fields(&mut fields);
        self.action == action.number() && self.fields == fields
    }
}

/// Returns the form of the action in which retries are compared. It omits a room's slot, since each router may choose a
/// different slot or none. It also omits the token, which a client may renew between attempts, and hashes a
/// webhook's secret.
pub(crate) fn canonical_action(action: &Action) -> Action {
    match *action {
        Action::ClaimSlot { .. } => Action::Claim { method: Kind::RoomCreated.number() },
        Action::ScheduleWithToken { room, target, .. } | Action::ScheduleWithFiles { room, target, .. } => {
            Action::Schedule { room, target }
        }
        other => other.without_secret(),
    }
}

/// Returns the bytes that a [`Fingerprint::Salted`] covers. For a new webhook they include its secret, so that its URL
/// cannot be guessed from the fingerprint once the webhook is gone.
pub(crate) fn compared_content(command: &Command) -> Bytes {
    match &command.action {
        Action::AddHook { secret, .. } => [secret.bytes().as_slice(), &command.content.bytes[..]].concat().into(),
        _ => command.content.bytes.clone(),
    }
}
