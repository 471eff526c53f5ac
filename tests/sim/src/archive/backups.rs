//! Stands in for the backups, which need real disks. It records the objects that each would need.

use std::{
    collections::{BTreeSet, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::Result;
use futures_util::future::BoxFuture;
use hansard_backup::archive::KeptBackups;

use crate::{os::EPOCH_S, supervisor::Supervisor};

/// How long a backup is kept. It is longer than the nodes keep an unused object by themselves.
const KEEP: Duration = Duration::from_secs(10);

/// The kept backups, shared between clones.
#[derive(Clone, Default)]
pub(super) struct Backups(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The time of each backup, and its objects with live pages.
    kept: VecDeque<(Duration, BTreeSet<String>)>,
    /// The lowest error that any node's clock has had. The real worker allows a day for such errors.
    clock_error_us: i64,
}

impl Backups {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a backup of the state at `time`, and drops the expired ones.
    pub(super) fn take(&self, time: Duration, objects: BTreeSet<String>, supervisor: &Supervisor) {
        let mut state = self.state();
        let errors = supervisor.machines.iter().map(|machine| machine.clock.error_us(time));
        state.clock_error_us = errors.fold(state.clock_error_us, i64::min);
        state.kept.retain(|(taken, _)| *taken + KEEP > time);
        state.kept.push_back((time, objects));
    }

    pub(super) fn needed_objects(&self) -> BTreeSet<String> {
        self.state().kept.iter().flat_map(|(_, objects)| objects).cloned().collect()
    }
}

impl KeptBackups for Backups {
    fn oldest_us(&self) -> BoxFuture<'_, Result<Option<i64>>> {
        let state = self.state();
        let oldest = state.kept.front().map(|(time, _)| (Duration::from_secs(EPOCH_S) + *time).as_micros() as i64);
        Box::pin(std::future::ready(Ok(oldest.map(|oldest_us| oldest_us + state.clock_error_us))))
    }
}
