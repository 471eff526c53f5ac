//! Monitors free disk space, and restricts writing as it runs out.
//!
//! Below the first threshold the node accepts no proposals and no snapshots, and compactions wait while they would use
//! up the remaining space (`engine::RocksEngine`). Entries that other nodes replicate are still written, in the end
//! into the space freed by giving up the ballast file. Below the last threshold the node exits, before a write of
//! RocksDB's manifest can meet a full disk: retrying that write can lose the manifest, and with it the node's copy.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use hansard_failpoint::{self as failpoint, Point};

use crate::disk::Disk;
use crate::error::OpenError;
use crate::options::FatalHook;
use crate::stats::Stats;

const BALLAST: &str = "BALLAST";

/// How many times the room below which no proposals are taken is left to them, and to compactions, by work that can wait.
const AMPLE: u64 = 4;

/// The disk at the last probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StorePressure {
    /// Bytes that can still be written.
    pub free_bytes: u64,
    /// Whether new proposals may be taken. Votes and what replication demands are written all the same.
    pub accepting: bool,
    /// Whether the ballast file is in place.
    pub ballast: bool,
}

/// Watches free space; holds a file that can be given up when it runs out.
pub(crate) struct SpaceMonitor {
    disk: Arc<dyn Disk>,
    ballast_bytes: u64,
    stop_below: u64,
    free_ballast_below: u64,
    end_below: u64,
    now: Mutex<StorePressure>,
    ended: AtomicBool,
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
            end_below: options.end_below,
            now: Mutex::new(StorePressure { free_bytes: u64::MAX, accepting: true, ballast }),
            ended: AtomicBool::new(false),
            stats,
        }
    }

    pub(crate) fn pressure(&self) -> StorePressure {
        *self.now.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether there is room for work that can wait, and that takes some until compactions give it back.
    pub(crate) fn is_ample(&self) -> bool {
        self.pressure().free_bytes >= self.stop_below.saturating_mul(AMPLE)
    }

    /// Whether there is room to start: what a start writes, it writes before anybody watches.
    pub(crate) fn check(&self) -> Result<(), OpenError> {
        self.probe();
        match self.pressure().free_bytes {
            free if free < self.end_below => Err(OpenError::Full { free, needed: self.end_below }),
            _ => Ok(()),
        }
    }

    /// Looks at the disk, and ends the node if next to nothing is left.
    pub(crate) fn watch(&self, fatal: &FatalHook) {
        self.probe();
        let free = self.pressure().free_bytes;
        if free < self.end_below && !self.ended.swap(true, Ordering::Relaxed) {
            let needed = self.end_below;
            fatal(&format!("the disk is full: {free} bytes are free, but a node needs {needed}; free up space"));
        }
    }

    fn free(&self) -> Option<u64> {
        let free = self.disk.free_bytes();
        free.inspect_err(|error| tracing::warn!(%error, "failed to determine free disk space")).ok()
    }

    /// Looks at the disk; gives the ballast up, or puts it back, as the thresholds say.
    pub(crate) fn probe(&self) {
        let Some(mut free) = self.free() else { return };
        let had_ballast = self.pressure().ballast;
        let roomy = free > self.stop_below.saturating_add(2 * self.ballast_bytes);
        if had_ballast && free < self.free_ballast_below {
            self.free_ballast();
            free = self.free().unwrap_or(free);
        } else if !had_ballast && self.ballast_bytes > 0 && roomy {
            self.make_ballast();
        }
        let mut now = self.now.lock().unwrap_or_else(PoisonError::into_inner);
        let accepting = free >= self.stop_below && (now.ballast || self.ballast_bytes == 0);
        if accepting != now.accepting {
            tracing::warn!(free_bytes = free, accepting, "writes paused or resumed because free disk space changed");
        }
        (now.free_bytes, now.accepting) = (free, accepting);
        Stats::set(&self.stats.free_bytes, free);
    }

    fn make_ballast(&self) {
        let made =
            failpoint::io(Point::BallastMake).and_then(|()| self.disk.create(BALLAST, self.ballast_bytes, &|_| ()));
        match made {
            Ok(_) => self.now.lock().unwrap_or_else(PoisonError::into_inner).ballast = true,
            Err(error) => {
                let _ = self.disk.remove(BALLAST);
                tracing::warn!(%error, "failed to create the ballast file");
            }
        }
    }

    /// Gives the ballast up so that votes, marks and the next segment still fit; whether there was any.
    pub(crate) fn free_ballast(&self) -> bool {
        let mut now = self.now.lock().unwrap_or_else(PoisonError::into_inner);
        now.accepting = false;
        if !std::mem::take(&mut now.ballast) {
            return false;
        }
        failpoint::pass(Point::BallastFree);
        tracing::warn!("the disk is nearly full: released the ballast file and stopped accepting writes");
        self.disk.remove(BALLAST).is_ok()
    }
}
