//! Delivers a shard's applied entries to the links that subscribe to its rooms.
//!
//! Live entries go from apply directly into each link's outbox. A subscription *lags* if its link cannot keep up, or if
//! it starts below the room's newest seq. The link's pump then feeds it from storage until it has caught up and is live
//! again. Both paths track the last seq sent: entries that were already sent are skipped, and an entry that would leave
//! a gap makes the subscription lag. Entries are therefore never missed or duplicated, whichever path sees them first.
//!
//! Only a serving leader delivers entries. Its subscriptions end when it loses leadership.

mod changes;
mod interest;
mod pump;
mod recent;
mod shard;
mod sink;
mod source;
#[cfg(test)]
mod tests;

pub(crate) use pump::pump;
pub(crate) use recent::{Origin, RecentUpdate, RecentUpdates};
pub(crate) use source::{Page, RoomSource, StoredRooms};

use std::{
    collections::HashMap,
    sync::{Arc, RwLock, atomic::AtomicI64, atomic::Ordering},
};

use hansard_domain::{RoomId, ShardId};
use tokio::sync::Notify;

use crate::{
    outbox::{MAX_SUBSCRIPTIONS, Outbox},
    sync::Mutex,
};
use interest::LinkInterest;
use shard::ShardFeed;

/// The subscriptions of one link.
pub(crate) struct LinkFeed {
    /// The link's id, unique in this process.
    pub(crate) id: u64,
    /// The queue of messages to the router.
    pub(crate) outbox: Arc<Outbox>,
    /// The signals and room list changes that the router needs. No other lock is taken while this one is held.
    pub(crate) interest: Mutex<LinkInterest>,
    rooms: Mutex<HashMap<RoomId, ShardId>>,
    lagging: Mutex<std::collections::VecDeque<LaggingSubscription>>,
    wake: Notify,
    dequeued: Notify,
}

/// A subscription that has fallen behind, which the pump must feed from storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LaggingSubscription {
    shard: ShardId,
    room: RoomId,
    subscription: u64,
}

impl LinkFeed {
    pub(crate) fn new(id: u64, outbox: Arc<Outbox>) -> Arc<Self> {
        let (interest, rooms, lagging) = (Mutex::default(), Mutex::default(), Mutex::default());
        Arc::new(Self { id, outbox, interest, rooms, lagging, wake: Notify::new(), dequeued: Notify::new() })
    }

    /// Whether the router subscribes to this room's entries and typing indicators.
    pub(crate) fn follows(&self, room: &RoomId) -> bool {
        self.rooms.lock().contains_key(room)
    }

    /// Applies backpressure: waits until the router has read enough to add more subscriptions, or the link is closed.
    pub(crate) async fn wait_for_capacity(&self) {
        self.outbox.wait_for_capacity().await;
        loop {
            let dequeued = self.dequeued.notified();
            if self.lagging.lock().len() < MAX_SUBSCRIPTIONS {
                return;
            }
            tokio::select! {
                () = dequeued => {}
                () = self.outbox.closed() => return,
            }
        }
    }

    /// Queues a lagging subscription for the pump. A subscription is queued at most once, and stays queued even if it
    /// ends before its turn. [`wait_for_capacity`](Self::wait_for_capacity) bounds the queue's length.
    fn lag(&self, lag: LaggingSubscription) {
        self.lagging.lock().push_back(lag);
        self.wake.notify_one();
    }

    fn next_lag(&self) -> Option<LaggingSubscription> {
        let next = self.lagging.lock().pop_front();
        self.dequeued.notify_waiters();
        next
    }
}

/// The feeds of all shards on this node.
#[derive(Default)]
pub(crate) struct Fanout {
    /// Recent changes to users' room lists.
    pub(crate) changes: changes::ChangeLogs,
    shards: RwLock<HashMap<ShardId, Arc<ShardFeed>>>,
    gauges: Arc<Gauges>,
}

#[derive(Default)]
pub(crate) struct Gauges {
    /// The number of subscriptions, one for each link and room.
    pub(crate) subscriptions: AtomicI64,
    /// The number of subscriptions that are fed from storage.
    pub(crate) lagging: AtomicI64,
}

impl Fanout {
    pub(crate) fn gauges(&self) -> &Gauges {
        &self.gauges
    }

    /// Subscribes a link to a room's entries after seq `after`, or to new entries only if `after` is `None`. Replaces
    /// any existing subscription of the link to this room.
    pub(crate) fn subscribe(&self, link: &Arc<LinkFeed>, shard: ShardId, room: RoomId, after: Option<u64>) {
        self.unsubscribe(link, &room);
        {
            let mut rooms = link.rooms.lock();
            if rooms.len() >= MAX_SUBSCRIPTIONS {
                link.outbox.ended(room, shard::too_many_subscriptions());
                return;
            }
            rooms.insert(room, shard);
        }
        if !self.feed(shard).subscribe(link, room, after) {
            link.rooms.lock().remove(&room);
        }
    }

    pub(crate) fn unsubscribe(&self, link: &Arc<LinkFeed>, room: &RoomId) {
        let shard = link.rooms.lock().remove(room);
        if let Some(shard) = shard {
            self.feed(shard).unsubscribe(link.id, room);
        }
    }

    /// Removes all subscriptions of a closed link, without notifying the router.
    pub(crate) fn drop_link(&self, link: &Arc<LinkFeed>) {
        let rooms = std::mem::take(&mut *link.rooms.lock());
        for (room, shard) in rooms {
            self.feed(shard).unsubscribe(link.id, &room);
        }
        self.changes.drop_link(link.id);
        link.outbox.close();
        link.wake.notify_one();
    }

    /// Sets whether this node serves the shard. If it does not, the shard's subscriptions end with a redirect to
    /// `leader`.
    pub(crate) fn set_serving(&self, shard: ShardId, serving: bool, leader: Option<u64>) {
        self.feed(shard).set_serving(serving, leader);
        self.changes.report_position(shard);
    }

    fn feed(&self, shard: ShardId) -> Arc<ShardFeed> {
        if let Some(feed) = self.shards.read().expect("no panic under the lock").get(&shard) {
            return feed.clone();
        }
        let mut shards = self.shards.write().expect("no panic under the lock");
        shards.entry(shard).or_insert_with(|| Arc::new(ShardFeed::new(shard, self.gauges.clone()))).clone()
    }

    /// Ends all subscriptions of a stopped shard, and removes its feed.
    pub(crate) fn remove_shard(&self, shard: ShardId) {
        self.changes.restart(shard, (0, 0));
        let feed = self.shards.write().expect("no panic under the lock").remove(&shard);
        if let Some(feed) = feed {
            feed.set_serving(false, None);
        }
    }
}

impl Gauges {
    fn add(of: &AtomicI64, by: i64) {
        of.fetch_add(by, Ordering::Relaxed);
    }
}
