//! The queue in which new sessions wait for their colleagues' presence while many of them arrive at once (ADR 60).
//!
//! That presence is hundreds of frames for each session, which would otherwise delay everyone's messages and syncs.

use std::collections::VecDeque;

use tokio::sync::oneshot;

/// The maximum number of waiting sessions, which exceeds the default limit on sessions. Further sessions do not wait.
const MAX_WAITING: usize = 262_144;
/// The sessions that a tick serves while others still wait to sync.
const PER_BUSY_TICK: usize = 2;
/// The fewest sessions that a tick serves otherwise, which makes 100 a second.
const MIN_PER_TICK: usize = 25;
/// The ticks within which all sessions are then served, which makes a minute.
const MAX_TICKS: usize = 240;

#[derive(Debug, Default)]
pub(super) struct SnapshotQueue {
    waiting: VecDeque<oneshot::Sender<()>>,
    /// The greatest length of `waiting` since it was last empty.
    peak: usize,
}

impl SnapshotQueue {
    /// Returns a receiver that completes at the session's turn, or `None` if the queue is full.
    pub(super) fn join(&mut self) -> Option<oneshot::Receiver<()>> {
        (self.waiting.len() < MAX_WAITING).then(|| {
            let (sender, receiver) = oneshot::channel();
            self.waiting.push_back(sender);
            self.peak = self.peak.max(self.waiting.len());
            receiver
        })
    }

    pub(super) fn tick(&mut self, is_busy: bool) {
        let count = if is_busy { PER_BUSY_TICK } else { MIN_PER_TICK.max(self.peak.div_ceil(MAX_TICKS)) };
        // A session that has ended takes no turn.
        std::iter::from_fn(|| self.waiting.pop_front()).flat_map(|turn| turn.send(())).take(count).for_each(drop);
        if self.waiting.is_empty() {
            *self = Self::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise presence-is-current.
    #[test]
    fn open_sessions_are_served_slowly_while_others_sync_and_within_a_minute_afterwards() {
        let mut queue = SnapshotQueue::default();
        drop([queue.join(), queue.join()]);
        let mut turns: Vec<_> = (0..50_000).flat_map(|_| queue.join()).collect();
        let mut waiting_after = |ticks, is_busy| {
            (0..ticks).for_each(|_| queue.tick(is_busy));
            turns.retain_mut(|turn| turn.try_recv().is_err());
            turns.len()
        };
        assert_eq!(waiting_after(1, true), 49_998);
        assert!(waiting_after(MAX_TICKS / 2, false) > 24_000);
        assert_eq!(waiting_after(MAX_TICKS / 2, false), 0);
    }
}
