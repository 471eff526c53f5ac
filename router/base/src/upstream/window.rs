//! Bounds the calls that a node has in flight from this router. Further calls wait here, where they can be scheduled
//! fairly: a full node refuses any caller, and back pressure on the stream would stall all of them.
//!
//! Each [`Class`] of calls has its own bounds and queues, so a proposal never waits for a read (ADR 60).

use std::collections::HashMap;
use std::collections::hash_map::Entry;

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
    BACKLOG_READERS, HELD_BYTES, HELD_MIN_BYTES, SHARD_STALLED_AFTER, WINDOW_CALLS, WINDOW_CALLS_PER_PERSON,
    WINDOW_CALLS_PER_SHARD, WINDOW_CALLS_SHARED, WINDOW_LOOKUPS_PER_SHARD, WINDOW_READS_PER_SHARD,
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
    /// Each user's calls in flight beyond [`WINDOW_CALLS_SHARED`].
    shares: HashMap<PersonId, usize>,
    held: FairQueue<PersonId, (PersonId, QueuedCall)>,
    /// When the shard last served a read, or was sent one while it had none. `None` for other classes.
    progress_at: Option<Instant>,
}

impl Lane {
    /// Whether the next call counts towards its user's share. The router's own calls serve all users.
    fn counts_share_of(&self, person: PersonId) -> bool {
        self.in_flight >= WINDOW_CALLS_SHARED && self.class == Class::General && person != PersonId::SYSTEM
    }
}

fn has_share_left(shares: &HashMap<PersonId, usize>, person: &PersonId) -> bool {
    shares.get(person).is_none_or(|calls| *calls < WINDOW_CALLS_PER_PERSON)
}

/// The place of a call that is in flight.
#[derive(Debug, Clone, Copy)]
pub(super) struct WindowSlot {
    pub(super) lane: usize,
    /// The user towards whose share the call counts.
    share_of: Option<PersonId>,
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
            self.lanes.push(Lane { shard, class, in_flight: 0, shares: HashMap::new(), held, progress_at: None });
            self.lanes.len() - 1
        })
    }

    pub(super) fn class(&self, lane: usize) -> Class {
        self.lanes[lane].class
    }

    /// Counts a call as in flight, if it may be sent immediately.
    pub(super) fn enter(&mut self, lane: usize, person: PersonId) -> Option<WindowSlot> {
        // This overtakes no call that could be sent, because `next` runs whenever a call completes.
        let entered = &self.lanes[lane];
        let can_send = !entered.held.is_waiting(&person)
            && (!entered.counts_share_of(person) || has_share_left(&entered.shares, &person))
            && self.has_capacity(lane);
        can_send.then(|| self.count_in_flight(lane, person))
    }

    /// Queues a call. Returns the calls that were evicted for lack of space, which may include this call.
    pub(super) fn hold(&mut self, lane: usize, person: PersonId, held: QueuedCall) -> Vec<QueuedCall> {
        let bytes = match &held.call {
            HeldCall::Proposal(encoded) => encoded.len(),
            HeldCall::Other(call) => call.encoded_len(),
        };
        let evicted = self.lanes[lane].held.push(person, bytes.max(HELD_MIN_BYTES), (person, held));
        self.held = self.held + 1 - evicted.len();
        evicted.into_iter().map(|(_, held)| held).collect()
    }

    /// Counts a call as no longer in flight.
    pub(super) fn done(&mut self, WindowSlot { lane, share_of }: WindowSlot) {
        if let Some(person) = share_of
            && let Entry::Occupied(mut calls) = self.lanes[lane].shares.entry(person)
        {
            *calls.get_mut() -= 1;
            if *calls.get() == 0 {
                calls.remove();
            }
        }
        self.lanes[lane].in_flight -= 1;
        self.in_flight[self.class(lane) as usize] -= 1;
    }

    /// Records that the lane's shard is not stalled.
    pub(super) fn record_progress(&mut self, lane: usize) {
        if self.class(lane) == Class::Read {
            self.lanes[lane].progress_at = Some(Instant::now());
        }
    }

    /// Dequeues the next call that may be sent, and counts it as in flight.
    pub(super) fn next(&mut self) -> Option<(WindowSlot, QueuedCall)> {
        if self.held == 0 {
            return None;
        }
        let (lanes, first) = (self.lanes.len(), self.turn);
        let mut turns = (0..lanes).map(|step| (first + step) % lanes);
        let (lane, (person, held)) = turns.find_map(|lane| Some((lane, self.pop(lane)?)))?;
        self.turn = lane + 1;
        self.held -= 1;
        Some((self.count_in_flight(lane, person), held))
    }

    fn pop(&mut self, lane: usize) -> Option<(PersonId, QueuedCall)> {
        if self.lanes[lane].held.is_empty() || !self.has_capacity(lane) {
            return None;
        }
        let Lane { in_flight, shares, held, .. } = &mut self.lanes[lane];
        held.pop_where(|person| *in_flight < WINDOW_CALLS_SHARED || has_share_left(shares, person))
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

    fn count_in_flight(&mut self, lane: usize, person: PersonId) -> WindowSlot {
        let share_of = self.lanes[lane].counts_share_of(person).then_some(person);
        if share_of.is_some() {
            *self.lanes[lane].shares.entry(person).or_default() += 1;
        }
        if self.lanes[lane].in_flight == 0 {
            self.record_progress(lane);
        }
        self.lanes[lane].in_flight += 1;
        self.in_flight[self.class(lane) as usize] += 1;
        WindowSlot { lane, share_of }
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
        let mut places: Vec<_> =
            (0..WINDOW_CALLS_PER_SHARD).map(|_| window.enter(one, PersonId::SYSTEM).unwrap()).collect();
        for id in 0..100 {
            assert!(window.enter(one, FLOODER).is_none() && window.hold(one, FLOODER, held(id)).is_empty());
        }
        assert!(window.next().is_none(), "the shard's window is full");
        assert!(window.hold(one, OTHER, held(100)).is_empty() && window.hold(two, OTHER, held(200)).is_empty());
        assert!(window.next().is_some_and(|(place, held)| place.lane == two && held.id == 200));
        let mut next = || {
            window.done(places.pop().unwrap());
            window.next().map(|(_, held)| held.id)
        };
        assert_eq!([next(), next(), next()], [Some(0), Some(100), Some(1)]);
    }

    // Promise clients-are-isolated.
    #[test]
    fn other_users_wait_behind_at_most_one_session_of_a_flood() {
        let mut window = Window::default();
        let lane = window.lane(ShardId::from_bytes([1; 16]), Class::General);
        let mut places: Vec<_> = std::iter::from_fn(|| window.enter(lane, FLOODER)).collect();
        assert_eq!(places.len(), crate::limits::MAX_SENDS);
        assert!((0..2).all(|id| window.hold(lane, FLOODER, held(id)).is_empty()));
        let other = window.enter(lane, OTHER).expect("another user does not wait in the router");
        window.done(other);
        assert!(window.next().is_none(), "another user's place does not go to the flood");

        window.done(places.pop().unwrap());
        assert!(window.enter(lane, FLOODER).is_none(), "a user's calls keep their order");
        let (place, first) = window.next().unwrap();
        assert!(first.id == 0 && window.next().is_none());
        places.into_iter().chain([place]).for_each(|place| window.done(place));
        assert!(window.lanes[lane].shares.is_empty() && window.next().is_some_and(|(_, held)| held.id == 1));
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
