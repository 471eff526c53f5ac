//! The worker that keeps the file store consistent with the audit log. It marks the files of messages as kept, and
//! deletes erased and unsent files.

mod unsent;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use hansard_domain::file::NO_SCANNER;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, File, FileState, Kind, Selector, ShardId, Verdict, content};
use hansard_files::{Files, FilesError, Stores, Ticket};
use hansard_record::{Record, RecordError, ShardInfo, Until, Worker};
use hansard_runtime::{Clock, SystemClock};

/// The interval between sweeps for uploads that belong to no message.
const SWEEP_INTERVAL: Duration = Duration::from_secs(3_600);
/// The delay before the first sweep. It is short, so that a process that never runs for a full hour still sweeps.
const FIRST_SWEEP_DELAY: Duration = Duration::from_secs(5);
/// The delay after a failed sweep, doubled with each further failure. It starts short, because the cluster may only
/// have been starting up.
const SWEEP_RETRY_DELAY: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub struct FileKeeper {
    name: String,
    stores: Stores,
    /// Whether the operator has disabled virus scanning. Each file then gets a clean verdict with `none` as the
    /// scanner.
    unscanned: bool,
}

impl FileKeeper {
    /// Opens the default store at `place`, and the stores in `site_files`. `scan` is the text `none` to disable
    /// scanning, or absent if a scan worker gives the verdicts.
    pub fn new(name: String, place: &str, site_files: &[String], scan: Option<&str>) -> Result<Self> {
        let unscanned = match scan {
            None | Some("") => false,
            Some(NO_SCANNER) => true,
            Some(other) => {
                bail!(
                    "bad configuration: invalid scan value {other:?}; use `none`, or omit it and run `hansard worker \
                     scan`"
                )
            }
        };
        Ok(Self { name, stores: Stores::open(place, site_files).context("bad configuration: files")?, unscanned })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Follows the audit log and sweeps the stores, until an error occurs.
    pub async fn run(self, record: Record) -> Result<()> {
        let worker = Arc::new(FileKeeperWorker { keeper: self, record: record.clone() });
        let sweeping = async {
            tokio::time::sleep(FIRST_SWEEP_DELAY).await;
            let mut retry = SWEEP_RETRY_DELAY;
            loop {
                let now_s = SystemClock.now_us().div_euclid(1_000_000);
                let pause = match sweep_all(&worker.keeper.stores, &record, now_s).await {
                    Ok(()) => {
                        retry = SWEEP_RETRY_DELAY;
                        SWEEP_INTERVAL
                    }
                    Err(error) => {
                        tracing::warn!(error = format!("{error:#}"), "cannot delete unsent uploads; will retry");
                        let doubled = (retry * 2).min(SWEEP_INTERVAL);
                        std::mem::replace(&mut retry, doubled)
                    }
                };
                tokio::time::sleep(pause).await;
            }
        };
        tokio::select! {
            worked = hansard_record::run(&record, worker.clone(), Until::Stopped) => worked.map(drop)?,
            () = sweeping => {}
        }
        Ok(())
    }

    async fn apply_entry(&self, record: &Record, shard: ShardId, entry: &RecordEntry) -> Result<(), RecordError> {
        let header = &entry.header;
        let (Some(room), Some(seq)) = (header.room, header.seq) else { return Ok(()) };
        let content = || entry.content().and_then(|content| Content::decode(&content).ok()).unwrap_or_default();
        let store = || self.stores.of(&record.confinement(shard)).map_err(|error| RecordError::Work(error.to_string()));
        if matches!(header.kind, Kind::Erased | Kind::Expired) {
            let seqs = content::seqs(content().gone.as_deref().unwrap_or_default()).unwrap_or_default();
            store()?.erase_all(room.as_bytes(), seqs).await.map_err(failed)?;
        }
        let files = if header.kind.is_message() { content().attached() } else { Vec::new() };
        if files.is_empty() {
            return Ok(());
        }
        let ids = files.iter().map(|file| *file.id.as_bytes());
        let was_held = content().is_released() || header.request.scheduled_seq().is_some();
        let importer = if header.is_imported() { uploader_of(store()?, &files[0]).await? } else { None };
        let uploader = importer.unwrap_or(*header.actor.as_bytes());
        store()?.keep(room.as_bytes(), seq, &uploader, was_held, ids).await.map_err(failed)?;
        for file in (1..=files.len()).filter(|_| self.unscanned) {
            let (state, scanner) = (FileState::Clean, NO_SCANNER.to_owned());
            let verdict = Verdict { file, state, signatures_s: 0, scanner, found: String::new() };
            record.judge_file(&self.name, shard, (room, seq), &verdict).await?;
        }
        Ok(())
    }
}

/// Returns who uploaded a file, unless it is gone. An imported file comes from an operator, not from its author.
async fn uploader_of(files: &Files, file: &File) -> Result<Option<[u8; 16]>, RecordError> {
    match files.info(&Ticket { id: *file.id.as_bytes(), key: file.key.0 }).await {
        Ok(info) => Ok(Some(info.metadata.uploader)),
        Err(error @ FilesError::Store(_)) => Err(failed(error)),
        Err(_) => Ok(None),
    }
}

fn failed(error: FilesError) -> RecordError {
    RecordError::Work(format!("file store error: {error}"))
}

struct FileKeeperWorker {
    keeper: FileKeeper,
    record: Record,
}

impl Worker for FileKeeperWorker {
    fn name(&self) -> &str {
        &self.keeper.name
    }

    fn follows(&self, shard: &ShardInfo) -> bool {
        !shard.is_withheld && self.keeper.stores.of(&shard.confined).is_ok()
    }

    fn selectors(&self) -> Vec<Selector> {
        vec![Selector::Attachments, Selector::Kind(Kind::Erased), Selector::Kind(Kind::Expired)]
    }

    async fn start_index(&self, _shard: ShardId) -> Result<Option<u64>, RecordError> {
        Ok(None)
    }

    async fn process(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        for entry in &entries {
            self.keeper.apply_entry(&self.record, shard, entry).await?;
        }
        Ok(())
    }
}

/// Sweeps all stores, even if one fails, and returns the first error. A sweep reads no content from the nodes, so it
/// works at any site.
async fn sweep_all(stores: &Stores, record: &Record, now_s: i64) -> Result<()> {
    let mut result = Ok(());
    for files in stores.all() {
        let swept = unsent::sweep(files, record, now_s).await;
        result = result.and(swept);
    }
    result
}
