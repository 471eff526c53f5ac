//! Converts the cluster's internal wire types into those that clients see.

use bytes::Bytes;
use hansard_domain::{PersonId, RoomId};
use hansard_proto::cluster::v1 as edge;
pub use hansard_proto::convert::{SECONDS, clamped_timestamp as timestamp, duration, timestamp_s};
use hansard_proto::v1;
use prost_types::Duration;

pub fn milliseconds(milliseconds: u32) -> Duration {
    Duration { seconds: i64::from(milliseconds / 1_000), nanos: (milliseconds % 1_000 * 1_000_000) as i32 }
}

pub fn room(bytes: &Bytes) -> Option<RoomId> {
    RoomId::from_slice(bytes).ok()
}

pub fn person(bytes: &Bytes) -> Option<PersonId> {
    PersonId::from_slice(bytes).ok()
}

/// Formats a user id for clients. The system user gives an empty string.
pub fn person_text(bytes: &Bytes) -> String {
    match person(bytes) {
        Some(person) if person != PersonId::SYSTEM => person.to_string(),
        _ => String::new(),
    }
}

/// Formats a room id for clients. An invalid id gives an empty string.
pub fn room_text(bytes: &Bytes) -> String {
    room(bytes).map(|room| room.to_string()).unwrap_or_default()
}

/// Converts an entry to a client event. An entry that cannot be decoded (a bug in the node) becomes an empty event, so
/// that its seq is not missing.
pub fn event(room: RoomId, entry: &edge::Entry) -> v1::Event {
    hansard_proto::convert::event_from_wire(room, entry).unwrap_or_else(|error| {
        tracing::error!(%error, seq = entry.seq, "failed to decode an entry from a node");
        v1::Event {
            room: room.to_string(),
            seq: entry.seq,
            time: Some(timestamp(entry.time_us)),
            ..v1::Event::default()
        }
    })
}

pub fn gap(room: &str, gap: &edge::SeqGap) -> v1::Gap {
    v1::Gap {
        room: room.to_owned(),
        from_seq: gap.from_seq,
        to_seq: gap.to_seq,
        reason: i32::try_from(gap.reason).unwrap_or(0),
    }
}

pub fn reactions(of: edge::MessageReactions) -> v1::MessageReactions {
    let shown = |edge::ReactionCount { reaction, people, own }| v1::ReactionCount { reaction, people, own };
    v1::MessageReactions { seq: of.seq, counts: of.counts.into_iter().map(shown).collect() }
}

pub fn thread(of: edge::ThreadView) -> v1::Thread {
    v1::Thread {
        seq: of.seq,
        replies: of.replies,
        last_seq: of.last_seq,
        last_time: (of.last_seq > 0).then(|| timestamp(of.last_us)),
        people: of.people.iter().map(person_text).collect(),
        unread: of.unread,
        // Nodes that answer in this form predate imports.
        last_imported: false,
    }
}

pub fn room_view(view: &edge::RoomView) -> v1::Room {
    v1::Room {
        id: room_text(&view.room),
        name: view.name.clone(),
        topic: view.topic.clone(),
        visibility: i32::try_from(view.visibility).unwrap_or(0),
        head_seq: view.head_seq,
        created: Some(timestamp(view.created_us)),
        members: view.members,
        role: i32::try_from(view.role).unwrap_or(0),
        peer: person_text(&view.peer),
        hidden: view.hidden,
        invited: i32::try_from(view.invited).unwrap_or(0),
        closed: view.closed,
        notify: i32::try_from(view.notify).unwrap_or(0),
        outside: view.outside,
        ..v1::Room::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extreme_timestamps_can_be_encoded_as_json() {
        for seconds in [i64::MIN, -1, 0, 1_900_000_000, i64::MAX] {
            let presence = v1::Presence { answer_at: Some(timestamp_s(seconds)), ..v1::Presence::default() };
            assert!(hansard_proto::json::encode(&presence).is_ok(), "{seconds}");
        }
    }
}
