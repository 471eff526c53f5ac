//! The encoding of an action, and the scope of its request id.

use super::Action;
use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};

impl Action {
    /// The scope of its request id: the room that it is done in, else the person.
    pub const fn scope(&self, actor: PersonId) -> [u8; 16] {
        match self.place() {
            Some(room) => *room.as_bytes(),
            None => *actor.as_bytes(),
        }
    }

    /// Number, room unless it is that of the command before, fields.
    pub(crate) fn encode_to(&self, same_room: bool, out: &mut Vec<u8>) {
        out.put_u16(self.number());
        if let Some(room) = self.place().filter(|_| !same_room) {
            out.put_array(room.as_bytes());
        }
        self.encode_fields(out);
    }

    /// Its bytes alone, as routers and nodes tell each other.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(64);
        self.encode_to(false, &mut out);
        out
    }

    /// Reads what `encode` wrote.
    ///
    /// # Errors
    /// It is no action, or one of a release that is newer.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "action");
        let action = Self::decode_from(None, &mut r)?;
        r.end()?;
        Ok(action)
    }
}
