//! A mutex whose `lock` returns no `Result`. A panic while the lock is held leaves state that cannot be trusted, so
//! every later `lock` panics too, which keeps the fault visible.

use std::sync::{self, MutexGuard};

/// A standard mutex that panics if it is poisoned. Never held across an await.
#[derive(Debug, Default)]
pub(crate) struct Mutex<T>(sync::Mutex<T>);

impl<T> Mutex<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(sync::Mutex::new(value))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().expect("no task panics while it holds a lock")
    }
}
