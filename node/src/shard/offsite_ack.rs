//! Delays responses to writers until their entries have reached an off-site replica, and marks responses that cannot
//! wait as provisional (ADR 36). Commits, followers and the proposer do not wait.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::{Outcome, Refusal, read};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::{Notify, oneshot};

use super::error::ProposeError;
use super::handle::{ShardHandle, unreadable, unstamped};
use super::home_guard::HomeGuard;
use super::lag;
use super::request::ProposeRequest;
use crate::sync::Mutex;

/// The shard accepts no new requests while this many responses are pending. This allows 130,000 requests per second
/// with an off-site replica 250 ms away.
const MAX_PENDING: usize = 32_768;
/// How often the shard's office settings are rechecked while responses are pending, since no event signals a change.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

const OFFSITE_TIMEOUT: ProposeError = ProposeError::Unknown { reason: "timed out waiting for an off-site replica" };

/// How long a finality check waits for off-site replication to catch up.
const FINALITY_WAIT: Duration = Duration::from_secs(1);

/// How much of a shard's log has reached an off-site replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OffsiteProgress {
    pub(super) index: u64,
    /// Whether later entries may also be acknowledged, provisionally.
    pub(super) allows_provisional: bool,
}

/// The highest log index that was acknowledged provisionally and has not reached an off-site replica yet, or 0.
#[derive(Default)]
pub(crate) struct ProvisionalIndex(AtomicU64);

impl ProvisionalIndex {
    /// Whether a response that has just passed [`HomeGuard::wait_for_offsite`] is provisional. May give false
    /// positives, but never false negatives.
    pub(crate) fn is_provisional(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0 && !bug::is(Bug::ProvisionalUnmarked)
    }

    pub(super) fn clear_through(&self, replicated: u64) {
        let cleared = |index| (1..=replicated).contains(&index).then_some(0);
        // An error means that there was nothing to clear.
        let _ = self.0.fetch_update(Ordering::SeqCst, Ordering::SeqCst, cleared);
    }
}

/// One shard's responses that are waiting for off-site replication.
#[derive(Default)]
pub(super) struct PendingResponses {
    waiting: Mutex<Waiting>,
    became_non_empty: Notify,
}

#[derive(Default)]
struct Waiting {
    /// Maps (log index, arrival order) to the number of responses and the sender that releases them.
    entries: BTreeMap<(u64, u64), (usize, oneshot::Sender<OffsiteProgress>)>,
    arrivals: u64,
    responses: usize,
}

impl PendingResponses {
    /// Returns the number of pending responses.
    pub(super) fn count(&self) -> usize {
        self.waiting.lock().responses
    }

    pub(super) fn is_full(&self) -> bool {
        self.count() >= MAX_PENDING
    }

    fn add(&self, index: u64, responses: usize) -> oneshot::Receiver<OffsiteProgress> {
        let (sender, wait) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        if waiting.entries.is_empty() {
            self.became_non_empty.notify_one();
        }
        (waiting.arrivals, waiting.responses) = (waiting.arrivals + 1, waiting.responses + responses);
        let key = (index, waiting.arrivals);
        waiting.entries.insert(key, (responses, sender));
        wait
    }

    /// Releases the responses that `progress` covers, and drops those whose caller has given up. With `None`, all
    /// pending responses fail with an unknown outcome.
    fn release(&self, progress: Option<OffsiteProgress>) {
        let mut waiting = self.waiting.lock();
        while let Some(first) = waiting.entries.first_entry() {
            let is_replicated = progress.map(|progress| first.key().0 <= progress.index || progress.allows_provisional);
            if is_replicated == Some(false) && !first.get().1.is_closed() {
                break;
            }
            let (responses, sender) = first.remove();
            waiting.responses -= responses;
            if let (Some(true), Some(progress)) = (is_replicated, progress) {
                // The waiter may have given up.
                let _ = sender.send(progress);
            }
        }
    }
}

