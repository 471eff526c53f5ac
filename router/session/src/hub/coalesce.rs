//! Delays the wake-ups of followers while the router is busy, so that one write carries several entries.
//!
//! A write costs much more than an additional entry in it. Load is counted in writes instead of CPU time, which keeps
//! the simulation deterministic. Acks and replies wake their sessions directly, and are never delayed.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use hansard_router_base::inbox::Inbox;
use hansard_router_base::limits::{BUSY_WRITES_PER_THREAD, COALESCE_DELAY, COALESCE_ENTRIES};
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;

/// How long a router still counts as busy after its load has stopped.
const COOL_DOWN: Duration = Duration::from_millis(100);
/// The cap on a room's average interval, so that the average recovers quickly after a long silence.
const QUIET_INTERVAL: Duration = COALESCE_DELAY.saturating_mul(2);

/// The writes that the router would make without coalescing. Counting actual writes would make it oscillate.
#[derive(Debug)]
pub(super) struct WriteDemand(Bucket);

impl WriteDemand {
    pub(super) fn new(threads: usize, now: Instant) -> Self {
        let per_second = BUSY_WRITES_PER_THREAD.saturating_mul(u32::try_from(threads).unwrap_or(u32::MAX));
        Self(Bucket::new(per_second, per_second / 4, now))
    }

    /// Counts one write for each follower. Returns whether the router is busy.
    pub(super) fn add(&mut self, followers: usize, now: Instant) -> bool {
        !self.0.take_on_credit(u32::try_from(followers).unwrap_or(u32::MAX), COOL_DOWN, now).is_zero()
    }
}

/// New entries in a room.
#[derive(Debug, Clone, Copy)]
pub(super) struct Arrival {
    pub(super) at: Instant,
    pub(super) entries: u64,
    /// The router is busy, and none of the entries is urgent.
    pub(super) may_delay: bool,
}

/// Followers whose wake-up was delayed at the same time.
#[derive(Debug)]
struct Group {
    deadline: Instant,
    entries: u64,
    inboxes: Vec<Arc<Inbox>>,
}

/// The delayed wake-ups of one room.
#[derive(Debug, Default)]
pub(super) struct Coalescer {
    /// The time of the last arrival, and the moving average of the intervals between arrivals.
    last: Option<(Instant, Duration)>,
    /// Oldest first, and fewer than [`COALESCE_ENTRIES`].
    groups: VecDeque<Group>,
}

impl Coalescer {
    /// Handles new entries, and returns the followers to wake now. `waiting` lists the followers that were waiting for
    /// an entry, and `followers` is the room's total number of followers.
    ///
    /// A wake-up is delayed only if another entry is expected before its deadline.
    pub(super) fn on_arrival(
        &mut self,
        arrival: Arrival,
        mut waiting: Vec<Arc<Inbox>>,
        followers: usize,
    ) -> Vec<Arc<Inbox>> {
        let Arrival { at, entries, may_delay } = arrival;
        let interval = self.last.map_or(QUIET_INTERVAL, |(last, average)| {
            ((average * 3 + at.saturating_duration_since(last)) / 4).min(QUIET_INTERVAL)
        });
        self.last = Some((at, interval));
        let is_due = |group: &Group| !may_delay || group.entries >= COALESCE_ENTRIES || group.deadline <= at + interval;
        self.groups.iter_mut().for_each(|group| group.entries += entries);
        let mut woken = self.take_while(is_due);

        // A group has at most half of the followers. The halves then alternate, which spreads the writes evenly.
        let delayed = waiting.len().min(followers / 2);
        let mut group = Group { deadline: at + COALESCE_DELAY, entries, inboxes: Vec::new() };
        if delayed > 0 && !is_due(&group) {
            group.inboxes = waiting.split_off(waiting.len() - delayed);
            self.groups.push_back(group);
        }
        if woken.is_empty() {
            return waiting;
        }
        woken.append(&mut waiting);
        woken
    }

    /// When the oldest delay ends.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.groups.front().map(|group| group.deadline)
    }

    /// Takes the followers whose delay has ended.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<Arc<Inbox>> {
        self.take_while(|group| group.deadline <= now)
    }

    fn take_while(&mut self, is_due: impl Fn(&Group) -> bool) -> Vec<Arc<Inbox>> {
        let due = self.groups.iter().position(|group| !is_due(group)).unwrap_or(self.groups.len());
        self.groups.drain(..due).flat_map(|group| group.inboxes).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MESSAGES: u32 = 200;

    /// Sends messages at a fixed interval. Returns the writes per follower, and the longest delay.
    fn deliver(followers: usize, interval_ms: u64) -> (u32, Duration) {
        let start = Instant::now();
        let (mut demand, mut coalescer) = (WriteDemand::new(2, start), Coalescer::default());
        let mut waiting: Vec<_> = (0..followers as u64).map(|session| Arc::new(Inbox::new(session))).collect();
        let (mut unread_since, mut writes, mut longest) = (vec![start; followers], 0, Duration::ZERO);
        let end_ms = u64::from(MESSAGES) * interval_ms;
        for ms in 0..end_ms + 100 {
            let at = start + Duration::from_millis(ms);
            let mut woken = Vec::new();
            if ms < end_ms && ms.is_multiple_of(interval_ms) {
                waiting.iter().for_each(|inbox| unread_since[inbox.session as usize] = at);
                let arrival = Arrival { at, entries: 1, may_delay: demand.add(followers, at) };
                woken = coalescer.on_arrival(arrival, std::mem::take(&mut waiting), followers);
            }
            for inbox in woken.into_iter().chain(coalescer.take_due(at)) {
                writes += 1;
                longest = longest.max(at - unread_since[inbox.session as usize]);
                waiting.push(inbox);
            }
        }
        assert_eq!((waiting.len(), coalescer.deadline()), (followers, None), "every follower was woken");
        (writes / followers as u32, longest)
    }

    #[test]
    fn idle_router_or_quiet_room_adds_no_delay() {
        assert_eq!(deliver(10, 1), (MESSAGES, Duration::ZERO));
        assert_eq!(deliver(1_000, 30), (MESSAGES, Duration::ZERO));
    }

    #[test]
    fn busy_router_coalesces_writes_within_max_delay() {
        for (interval_ms, expected) in [(20, 100..=110), (7, 50..=60), (1, 13..=22)] {
            let (writes, longest) = deliver(1_000, interval_ms);
            assert!(expected.contains(&writes), "{writes} writes at an interval of {interval_ms} ms");
            assert!(longest <= COALESCE_DELAY);
        }
    }
}
