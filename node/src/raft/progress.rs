//! How far a replica has applied, published by the apply task.

use std::sync::{Arc, Mutex};

use hansard_domain::tree::Frontier;
use tokio::sync::watch;

use super::machine::RecordHead;
use super::timings::Timings;

/// How far a replica has applied. Written by apply alone.
#[derive(Debug)]
pub struct Progress {
    applied: watch::Sender<(u64, u64)>,
    /// Its root is a dozen hashes away, and seldom asked for.
    record: Mutex<Frontier>,
    /// How many entries the record had when this node began to apply more, and how many bytes of rows it had written
    /// then.
    began: Mutex<(u64, u64)>,
    timings: Arc<Timings>,
}

impl Default for Progress {
    fn default() -> Self {
        Self::new(Arc::default())
    }
}

impl Progress {
    /// Nothing is applied yet.
    pub fn new(timings: Arc<Timings>) -> Self {
        let (record, began) = Default::default();
        Self { applied: watch::Sender::new((0, 0)), record, began, timings }
    }

    /// How long things take here.
    pub fn timings(&self) -> &Arc<Timings> {
        &self.timings
    }

    /// From here on it is applied what is applied, bytes of rows having been written so far.
    pub(super) fn begin(&self, entries: u64, written: u64) {
        *self.began.lock().expect("no holder panics") = (entries, written);
    }

    /// What an entry of the record weighs in rows, by those that were applied since the beginning; none if there were
    /// none.
    pub fn entry_bytes(&self, written: u64) -> Option<f64> {
        let (entries, before) = *self.began.lock().expect("no holder panics");
        let size = self.record.lock().expect("no holder panics").size();
        let since = size.checked_sub(entries).filter(|since| *since > 0)?;
        Some(written.saturating_sub(before) as f64 / since as f64)
    }

    pub(super) fn advance(&self, term: u64, index: u64, record: &Frontier) {
        self.record.lock().expect("no holder panics").clone_from(record);
        self.applied.send_replace((term, index));
    }

    /// Term and index of the last applied entry; (0, 0) before the first.
    pub fn applied(&self) -> watch::Receiver<(u64, u64)> {
        self.applied.subscribe()
    }

    /// How many entries the record has there.
    pub fn record_size(&self) -> u64 {
        self.record.lock().expect("no holder panics").size()
    }

    /// The record's head there.
    pub fn record(&self) -> RecordHead {
        let record = self.record.lock().expect("no holder panics").clone();
        RecordHead { size: record.size(), root: record.root() }
    }
}
