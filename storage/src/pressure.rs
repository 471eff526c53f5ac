//! Monitors free disk space, and restricts writing as it runs out.
//!
//! Below the first threshold the node accepts no proposals and no snapshots, and compactions pause if they would use up
//! the remaining space (`engine::RocksEngine`). Entries that other nodes replicate are still written, eventually into
//! the space freed by deleting the ballast file. Below the last threshold the node exits before a write of RocksDB's
//! manifest can hit a full disk. Retrying that write can lose the manifest, and with it the node's data.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use hansard_failpoint::{self as failpoint, Point};

use crate::disk::{Disk, is_disk_failure};
use crate::error::OpenError;
use crate::locked;
use crate::options::FatalHook;
use crate::stats::Stats;

const BALLAST: &str = "BALLAST";

/// Deferrable work runs only while the free space is at least this multiple of the threshold for accepting proposals.
/// The rest is reserved for proposals and compactions.
const AMPLE_FACTOR: u64 = 4;

/// The state of the disk at the last probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StorePressure {
    pub free_bytes: u64,
    /// Whether new proposals may be accepted. Votes and replicated entries are written regardless.
    pub accepting: bool,
    /// Whether the ballast file exists.
    pub ballast: bool,
}

/// Monitors free space, and manages the ballast file, which reserves space for when the disk is nearly full.
pub(crate) struct SpaceMonitor {
    disk: Arc<dyn Disk>,
    ballast_bytes: u64,
    stop_below: u64,
    free_ballast_below: u64,
    exit_below: u64,
    latest: Mutex<StorePressure>,
    exiting: AtomicBool,
    stats: Arc<Stats>,
}

impl SpaceMonitor {
    pub(crate) fn new(disk: Arc<dyn Disk>, options: &crate::Options, stats: Arc<Stats>) -> Self {
        let ballast = matches!(disk.len(BALLAST), Ok(Some(len)) if len >= options.ballast_bytes);
        Self {
            disk,
            ballast_bytes: options.ballast_bytes,
            stop_below: options.stop_accepting_below,
            free_ballast_below: options.free_ballast_below,
            exit_below: options.exit_below,
            latest: Mutex::new(StorePressure { free_bytes: u64::MAX, accepting: true, ballast }),
            exiting: AtomicBool::new(false),
            stats,
        }
    }

    pub(crate) fn pressure(&self) -> StorePressure {
        *locked(&self.latest)
    }

    /// Returns whether there is enough space for deferrable work, which uses extra space until compactions reclaim it.
    pub(crate) fn is_ample(&self) -> bool {
        self.pressure().free_bytes >= self.stop_below.saturating_mul(AMPLE_FACTOR)
    }

    /// Checks that there is enough space to start. The writes during a start happen before the monitoring thread runs.
    pub(crate) fn check(&self) -> Result<(), OpenError> {
        self.probe().map_err(OpenError::io("creating the ballast file"))?;
        match self.pressure().free_bytes {
            free if free < self.exit_below => Err(OpenError::Full { free, needed: self.exit_below }),
            _ => Ok(()),
        }
    }

    /// Probes the disk, and calls the fatal hook if the disk fails or its free space is below the exit threshold.
    pub(crate) fn watch(&self, fatal: &FatalHook) {
        if let Err(error) = self.probe() {
            return fatal(&format!("the ballast file could not be written: {error}"));
        }
        let free = self.pressure().free_bytes;
        if free < self.exit_below && !self.exiting.swap(true, Ordering::Relaxed) {
            let needed = self.exit_below;
            fatal(&format!("the disk is full: {free} bytes are free, but a node needs {needed}; free up space"));
        }
    }

    fn free(&self) -> Option<u64> {
        let free = self.disk.free_bytes();
        free.inspect_err(|error| tracing::warn!(%error, "failed to determine free disk space")).ok()
    }

    /// Measures the free space, and deletes or recreates the ballast file according to the thresholds.
    fn probe(&self) -> io::Result<()> {
        let Some(mut free) = self.free() else { return Ok(()) };
        let had_ballast = self.pressure().ballast;
        let has_space = free > self.stop_below.saturating_add(2 * self.ballast_bytes);
        if had_ballast && free < self.free_ballast_below {
            self.free_ballast();
            free = self.free().unwrap_or(free);
        } else if !had_ballast && self.ballast_bytes > 0 && has_space {
            self.make_ballast()?;
        }
        let mut latest = locked(&self.latest);
        let accepting = free >= self.stop_below && (latest.ballast || self.ballast_bytes == 0);
        if accepting != latest.accepting {
            tracing::warn!(free_bytes = free, accepting, "writes paused or resumed because free disk space changed");
        }
        (latest.free_bytes, latest.accepting) = (free, accepting);
        Stats::set(&self.stats.free_bytes, free);
        Ok(())
    }

    /// Returns an error only if the disk has failed. After any other error, the next probe tries again.
    fn make_ballast(&self) -> io::Result<()> {
        let made =
            failpoint::io(Point::BallastMake).and_then(|()| self.disk.create(BALLAST, self.ballast_bytes, &|_| ()));
        match made {
            Ok(_) => locked(&self.latest).ballast = true,
            Err(error) => {
                let _ = self.disk.remove(BALLAST);
                if is_disk_failure(&error) {
                    return Err(error);
                }
                tracing::warn!(%error, "failed to create the ballast file");
            }
        }
        Ok(())
    }

    /// Deletes the ballast file, so that votes, tail marks and the next segment still fit. Returns whether that freed
    /// space.
    pub(crate) fn free_ballast(&self) -> bool {
        let mut latest = locked(&self.latest);
        latest.accepting = false;
        if !std::mem::take(&mut latest.ballast) {
            return false;
        }
        failpoint::pass(Point::BallastFree);
        tracing::warn!("the disk is nearly full: released the ballast file and stopped accepting writes");
        self.disk.remove(BALLAST).is_ok()
    }
}
