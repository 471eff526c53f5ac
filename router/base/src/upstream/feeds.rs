//! Subscriptions to the entries of rooms, at the nodes that lead their shards.

use hansard_domain::{NodeId, RoomId};
use hansard_proto::cluster::v1::{Subscribe, WatchChanges};
use hansard_proto::convert::bytes;

use super::Upstream;
use super::batch::Item;
use crate::conn_id::ConnId;
use crate::directory::Target;

/// The source from which hubs get their rooms' entries.
pub trait Feeds: Send + Sync {
    /// Subscribes at the leader of the room's shard. Returns the connection that was used, or `None` if none is
    /// available.
    fn subscribe(&self, room: RoomId, start: Start) -> Option<ConnId>;
    fn unsubscribe(&self, conn: ConnId, room: RoomId);
    fn leader(&self, room: RoomId) -> Option<u64>;
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// From the room's head.
    Now,
    After(u64),
}

impl Upstream {
    pub fn link_to(&self, node: NodeId) -> Option<ConnId> {
        self.conn(node).map(|conn| conn.id)
    }

    /// Requests a shard's next changes to room lists. Returns false if the link is closed or full.
    pub fn watch_changes(&self, link: ConnId, watch: WatchChanges) -> bool {
        self.conn(link.node).is_some_and(|conn| conn.id == link && conn.send(Item::Watch(watch)).is_ok())
    }
}

impl Feeds for Upstream {
    fn subscribe(&self, room: RoomId, start: Start) -> Option<ConnId> {
        let route = self.directory.route(Target::Room(room))?;
        let conn = self.conn(route.leader?)?;
        let (after_seq, from_now) = match start {
            Start::Now => (0, true),
            Start::After(seq) => (seq, false),
        };
        let item = Subscribe { room: bytes(room), shard: bytes(route.shard), after_seq, from_now };
        conn.send(Item::Subscribe(item)).ok()?;
        Some(conn.id)
    }

    fn unsubscribe(&self, id: ConnId, room: RoomId) {
        // If the queue is full or the link is gone, the node's next entry for this room triggers another unsubscribe.
        if let Some(conn) = self.conn(id.node).filter(|conn| conn.id == id) {
            let _ = conn.send(Item::Unsubscribe(bytes(room)));
        }
    }

    fn leader(&self, room: RoomId) -> Option<NodeId> {
        self.directory.route(Target::Room(room))?.leader
    }
}
