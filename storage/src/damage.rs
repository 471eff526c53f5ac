//! Recognises damage to the state database, and remembers it across restarts.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::SystemTime;

/// Whether an error's text reports a failed checksum or an unreadable sector. RocksDB's C API returns only texts.
pub fn is_damage(error: &str) -> bool {
    error.contains("Corruption:") || error.contains("While pread")
}

/// An empty file in the data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DamageMarker {
    /// The database must not be compacted.
    Damaged,
    /// The next start begins with a repair.
    Repair,
    /// A repair ended when this file was written.
    Repaired,
}

impl DamageMarker {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Damaged => "DAMAGED",
            Self::Repair => "REPAIR",
            Self::Repaired => "REPAIRED",
        }
    }

    /// Returns when the marker was set, if it is set.
    pub fn time(self, dir: &Path) -> Option<SystemTime> {
        fs::metadata(dir.join(self.name())).ok()?.modified().ok()
    }

    pub fn set(self, dir: &Path) -> io::Result<()> {
        File::create(dir.join(self.name())).map(drop)
    }

    pub fn clear(self, dir: &Path) -> io::Result<()> {
        self.time(dir).map_or(Ok(()), |_| fs::remove_file(dir.join(self.name())))
    }
}
