//! Manages segment files: names them, prepares the next segment in advance, and recycles old segments.
//!
//! Overwriting zeroed blocks syncs thirty times faster than growing a file, so a segment is zeroed and synced before it
//! is needed. A segment that is no longer needed becomes a spare. Its blocks are already allocated, and its old records
//! have sequence numbers too low to be mistaken for new records.

use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_failpoint::{self as failpoint, Point};

use super::format::{BLOCK, SegmentHeader};
use crate::disk::{Disk, DiskFile, is_disk_failure};

/// The log's subdirectory.
pub(crate) const DIR: &str = "log";

/// After each write of zeros, background preparation pauses for this multiple of the write's duration, because such
/// writes delay acks.
const PAUSE_FACTOR: u32 = 3;

pub(crate) fn segment_name(number: u64) -> String {
    format!("{DIR}/{number:016x}.seg")
}

pub(crate) fn segment_number(file: &str) -> Option<u64> {
    let hex = file.strip_suffix(".seg")?;
    if hex.len() == 16 { u64::from_str_radix(hex, 16).ok() } else { None }
}

fn spare_name(number: u64) -> String {
    format!("{DIR}/{number:016x}.spare")
}

/// A prepared segment, whose header and file name are durable.
pub(crate) type ReadySegment = (SegmentHeader, Arc<dyn DiskFile>);

#[derive(Default)]
struct State {
    /// The header of the segment to prepare.
    wanted: Option<SegmentHeader>,
    ready: Option<ReadySegment>,
    /// Released segments that are waiting to be recycled.
    retired: Vec<u64>,
    /// Released segments whose recycling failed. The next release or poll of a scrub tries them again.
    failed: Vec<u64>,
    spares: Vec<String>,
    busy: bool,
    /// Whether a scrub is in progress. Released segments are then deleted instead of recycled.
    scrubbing: bool,
    /// Whether the writer is waiting for the segment that is being prepared.
    awaited: bool,
    stopped: bool,
}

/// Creates and recycles segment files.
pub(crate) struct Segments {
    disk: Arc<dyn Disk>,
    bytes: u64,
    max_spares: usize,
    /// Called when the disk is full. Returns whether it freed any space.
    free_space: Box<dyn Fn() -> bool + Send + Sync>,
    /// Whether a thread runs [`work`](Self::work).
    threaded: bool,
    state: Mutex<State>,
    changed: Condvar,
}

