//! Dispatches the messages that nodes push to the directory, the hubs, the sessions and presence. Nothing here may
//! block.

use hansard_proto::cluster::v1::{Directory as DirectoryMessage, RoomFeed, Signal};
use hansard_router_base::conn_id::ConnId;
use hansard_router_base::convert;
use hansard_router_base::inbox::SoftEvent;
use hansard_router_base::own_news::OwnNews;

use crate::edge::Edge;
use crate::notice;

/// Discards the state that depends on a link that has broken.
pub(super) fn link_down(edge: &Edge, conn: ConnId) {
    edge.directory.unlinked(conn);
    edge.hubs.on_disconnect(conn);
}

/// Merges a directory update, and acts on the changes.
pub(super) fn directory(edge: &Edge, conn: ConnId, message: DirectoryMessage) {
    edge.directory.heard(conn, &message);
    let changes = edge.directory.merge(message);
    for token in &changes.tokens {
        edge.sessions.revoke_token(token);
    }
    for (person, epoch) in &changes.people {
        edge.sessions.revoke_person(*person, *epoch);
    }
    for (person, epoch) in &changes.renewed {
        edge.sessions.renew_person(*person, *epoch);
    }
    if !changes.renewed.is_empty() {
        // A user may have become external, which changes `Room.outside` without an event in their rooms.
        edge.room_sync.resync();
    }
    for (shard, leader) in &changes.leaders {
        edge.upstream.leader_changed(*shard, *leader);
    }
    if changes.notice {
        notice::published(&edge.directory, &edge.sessions);
    }
    if changes.placement {
        edge.upstream.placement_changed();
    }
    if changes.placement || !changes.leaders.is_empty() {
        edge.hubs.on_leaders(edge.upstream.as_ref());
    }
}

/// Hands a room's new entries to its hub.
pub(super) fn feed(edge: &Edge, conn: ConnId, feed: RoomFeed) {
    let Some(room) = convert::room(&feed.room) else { return };
    let fed = edge.hubs.on_feed(conn, room, feed, edge.upstream.as_ref());
    if fed.hole {
        edge.metrics.feed_holes.inc();
    }
    edge.presence.joined(room, fed.members);
}

/// Dispatches a signal: a change to a user's own state, typing in a room, or otherwise presence.
pub(super) fn signal(edge: &Edge, signal: Signal) {
    if let Some((person, news)) = OwnNews::from_signal(&signal) {
        return edge.sessions.tell(person, None, &SoftEvent::Own(news));
    }
    let Some(person) = convert::person(&signal.person).filter(|_| signal.read_seq == 0) else { return };
    match convert::room(&signal.room) {
        Some(room) => {
            edge.heard_typing(room, person);
        }
        None => edge.presence.on_signal(person, &signal),
    }
}
