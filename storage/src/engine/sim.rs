//! A simulated engine in memory. It loses unflushed writes in a crash, and injects errors and corruption on request.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;

use super::{Engine, EngineError, View, Visit, WriteBatch, WriteOp};
use crate::locked;

type Map = BTreeMap<Vec<u8>, Bytes>;

/// Keys and values, some of which may be marked as corrupt.
#[derive(Clone, Default)]
struct Rows {
    map: Arc<Map>,
    /// Corrupt keys. Every read that reaches such a key fails.
    damaged: Arc<BTreeSet<Vec<u8>>>,
    /// Counts the rows read from the engine and all its views.
    reads: Arc<AtomicU64>,
}

#[derive(Default)]
struct Inner {
    live: Rows,
    durable: Map,
    /// Batches since the last flush, oldest first.
    unflushed: Vec<WriteBatch>,
    write_error_after: Option<u64>,
    flush_error_after: Option<u64>,
    injected_errors: u64,
}

/// A deterministic in-memory engine. Clones share its state.
#[derive(Clone, Default)]
pub struct SimEngine {
    inner: Arc<Mutex<Inner>>,
}

impl SimEngine {
    pub fn new() -> Self {
        Self::default()
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        locked(&self.inner)
    }

    /// Injects a failure after `flushes` more successful flushes. The failed flush makes nothing durable.
    pub fn fail_flush_after(&self, flushes: u64) {
        self.inner().flush_error_after = Some(flushes);
    }

    /// Injects a failure after `writes` more successful writes. The failed write has no effect.
    pub fn fail_write_after(&self, writes: u64) {
        self.inner().write_error_after = Some(writes);
    }

    pub fn clear_faults(&self) {
        let mut inner = self.inner();
        (inner.write_error_after, inner.flush_error_after) = (None, None);
    }

    /// Corrupts one durable key, chosen by `seed`. Reads that reach the key fail until it is overwritten. Returns
    /// `false` if there is no durable key.
    pub fn damage(&self, seed: u64) -> bool {
        let mut inner = self.inner();
        let at = seed.checked_rem(inner.durable.len() as u64).unwrap_or(0) as usize;
        let Some(key) = inner.durable.keys().nth(at).cloned() else { return false };
        Arc::make_mut(&mut inner.live.damaged).insert(key);
        true
    }

    /// Returns the number of injected errors since the last crash.
    pub fn injected_errors(&self) -> u64 {
        self.inner().injected_errors
    }

    /// Returns the number of rows looked up or scanned since the last crash.
    pub fn rows_read(&self) -> u64 {
        self.inner().live.reads.load(Ordering::Relaxed)
    }

    /// Returns the engine's state after a crash: the flushed batches, plus a prefix of the unflushed batches chosen by
    /// `seed`, since a real engine may flush at any time. `self` is unchanged and should no longer be used.
    pub fn crash(&self, seed: u64) -> Self {
        let inner = self.inner();
        let mut rows = Rows {
            map: Arc::new(inner.durable.clone()),
            damaged: Arc::clone(&inner.live.damaged),
            reads: Arc::default(),
        };
        let kept = (seed % (inner.unflushed.len() as u64 + 1)) as usize;
        inner.unflushed[..kept].iter().for_each(|batch| rows.apply(batch));
        let inner = Inner { durable: Map::clone(&rows.map), live: rows, ..Inner::default() };
        Self { inner: Arc::new(Mutex::new(inner)) }
    }
}

/// Counts down to a planned failure, and returns whether it fires now.
fn fault_fires(plan: &mut Option<u64>) -> bool {
    let fault_fires = *plan == Some(0);
    *plan = plan.and_then(|left| left.checked_sub(1));
    fault_fires
}

impl Rows {
    fn apply(&mut self, batch: &WriteBatch) {
        apply(Arc::make_mut(&mut self.map), batch);
        if self.damaged.is_empty() {
            return;
        }
        let damaged = Arc::make_mut(&mut self.damaged);
        for op in &batch.ops {
            match op {
                WriteOp::Put(key, _) | WriteOp::Delete(key) => drop(damaged.remove(&key[..])),
                WriteOp::DeleteRange(from, to) => damaged.retain(|key| &key[..] < from || &key[..] >= to),
            }
        }
    }
}

fn apply(map: &mut Map, batch: &WriteBatch) {
    for op in &batch.ops {
        match op {
            WriteOp::Put(key, value) => {
                map.insert(key.to_vec(), Bytes::copy_from_slice(value));
            }
            WriteOp::Delete(key) => {
                map.remove(&key[..]);
            }
            WriteOp::DeleteRange(from, to) => {
                if from < to {
                    let keys: Vec<_> = map.range(from.to_vec()..to.to_vec()).map(|(k, _)| k.clone()).collect();
                    for key in keys {
                        map.remove(&key);
                    }
                }
            }
        }
    }
}

fn corruption_error() -> EngineError {
    EngineError("injected damage: block checksum mismatch".into())
}

impl View for Rows {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        if self.damaged.contains(key) {
            return Err(corruption_error());
        }
        self.reads.fetch_add(1, Ordering::Relaxed);
        Ok(self.map.get(key).cloned())
    }

    fn scan(&self, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), EngineError> {
        if from >= to {
            return Ok(());
        }
        let mut rows = self.map.range::<[u8], _>((Bound::Included(from), Bound::Excluded(to)));
        let mut next = || if reverse { rows.next_back() } else { rows.next() };
        while let Some((key, value)) = next() {
            if self.damaged.contains(key) {
                return Err(corruption_error());
            }
            self.reads.fetch_add(1, Ordering::Relaxed);
            if !visit(key, value) {
                break;
            }
        }
        Ok(())
    }
}

impl View for SimEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let live = self.inner().live.clone();
        live.get(key)
    }

    fn scan(&self, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), EngineError> {
        let live = self.inner().live.clone();
        live.scan(from, to, reverse, visit)
    }
}

impl Engine for SimEngine {
    fn write(&self, batch: WriteBatch) -> Result<(), EngineError> {
        let mut inner = self.inner();
        if fault_fires(&mut inner.write_error_after) {
            inner.injected_errors += 1;
            return Err(EngineError("injected write error".into()));
        }
        inner.live.apply(&batch);
        inner.unflushed.push(batch);
        Ok(())
    }

    fn flush(&self) -> Result<(), EngineError> {
        let mut inner = self.inner();
        if fault_fires(&mut inner.flush_error_after) {
            inner.injected_errors += 1;
            return Err(EngineError("injected flush error".into()));
        }
        for batch in std::mem::take(&mut inner.unflushed) {
            apply(&mut inner.durable, &batch);
        }
        Ok(())
    }

    fn view(&self) -> Box<dyn View> {
        Box::new(self.inner().live.clone())
    }
}
