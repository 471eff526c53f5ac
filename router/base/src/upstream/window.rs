//! Bounds the calls that a node has in flight from this router. Further calls wait here, where they can be scheduled
//! fairly: a full node refuses any caller, and back pressure on the stream would stall all of them.

use bytes::BytesMut;
use hansard_domain::{PersonId, ShardId};
use hansard_runtime::FairQueue;

use crate::limits::{HELD_BYTES, HELD_MIN_BYTES, WINDOW_CALLS, WINDOW_CALLS_PER_SHARD};

/// Counts a link's calls in flight, and queues those beyond the bound.
#[derive(Debug, Default)]
pub(super) struct Window {
    lanes: Vec<Lane>,
    in_flight: usize,
    /// The number of queued calls in all lanes.
    held: usize,
    /// The lane at which the next search for a sendable call starts, so that shards are served round-robin.
    turn: usize,
}

/// The calls for one shard.
#[derive(Debug)]
struct Lane {
    shard: ShardId,
    in_flight: usize,
    held: FairQueue<PersonId, QueuedCall>,
}

/// A queued call, already encoded.
#[derive(Debug)]
pub(super) struct QueuedCall {
    pub(super) id: u64,
    pub(super) call: BytesMut,
}

impl Window {
    /// Returns the index of the shard's lane, and creates the lane if needed. There is one lane per shard of the node.
    pub(super) fn lane(&mut self, shard: ShardId) -> usize {
        self.lanes.iter().position(|lane| lane.shard == shard).unwrap_or_else(|| {
            self.lanes.push(Lane { shard, in_flight: 0, held: FairQueue::new(HELD_BYTES, 0) });
            self.lanes.len() - 1
        })
    }

    /// Returns whether a call may be sent immediately, and if so counts it as in flight.
    pub(super) fn enter(&mut self, lane: usize) -> bool {
        // A lane holds calls only while it or the window is full, because `next` runs whenever a call completes.
        let can_send = self.lanes[lane].held.is_empty() && self.has_capacity(lane);
        if can_send {
            self.count_in_flight(lane);
        }
        can_send
    }

    /// Queues a call. Returns the calls that were evicted for lack of space, which may include this call.
    pub(super) fn hold(&mut self, lane: usize, person: PersonId, held: QueuedCall) -> Vec<QueuedCall> {
        let weight = held.call.len().max(HELD_MIN_BYTES);
        let evicted = self.lanes[lane].held.push(person, weight, held);
        self.held = self.held + 1 - evicted.len();
        evicted
    }

    /// Counts a call as no longer in flight.
    pub(super) fn done(&mut self, lane: usize) {
        self.lanes[lane].in_flight -= 1;
        self.in_flight -= 1;
    }

    /// Dequeues the next call that may be sent, with its lane, and counts it as in flight.
    pub(super) fn next(&mut self) -> Option<(usize, QueuedCall)> {
        if self.held == 0 {
            return None;
        }
        let lanes = self.lanes.len();
        let mut turns = (0..lanes).map(|step| (self.turn + step) % lanes);
        let lane = turns.find(|lane| !self.lanes[*lane].held.is_empty() && self.has_capacity(*lane))?;
        let held = self.lanes[lane].held.pop()?;
        self.turn = lane + 1;
        self.held -= 1;
        self.count_in_flight(lane);
        Some((lane, held))
    }

    fn has_capacity(&self, lane: usize) -> bool {
        self.in_flight < WINDOW_CALLS && self.lanes[lane].in_flight < WINDOW_CALLS_PER_SHARD
    }

    fn count_in_flight(&mut self, lane: usize) {
        self.lanes[lane].in_flight += 1;
        self.in_flight += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOODER: PersonId = PersonId::from_bytes([1; 16]);
    const OTHER: PersonId = PersonId::from_bytes([2; 16]);

    fn held(id: u64) -> QueuedCall {
        QueuedCall { id, call: BytesMut::new() }
    }

    // Promise clients-are-isolated.
    #[test]
    fn flooding_user_does_not_starve_other_users_or_shards() {
        let mut window = Window::default();
        let [one, two] = [1, 2].map(|shard| window.lane(ShardId::from_bytes([shard; 16])));
        for _ in 0..WINDOW_CALLS_PER_SHARD {
            assert!(window.enter(one));
        }
        for id in 0..100 {
            assert!(!window.enter(one) && window.hold(one, FLOODER, held(id)).is_empty());
        }
        assert!(window.next().is_none(), "the shard's window is full");
        assert!(window.hold(one, OTHER, held(100)).is_empty() && window.hold(two, OTHER, held(200)).is_empty());
        assert!(window.next().is_some_and(|(lane, held)| lane == two && held.id == 200));
        let mut next = || {
            window.done(one);
            window.next().map(|(_, held)| held.id)
        };
        assert_eq!([next(), next(), next()], [Some(0), Some(100), Some(1)]);
    }

    #[test]
    fn full_queue_evicts_calls_of_the_heaviest_user() {
        let mut window = Window::default();
        let lane = window.lane(ShardId::from_bytes([1; 16]));
        let capacity = (HELD_BYTES / HELD_MIN_BYTES) as u64;
        assert!((0..capacity).all(|id| window.hold(lane, FLOODER, held(id)).is_empty()));
        let ids = |gone: Vec<QueuedCall>| gone.into_iter().map(|held| held.id).collect::<Vec<_>>();
        assert_eq!(ids(window.hold(lane, OTHER, held(capacity))), [capacity - 1]);
        assert_eq!(ids(window.hold(lane, FLOODER, held(capacity + 1))), [capacity + 1]);
        assert_eq!(window.held as u64, capacity);
    }
}
