//! Delays responses to writers until their entries have reached an off-site replica, and marks responses that cannot
//! wait as provisional (ADR 36). Commits, followers and the proposer do not wait.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use tokio::sync::{Notify, oneshot};

use crate::sync::Mutex;

/// The shard accepts no new requests while this many responses are pending. This allows 130,000 requests per second
/// with an off-site replica 250 ms away.
const MAX_PENDING: usize = 32_768;
/// How often the shard's office settings are rechecked while responses are pending, since no event signals a change.
pub(in crate::shard) const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How much of a shard's log has reached an off-site replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::shard) struct OffsiteProgress {
    pub(in crate::shard) index: u64,
    /// Whether later entries may also be acknowledged, provisionally.
    pub(super) allows_provisional: bool,
}

/// The highest log index that was acknowledged provisionally and has not reached an off-site replica yet, or 0.
#[derive(Default)]
pub(crate) struct ProvisionalIndex(AtomicU64);

impl ProvisionalIndex {
    /// Whether a response that has just passed `HomeGuard::wait_for_offsite` is provisional. May give false
    /// positives, but never false negatives.
    pub(crate) fn is_provisional(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0 && !bug::is(Bug::ProvisionalUnmarked)
    }

    pub(super) fn raise_to(&self, index: u64) {
        self.0.fetch_max(index, Ordering::SeqCst);
    }

    pub(super) fn clear_through(&self, replicated: u64) {
        let cleared = |index| (1..=replicated).contains(&index).then_some(0);
        // An error means that there was nothing to clear.
        let _ = self.0.try_update(Ordering::SeqCst, Ordering::SeqCst, cleared);
    }
}

/// One shard's responses that are waiting for off-site replication.
#[derive(Default)]
pub(in crate::shard) struct PendingResponses {
    waiting: Mutex<Waiting>,
    /// The number of responses in `waiting`. Atomic because every send reads it.
    responses: AtomicUsize,
    pub(super) became_non_empty: Notify,
}

#[derive(Default)]
struct Waiting {
    /// Maps (log index, arrival order) to the number of responses and the sender that releases them.
    entries: BTreeMap<(u64, u64), (usize, oneshot::Sender<OffsiteProgress>)>,
    arrivals: u64,
}

impl PendingResponses {
    pub(in crate::shard) fn count(&self) -> usize {
        self.responses.load(Ordering::SeqCst)
    }

    pub(super) fn is_full(&self) -> bool {
        self.count() >= MAX_PENDING
    }

    pub(in crate::shard) fn add(&self, index: u64, responses: usize) -> oneshot::Receiver<OffsiteProgress> {
        let (sender, wait) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        self.responses.fetch_add(responses, Ordering::SeqCst);
        if waiting.entries.is_empty() {
            self.became_non_empty.notify_one();
        }
        waiting.arrivals += 1;
        let key = (index, waiting.arrivals);
        waiting.entries.insert(key, (responses, sender));
        wait
    }

    /// Releases the responses that `progress` covers, and drops those whose caller has given up. With `None`, all
    /// pending responses fail with an unknown outcome.
    pub(in crate::shard) fn release(&self, progress: Option<OffsiteProgress>) {
        let mut waiting = self.waiting.lock();
        while let Some(first) = waiting.entries.first_entry() {
            let is_replicated = progress.map(|progress| first.key().0 <= progress.index || progress.allows_provisional);
            if is_replicated == Some(false) && !first.get().1.is_closed() {
                break;
            }
            let (responses, sender) = first.remove();
            self.responses.fetch_sub(responses, Ordering::SeqCst);
            if let (Some(true), Some(progress)) = (is_replicated, progress) {
                // The waiter may have given up.
                let _ = sender.send(progress);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;

    #[test]
    fn replicated_responses_are_released_and_free_capacity() {
        let pending = PendingResponses::default();
        let (mut late, mut early, given_up) = (pending.add(9, MAX_PENDING - 3), pending.add(7, 2), pending.add(8, 1));
        assert!(pending.is_full());
        let at = |index| OffsiteProgress { index, allows_provisional: false };
        pending.release(Some(at(6)));
        assert_eq!(early.try_recv(), Err(TryRecvError::Empty));
        drop(given_up);
        pending.release(Some(at(7)));
        assert_eq!((early.try_recv(), late.try_recv()), (Ok(at(7)), Err(TryRecvError::Empty)));
        assert_eq!(pending.count(), MAX_PENDING - 3);
        pending.release(None);
        assert_eq!((late.try_recv(), pending.count()), (Err(TryRecvError::Closed), 0));
    }
}
