//! The queue of operations for the log writer: one bounded FIFO for all shards.

use std::collections::VecDeque;
use std::io;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::format::RECORD_HEADER;
use super::record::Record;

/// Called with the outcome of an operation, after the sync that covers it.
pub type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

/// Records of one shard that are written together, and the callback for their outcome.
pub(crate) struct Op {
    pub(crate) shard: u32,
    /// The records with their encoded bodies. An operation without records only waits for earlier operations.
    pub(crate) records: Vec<(Record, bytes::Bytes)>,
    pub(crate) done: Option<Done>,
    /// Whether the writer must switch to a new segment at this point.
    pub(crate) begins_segment: bool,
}

impl Op {
    pub(crate) fn new(shard: u32, records: Vec<Record>, done: Option<Done>) -> Self {
        let records = records
            .into_iter()
            .map(|r| {
                let body = r.body();
                (r, body)
            })
            .collect();
        Self { shard, records, done, begins_segment: false }
    }

    pub(crate) fn begin_segment(done: Done) -> Self {
        Self { begins_segment: true, ..Self::new(0, Vec::new(), Some(done)) }
    }

    /// Returns the size of the records in the log, without padding.
    pub(crate) fn size(&self) -> usize {
        self.records.iter().map(|(_, body)| RECORD_HEADER + body.len()).sum()
    }
}

#[derive(Default)]
struct State {
    ops: VecDeque<Op>,
    bytes: usize,
    /// Whether new operations are rejected, because the store is closing or has failed.
    closed: bool,
    /// Whether a submitter is waiting for space. Notifying costs a system call even without a waiter.
    has_waiter: bool,
    /// Whether the writer should test the disk, unless it gets an operation first.
    wants_probe: bool,
}

pub(crate) struct Queue {
    state: Mutex<State>,
    /// Signalled when an operation is added or the queue is closed.
    filled: Condvar,
    /// Signalled when operations are removed or the queue is closed.
    drained: Condvar,
    max_ops: usize,
    max_bytes: usize,
    /// Whether a full queue blocks the submitter. Without a writer thread, it would block for ever.
    blocking: bool,
}

pub(crate) enum Drained {
    /// The operations, in submission order.
    Ops(Vec<Op>),
    /// No operation arrived before the timeout.
    Idle,
    /// The queue is empty, and [`Queue::request_probe`] was called.
    Probe,
    /// The queue is closed and empty.
    Closed,
}

impl Queue {
    pub(crate) fn new(max_ops: usize, max_bytes: usize, blocking: bool) -> Self {
        Self { state: Mutex::default(), filled: Condvar::new(), drained: Condvar::new(), max_ops, max_bytes, blocking }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds an operation, waiting for space if necessary. Returns the operation as the error if the queue is closed.
    pub(crate) fn push(&self, op: Op) -> Result<(), Op> {
        let size = op.size();
        let mut state = self.state();
        let full = |s: &State| s.ops.len() >= self.max_ops || s.bytes + size > self.max_bytes && !s.ops.is_empty();
        while self.blocking && !state.closed && full(&state) {
            state.has_waiter = true;
            state = self.drained.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        if state.closed {
            return Err(op);
        }
        state.bytes += size;
        state.ops.push_back(op);
        if state.ops.len() == 1 {
            // Unlock first, or the writer would wake only to wait for the lock.
            drop(state);
            self.filled.notify_one();
        }
        Ok(())
    }

    /// Removes queued operations of up to `max_bytes` in total, but at least one. Waits up to `timeout` for the first,
    /// or indefinitely if it is `None`. Then waits until `not_before`, so that more operations can arrive.
    pub(crate) fn drain(&self, max_bytes: usize, timeout: Option<Duration>, not_before: Option<Instant>) -> Drained {
        let mut state = self.state();
        while state.ops.is_empty() && !state.closed {
            if std::mem::take(&mut state.wants_probe) {
                return Drained::Probe;
            }
            match timeout {
                None => state = self.filled.wait(state).unwrap_or_else(PoisonError::into_inner),
                Some(timeout) => {
                    let waited = self.filled.wait_timeout(state, timeout).unwrap_or_else(PoisonError::into_inner);
                    state = waited.0;
                    if waited.1.timed_out() && state.ops.is_empty() && !state.closed {
                        return Drained::Idle;
                    }
                }
            }
        }
        let left = || not_before.map_or(Duration::ZERO, |time| time.saturating_duration_since(Instant::now()));
        while !state.closed && !left().is_zero() {
            state = self.filled.wait_timeout(state, left()).unwrap_or_else(PoisonError::into_inner).0;
        }
        let (mut ops, mut bytes) = (Vec::new(), 0);
        while let Some(op) = state.ops.front() {
            let size = op.size();
            if !ops.is_empty() && bytes + size > max_bytes {
                break;
            }
            bytes += size;
            ops.extend(state.ops.pop_front());
        }
        state.bytes -= bytes;
        state.wants_probe = false;
        if std::mem::take(&mut state.has_waiter) {
            self.drained.notify_all();
        }
        if ops.is_empty() { Drained::Closed } else { Drained::Ops(ops) }
    }

    /// Wakes an idle writer to test the disk. Never waits for space.
    pub(crate) fn request_probe(&self) {
        self.state().wants_probe = true;
        self.filled.notify_one();
    }

    /// Rejects further operations. Queued operations can still be drained.
    pub(crate) fn close(&self) {
        self.state().closed = true;
        self.filled.notify_all();
        self.drained.notify_all();
    }

    /// Returns the number of queued operations and their size in bytes.
    pub(crate) fn depth(&self) -> (usize, usize) {
        let state = self.state();
        (state.ops.len(), state.bytes)
    }
}