impl Segments {
    pub(crate) fn new(
        disk: Arc<dyn Disk>,
        bytes: u64,
        max_spares: usize,
        threaded: bool,
        free_space: Box<dyn Fn() -> bool + Send + Sync>,
    ) -> Self {
        Self { disk, bytes, max_spares, free_space, threaded, state: Mutex::default(), changed: Condvar::new() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes over the spare files and the prepared segment that the previous run left.
    pub(crate) fn adopt(&self, spares: Vec<String>, ready: Option<ReadySegment>) {
        let mut state = self.state();
        state.spares = spares;
        state.ready = ready;
    }

    /// Requests that the segment with this header be prepared in the background.
    pub(crate) fn request(&self, header: SegmentHeader) {
        let mut state = self.state();
        if self.threaded && state.ready.as_ref().is_none_or(|(h, _)| h.segment != header.segment) {
            state.wanted = Some(header);
            self.changed.notify_all();
        }
    }

    /// Returns the segment with this header, creating it now if it has not been prepared.
    pub(crate) fn take(&self, header: SegmentHeader) -> io::Result<ReadySegment> {
        let mut state = self.state();
        while state.busy {
            state.awaited = true;
            self.changed.notify_all();
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        state.awaited = false;
        state.wanted = None;
        if let Some(ready) = state.ready.take()
            && ready.0.segment == header.segment
        {
            return Ok(ready);
        }
        drop(state);
        self.make(header)
    }

    /// Recycles segments that are no longer needed. The header that releases them must already be durable.
    pub(crate) fn retire(&self, numbers: Vec<u64>) -> io::Result<()> {
        let failed = std::mem::take(&mut self.state().failed);
        self.state().retired.extend(numbers.into_iter().chain(failed));
        if self.threaded {
            self.changed.notify_all();
            return Ok(());
        }
        self.recycle()
    }

    /// Stops recycling: released segments are deleted from now on, because they may hold erased data. Immediately
    /// deletes the spares and the prepared next segment, which may have been a spare.
    pub(crate) fn begin_scrub(&self) -> io::Result<()> {
        let mut state = self.state();
        while state.busy {
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        // Keep holding the lock, or the writer might take a file that is being deleted.
        state.scrubbing = true;
        self.remove_spares(&mut state)?;
        if let Some((header, file)) = state.ready.take() {
            drop(file);
            self.disk.remove(&segment_name(header.segment))?;
            state.wanted = self.threaded.then_some(header);
            self.changed.notify_all();
        }
        self.disk.sync_dir(DIR)?;
        // Wait for the next segment here, so that the writer, and with it all shards, does not have to wait for it.
        while !state.stopped && (state.busy || state.wanted.is_some()) {
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        Ok(())
    }

    fn remove_spares(&self, state: &mut State) -> io::Result<()> {
        while let Some(spare) = state.spares.last() {
            self.remove_spare(spare)?;
            state.spares.pop();
        }
        Ok(())
    }

    fn remove_spare(&self, name: &str) -> io::Result<()> {
        self.disk
            .remove(name)
            .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
    }

    /// Returns whether all segments before `below` and all spares have been deleted.
    pub(crate) fn old_files_removed(&self, below: u64) -> io::Result<bool> {
        let has_failed = !self.state().failed.is_empty();
        if has_failed {
            self.retire(Vec::new())?;
        }
        self.remove_spares(&mut self.state())?;
        let names = self.disk.list(DIR)?;
        let is_old = |name: &String| match segment_number(name) {
            Some(number) => number < below,
            // A new segment also has this suffix while it is being zeroed. The caller then simply polls again.
            None => name.ends_with(".spare"),
        };
        Ok(!names.iter().any(is_old))
    }

    /// Returns whether a scrub is in progress, during which no entries may be relocated.
    pub(crate) fn is_scrubbing(&self) -> bool {
        self.state().scrubbing
    }

    pub(crate) fn end_scrub(&self) {
        self.state().scrubbing = false;
    }

    /// Runs the background thread, which prepares and recycles segments until [`stop`](Self::stop) is called.
    /// Calls `fail` if the disk fails.
    pub(crate) fn work(&self, fail: impl Fn(&io::Error)) {
        let report = |error: io::Error, consequence: &str| {
            tracing::warn!(%error, "{consequence}");
            if is_disk_failure(&error) {
                fail(&error);
            }
        };
        loop {
            let mut state = self.state();
            while !state.stopped && state.wanted.is_none() && state.retired.is_empty() {
                state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
            }
            if state.stopped {
                return;
            }
            state.busy = true;
            drop(state);
            if let Err(error) = self.recycle() {
                report(error, "old log segments could not be recycled; will retry");
            }
            let wanted = self.state().wanted.take();
            match wanted.map(|header| self.make(header)) {
                Some(Ok(ready)) => self.state().ready = Some(ready),
                // Unless the disk has failed, the writer retries when it needs the segment.
                Some(Err(error)) => report(error, "failed to prepare the next log segment"),
                None => {}
            }
            self.state().busy = false;
            self.changed.notify_all();
        }
    }

    /// Makes [`work`](Self::work) return.
    pub(crate) fn stop(&self) {
        self.state().stopped = true;
        self.changed.notify_all();
    }

    fn recycle(&self) -> io::Result<()> {
        let retired = std::mem::take(&mut self.state().retired);
        for (at, number) in retired.iter().enumerate() {
            if let Err(error) = self.recycle_one(*number) {
                // The failed segment goes last, so that it cannot block the others.
                let again = (error.kind() != io::ErrorKind::NotFound).then_some(number);
                self.state().failed.extend(retired[at + 1..].iter().chain(again));
                return Err(error);
            }
        }
        if retired.is_empty() { Ok(()) } else { self.disk.sync_dir(DIR) }
    }

    fn recycle_one(&self, number: u64) -> io::Result<()> {
        failpoint::io(Point::SegmentRetire)?;
        let removed = {
            let state = self.state();
            state.scrubbing || state.spares.len() >= self.max_spares
        };
        if removed {
            return self.disk.remove(&segment_name(number));
        }
        let spare = spare_name(number);
        self.disk.rename(&segment_name(number), &spare)?;
        self.state().spares.push(spare);
        Ok(())
    }

    fn make(&self, header: SegmentHeader) -> io::Result<ReadySegment> {
        match self.try_make(header) {
            Err(error) if error.kind() == io::ErrorKind::StorageFull && (self.free_space)() => self.try_make(header),
            other => other,
        }
    }

    /// Prepares a segment from a spare or a new file. The file is renamed only once its header is durable, so every
    /// segment file has a header.
    fn try_make(&self, header: SegmentHeader) -> io::Result<ReadySegment> {
        let spare = self.state().spares.pop();
        let file = spare.as_ref().and_then(|name| self.disk.open(name).ok()).filter(|file| file.len() == self.bytes);
        let name = spare.clone().unwrap_or_else(|| spare_name(header.segment));
        let create = || spare.map_or(Ok(()), |name| self.remove_spare(&name)).and_then(|()| self.create_zeroed(&name));
        let made = file.map_or_else(create, Ok).and_then(|file| self.name_segment(&name, file, header));
        // A scrub waits until the file is deleted, so it must not be forgotten.
        made.inspect_err(|_| self.state().spares.push(name))
    }

    fn name_segment(&self, name: &str, file: Arc<dyn DiskFile>, header: SegmentHeader) -> io::Result<ReadySegment> {
        let zeros = vec![0; BLOCK as usize];
        file.write_at(BLOCK - header.slot(), &zeros)?;
        file.write_at(header.slot(), &header.encode())?;
        failpoint::io(Point::SegmentHeader)?;
        file.sync()?;
        self.disk.rename(name, &segment_name(header.segment))?;
        failpoint::io(Point::SegmentNamed)?;
        self.disk.sync_dir(DIR)?;
        Ok((header, file))
    }

    /// Pauses after a write of zeros that lasted `took`, to let other I/O through. Stops early if the writer needs the
    /// segment.
    fn throttle(&self, took: Duration) {
        let may_pause = |state: &mut State| state.busy && !state.awaited && !state.stopped;
        drop(self.changed.wait_timeout_while(self.state(), took * PAUSE_FACTOR, may_pause));
    }

    fn create_zeroed(&self, name: &str) -> io::Result<Arc<dyn DiskFile>> {
        failpoint::io(Point::SegmentCreate)
            .and_then(|()| self.disk.create(name, self.bytes, &|took| self.throttle(took)))
            .inspect_err(|_| drop(self.disk.remove(name)))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::disk::RealDisk;

    // Promise erased-is-gone.
    #[test]
    fn scrub_removes_segments_whose_recycling_failed() {
        let dir = tempfile::tempdir().unwrap();
        let obstacle = dir.path().join(spare_name(1));
        fs::create_dir_all(&obstacle).unwrap();
        for number in [1, 2] {
            fs::write(dir.path().join(segment_name(number)), "erased").unwrap();
        }
        let segments = Segments::new(Arc::new(RealDisk::new(dir.path())), 6, 2, false, Box::new(|| false));
        segments.retire(vec![1, 2]).unwrap_err();
        fs::remove_dir(obstacle).unwrap();
        segments.begin_scrub().unwrap();
        assert!(segments.old_files_removed(3).unwrap());
    }

    #[test]
    fn scrub_removes_a_spare_that_failed_to_become_a_segment() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join(segment_name(2))).unwrap();
        let segments = Segments::new(Arc::new(RealDisk::new(dir.path())), 4 * BLOCK, 2, false, Box::new(|| false));
        let header =
            SegmentHeader { store: [1; 16], segment: 2, counter: 0, epoch: 0, synced: 0, first_live: 1, next: false };
        assert!(segments.make(header).is_err() && dir.path().join(spare_name(2)).exists());
        segments.begin_scrub().unwrap();
        assert!(segments.old_files_removed(2).unwrap());
    }
}
