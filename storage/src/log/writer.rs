//! The log's single writer, which does group commit across all shards.
//!
//! All queued operations are combined into one write and one sync, and then their callbacks run in order. The writer
//! stops at the first error, because after a failed sync it is unknown what is durable, even if a retry succeeds.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use hansard_domain::bug::{self, Bug};
use hansard_failpoint::{self as failpoint, Point};

use super::Shared;
use super::format::{DATA_START, RECORD_HEADER, RecordHeader, RecordKey, SegmentHeader, align, put_record};
use super::front::Front;
use super::ledger::{FrameLocation, Ledger};
use super::queue::{Done, Op};
use super::record::Record;
use crate::disk::DiskFile;
use crate::encryption::reencrypt_entry;
use crate::stats::Stats;

/// The tail mark is written together with a batch once this many log bytes have accumulated. An idle writer syncs it
/// separately.
const MARK_INTERVAL_BYTES: u64 = 128 << 10;

/// A written entry whose frame may still be cached. Entries are evicted in the order in which they were written.
struct WrittenEntry {
    front: Arc<Front>,
    term: u64,
    index: u64,
}

pub(crate) struct Writer {
    shared: Arc<Shared>,
    file: Arc<dyn DiskFile>,
    /// The current segment's header as last written. The fields `synced` and `first_live` below may be ahead of it.
    header: SegmentHeader,
    synced: u64,
    first_live: u64,
    offset: u64,
    epoch: u32,
    key: RecordKey,
    buffer: Vec<u8>,
    staged: Vec<(u32, Record, FrameLocation)>,
    callbacks: Vec<Done>,
    unmarked: u64,
    written: VecDeque<WrittenEntry>,
}

/// The end of the log, where the writer resumes.
pub(crate) struct Tail {
    pub(crate) file: Arc<dyn DiskFile>,
    pub(crate) header: SegmentHeader,
    pub(crate) synced: u64,
    pub(crate) offset: u64,
    pub(crate) epoch: u32,
}

impl Writer {
    pub(crate) fn new(shared: Arc<Shared>, tail: Tail) -> Self {
        let writer = Self {
            shared,
            file: tail.file,
            header: tail.header,
            synced: tail.synced,
            first_live: tail.header.first_live,
            offset: tail.offset,
            epoch: tail.epoch,
            key: RecordKey::of(tail.header.store),
            buffer: Vec::new(),
            staged: Vec::new(),
            callbacks: Vec::new(),
            unmarked: 0,
            written: VecDeque::new(),
        };
        writer.shared.segments.request(writer.next_header());
        writer
    }

    /// Writes operations in order, with as few syncs as their size allows, and runs their callbacks.
    pub(crate) fn run(&mut self, ops: Vec<Op>) {
        let mut waiting = ops.into_iter();
        while let Some(mut op) = waiting.next() {
            let done = op.done.take();
            let outcome = self.stage(op);
            self.callbacks.extend(done);
            if let Err(error) = outcome {
                return self.fail(&error, waiting);
            }
        }
        let outcome = self.commit().and_then(|()| self.relocate());
        if let Err(error) = outcome {
            self.fail(&error, waiting);
        }
    }

    /// Syncs the tail mark if it is out of date. Called when the queue is empty.
    pub(crate) fn idle(&mut self) {
        if self.mark_is_stale() {
            self.probe();
        }
    }

    /// Writes and syncs the tail mark even if it is current. A sync without a write might not reach the device.
    pub(crate) fn probe(&mut self) {
        if self.shared.failed.get().is_none()
            && let Err(error) = self.sync_mark()
        {
            self.fail(&error, Vec::new().into_iter());
        }
    }

    /// Syncs the tail mark when the store closes. A failure loses nothing, because the records are already synced.
    pub(crate) fn sync_final_mark(&mut self) {
        if self.shared.failed.get().is_some() {
            return;
        }
        let marked = if self.mark_is_stale() { self.sync_mark() } else { Ok(()) };
        if let Err(error) = marked.and_then(|()| self.shared.witness.sync()) {
            tracing::warn!(%error, "the log's tail mark could not be synced while closing");
        }
    }

    pub(crate) fn mark_is_stale(&self) -> bool {
        self.header.synced != self.synced
    }

    fn fail(&mut self, error: &io::Error, rest: std::vec::IntoIter<Op>) {
        let mut callbacks = std::mem::take(&mut self.callbacks);
        callbacks.extend(rest.filter_map(|op| op.done));
        self.shared.fail(error, callbacks);
    }

