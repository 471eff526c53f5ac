//! Holds writers' answers back until their entries have an off-site copy, and marks the answers that cannot wait as
//! provisional (ADR 36). Commits, followers and the proposer do not wait.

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

/// While so many answers of a shard wait, it takes no more requests. It is 130,000 a second with a copy 250 ms away.
const MAX_WAITING: usize = 32_768;
/// While answers wait, the shard's terms are looked at this often: no event says that they have changed.
const LOOK_AGAIN: Duration = Duration::from_millis(250);

const NO_COPY: ProposeError = ProposeError::Unknown { reason: "timed out waiting for an off-site replica" };

/// How long a check for finality waits for a copy that is on its way.
const FINALITY_WAIT: Duration = Duration::from_secs(1);

/// How far a shard's log has an off-site copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CopyProgress {
    pub(super) index: u64,
    /// Later entries may be answered too, provisionally.
    pub(super) may_skip: bool,
}

/// The highest log index that was answered without an off-site copy and still has none, or 0.
#[derive(Default)]
pub(crate) struct Uncopied(AtomicU64);

impl Uncopied {
    /// Whether an answer that has just passed [`HomeGuard::copied`] is provisional. It errs only towards true.
    pub(crate) fn any(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0 && !bug::is(Bug::ProvisionalUnmarked)
    }

    pub(super) fn clear_through(&self, copied: u64) {
        let cleared = |index| (1..=copied).contains(&index).then_some(0);
        // An error means that there was nothing to clear.
        let _ = self.0.fetch_update(Ordering::SeqCst, Ordering::SeqCst, cleared);
    }
}

/// The answers of one shard that wait for a copy.
#[derive(Default)]
pub(super) struct PendingAnswers {
    waiting: Mutex<Waiting>,
    first_came: Notify,
}

#[derive(Default)]
struct Waiting {
    /// By the index in the log and the order of arrival: how many answers, and who gives them.
    entries: BTreeMap<(u64, u64), (usize, oneshot::Sender<CopyProgress>)>,
    arrivals: u64,
    answers: usize,
}

impl PendingAnswers {
    /// How many there are.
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

    /// Lets those go that are copied, and forgets those that gave up. With `None` all are told that nobody knows.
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
                // Whoever waited may have given up.
                let _ = tell.send(copied);
            }
        }
    }
}

impl HomeGuard {
    /// Waits until so many writers may be answered for the log up to `index`.
    ///
    /// # Errors
    /// The outcome is unknown to them: the entry is committed, and would be lost with the office.
    pub(super) async fn copied(&self, index: u64, answers: usize) -> Result<(), ProposeError> {
        let mut progress = self.copy_progress().ok_or(NO_COPY)?;
        if bug::is(Bug::AckNotBeyond) {
            return Ok(());
        }
        if progress.index < index && !progress.may_skip {
            let wait = self.pending.add(index, answers);
            // The copy may have arrived between the look above and this entry's turn.
            self.pending.release(self.copy_progress());
            let waited = tokio::time::timeout(self.replica.inner.tuning.propose_timeout, wait).await;
            progress = waited.ok().and_then(Result::ok).ok_or(NO_COPY)?;
        }
        if progress.index < index {
            self.uncopied.0.fetch_max(index, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Lets answers go as their copies arrive. Runs until the shard stops.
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
    /// Waits until a writer may be told what the rows say now. Answers that come through the log have waited already.
    ///
    /// # Errors
    /// The outcome is unknown.
    pub(crate) async fn copied(&self) -> Result<(), ProposeError> {
        self.guard.copied(self.last_index(), 1).await
    }

    /// Tells whether this shard's answers are provisional.
    pub(crate) fn uncopied(&self) -> Arc<Uncopied> {
        self.guard.uncopied.clone()
    }

    /// Whether all that the rows say now has an off-site copy, or gets one shortly.
    pub(crate) async fn has_off_site_copy(&self) -> bool {
        let index = self.last_index();
        let copied = async {
            while self.guard.copy_progress().is_none_or(|progress| progress.index < index) {
                tokio::time::sleep(LOOK_AGAIN).await;
            }
        };
        tokio::time::timeout(FINALITY_WAIT, copied).await.is_ok()
    }

    /// Rows are committed before the progress is published, so only the end of the log is sure to cover them.
    fn last_index(&self) -> u64 {
        let applied = self.progress().applied().borrow().1;
        lag::last_index(&self.inner.group).max(applied)
    }

    /// Answers a request that is not admitted: after the lease a repeated one still gets its first answer.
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

    /// The outcome of an earlier attempt of a request. See [`read::retries::started_call`] for `generated_link`.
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
        // That an id is used for something else is a new refusal, which could not be recorded.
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
    fn answers_go_with_their_copies_and_take_no_room_afterwards() {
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
