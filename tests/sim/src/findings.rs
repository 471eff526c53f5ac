//! Collects the violations and panics that occur during a simulation.

use std::{
    collections::BTreeSet,
    panic,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::trace::{self, note};

/// A panic's host and message.
pub(crate) type Panic = (String, String);

static PANICS: Mutex<Vec<Panic>> = Mutex::new(Vec::new());

/// A set of violations, shared between clones.
#[derive(Clone, Default)]
pub(crate) struct Findings(Arc<Mutex<BTreeSet<String>>>);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Findings {
    pub(crate) fn add(&self, invariant: &str, what: &str) {
        let finding = format!("{invariant}: {what}");
        if lock(&self.0).insert(finding.clone()) {
            note(&format!("VIOLATION {finding}"));
        }
    }

    pub(crate) fn all(&self) -> Vec<String> {
        lock(&self.0).iter().cloned().collect()
    }
}

/// Installs a hook that records each panic with its host, since in production a panic ends the process. Each is also
/// printed, because a panic during unwinding aborts the simulator.
pub(crate) fn watch_panics() {
    panic::set_hook(Box::new(|info| {
        let place = info.location().map(ToString::to_string).unwrap_or_default();
        let message = info.payload_as_str().unwrap_or("no message");
        let (host, what) = (trace::host(), format!("{message} at {place}"));
        eprintln!("PANIC on {host}: {what}");
        lock(&PANICS).push((host, what));
    }));
}

/// Returns the panics since the last call.
pub(crate) fn take_panics() -> Vec<Panic> {
    std::mem::take(&mut *lock(&PANICS))
}