    fn stage(&mut self, op: Op) -> io::Result<()> {
        if op.begins_segment {
            return self.begin_segment();
        }
        if op.records.is_empty() {
            return Ok(());
        }
        let size = op.size();
        if !self.buffer.is_empty() && (self.buffer.len() + size > self.shared.batch_bytes || !self.fits(size)) {
            self.commit()?;
        }
        if self.buffer.is_empty() {
            if !self.fits(size) {
                self.rotate()?;
            }
            if self.offset == DATA_START {
                self.put_checkpoint();
            }
        }
        if !self.fits(size) {
            return Err(io::Error::other(
                "the checkpoint of all shards fills a log segment: increase the segment size",
            ));
        }
        for (record, body) in op.records {
            self.put(op.shard, record, &body);
        }
        Ok(())
    }

    /// Switches to a new segment, so that all earlier segments can be released. Every segment gets a checkpoint, even
    /// an empty one.
    fn begin_segment(&mut self) -> io::Result<()> {
        self.commit()?;
        if self.offset == DATA_START {
            self.put_checkpoint();
            self.commit()?;
        }
        self.rotate()?;
        self.put_checkpoint();
        self.commit()
    }

    fn put_checkpoint(&mut self) {
        let checkpoint = self.shared.ledger().checkpoint();
        let body = checkpoint.body();
        self.put(0, checkpoint, &body);
    }

    fn fits(&self, size: usize) -> bool {
        align(self.offset + (self.buffer.len() + size) as u64) <= self.file.len()
    }

    fn put(&mut self, shard: u32, record: Record, body: &[u8]) {
        let delta = self.staged.len() as u32;
        let lsn = self.synced + 1 + u64::from(delta);
        let location = FrameLocation {
            segment: self.header.segment,
            offset: (self.offset as usize + self.buffer.len() + RECORD_HEADER) as u32,
            len: body.len() as u32,
        };
        let header = RecordHeader { kind: record.kind(), lsn, delta, epoch: self.epoch, shard };
        put_record(self.key, &mut self.buffer, &header, body);
        self.staged.push((shard, record, location));
    }

    /// Writes and syncs the staged records as one batch, and then runs the callbacks.
    fn commit(&mut self) -> io::Result<()> {
        if !self.staged.is_empty() {
            self.write_batch()?;
            let frees = self.apply_to_ledger();
            self.evict_cached();
            if frees {
                self.release()?;
            }
        }
        for done in self.callbacks.drain(..) {
            done(Ok(()));
        }
        Ok(())
    }

    fn write_batch(&mut self) -> io::Result<()> {
        let end = align(self.offset + self.buffer.len() as u64);
        self.buffer.resize((end - self.offset) as usize, 0);
        failpoint::io(Point::LogWrite)?;
        self.file.write_at(self.offset, &self.buffer)?;
        self.unmarked += self.buffer.len() as u64;
        if self.unmarked >= MARK_INTERVAL_BYTES {
            self.write_mark()?;
        }
        failpoint::io(Point::LogSync)?;
        if !bug::is(Bug::AckBeforeFsync) {
            self.sync()?;
        }
        failpoint::pass(Point::LogSynced);
        self.synced += self.staged.len() as u64;
        self.shared.synced.store(self.synced, Ordering::Release);
        self.offset = end;
        self.shared.witness.write(SegmentHeader { synced: self.synced, ..self.header })?;
        let stats = &self.shared.stats;
        Stats::add(&stats.batches, 1);
        Stats::add(&stats.records, self.staged.len() as u64);
        Stats::add(&stats.log_bytes_written, self.buffer.len() as u64);
        self.buffer.clear();
        Ok(())
    }

    /// Applies the written batch to the ledger. Returns whether it may have made earlier records obsolete.
    fn apply_to_ledger(&mut self) -> bool {
        let mut frees = false;
        let shared = Arc::clone(&self.shared);
        let mut ledger = shared.ledger();
        let mut front: Option<Arc<Front>> = None;
        for (shard, record, location) in self.staged.drain(..) {
            // This cannot fail: each operation was validated against the shard's `Front`, which sees the same order.
            ledger.apply(shard, &record, location).expect("the writer's ledger follows what was submitted");
            frees |= record.frees();
            let last = ledger.shards.get(&shard).map(|s| s.state.last);
            if front.as_ref().is_none_or(|f| f.number != shard) {
                front = shared.front(shard);
            }
            let (Some(front), Some(last)) = (&front, last) else {
                continue;
            };
            front.set_synced(last);
            if let (Record::Entry(_), Some((term, index))) = (record, last) {
                self.written.push_back(WrittenEntry { front: Arc::clone(front), term, index });
            }
        }
        frees
    }

