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
const MAX_WAITING: usize = 32_768;
/// How often the shard's office settings are rechecked while responses are pending, since no event signals a change.
const LOOK_AGAIN: Duration = Duration::from_millis(250);

const NO_COPY: ProposeError = ProposeError::Unknown { reason: "timed out waiting for an off-site replica" };

/// How long a finality check waits for off-site replication to catch up.
const FINALITY_WAIT: Duration = Duration::from_secs(1);

/// How much of a shard's log has reached an off-site replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CopyProgress {
    pub(super) index: u64,
    /// Whether later entries may also be acknowledged, provisionally.
    pub(super) may_skip: bool,
}

/// The highest log index that was acknowledged provisionally and has not reached an off-site replica yet, or 0.
#[derive(Default)]
pub(crate) struct Uncopied(AtomicU64);

impl Uncopied {
    /// Whether a response that has just passed [`HomeGuard::wait_for_offsite`] is provisional. May give false
    /// positives, but never false negatives.
    pub(crate) fn any(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0 && !bug::is(Bug::ProvisionalUnmarked)
    }

    pub(super) fn clear_through(&self, copied: u64) {
        let cleared = |index| (1..=copied).contains(&index).then_some(0);
        // An error means that there was nothing to clear.
        let _ = self.0.fetch_update(Ordering::SeqCst, Ordering::SeqCst, cleared);
    }
}

/// One shard's responses that are waiting for off-site replication.
#[derive(Default)]
pub(super) struct PendingAnswers {
    waiting: Mutex<Waiting>,
    first_came: Notify,
}

#[derive(Default)]
struct Waiting {
    /// Maps (log index, arrival order) to the number of responses and the sender that releases them.
    entries: BTreeMap<(u64, u64), (usize, oneshot::Sender<CopyProgress>)>,
    arrivals: u64,
    answers: usize,
}

impl PendingAnswers {
    /// Returns the number of pending responses.
    pub(super) fn count(&self) -> usize {
        self.waiting.lock().answers
    }

    pub(super) fn is_full(&self) -> bool {
        self.count() >= MAX_WAITING
    }

    fn add(&self, index: u64, answers: usize) -> oneshot::Receiver<CopyProgress> {
        let (copied, wait) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        if waiting.entries.is_empty() {
            self.first_came.notify_one();
        }
        (waiting.arrivals, waiting.answers) = (waiting.arrivals + 1, waiting.answers + answers);
        let key = (index, waiting.arrivals);
        waiting.entries.insert(key, (answers, copied));
        wait
    }

    /// Releases the responses that `progress` covers, and drops those whose caller has given up. With `None`, all
    /// pending responses fail with an unknown outcome.
    fn release(&self, copied: Option<CopyProgress>) {
        let mut waiting = self.waiting.lock();
        while let Some(first) = waiting.entries.first_entry() {
            let is_copied = copied.map(|copied| first.key().0 <= copied.index || copied.may_skip);
            if is_copied == Some(false) && !first.get().1.is_closed() {
                break;
            }
            let (answers, tell) = first.remove();
            waiting.answers -= answers;
            if let (Some(true), Some(copied)) = (is_copied, copied) {
                // The waiter may have given up.
                let _ = tell.send(copied);
            }
        }
    }
}

impl HomeGuard {
    /// Waits until the log up to `index` may be acknowledged. `responses` is the number of writers that are waiting.
    ///
    /// # Errors
    /// Fails with an unknown outcome: the entry is committed, but would be lost if the office were destroyed.
    pub(super) async fn copied(&self, index: u64, answers: usize) -> Result<(), ProposeError> {
        let mut progress = self.copy_progress().ok_or(NO_COPY)?;
        if bug::is(Bug::AckNotBeyond) {
            return Ok(());
        }
        if progress.index < index && !progress.may_skip {
            let wait = self.pending.add(index, answers);
            // The entry may have been replicated between the check above and joining the queue.
            self.pending.release(self.copy_progress());
            let waited = tokio::time::timeout(self.replica.inner.tuning.propose_timeout, wait).await;
            progress = waited.ok().and_then(Result::ok).ok_or(NO_COPY)?;
        }
        if progress.index < index {
            self.uncopied.0.fetch_max(index, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Releases pending responses as their entries are replicated off-site. Runs until the shard stops.
    pub(super) async fn release_answers(self: Arc<Self>) {
        let (mut leadership, mut data) = (self.replica.leadership(), self.replica.inner.group.data_metrics());
        loop {
            let waits = self.pending.count() > 0;
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { break },
                changed = data.changed(), if waits => if changed.is_err() { break },
                () = self.pending.first_came.notified() => {}
                () = tokio::time::sleep(LOOK_AGAIN), if waits => {}
            }
            if self.pending.count() > 0 {
                self.pending.release(self.copy_progress());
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
    pub(crate) async fn copied(&self) -> Result<(), ProposeError> {
        self.guard.copied(self.last_index(), 1).await
    }

    /// Returns a handle that shows whether this shard's acks are provisional.
    pub(crate) fn uncopied(&self) -> Arc<Uncopied> {
        self.guard.uncopied.clone()
    }

    /// Whether the current state of the rows has reached an off-site replica, waiting up to `FINALITY_WAIT` for that.
    pub(crate) async fn has_off_site_copy(&self) -> bool {
        let index = self.last_index();
        let copied = async {
            while self.guard.copy_progress().is_none_or(|progress| progress.index < index) {
                tokio::time::sleep(LOOK_AGAIN).await;
            }
        };
        tokio::time::timeout(FINALITY_WAIT, copied).await.is_ok()
    }

    /// Returns a log index that covers the current rows. Rows are committed before the applied index is published, so
    /// only the end of the log is certain to cover them.
    fn last_index(&self) -> u64 {
        let applied = self.progress().applied().borrow().1;
        lag::last_index(&self.inner.group).max(applied)
    }

    /// Responds to a request that was not admitted. If the lease has expired, a retry still gets the outcome of its
    /// first attempt. Any other request gets `error`.
    pub(super) async fn first_answer_or(
        &self,
        request: &ProposeRequest,
        error: ProposeError,
    ) -> Result<Outcome, ProposeError> {
        if error != ProposeError::LeaseOver {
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
            self.copied().await?;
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
        let pending = PendingAnswers::default();
        let (mut late, mut early, given_up) = (pending.add(9, MAX_WAITING - 3), pending.add(7, 2), pending.add(8, 1));
        assert!(pending.is_full());
        let at = |index| CopyProgress { index, may_skip: false };
        pending.release(Some(at(6)));
        assert_eq!(early.try_recv(), Err(TryRecvError::Empty));
        drop(given_up);
        pending.release(Some(at(7)));
        assert_eq!((early.try_recv(), late.try_recv()), (Ok(at(7)), Err(TryRecvError::Empty)));
        assert_eq!(pending.count(), MAX_WAITING - 3);
        pending.release(None);
        assert_eq!((late.try_recv(), pending.count()), (Err(TryRecvError::Closed), 0));
    }
}
