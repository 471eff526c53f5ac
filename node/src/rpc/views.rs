//! Converts the domain crate's views into wire messages.

use bytes::Bytes;
use hansard_domain::{Interval, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes};

pub(super) fn room(view: read::RoomView) -> wire::RoomView {
    wire::RoomView {
        room: bytes(view.room),
        name: view.name,
        topic: view.topic,
        visibility: view.visibility.number().into(),
        head_seq: view.head,
        created_us: view.created_us,
        members: view.members,
        role: view.role.map_or(0, |role| role.number().into()),
        peer: view.peer.map_or_else(Bytes::new, bytes),
        hidden: view.hidden,
        invited: view.invited.map_or(0, |role| role.number().into()),
        closed: view.closed,
        notify: view.notify.map_or(0, |notify| notify.number().into()),
        outside: false,
    }
}

/// Converts a range of seqs that a user may see. An open end is sent as 0.
pub(super) fn range(interval: &Interval) -> wire::SeqRange {
    wire::SeqRange { from_seq: interval.from, to_seq: interval.to.unwrap_or(0) }
}

pub(super) fn thread(of: read::ThreadView) -> wire::ThreadView {
    wire::ThreadView {
        seq: of.seq,
        replies: of.replies,
        last_seq: of.last,
        last_us: of.last_us,
        people: of.people.into_iter().map(bytes).collect(),
        unread: of.unread,
    }
}

pub(super) fn reactions(of: read::Reactions) -> wire::MessageReactions {
    let counts = of.kinds.into_iter().map(|read::Reaction { reaction, count, own }| wire::ReactionCount {
        reaction,
        people: count,
        own,
    });
    wire::MessageReactions { seq: of.seq, counts: counts.collect() }
}
