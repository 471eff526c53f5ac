//! An entry that is shared by many followers, and encoded only once per codec.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use hansard_domain::{Kind, PersonId, RoomId};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::v1::Event;
use hansard_proto::{hot, json};
use hansard_router_base::convert;

use super::budget::RingBytes;
use crate::codec::Codec;

/// One entry of a room, ready to be sent.
#[derive(Debug)]
pub struct SharedEvent {
    pub seq: u64,
    /// The user who caused the entry, or `None` for the system.
    pub actor: Option<PersonId>,
    /// The user whose membership this entry ends.
    pub ends: Option<PersonId>,
    /// The seq of the earlier message that this entry updates. Only users who may see that message get the entry.
    pub(crate) target_seq: Option<u64>,
    /// Whether this entry erases the content of earlier entries.
    pub(super) erases: bool,
    /// Whether this entry only adds a member.
    pub(super) is_join: bool,
    proto: Bytes,
    json: OnceLock<Bytes>,
    /// The shared counter that includes this entry's bytes until the entry is dropped.
    counted_by: Option<Arc<RingBytes>>,
}

impl SharedEvent {
    pub(crate) fn from_entry(room: RoomId, entry: &edge::Entry) -> Self {
        let actor = convert::person(&entry.actor);
        let ends = match u16::try_from(entry.kind).ok().and_then(Kind::from_number) {
            Some(Kind::Left) => actor,
            Some(Kind::Removed) => convert::person(&entry.person),
            _ => None,
        };
        Self::new(&convert::event(room, entry), actor, ends)
    }

    /// Encodes an event. `ends` is the user whose membership the event ends.
    pub fn new(event: &Event, actor: Option<PersonId>, ends: Option<PersonId>) -> Self {
        // A concealed entry has no target, so its target seq is 0. No user can see seq 0, so the entry is always
        // withheld.
        let has_target =
            Kind::ALL.iter().any(|kind| (kind.reveals_target() || kind.is_concealed()) && kind.name() == event.kind);
        let (seq, target_seq) = (event.seq, has_target.then_some(event.target_seq));
        let erases = !event.gone_seqs.is_empty();
        Self {
            seq,
            actor,
            ends,
            target_seq,
            erases,
            is_join: [Kind::Joined, Kind::Invited].iter().any(|kind| kind.name() == event.kind),
            proto: hot::event(event).into(),
            json: OnceLock::new(),
            counted_by: None,
        }
    }

    /// Returns the encoded frame. All callers share the same bytes.
    pub fn encoded(&self, codec: Codec) -> Bytes {
        match codec {
            Codec::Proto => self.proto.clone(),
            Codec::Json => self.json.get_or_init(|| self.to_json()).clone(),
        }
    }

    /// The bytes charged to a room's ring. This includes a JSON copy of equal size, whether or not one exists yet.
    pub fn cost(&self) -> usize {
        2 * self.proto.len() + size_of::<Self>()
    }

    /// The bytes that the entry currently occupies.
    pub(super) fn weight(&self) -> usize {
        self.proto.len() + self.json.get().map_or(0, Bytes::len) + size_of::<Self>()
    }

    /// Adds the entry's bytes to `total_bytes` until it is dropped. A JSON copy is added when it is created.
    pub(super) fn count(&mut self, total_bytes: &Arc<RingBytes>) {
        total_bytes.add(self.weight());
        self.counted_by = Some(total_bytes.clone());
    }

    fn to_json(&self) -> Bytes {
        let text = json::encode_dynamic("hansard.v1.ConnectResponse", &self.proto);
        let json: Bytes = text.expect("a frame that this process encoded is valid").into();
        if let Some(total_bytes) = &self.counted_by {
            total_bytes.add(json.len());
        }
        json
    }
}

impl Drop for SharedEvent {
    fn drop(&mut self) {
        if let Some(total_bytes) = &self.counted_by {
            total_bytes.sub(self.weight());
        }
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::convert::bytes;

    use super::*;

    #[test]
    fn left_and_removed_entries_end_a_membership() {
        let (actor, other) = (PersonId::from_bytes([1; 16]), PersonId::from_bytes([2; 16]));
        let entry = |kind: Kind| edge::Entry {
            kind: kind.number().into(),
            actor: bytes(actor),
            person: bytes(other),
            ..edge::Entry::default()
        };
        let room = RoomId::from_bytes([3; 16]);
        assert_eq!(SharedEvent::from_entry(room, &entry(Kind::Left)).ends, Some(actor));
        assert_eq!(SharedEvent::from_entry(room, &entry(Kind::Removed)).ends, Some(other));
        assert_eq!(SharedEvent::from_entry(room, &entry(Kind::Invited)).ends, None);
    }
}
