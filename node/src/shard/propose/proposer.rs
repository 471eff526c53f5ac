//! The single task that proposes for a shard. It batches all waiting commands into one entry, and keeps a few entries
//! in flight.
//!
//! While the node's entries are being synced and replicated, the next batches fill up (see [`super::pacer`]).

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::Outcome;
use hansard_domain::bug::{self, Bug};
use hansard_domain::limits::MAX_BATCH_BYTES;
use hansard_runtime::telemetry::Phase;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, ForwardToLeader};
use openraft::impls::OneshotResponder;
use openraft::raft::ClientWriteResult;
use tokio::sync::{OwnedRwLockReadGuard, OwnedSemaphorePermit, RwLock, Semaphore, oneshot, watch};
use tokio::time::Instant;

use super::batch::{Item, Seams};
use super::pacer::{InFlightGuard, Pacer};
use super::queue::{Handle, Queue, Waiting, queue};
use super::responder::Responder;
use crate::raft::{
    Proposal, Timings,
    types::{Group, Types},
};
use crate::shard::error::ProposeError;
use crate::shard::office::home_guard::HomeGuard;
use crate::shard::replica::Replica;
use crate::shard::replica::leadership::Leadership;

/// The maximum number of entries in flight. Three hide the round trip and the sync; more would make entries small.
const MAX_IN_FLIGHT: usize = 3;
const CLOCK_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The error for a command that was not proposed because of load. Capacity may free up a few entries later.
pub(in crate::shard) const OVERLOADED: ProposeError =
    ProposeError::Overloaded { retry_after: Duration::from_millis(100) };
const LEASE_EXPIRED: ProposeError =
    ProposeError::Unknown { reason: "the lease of the shard's home office has expired" };

pub(in crate::shard) struct Proposals<T: Item>(Arc<Shared<T>>);

struct Shared<T: Item> {
    queue: Handle<T>,
    /// Proposes the entries that bypass the queue.
    proposer: Proposer,
}

impl<T: Item> Clone for Proposals<T> {
    fn clone(&self) -> Self {
        Proposals(self.0.clone())
    }
}

impl<T: Item> Proposals<T> {
    /// Starts the proposer of `replica`, which exits when its last handle is dropped.
    #[expect(clippy::disallowed_methods, reason = "ends with the replica")]
    pub(in crate::shard) fn start(
        replica: &Replica,
        seams: Seams,
        pacer: Arc<Pacer>,
        guard: Arc<HomeGuard>,
    ) -> Proposals<T> {
        let (handle, queue) = queue(pacer.linger.clone(), replica.inner.ticks);
        let proposer = Proposer {
            group: replica.inner.group.clone(),
            leadership: replica.leadership(),
            seams,
            pacer,
            guard,
            timeout: replica.inner.tuning.propose_timeout,
            in_flight: Arc::new(Semaphore::new(MAX_IN_FLIGHT)),
            gate: replica.inner.gate.clone(),
            timings: replica.progress().timings().clone(),
        };
        tokio::spawn(proposer.clone().run(queue));
        Proposals(Arc::new(Shared { queue: handle, proposer }))
    }

    /// Queues a command for proposal. `responder` receives the outcome, or the reason why there is none.
    pub(in crate::shard) fn put(&self, item: T, responder: Responder<T::Outcome>) {
        match self.0.queue.put(item, responder) {
            Ok(rejected) => rejected.into_iter().for_each(|waiting| waiting.fail(OVERLOADED)),
            Err(waiting) => waiting.fail(ProposeError::NotLeader { leader: None }),
        }
    }

    /// Proposes a command and waits up to `timeout` for its outcome.
    pub(in crate::shard) async fn propose(&self, item: T, timeout: Duration) -> Result<T::Outcome, ProposeError> {
        let (sender, outcome) = oneshot::channel();
        // The caller may have given up.
        self.put(item, Responder::new(|result| drop(sender.send(result))));
        match tokio::time::timeout(timeout, outcome).await {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(_)) => Err(ProposeError::Unknown { reason: "the shard stopped" }),
            Err(_) => Err(ProposeError::Unknown { reason: "the commit timed out" }),
        }
    }

    /// Proposes `items` as an entry of their own, so that either all of them commit, in this order, or none does. They
    /// must fit in one entry. Queued commands, by contrast, may be split over entries that fail independently.
    pub(in crate::shard) async fn propose_together(
        &self,
        items: Vec<T>,
        timeout: Duration,
    ) -> Result<Vec<T::Outcome>, ProposeError> {
        let mut proposer = self.0.proposer.clone();
        let slot = proposer.slot().await?;
        let gate = tokio::time::timeout(timeout, proposer.gate.clone().read_owned()).await.map_err(|_| OVERLOADED)?;
        proposer.pacer.turn().await;
        let (mut responders, mut pending) = (Vec::with_capacity(items.len()), Vec::with_capacity(items.len()));
        for _ in &items {
            let (sender, outcome) = oneshot::channel();
            responders.push(Responder::new(|result| drop(sender.send(result))));
            pending.push(outcome);
        }
        let in_flight_guard = proposer.pacer.start_entry(items.len());
        let callers = Callers { responders, commit: Phase::default() };
        proposer.propose(Gathered { items, callers }, (slot, gate), in_flight_guard).await;
        let mut outcomes = Vec::with_capacity(pending.len());
        for outcome in pending {
            outcomes.push(outcome.await.unwrap_or(Err(ProposeError::Unknown { reason: "the shard stopped" }))?);
        }
        Ok(outcomes)
    }
}

