//! Holds writers' answers back until a member outside the shard's home has their entries, so that a burnt office loses
//! nothing that was acknowledged. Commits, followers and the proposer do not wait for that.

use std::collections::BTreeMap;
use std::sync::Arc;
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

const NO_COPY: ProposeError = ProposeError::Unknown { reason: "no copy outside the office in time" };

/// The answers of one shard that wait for a copy.
#[derive(Default)]
pub(super) struct PendingAnswers {
    waiting: Mutex<Waiting>,
    first_came: Notify,
}

#[derive(Default)]
struct Waiting {
    /// By the index in the log and the order of arrival: how many answers, and who gives them.
    entries: BTreeMap<(u64, u64), (usize, oneshot::Sender<()>)>,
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

    fn add(&self, index: u64, answers: usize) -> oneshot::Receiver<()> {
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
    fn release(&self, copied: Option<u64>) {
        let mut waiting = self.waiting.lock();
        while let Some(first) = waiting.entries.first_entry() {
            let is_copied = copied.map(|copied| first.key().0 <= copied);
            if is_copied == Some(false) && !first.get().1.is_closed() {
                break;
            }
            let (answers, tell) = first.remove();
            waiting.answers -= answers;
            if is_copied == Some(true) {
                // Whoever waited may have given up.
                let _ = tell.send(());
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
        if self.copied_index().ok_or(NO_COPY)? >= index || bug::is(Bug::AckNotBeyond) {
            return Ok(());
        }
        let wait = self.pending.add(index, answers);
        // The copy may have arrived between the look above and this entry's turn.
        self.pending.release(self.copied_index());
        match tokio::time::timeout(self.replica.inner.tuning.propose_timeout, wait).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(NO_COPY),
        }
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
                self.pending.release(self.copied_index());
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
        // Rows are committed before the progress is published, so the end of the log is the safe bound.
        let applied = self.progress().applied().borrow().1;
        self.guard.copied(lag::last_index(&self.inner.group).max(applied), 1).await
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
        self.read_index().await.map_err(|_| ProposeError::NotLeader { leader: None })?;
        let first = read::first_answer(&self.rows(), &unstamped(request)).map_err(unreadable)?;
        // That an id is used for something else is a new refusal, which could not be recorded.
        let first = first.filter(|first| *first != Outcome::Refused(Refusal::RequestReused)).ok_or(error)?;
        self.copied().await.map(|()| first)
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
        pending.release(Some(6));
        assert_eq!(early.try_recv(), Err(TryRecvError::Empty));
        drop(given_up);
        pending.release(Some(7));
        assert_eq!((early.try_recv(), late.try_recv()), (Ok(()), Err(TryRecvError::Empty)));
        assert_eq!(pending.count(), MAX_WAITING - 3);
        pending.release(None);
        assert_eq!((late.try_recv(), pending.count()), (Err(TryRecvError::Closed), 0));
    }
}
