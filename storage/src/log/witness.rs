//! The witness file: a copy of the tail mark, stored outside the segments.
//!
//! The tail mark in a segment's header cannot reveal that the segment was replaced by an older copy, which looks
//! complete. The witness is written after each sync, before any callback runs. It is synced in the background, so that
//! no batch waits for it. It never overstates the log: after a kill it covers every batch, and after a power failure
//! the batches before its own last sync.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use hansard_failpoint::{self as failpoint, Point};

use super::format::{BLOCK, SegmentHeader};
use super::segments::DIR;
use crate::disk::{Disk, DiskFile};
use crate::error::OpenError;

/// The file's path in the data directory.
pub(super) const FILE: &str = "log/witness";
const BYTES: u64 = 2 * BLOCK;

/// Reads the tail mark from the witness file. Returns 0 if the file is missing or invalid: the witness protects the
/// log, but its own loss is tolerated.
pub(crate) fn read(disk: &dyn Disk, store: [u8; 16]) -> Result<u64, OpenError> {
    let failed = || OpenError::io(format!("reading {FILE}"));
    if disk.len(FILE).map_err(failed())? != Some(BYTES) {
        return Ok(0);
    }
    let file = disk.open(FILE).map_err(failed())?;
    let mut synced = 0;
    for slot in 0..2 {
        let bytes = file.read_at(slot * BLOCK, BLOCK as usize).map_err(failed())?;
        if let Ok(mark) = SegmentHeader::decode(&bytes)
            && mark.store == store
        {
            synced = synced.max(mark.synced);
        }
    }
    Ok(synced)
}

pub(crate) struct Witness {
    file: Arc<dyn DiskFile>,
    counter: AtomicU64,
    /// Whether the file has been written since its last sync.
    dirty: AtomicBool,
}

impl Witness {
    pub(crate) fn open(disk: &dyn Disk) -> io::Result<Self> {
        let file = match disk.len(FILE)? {
            Some(BYTES) => disk.open(FILE)?,
            _ => {
                failpoint::io(Point::WitnessCreate)?;
                disk.create(FILE, BYTES, &|_| ())?
            }
        };
        // Always sync the directory: the run that created the file may have died before its name was durable.
        failpoint::io(Point::WitnessNamed)?;
        disk.sync_dir(DIR)?;
        Ok(Self { file, counter: AtomicU64::new(0), dirty: AtomicBool::new(false) })
    }

    /// Writes the tail mark. The two slots alternate, so that a torn write cannot destroy both.
    pub(crate) fn write(&self, mark: SegmentHeader) -> io::Result<()> {
        failpoint::io(Point::WitnessWrite)?;
        let mark = SegmentHeader { counter: self.counter.fetch_add(1, Ordering::Relaxed), ..mark };
        self.file.write_at(mark.slot(), &mark.encode())?;
        self.dirty.store(true, Ordering::Release);
        Ok(())
    }

    /// Syncs the file if it has been written since the last sync.
    pub(crate) fn sync(&self) -> io::Result<()> {
        if !self.dirty.swap(false, Ordering::AcqRel) {
            return Ok(());
        }
        failpoint::io(Point::WitnessSync)?;
        self.file.sync()
    }
}