#[derive(Clone)]
struct Proposer {
    group: Group,
    leadership: watch::Receiver<Leadership>,
    seams: Seams,
    pacer: Arc<Pacer>,
    guard: Arc<HomeGuard>,
    timeout: Duration,
    in_flight: Arc<Semaphore>,
    /// Each entry holds a read lock until it finishes, so the write lock quiesces the shard.
    gate: Arc<RwLock<()>>,
    timings: Arc<Timings>,
}

/// The slot and the gate lock that an entry holds until it finishes.
type EntryGuards = (OwnedSemaphorePermit, OwnedRwLockReadGuard<()>);

impl Proposer {
    async fn run<T: Item>(mut self, queue: Queue<T>) {
        while queue.wait_non_empty().await {
            // Lingering commands hold neither a slot nor the gate, and are redirected as soon as the leadership ends.
            tokio::select! {
                biased;
                () = queue.wait_until_due() => {}
                _ = self.leadership.wait_for(|now| !now.serving) => {}
            }
            match self.slot().await {
                Ok(slot) => {
                    let guards = (slot, self.gate.clone().read_owned().await);
                    self.pacer.turn().await;
                    let taken = queue.take(T::MAX_COMMANDS, MAX_BATCH_BYTES);
                    // Commands that lingered are no sign of load, and must not make the pacer delay the next message.
                    let urgent = taken.iter().filter(|waiting| !waiting.lingers).count();
                    let in_flight_guard = self.pacer.start_entry(urgent);
                    self.propose(gather(taken), guards, in_flight_guard).await;
                }
                Err(error) => {
                    for waiting in queue.take(usize::MAX, usize::MAX) {
                        waiting.fail(error.clone());
                    }
                }
            }
        }
    }

    /// Acquires a slot for one more in-flight entry. Fails if this replica is not serving, or if no slot frees up in
    /// time.
    async fn slot(&mut self) -> Result<OwnedSemaphorePermit, ProposeError> {
        let now = *self.leadership.borrow_and_update();
        if !now.serving {
            return Err(ProposeError::NotLeader { leader: now.leader });
        }
        if let Ok(slot) = self.in_flight.clone().try_acquire_owned() {
            return Ok(slot);
        }
        tokio::select! {
            slot = self.in_flight.clone().acquire_owned() => slot.map_err(|_| OVERLOADED),
            lost = self.leadership.wait_for(|now| !now.serving) => {
                Err(ProposeError::NotLeader { leader: lost.ok().and_then(|now| now.leader) })
            }
            () = tokio::time::sleep(self.timeout) => Err(OVERLOADED),
        }
    }

    /// Returns an entry's timestamp. A node can win an election before it has compared its clock with any other, so
    /// this waits for a comparison unless the node is the only voter.
    async fn stamp(&self) -> Result<i64, ProposeError> {
        let voters = || self.group.server_metrics().borrow_watched().membership_config.voter_ids().count();
        let mut waited = Duration::ZERO;
        while self.seams.clocks.is_unchecked() && voters() > 1 {
            if waited >= self.timeout {
                return Err(OVERLOADED);
            }
            tokio::time::sleep(CLOCK_POLL_INTERVAL).await;
            waited += CLOCK_POLL_INTERVAL;
        }
        self.seams.clocks.stamp().map_err(ProposeError::WrongClock)
    }

