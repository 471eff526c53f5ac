//! How far a replica has applied, published by the apply task.

use std::collections::VecDeque;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex};

use hansard_domain::RequestId;
use hansard_domain::archive::PageId;
use hansard_domain::limits::MAX_BATCH_COMMANDS;
use hansard_domain::tree::Frontier;
use tokio::sync::watch;

use super::machine::RecordHead;
use super::timings::Timings;

/// How far a replica has applied. Only the apply task writes it.
#[derive(Debug)]
pub struct Progress {
    applied: watch::Sender<(u64, u64)>,
    /// The audit log's Merkle tree, kept as a frontier because the root costs a dozen hashes and is rarely needed.
    record: Mutex<Frontier>,
    /// The baseline for `entry_bytes`: the audit log's size and the row bytes written when this node began to apply.
    baseline: Mutex<(u64, u64)>,
    timings: Arc<Timings>,
    /// The latest commands that need an archived page, oldest first.
    needed_pages: Mutex<VecDeque<(RequestId, PageId)>>,
    /// The estimated memory use of the shard's cache.
    pub cache_bytes: AtomicUsize,
}

impl Default for Progress {
    fn default() -> Self {
        Self::new(Arc::default())
    }
}

impl Progress {
    pub fn new(timings: Arc<Timings>) -> Self {
        let (record, baseline, needed_pages, cache_bytes) = Default::default();
        Self { applied: watch::Sender::new((0, 0)), record, baseline, timings, needed_pages, cache_bytes }
    }

    pub fn timings(&self) -> &Arc<Timings> {
        &self.timings
    }

    /// Sets the baseline for `entry_bytes`: the audit log's size, and the row bytes written so far.
    pub(super) fn set_baseline(&self, entries: u64, written: u64) {
        *self.baseline.lock().expect("lock not poisoned") = (entries, written);
    }

    /// Returns the average row bytes per audit log entry since the baseline, or `None` if no entry was applied since.
    pub fn entry_bytes(&self, written: u64) -> Option<f64> {
        let (entries, before) = *self.baseline.lock().expect("lock not poisoned");
        let size = self.record.lock().expect("lock not poisoned").size();
        let since = size.checked_sub(entries).filter(|since| *since > 0)?;
        Some(written.saturating_sub(before) as f64 / since as f64)
    }

    pub(super) fn note_needed_pages(&self, needed: &[(RequestId, PageId)]) {
        if !needed.is_empty() {
            let mut known = self.needed_pages.lock().expect("lock not poisoned");
            known.extend(needed);
            let excess = known.len().saturating_sub(MAX_BATCH_COMMANDS);
            known.drain(..excess);
        }
    }

    /// Returns the archived page that the last attempt of a request needed, unless that was long ago.
    pub(crate) fn needed_page(&self, request: RequestId) -> Option<PageId> {
        let known = self.needed_pages.lock().expect("lock not poisoned");
        known.iter().rev().find(|(id, _)| *id == request).map(|(_, page)| *page)
    }

    pub(super) fn advance(&self, term: u64, index: u64, record: &Frontier) {
        self.record.lock().expect("lock not poisoned").clone_from(record);
        self.applied.send_replace((term, index));
    }

    /// Subscribes to the term and index of the last applied entry, initially (0, 0).
    pub fn applied(&self) -> watch::Receiver<(u64, u64)> {
        self.applied.subscribe()
    }

    /// Returns the term and index of the last applied entry.
    pub(crate) fn last_applied(&self) -> (u64, u64) {
        *self.applied.borrow()
    }

    /// Returns the audit log's size as of the last applied entry.
    pub fn record_size(&self) -> u64 {
        self.record.lock().expect("lock not poisoned").size()
    }

    /// Returns the audit log's size and root as of the last applied entry.
    pub fn record(&self) -> RecordHead {
        let record = self.record.lock().expect("lock not poisoned").clone();
        RecordHead { size: record.size(), root: record.root() }
    }
}
