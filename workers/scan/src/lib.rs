//! The worker that scans each attachment for viruses and records the verdict. A file cannot be opened before it has a
//! verdict.
//!
//! | module | purpose |
//! |---|---|
//! | `scanner_health` | repeats the scanner's self-test; nothing is scanned while it fails |
//! | `new_messages` | follows the audit log and scans new files; its cursor stays at the first unscanned message |
//! | `rescan` | scans the last week's files again when the scanner has new signatures |
//! | `file_scanner` | scans one file and records the verdict, retrying when the scanner fails |
//!
//! A verdict becomes an entry only if it changes the file's recorded state. So it is safe to scan a file any number of
//! times: by two workers, after a restart, or with new signatures.

mod counters;
mod file_scanner;
mod new_messages;
mod rescan;
mod scanner_health;

use std::sync::Arc;

use hansard_antivirus::Scanner;
use hansard_domain::part::Part;
use hansard_files::Stores;
use hansard_record::{Record, RecordError};
use hansard_runtime::Clock;

pub use counters::Counters;
use file_scanner::FileScanner;
use scanner_health::ScannerHealth;

#[derive(Clone)]
pub struct Scan {
    file_scanner: Arc<FileScanner>,
    part: Part,
    clock: Arc<dyn Clock>,
}

impl Scan {
    /// Creates the worker without connecting to anything. The cluster stores its cursors under `name`.
    pub fn new(
        name: String,
        record: Record,
        stores: Stores,
        scanner: Scanner,
        clock: Arc<dyn Clock>,
        counters: Counters,
    ) -> Self {
        let health = ScannerHealth::new(scanner, clock.clone(), counters.clone());
        Self {
            file_scanner: Arc::new(FileScanner::new(name, record, stores, health, counters)),
            part: Part::ONLY,
            clock,
        }
    }

    /// Limits the worker to the shards of `part`. All parts store their cursors under the same name, so that when the
    /// number of parts changes, a shard's next worker resumes at the first unscanned message.
    #[must_use]
    pub fn with_part(self, part: Part) -> Self {
        Self { part, ..self }
    }

    /// Scans files until an error occurs. The future can be dropped at any time.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix, such as a refused certificate.
    pub async fn run(&self) -> Result<!, RecordError> {
        tokio::select! {
            never = self.file_scanner.health.monitor() => match never {},
            failed = new_messages::follow(&self.file_scanner, self.part) => failed,
            failed = rescan::rounds(&self.file_scanner, self.part, &*self.clock) => failed,
            never = self.file_scanner.counters.update_gauges(&*self.clock) => match never {},
        }
    }
}
