//! The queue of commands for a shard's next entry. It is bounded, and fair between users.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_domain::limits::MAX_BATCH_BYTES;
use hansard_runtime::FairQueue;
use tokio::sync::Notify;

use super::batch::Item;
use super::responder::Responder;
use crate::sync::Mutex;

/// The maximum bytes of queued commands: eight full entries. Above it, users with more than an equal share are asked to
/// retry.
const MAX_QUEUED_BYTES: usize = 8 * MAX_BATCH_BYTES;

pub(super) struct Waiting<T: Item> {
    pub(super) item: T,
    pub(super) responder: Responder<T::Outcome>,
    /// The span from queueing until apply. It is disabled if the command is not traced.
    pub(super) span: tracing::Span,
}

struct Shared<T: Item> {
    state: Mutex<State<T>>,
    changed: Notify,
}

struct State<T: Item> {
    waiting: FairQueue<PersonId, Waiting<T>>,
    /// Whether either end of the queue has been dropped.
    closed: bool,
}

/// The sending end of the queue.
pub(super) struct Handle<T: Item>(Arc<Shared<T>>);

/// The receiving end of the queue, from which the proposer builds entries.
pub(super) struct Queue<T: Item>(Arc<Shared<T>>);

/// Creates an empty queue. Commands that fit into the next entry need no fair scheduling.
pub(super) fn queue<T: Item>() -> (Handle<T>, Queue<T>) {
    let waiting = FairQueue::new(MAX_QUEUED_BYTES, MAX_BATCH_BYTES);
    let shared = Arc::new(Shared { state: Mutex::new(State { waiting, closed: false }), changed: Notify::new() });
    (Handle(shared.clone()), Queue(shared))
}

impl<T: Item> Handle<T> {
    /// Queues a command, and returns the commands that were rejected for lack of space. Fails if the proposer has
    /// stopped.
    pub(super) fn put(&self, waiting: Waiting<T>) -> Result<Vec<Waiting<T>>, Waiting<T>> {
        let (actor, size) = (waiting.item.actor(), waiting.item.size());
        let mut state = self.0.state.lock();
        if state.closed {
            return Err(waiting);
        }
        let rejected = state.waiting.push(actor, size, waiting);
        drop(state);
        self.0.changed.notify_one();
        Ok(rejected)
    }
}

impl<T: Item> Drop for Handle<T> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        self.0.changed.notify_one();
    }
}

impl<T: Item> Queue<T> {
    /// Waits until a command is queued. Returns false if the queue is closed and empty.
    pub(super) async fn wait_non_empty(&self) -> bool {
        loop {
            {
                let state = self.0.state.lock();
                if !state.waiting.is_empty() || state.closed {
                    return !state.waiting.is_empty();
                }
            }
            self.0.changed.notified().await;
        }
    }

    /// Takes up to `max_commands` commands and `bytes` bytes. The first command is taken even if it is larger.
    pub(super) fn take(&self, max_commands: usize, bytes: usize) -> Vec<Waiting<T>> {
        let mut state = self.0.state.lock();
        let (mut taken, mut left) = (Vec::with_capacity(max_commands.min(state.waiting.len())), bytes);
        while taken.len() < max_commands
            && let Some(next) = state.waiting.next_weight().filter(|next| *next <= left || taken.is_empty())
        {
            left = left.saturating_sub(next);
            taken.extend(state.waiting.pop());
        }
        taken
    }
}

impl<T: Item> Drop for Queue<T> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        // Dropping the commands tells their callers that the shard stopped, which must happen outside the lock.
        drop(self.take(usize::MAX, usize::MAX));
    }
}