    #[expect(clippy::disallowed_methods, reason = "ends with one entry")]
    async fn propose<T: Item>(&self, batch: Gathered<T>, guards: EntryGuards, in_flight_guard: InFlightGuard) {
        let Gathered { items, callers } = batch;
        // This is the last check of the clock before the entry's timestamp becomes permanent.
        let stamp_us = match self.stamp().await {
            Ok(stamp_us) => stamp_us,
            Err(error) => return callers.fail(&error),
        };
        // The lease is checked after stamping, so that no entry is dated later than the lease's expiry.
        match self.guard.may_propose() {
            Ok(()) => {}
            // Report an unknown outcome, because some commands may be retries of committed ones, which only the rows
            // show.
            Err(ProposeError::LeaseExpired) => return callers.fail(&LEASE_EXPIRED),
            Err(error) => return callers.fail(&error),
        }
        let entry = Proposal { spans: callers.commit.parents(), ..T::entry(items, stamp_us, &self.seams) };
        let started = Instant::now();
        let (responder, result) = OneshotResponder::<Types, _>::new_pair();
        if self.group.write(entry).responder(responder).await.is_err() {
            callers.fail(&ProposeError::NotLeader { leader: None });
            return;
        }
        let (timeout, timings, guard) = (self.timeout, self.timings.clone(), self.guard.clone());
        let finish = async move {
            let applied = finish::<T>(result, callers, timeout).await;
            timings.commits.observe(started.elapsed());
            // Release the slot now: the next entry need not wait for this one's off-site replication.
            drop((guards, in_flight_guard));
            if let Some(applied) = applied {
                applied.respond(&guard).await;
            }
        };
        tokio::spawn(finish);
    }
}

/// The commands of one entry.
struct Gathered<T: Item> {
    items: Vec<T>,
    callers: Callers<T>,
}

/// The responders of an entry's commands, and the spans of the traced ones.
struct Callers<T: Item> {
    responders: Vec<Responder<T::Outcome>>,
    commit: Phase,
}

impl<T: Item> Callers<T> {
    fn fail(self, error: &ProposeError) {
        let Callers { responders, mut commit } = self;
        commit.fail(error);
        drop(commit);
        for responder in responders {
            responder.send(Err(error.clone()));
        }
    }
}

fn gather<T: Item>(taken: Vec<Waiting<T>>) -> Gathered<T> {
    let (mut items, mut responders, mut commit) =
        (Vec::with_capacity(taken.len()), Vec::with_capacity(taken.len()), Phase::default());
    for waiting in taken {
        if let Some(trace) = waiting.trace {
            drop(trace.queue);
            commit.absorb(trace.commit);
        }
        items.push(waiting.item);
        responders.push(waiting.responder);
    }
    Gathered { items, callers: Callers { responders, commit } }
}

struct AppliedEntry<T: Item> {
    index: u64,
    outcomes: Vec<T::Outcome>,
    callers: Callers<T>,
}

impl<T: Item> AppliedEntry<T> {
    /// Sends the outcomes, after any off-site replication that they need.
    async fn respond(self, guard: &HomeGuard) {
        let AppliedEntry { index, outcomes, callers } = self;
        assert!(outcomes.len() >= callers.responders.len(), "each command has one outcome");
        let is_repeat = |of: &T::Outcome| {
            matches!(<dyn Any>::downcast_ref::<Outcome>(of), Some(Outcome::Committed { repeated: true, .. }))
        };
        if !(bug::is(Bug::RetrySkipsOffsite) && outcomes.iter().all(is_repeat))
            && let Err(error) = guard.wait_for_offsite(index, callers.responders.len(), callers.commit.parents()).await
        {
            return callers.fail(&error);
        }
        drop(callers.commit);
        for (responder, outcome) in callers.responders.into_iter().zip(outcomes) {
            responder.send(Ok(outcome));
        }
    }
}

/// Waits until an entry is applied. If it fails or times out, reports the error to `callers` and returns `None`.
/// Even after a timeout, returns only once the entry has finished.
async fn finish<T: Item>(
    result: impl Future<Output = Result<ClientWriteResult<Types>, impl Sized>>,
    callers: Callers<T>,
    timeout: Duration,
) -> Option<AppliedEntry<T>> {
    let mut result = std::pin::pin!(result);
    let Ok(result) = tokio::time::timeout(timeout, &mut result).await else {
        callers.fail(&ProposeError::Unknown { reason: "the commit timed out" });
        // Keep holding the slot, so that a leader without a quorum does not pile up entries.
        let _ = result.await;
        return None;
    };
    match result {
        Ok(Ok(response)) => {
            return Some(AppliedEntry { index: response.log_id.index, outcomes: T::outcomes(response.data), callers });
        }
        Ok(Err(error)) => callers.fail(&propose_error(&error)),
        Err(_) => callers.fail(&ProposeError::Unknown { reason: "the shard stopped" }),
    }
    None
}

fn propose_error(error: &ClientWriteError<Types>) -> ProposeError {
    match error {
        ClientWriteError::ForwardToLeader(ForwardToLeader { leader_id, .. }) => {
            ProposeError::NotLeader { leader: *leader_id }
        }
        ClientWriteError::LogEntryDiscarded(_) => ProposeError::Unknown { reason: "the leader changed" },
        ClientWriteError::ChangeMembershipError(_) | ClientWriteError::PreconditionFailed(_) => {
            ProposeError::Unknown { reason: "the Raft group refused an entry" }
        }
    }
}
