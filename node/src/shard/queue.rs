//! The commands that wait for a shard's next entry: bounded, and fair among people.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_domain::limits::MAX_BATCH_BYTES;
use hansard_runtime::FairQueue;
use tokio::sync::Notify;

use super::{batch::Item, responder::Responder};
use crate::sync::Mutex;

/// The most bytes of queued commands: eight full entries. Beyond it, people with more than an equal share are told to
/// retry.
const QUEUED_BYTES: usize = 8 * MAX_BATCH_BYTES;

/// A command and who waits for its outcome.
pub(super) struct Waiting<T: Item> {
    pub(super) item: T,
    pub(super) answer: Responder<T::Outcome>,
    /// From here until it is applied; disabled while nothing is traced.
    pub(super) span: tracing::Span,
}

struct Shared<T: Item> {
    state: Mutex<State<T>>,
    news: Notify,
}

struct State<T: Item> {
    waiting: FairQueue<PersonId, Waiting<T>>,
    /// One end is gone.
    closed: bool,
}

/// The end that commands are put into.
pub(super) struct Handle<T: Item>(Arc<Shared<T>>);

/// The end that entries are made of.
pub(super) struct Queue<T: Item>(Arc<Shared<T>>);

/// Creates an empty queue. Commands that fit into the next entry need no fair scheduling.
pub(super) fn queue<T: Item>() -> (Handle<T>, Queue<T>) {
    let waiting = FairQueue::new(QUEUED_BYTES, MAX_BATCH_BYTES);
    let shared = Arc::new(Shared { state: Mutex::new(State { waiting, closed: false }), news: Notify::new() });
    (Handle(shared.clone()), Queue(shared))
}

impl<T: Item> Handle<T> {
    /// Adds a command; returns those that there is no room for. `Err`: the proposer has stopped.
    pub(super) fn put(&self, waiting: Waiting<T>) -> Result<Vec<Waiting<T>>, Waiting<T>> {
        let (actor, size) = (waiting.item.actor(), waiting.item.size());
        let mut state = self.0.state.lock();
        if state.closed {
            return Err(waiting);
        }
        let too_many = state.waiting.push(actor, size, waiting);
        drop(state);
        self.0.news.notify_one();
        Ok(too_many)
    }
}

impl<T: Item> Drop for Handle<T> {
    fn drop(&mut self) {
        self.0.state.lock().closed = true;
        self.0.news.notify_one();
    }
}

impl<T: Item> Queue<T> {
    /// Waits until a command is queued. Returns false if the queue is closed and empty.
    pub(super) async fn any(&self) -> bool {
        loop {
            {
                let state = self.0.state.lock();
                if !state.waiting.is_empty() || state.closed {
                    return !state.waiting.is_empty();
                }
            }
            self.0.news.notified().await;
        }
    }

    /// Takes up to `most` commands and `bytes` bytes. The first command is taken even if it is larger.
    pub(super) fn take(&self, most: usize, bytes: usize) -> Vec<Waiting<T>> {
        let mut state = self.0.state.lock();
        let (mut taken, mut left) = (Vec::with_capacity(most.min(state.waiting.len())), bytes);
        while taken.len() < most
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
