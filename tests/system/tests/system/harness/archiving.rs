//! Archives a cluster's history on demand. With `TEST_ARCHIVE=FOLDER`, the harness does so in every test, just before
//! the test reads or changes old messages.
//!
//! The folder holds the history stores of all clusters, so that restores find them. Its file `archived-tests` gets the
//! name of a test whenever messages are archived for it.

use std::{
    collections::BTreeMap,
    fs,
    io::Write,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::{
    ShardId,
    archive::{PageKind, PageRows},
    limits::LEAVES_PER_ROW,
};
use hansard_record::{Record, RecordConfig, RecordError};
use hansard_runtime::net::{TcpTransport, TlsPaths};
use tokio::time::{Instant, sleep};

use super::{binary, cluster::Ready, request_id};

/// The folders of the history stores in the data directory of `hansard dev --archive`.
pub const STORES: [&str; 2] = ["history", "history-mirror"];

/// Prefixes of the tests that ignore `TEST_ARCHIVE`.
const EXEMPT: [&str; 5] = [
    // They set up their own archives.
    "archive",
    "lost_shards::shard_without_replicas_is_restored_with_its_archive",
    // It alters the local rows of a message.
    "evidence::verify_detects_tampering_in_a_stopped_nodes_folder",
    // It needs a large full backup, and archiving makes that small.
    "backup_parts::incremental_backups_continue_during_a_full_backup",
    // Earlier releases cannot archive.
    "releases::",
];

/// A test continues if a call or a pass takes this long, because it may have broken its cluster on purpose.
const PATIENCE: Duration = Duration::from_secs(10);
/// After such a timeout, no test waits for the cluster for this long.
const PAUSE: Duration = Duration::from_secs(20);

/// Adds entries until a shard's last row of leaf hashes is full, because its entries are not archived before that. The
/// entries record the start and end of a worker's cursor, so users do not see them.
pub async fn fill_leaves(record: &Record, shard: ShardId) -> Result<(), RecordError> {
    let size = record.size(shard).await?;
    let pairs = stream::iter(0..(size.next_multiple_of(LEAVES_PER_ROW) - size).div_ceil(2)).map(async |_| {
        let name = format!("filler-{}", &request_id()[16..]);
        record.move_cursor(&name, shard, u64::MAX).await?;
        record.end_cursor(&name, shard).await
    });
    pairs.buffer_unordered(16).try_collect().await
}

/// Returns the kinds of a shard's pages that a worker has yet to archive.
pub async fn pending_pages(record: &Record, shard: ShardId) -> Result<Vec<PageKind>, RecordError> {
    let (mut kinds, mut from) = (Vec::new(), Default::default());
    loop {
        let (pages, next) = record.plan_archive(shard, Duration::ZERO, from).await?;
        kinds.extend(pages.into_iter().map(|page| PageRows::decode(page).unwrap().id().kind));
        if next.is_empty() {
            return Ok(kinds);
        }
        from = next;
    }
}

fn test_name() -> String {
    thread::current().name().unwrap_or_default().to_owned()
}

fn folder() -> Option<PathBuf> {
    let folder = std::env::var_os("TEST_ARCHIVE")?;
    (!EXEMPT.iter().any(|prefix| test_name().starts_with(prefix))).then(|| folder.into())
}

/// Gives restores and verifications the history stores.
pub fn pass_stores(command: &mut Command) {
    if let Some(folder) = folder() {
        command.env("HANSARD_HISTORY_STORES", STORES.map(|store| folder.join(store).display().to_string()).join(","));
    }
}

/// Adds the flag to a `hansard dev` command, and links its stores to the common ones. Returns whether it did.
pub(super) fn enable(dev: &mut Command, data: &Path) -> bool {
    let is_current = dev.get_program() == binary() || dev.get_args().any(|arg| arg == binary());
    let Some(folder) = folder().filter(|_| is_current) else { return false };
    fs::create_dir_all(data).unwrap();
    for store in STORES.into_iter().filter(|store| !data.join(store).exists()) {
        fs::create_dir_all(folder.join(store)).unwrap();
        std::os::unix::fs::symlink(folder.join(store), data.join(store)).unwrap();
    }
    dev.args(["--archive", "0s"]);
    true
}

/// Archives one cluster's history if `TEST_ARCHIVE` is set, and otherwise does nothing.
#[derive(Clone, Default)]
pub struct Archiving(Option<Arc<Mutex<State>>>);

struct State {
    config: RecordConfig,
    /// The size of each shard when it was last archived.
    sizes: BTreeMap<ShardId, u64>,
    paused_until: Instant,
}

impl Archiving {
    pub(super) fn new(data: &Path, ready: &Ready) -> Self {
        let file = |name: &str| data.join("dev").join(name);
        let config = RecordConfig {
            nodes: ready.nodes.iter().map(|node| node.rpc.clone()).collect(),
            site: "boston".to_owned(),
            tls: Some(TlsPaths::mutual(file("worker.pem"), file("worker.key"), file("ca.pem"))),
            retry_timeout: PATIENCE,
        };
        Self(Some(Arc::new(Mutex::new(State { config, sizes: BTreeMap::new(), paused_until: Instant::now() }))))
    }

    /// Blocks until all messages so far are archived, except for each room's newest.
    pub fn catch_up(&self) {
        let Some((state, folder)) = self.0.as_ref().zip(folder()) else { return };
        let state = &mut *state.lock().unwrap_or_else(PoisonError::into_inner);
        if Instant::now() < state.paused_until {
            return;
        }
        // The caller may be in a runtime, which cannot be nested.
        let run = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(state.archive())
        };
        match thread::scope(|scope| scope.spawn(run).join().unwrap()) {
            Some(true) => {
                let mut list =
                    fs::File::options().create(true).append(true).open(folder.join("archived-tests")).unwrap();
                list.write_all(format!("{}\n", test_name()).as_bytes()).unwrap();
            }
            Some(false) => {}
            None => state.paused_until = Instant::now() + PAUSE,
        }
    }
}

impl State {
    /// Returns whether pages of rooms were archived, or `None` if the cluster does not archive now.
    async fn archive(&mut self) -> Option<bool> {
        let record = Record::new(self.config.clone(), Arc::new(TcpTransport)).unwrap();
        let (mut filled, mut has_messages) = (Vec::new(), false);
        for shard in record.room_shard_list().await.ok()?.into_iter().filter(|shard| shard.confined.is_empty()) {
            if self.sizes.get(&shard.id) != Some(&record.size(shard.id).await.ok()?) {
                fill_leaves(&record, shard.id).await.ok()?;
                self.sizes.insert(shard.id, record.size(shard.id).await.ok()?);
                let pages = pending_pages(&record, shard.id).await.ok()?;
                has_messages |= pages.iter().any(|kind| matches!(kind, PageKind::Room(_)));
                filled.push(shard.id);
            }
        }
        for shard in filled.into_iter().filter(|_| has_messages) {
            let deadline = Instant::now() + PATIENCE;
            while !pending_pages(&record, shard).await.ok()?.is_empty() {
                if Instant::now() > deadline {
                    return None;
                }
                sleep(Duration::from_millis(100)).await;
            }
        }
        Some(has_messages)
    }
}
