//! A small scheduler that tracks which sessions of a trunk are ready, so that they do not each need a task.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Wake, Waker};

#[derive(Debug, Default)]
struct State {
    numbers: VecDeque<u32>,
    /// The waker of the trunk's task, set while the task waits on an empty queue.
    trunk: Option<Waker>,
}

/// The numbers of the woken sessions, in the order of waking. A session is queued at most once.
#[derive(Debug, Default)]
pub(super) struct ReadyQueue(Mutex<State>);

impl ReadyQueue {
    pub(super) fn entry(self: &Arc<Self>, number: u32) -> Arc<Entry> {
        Arc::new(Entry { number, is_queued: AtomicBool::new(false), queue: self.clone() })
    }

    /// Returns the next ready session. If there is none, `trunk` is woken when a session becomes ready.
    pub(super) fn pop(&self, trunk: &Waker) -> Option<u32> {
        let mut state = self.lock();
        let number = state.numbers.pop_front();
        if number.is_none() {
            state.trunk = Some(trunk.clone());
        }
        number
    }

    pub(super) fn waiting(&self) -> usize {
        self.lock().numbers.len()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A session's waker.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) number: u32,
    is_queued: AtomicBool,
    queue: Arc<ReadyQueue>,
}

impl Entry {
    /// Returns the waker for the poll that is about to start. Any wake-up from now on queues the session again.
    pub(super) fn begin_poll(self: &Arc<Self>) -> Waker {
        self.is_queued.swap(false, Ordering::AcqRel);
        Waker::from(self.clone())
    }
}

impl Wake for Entry {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.is_queued.swap(true, Ordering::AcqRel) {
            return;
        }
        let mut state = self.queue.lock();
        state.numbers.push_back(self.number);
        let trunk = state.trunk.take();
        drop(state);
        if let Some(trunk) = trunk {
            trunk.wake();
        }
    }
}