impl HomeGuard {
    /// Waits until the log up to `index` may be acknowledged. `responses` is the number of writers that are waiting.
    ///
    /// # Errors
    /// Fails with an unknown outcome: the entry is committed, but would be lost if the office were destroyed.
    pub(super) async fn wait_for_offsite(&self, index: u64, responses: usize) -> Result<(), ProposeError> {
        let mut progress = self.offsite_progress().ok_or(OFFSITE_TIMEOUT)?;
        if bug::is(Bug::AckNotBeyond) {
            return Ok(());
        }
        if progress.index < index && !progress.allows_provisional {
            let wait = self.pending.add(index, responses);
            // The entry may have been replicated between the check above and joining the queue.
            self.pending.release(self.offsite_progress());
            let waited = tokio::time::timeout(self.replica.inner.tuning.propose_timeout, wait).await;
            progress = waited.ok().and_then(Result::ok).ok_or(OFFSITE_TIMEOUT)?;
        }
        if progress.index < index {
            self.provisional_index.0.fetch_max(index, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Releases pending responses as their entries are replicated off-site. Runs until the shard stops.
    pub(super) async fn release_responses(self: Arc<Self>) {
        let (mut leadership, mut data) = (self.replica.leadership(), self.replica.inner.group.data_metrics());
        loop {
            let has_pending = self.pending.count() > 0;
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { break },
                changed = data.changed(), if has_pending => if changed.is_err() { break },
                () = self.pending.became_non_empty.notified() => {}
                () = tokio::time::sleep(POLL_INTERVAL), if has_pending => {}
            }
            if self.pending.count() > 0 {
                self.pending.release(self.offsite_progress());
            }
        }
        self.pending.release(None);
    }
}

impl ShardHandle {
    /// Waits until the current state of the rows may be acknowledged to a writer. Responses to proposals have already
    /// waited for this.
    ///
    /// # Errors
    /// Fails with an unknown outcome if no off-site replica confirms in time.
    pub(crate) async fn wait_for_offsite(&self) -> Result<(), ProposeError> {
        self.guard.wait_for_offsite(self.last_index(), 1).await
    }

    /// Returns a handle that shows whether this shard's acks are provisional.
    pub(crate) fn provisional_index(&self) -> Arc<ProvisionalIndex> {
        self.guard.provisional_index.clone()
    }

    /// Whether the current state of the rows has reached an off-site replica, waiting up to `FINALITY_WAIT` for that.
    pub(crate) async fn has_off_site_copy(&self) -> bool {
        let index = self.last_index();
        let caught_up = async {
            while self.guard.offsite_progress().is_none_or(|progress| progress.index < index) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(FINALITY_WAIT, caught_up).await.is_ok()
    }

    /// Returns a log index that covers the current rows. Rows are committed before the applied index is published, so
    /// only the end of the log is certain to cover them.
    fn last_index(&self) -> u64 {
        let applied = self.progress().applied().borrow().1;
        lag::last_index(&self.inner.group).max(applied)
    }

    /// Responds to a request that was not admitted. If the lease has expired, a retry still gets the outcome of its
    /// first attempt. Any other request gets `error`.
    pub(super) async fn earlier_outcome_or(
        &self,
        request: &ProposeRequest,
        error: ProposeError,
    ) -> Result<Outcome, ProposeError> {
        if error != ProposeError::LeaseExpired {
            return Err(error);
        }
        self.find_outcome(request, false).await?.ok_or(error)
    }

    /// Returns the outcome of an earlier attempt of a request. See [`read::retries::started_call`] for
    /// `generated_link`.
    pub(crate) async fn find_outcome(
        &self,
        request: &ProposeRequest,
        generated_link: bool,
    ) -> Result<Option<Outcome>, ProposeError> {
        self.read_index().await.map_err(|_| ProposeError::NotLeader { leader: None })?;
        let first = match generated_link {
            true => read::retries::started_call(&self.rows(), &unstamped(request)).map_err(unreadable)?,
            false => read::retries::outcome(&self.rows(), &unstamped(request)).map_err(unreadable)?,
        };
        // Reusing the id for a different request would be a new refusal, which could not be recorded here.
        let first = first.filter(|first| *first != Outcome::Refused(Refusal::RequestReused));
        if first.is_some() {
            self.wait_for_offsite().await?;
        }
        Ok(first)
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
