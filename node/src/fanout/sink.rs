//! Receives applied entries from the state machine, and passes them to the rooms' feeds.

use hansard_domain::{RoomEvent, ShardId, read::room_list::ListChange};
use hansard_proto::cluster::v1::Entry;

use super::Fanout;
use crate::raft::{Applied, ApplySink};

impl ApplySink for Fanout {
    fn applied(&self, shard: ShardId, applied: &Applied) {
        let feed = self.feed(shard);
        if feed.is_idle() {
            return;
        }
        let events: Vec<RoomEvent> = applied.events().collect();
        for run in events.chunk_by(|one, next| one.room == next.room) {
            let room = run[0].room;
            if feed.feeds(&room) {
                let entries: Vec<Entry> = run.iter().map(|event| Entry::from(&event.entry)).collect();
                feed.applied(room, &entries);
            }
        }
    }

    fn loaded(&self, shard: ShardId, position: (u64, u64)) {
        self.changes.restart(shard, position);
    }

    fn advanced(&self, shard: ShardId, position: (u64, u64), changes: &[ListChange]) {
        self.changes.append(shard, position, changes);
    }

    fn replaced(&self, shard: ShardId) {
        self.feed(shard).set_serving(false, None);
    }
}
