//! One pass over one shard: moves its old history to the stores, or brings it back.

use std::time::Duration;

use anyhow::{Result, ensure};
use bytes::Bytes;
use hansard_domain::archive::{ArchiveChange, Location, ObjectId, PageKey, PageRows, object_site, store_site};
use hansard_record::{ArchivedObject, Record, ShardInfo};
use hansard_runtime::OsEntropy;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;

use super::counters::Counters;
use super::format;
use super::stores::HistoryStores;

/// An object is finished when its pages have this many bytes before compression.
const OBJECT_ROWS_BYTES: usize = 16 << 20;

/// The number of objects that one request for a recall names.
const OBJECTS_PER_RECALL: usize = 1_000;

pub(super) struct Pass<'a> {
    pub(super) record: &'a Record,
    pub(super) stores: &'a HistoryStores,
    pub(super) counters: &'a Counters,
    pub(super) shard: &'a ShardInfo,
    /// Held for one object or one recall at a time. The lock is fair, so the shards take turns, and only one object is
    /// in memory.
    pub(super) turn: &'a Mutex<()>,
}

impl Pass<'_> {
    /// Logs and counts a failure. Returns whether the step succeeded.
    pub(super) fn report(&self, what: &str, result: Result<()>) -> bool {
        let Err(error) = result else { return true };
        tracing::error!(shard = %self.shard.id, error = format!("{error:#}"), "{what}; will retry");
        self.counters.failures.inc();
        false
    }

    /// Archives the history that is older than `age`, if this worker may read the shard and has stores for it.
    pub(super) async fn archive(&self, age: Duration) -> Result<()> {
        if self.shard.is_withheld || !self.stores.has_site(&store_site(&self.shard.confined)) {
            return Ok(());
        }
        let mut from = Bytes::new();
        loop {
            let (_turn, mut pages) = (self.turn.lock().await, Vec::new());
            loop {
                let (planned, next) = self.record.plan_archive(self.shard.id, age, from).await?;
                pages.extend(planned);
                from = next;
                if from.is_empty() || pages.iter().map(Bytes::len).sum::<usize>() >= OBJECT_ROWS_BYTES {
                    break;
                }
            }
            if !pages.is_empty() {
                self.archive_object(pages).await?;
            }
            if from.is_empty() {
                return Ok(());
            }
        }
    }

    /// Stores pages as one object, and then lets the nodes drop their rows.
    async fn archive_object(&self, pages: Vec<Bytes>) -> Result<()> {
        let (record, shard) = (self.record, self.shard.id);
        let (site, to_pack) = (store_site(&self.shard.confined), pages.clone());
        let pack = move || format::pack(shard, &site, &to_pack, &OsEntropy);
        // A simulation has one thread, and must stay deterministic.
        let is_inline = Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread;
        let (object, addresses) = if is_inline { pack()? } else { spawn_blocking(pack).await?? };
        let name = &addresses[0].object;
        let register = ArchiveChange::Register { name: name.clone(), size: object.len() as u64 };
        ensure!(record.change_archive(shard, name, &register).await? > 0, "the shard did not register {name}");
        self.stores.upload(&object, &addresses, &pages).await?;
        self.counters.written_bytes.inc_by(object.len() as u64);
        let mut stored = Vec::new();
        for (rows, address) in pages.into_iter().zip(&addresses) {
            let location = Location { offset: address.offset, len: address.length, key: PageKey(address.key) };
            stored.push((PageRows::decode(rows)?, location));
        }
        let mut archived = 0;
        for change in ArchiveChange::archive_all(ObjectId::of(name), &stored) {
            archived += record.change_archive(shard, name, &change).await?;
        }
        tracing::info!(%shard, object = name, bytes = object.len(), pages = archived, "archived history");
        Ok(())
    }

    /// Whether an object is in the stores of a site that is no longer the shard's first one.
    pub(super) fn is_misplaced(&self, object: &ArchivedObject) -> bool {
        object_site(&object.name) != store_site(&self.shard.confined)
    }

    pub(super) async fn recall_misplaced(&self, objects: &[ArchivedObject]) -> Result<()> {
        self.recall(objects.iter().filter(|object| object.pages > 0 && self.is_misplaced(object)).collect()).await
    }

    pub(super) async fn recall(&self, objects: Vec<&ArchivedObject>) -> Result<()> {
        for objects in objects.chunks(OBJECTS_PER_RECALL) {
            self.recall_named(&Vec::from_iter(objects.iter().map(|object| object.name.clone()))).await?;
        }
        Ok(())
    }

    pub(super) async fn recall_all(&self) -> Result<()> {
        self.recall_named(&[]).await
    }

    async fn recall_named(&self, names: &[String]) -> Result<()> {
        let (mut pages, mut from) = (0, Bytes::new());
        loop {
            let _turn = self.turn.lock().await;
            let (recalled, next) = self.record.recall_archive(self.shard.id, names, from).await?;
            (pages, from) = (pages + recalled, next);
            if from.is_empty() {
                break;
            }
        }
        if pages > 0 {
            tracing::info!(shard = %self.shard.id, pages, "recalled archived history");
        }
        Ok(())
    }
}
