//! The encoding of an action, and the scope of its request id.

use super::Action;
use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};

impl Action {
    /// Returns the scope of the request id: the room in which the action runs, or otherwise the actor.
    pub const fn scope(&self, actor: PersonId) -> [u8; 16] {
        match self.place() {
            Some(room) => *room.as_bytes(),
            None => *actor.as_bytes(),
        }
    }

    /// Returns the variant of the action that a cluster at `level` supports, if there is an earlier one. Routers do not
    /// know the feature level, so they always send the newest variant.
    pub const fn for_level(self, level: u64) -> Self {
        match self {
            Self::ScheduleWithToken { room, target, .. } if level < self.level() => Self::Schedule { room, target },
            action => action,
        }
    }

    /// Returns the action with a digest in place of a webhook's secret, for rows that outlive the webhook.
    pub(crate) fn without_secret(mut self) -> Self {
        if let Self::AddHook { secret, .. } | Self::RotateHook { secret, .. } = &mut self {
            *secret = secret.digest();
        }
        self
    }

    /// Appends the action's number, its room unless `same_room` is set, and its fields.
    pub(crate) fn encode_to(&self, same_room: bool, out: &mut Vec<u8>) {
        out.put_u16(self.number());
        if let Some(room) = self.place().filter(|_| !same_room) {
            out.put_array(room.as_bytes());
        }
        self.encode_fields(out);
    }

    /// Encodes the action outside a batch, as routers and nodes exchange it.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(64);
        self.encode_to(false, &mut out);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "action");
        let action = Self::decode_from(None, &mut r)?;
        r.end()?;
        Ok(action)
    }
}
