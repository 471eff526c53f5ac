//! Bounds the calls that a node has in flight from this router. Further calls wait here, where they can be scheduled
//! fairly: a full node refuses any caller, and back pressure on the stream would stall all of them.
//!
//! Each [`Class`] of calls has its own bounds and queues, so a proposal never waits for a read (ADR 60).

use bytes::BytesMut;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::NodeCall;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_runtime::FairQueue;
use hansard_runtime::telemetry::Phase;
use prost::Message;
use tokio::time::Instant;

use super::read_limit::ReadLimit;
use crate::limits::{
    BACKLOG_READERS, HELD_BYTES, HELD_MIN_BYTES, SHARD_STALLED_AFTER, WINDOW_CALLS, WINDOW_CALLS_PER_SHARD,
    WINDOW_LOOKUPS_PER_SHARD, WINDOW_READS_PER_SHARD,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    /// Proposals, and the calls that belong to no other class.
    General,
    /// The lookups of a user or credential that a sign-in needs.
    Lookup,
    /// The reads of follows, syncs and lists.
    Read,
}

impl Class {
    pub(super) fn of(call: &NodeCall) -> Self {
        match call.call {
            Some(Call::Read(_) | Call::ReadShards(_) | Call::ReadHistory(_) | Call::ReadHistories(_)) => Self::Read,
            Some(Call::ResolvePerson(_) | Call::ReadCredentials(_)) => Self::Lookup,
            _ => Self::General,
        }
    }
}

/// Counts a link's calls in flight, and queues those beyond the bound.
#[derive(Debug, Default)]
pub(super) struct Window {
    lanes: Vec<Lane>,
    /// Indexed by [`Class`].
    in_flight: [usize; 3],
    /// The number of queued calls in all lanes.
    held: usize,
    /// The lane at which the next search for a sendable call starts, so that shards are served round-robin.
    turn: usize,
    pub(super) read_limit: ReadLimit,
}

/// The calls of one class for one shard.
#[derive(Debug)]
struct Lane {
    shard: ShardId,
    class: Class,
    in_flight: usize,
    held: FairQueue<PersonId, QueuedCall>,
    /// When the shard last served a read, or was sent one while it had none. `None` for other classes.
    progress_at: Option<Instant>,
}

#[derive(Debug)]
pub(super) struct QueuedCall {
    pub(super) id: u64,
    pub(super) call: HeldCall,
    /// Ends when the call leaves the queue.
    pub(super) _span: Phase,
}

#[derive(Debug)]
pub(super) enum HeldCall {
    /// An encoded proposal.
    Proposal(BytesMut),
    /// Any other call. It is encoded when it is sent, with the time that then remains until its deadline.
    Other(Box<NodeCall>),
}

impl Window {
    /// Returns the index of the lane for a shard and class, and creates the lane if needed.
    pub(super) fn lane(&mut self, shard: ShardId, class: Class) -> usize {
        self.lanes.iter().position(|lane| lane.class == class && lane.shard == shard).unwrap_or_else(|| {
            let held = FairQueue::new(HELD_BYTES, 0);
            self.lanes.push(Lane { shard, class, in_flight: 0, held, progress_at: None });
            self.lanes.len() - 1
        })
    }

    pub(super) fn class(&self, lane: usize) -> Class {
        self.lanes[lane].class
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
        let bytes = match &held.call {
            HeldCall::Proposal(encoded) => encoded.len(),
            HeldCall::Other(call) => call.encoded_len(),
        };
        let evicted = self.lanes[lane].held.push(person, bytes.max(HELD_MIN_BYTES), held);
        self.held = self.held + 1 - evicted.len();
        evicted
    }

    /// Counts a call as no longer in flight.
    pub(super) fn done(&mut self, lane: usize) {
        self.lanes[lane].in_flight -= 1;
        self.in_flight[self.class(lane) as usize] -= 1;
    }

    /// Records that the lane's shard is not stalled.
    pub(super) fn record_progress(&mut self, lane: usize) {
        if self.class(lane) == Class::Read {
            self.lanes[lane].progress_at = Some(Instant::now());
        }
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

    pub(super) fn reads_in_flight(&self) -> usize {
        self.in_flight[Class::Read as usize]
    }

    /// Whether many users wait to read from some shard. Neither one flooding user nor a stalled shard makes a backlog,
    /// because holding back other users would not shorten their queues.
    pub(super) fn has_read_backlog(&self, now: Instant) -> bool {
        let is_serving = |lane: &Lane| lane.progress_at.is_some_and(|at| now < at + SHARD_STALLED_AFTER);
        self.lanes.iter().any(|lane| lane.held.holders() > BACKLOG_READERS && is_serving(lane))
    }

    fn has_capacity(&self, lane: usize) -> bool {
        let Lane { class, in_flight, .. } = self.lanes[lane];
        let on_link = self.in_flight[class as usize];
        match class {
            Class::General => on_link < WINDOW_CALLS && in_flight < WINDOW_CALLS_PER_SHARD,
            Class::Lookup => in_flight < WINDOW_LOOKUPS_PER_SHARD,
            Class::Read => {
                let (reserved, max) = WINDOW_READS_PER_SHARD;
                in_flight < reserved || (on_link < self.read_limit.get() && in_flight < max)
            }
        }
    }

    fn count_in_flight(&mut self, lane: usize) {
        if self.lanes[lane].in_flight == 0 {
            self.record_progress(lane);
        }
        self.lanes[lane].in_flight += 1;
        self.in_flight[self.class(lane) as usize] += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOODER: PersonId = PersonId::from_bytes([1; 16]);
    const OTHER: PersonId = PersonId::from_bytes([2; 16]);

    fn held(id: u64) -> QueuedCall {
        QueuedCall { id, call: HeldCall::Proposal(BytesMut::new()), _span: Phase::default() }
    }

    // Promise clients-are-isolated.
    #[test]
    fn flooding_user_does_not_starve_other_users_or_shards() {
        let mut window = Window::default();
        let [one, two] = [1, 2].map(|shard| window.lane(ShardId::from_bytes([shard; 16]), Class::General));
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
        let lane = window.lane(ShardId::from_bytes([1; 16]), Class::General);
        let capacity = (HELD_BYTES / HELD_MIN_BYTES) as u64;
        assert!((0..capacity).all(|id| window.hold(lane, FLOODER, held(id)).is_empty()));
        let ids = |gone: Vec<QueuedCall>| gone.into_iter().map(|held| held.id).collect::<Vec<_>>();
        assert_eq!(ids(window.hold(lane, OTHER, held(capacity))), [capacity - 1]);
        assert_eq!(ids(window.hold(lane, FLOODER, held(capacity + 1))), [capacity + 1]);
        assert_eq!(window.held as u64, capacity);
    }
}