    /// Evicts the oldest entries from memory while the cache is over its limits.
    fn evict_cached(&mut self) {
        while self.shared.cached_bytes() > self.shared.cache_bytes {
            let Some(oldest) = self.written.pop_front() else {
                break;
            };
            self.shared.uncache(oldest.front.evict(oldest.term, oldest.index));
        }
        // Purged entries stay in this queue without using cache bytes, so its length needs its own limit.
        while self.written.len() > self.shared.cached_entries_limit() {
            let Some(oldest) = self.written.pop_front() else {
                break;
            };
            self.shared.uncache(oldest.front.evict(oldest.term, oldest.index));
        }
    }

    fn sync(&self) -> io::Result<()> {
        let started = Instant::now();
        match self.file.sync() {
            Err(_) if bug::is(Bug::RetryFailedFsync) => self.file.sync()?,
            synced => synced?,
        }
        self.shared.stats.sync_durations.observe(started.elapsed());
        Stats::add(&self.shared.stats.fsyncs, 1);
        Ok(())
    }

    fn write_mark(&mut self) -> io::Result<()> {
        failpoint::io(Point::MarkWrite)?;
        self.header.counter += 1;
        self.header.synced = self.synced;
        self.header.first_live = self.first_live;
        self.header.epoch = self.epoch;
        let slot = self.header.encode();
        self.file.write_at(self.header.slot(), &slot)?;
        self.unmarked = 0;
        Stats::add(&self.shared.stats.log_bytes_written, slot.len() as u64);
        Ok(())
    }

    fn sync_mark(&mut self) -> io::Result<()> {
        self.write_mark()?;
        failpoint::io(Point::MarkSync)?;
        self.sync()
    }

    fn next_header(&self) -> SegmentHeader {
        let first_live = self.first_live;
        SegmentHeader {
            segment: self.header.segment + 1,
            counter: 0,
            synced: 0,
            first_live,
            next: false,
            ..self.header
        }
    }

    /// Switches to the next segment, whose existence is made durable before it gets any record.
    ///
    /// Earlier segments are not released here: until the new segment has a durable checkpoint, only they hold the
    /// shards' votes and positions.
    fn rotate(&mut self) -> io::Result<()> {
        let (header, file) = self.shared.segments.take(self.next_header())?;
        self.header.next = true;
        self.sync_mark()?;
        self.shared.witness.sync()?;
        failpoint::pass(Point::SegmentRotated);
        self.shared.add_segment(header.segment, &file);
        self.header = header;
        self.file = file;
        self.offset = DATA_START;
        self.shared.segments.request(self.next_header());
        Ok(())
    }

    /// Releases the oldest segments if they have no live entries. The header that records this is synced first.
    fn release(&mut self) -> io::Result<()> {
        let current = self.header.segment;
        let first = self.shared.ledger().live.first_key_value().map_or(current, |(segment, _)| *segment);
        if first <= self.first_live {
            return Ok(());
        }
        let released: Vec<u64> = (self.first_live..first).collect();
        self.first_live = first;
        self.sync_mark()?;
        failpoint::pass(Point::SegmentReleased);
        self.shared.drop_segments(first);
        self.shared.segments.retire(released)
    }

    /// If the log exceeds its target size, copies the oldest segment's few live entries to the end, so that a quiet
    /// shard does not pin that segment.
    fn relocate(&mut self) -> io::Result<()> {
        if self.shared.log_bytes() <= self.shared.target_bytes
            || self.first_live == self.header.segment
            || self.shared.segments.is_scrubbing()
        {
            return Ok(());
        }
        let ops = relocations(&self.shared, self.first_live)?;
        if !ops.is_empty() {
            failpoint::pass(Point::Relocate);
        }
        for op in ops {
            self.stage(op)?;
        }
        self.commit()
    }
}

/// Returns operations that copy a segment's live entries, or none if those fill more than a quarter of the segment.
fn relocations(shared: &Shared, segment: u64) -> io::Result<Vec<Op>> {
    let locations = {
        let ledger = shared.ledger();
        let live = ledger.live.get(&segment).copied().unwrap_or(0);
        if live > shared.segment_bytes / 4 { Vec::new() } else { live_locations(&ledger, segment) }
    };
    let mut ops = Vec::new();
    for (shard, location) in locations {
        let frame =
            reencrypt_entry(shared.encryptor.as_deref(), shared.read_frame(location)?).map_err(io::Error::other)?;
        ops.push(Op::new(shard, vec![Record::Relocated(frame)], None));
        Stats::add(&shared.stats.relocated_entries, 1);
    }
    Ok(ops)
}

fn live_locations(ledger: &Ledger, segment: u64) -> Vec<(u32, FrameLocation)> {
    let mut locations = Vec::new();
    for (number, shard) in &ledger.shards {
        let here = shard.entries.values().filter(|(_, location)| location.segment == segment);
        locations.extend(here.map(|(_, location)| (*number, *location)));
    }
    locations
}
