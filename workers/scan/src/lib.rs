//! Has each file scanned that people send, and its verdict recorded: until then nobody can open it.
//!
//! | module | does |
//! |---|---|
//! | `health` | lets the scanner prove itself, again and again; nothing is scanned while it can't |
//! | `newcomers` | follows the record, and has the files of each message judged; its cursor stands at the first that waits |
//! | `again` | has last week's files judged again when the scanner has new signatures |
//! | `file_scanner` | judges one file, however often the scanner fails |
//!
//! A verdict makes an entry only if it changes what is known of a file. So files may be judged as often as one likes: by two workers, after a
//! restart, by new signatures.

mod counters;
mod file_scanner;
mod new_messages;
mod rescan;
mod scanner_health;

use std::convert::Infallible;
use std::sync::Arc;

use hansard_antivirus::Scanner;
use hansard_files::Files;
use hansard_record::{Record, RecordError};
use hansard_runtime::Clock;

pub use counters::Counters;
use file_scanner::FileScanner;
use scanner_health::ScannerHealth;

/// What scans files.
#[derive(Clone)]
pub struct Scan {
    file_scanner: Arc<FileScanner>,
    clock: Arc<dyn Clock>,
}

impl Scan {
    /// Nothing is asked yet. `name`: that of its cursors.
    pub fn new(
        name: String,
        record: Record,
        files: Files,
        scanner: Scanner,
        clock: Arc<dyn Clock>,
        counters: Counters,
    ) -> Self {
        let health = ScannerHealth::new(scanner, clock.clone(), counters.clone());
        Self { file_scanner: Arc::new(FileScanner::new(name, record, files, health, counters)), clock }
    }

    /// Has files scanned for ever. It can be dropped at any moment.
    ///
    /// # Errors
    /// What no waiting mends, as a certificate that is refused.
    pub async fn run(&self) -> Result<Infallible, RecordError> {
        tokio::select! {
            never = self.file_scanner.health.keep() => match never {},
            failed = new_messages::follow(&self.file_scanner) => failed,
            failed = rescan::rounds(&self.file_scanner, &*self.clock) => failed,
            never = self.file_scanner.counters.tell(&*self.clock) => match never {},
        }
    }
}
