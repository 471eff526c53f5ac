//! Garbage collection: deletes the objects that neither a shard nor a backup needs, and empties those that are mostly
//! unused.
//!
//! The shard first retires an object, so that it accepts no more pages. It forgets the object only after every store
//! has deleted it, so an interrupted deletion is repeated.

use anyhow::{Result, anyhow};
use futures_util::future::BoxFuture;
use hansard_domain::archive::{ArchiveChange, ObjectId, object_site};
use hansard_objects::ObjectsError;
use hansard_record::{ArchiveListing, ArchivedObject};
use tokio::sync::OnceCell;

use super::pass::Pass;

/// An object is emptied if less than one in this many of its bytes is live.
const SPARSE_RATIO: u64 = 4;

/// The backups that may need archived objects.
pub trait KeptBackups: Send + Sync {
    /// Returns a time, in microseconds UTC, before which no backup can be restored. `None` means that it is unknown.
    fn oldest_us(&self) -> BoxFuture<'_, Result<Option<i64>>>;
}

pub(super) struct Collection {
    pub(super) backups: Box<dyn KeptBackups>,
    /// The lineage for which an operator has confirmed that nothing from before needs the objects.
    pub(super) confirmed_lineage: String,
}

/// Collects garbage during one pass.
pub(super) struct Collector<'a> {
    collection: &'a Collection,
    /// The backups are examined at most once, and only if there is garbage.
    oldest_backup_us: OnceCell<Result<Option<i64>>>,
}

impl<'a> Collector<'a> {
    pub(super) fn new(collection: &'a Collection) -> Self {
        Self { collection, oldest_backup_us: OnceCell::new() }
    }

    pub(super) async fn collect(&self, pass: &Pass<'_>, listing: &ArchiveListing) -> Result<()> {
        let Collection { backups, confirmed_lineage } = self.collection;
        // Only the shard's own sites decide about its objects, apart from those that it has left behind.
        let is_garbage = |object: &&ArchivedObject| {
            pass.stores.has_site(object_site(&object.name))
                && (!pass.shard.is_withheld || pass.is_misplaced(object))
                && (object.pages == 0 || object.live_bytes.saturating_mul(SPARSE_RATIO) < object.size)
        };
        let (unused, sparse): (Vec<_>, Vec<_>) =
            listing.objects.iter().filter(is_garbage).partition(|object| object.pages == 0);
        if unused.is_empty() && sparse.is_empty() {
            return Ok(());
        }
        if !listing.lineage.is_empty() && listing.lineage != *confirmed_lineage {
            tracing::warn!(
                shard = %pass.shard.id,
                "unused history is not deleted after a restore or a forced failover; once the earlier nodes are gone \
                 and no backup from before is needed, add --predecessor-gone {}",
                listing.lineage
            );
            return Ok(());
        }
        let oldest_us = self.oldest_backup_us.get_or_init(|| backups.oldest_us()).await.as_ref();
        let oldest_us = oldest_us.map_err(|error| anyhow!("cannot find the oldest backup: {error:#}"))?;
        let Some(oldest_us) = *oldest_us else { return Ok(()) };
        for object in unused.into_iter().filter(|object| object.unused_since_us < oldest_us) {
            self.delete(pass, &object.name, oldest_us).await?;
        }
        // The next pass archives these pages again.
        pass.recall(sparse).await
    }

    async fn delete(&self, pass: &Pass<'_>, name: &str, oldest_backup_us: i64) -> Result<()> {
        let (_turn, shard) = (pass.turn.lock().await, pass.shard.id);
        if !pass.record.retire_object(shard, name, oldest_backup_us, &self.collection.confirmed_lineage).await? {
            return Ok(());
        }
        match pass.stores.delete(name).await {
            Err(error @ ObjectsError::Refused { .. }) => {
                tracing::info!(%shard, %error, "an object lock may protect unused history; will retry");
                return Ok(());
            }
            deleted => deleted?,
        }
        pass.record.change_archive(shard, name, &ArchiveChange::Forget { object: ObjectId::of(name) }).await?;
        pass.counters.deleted_objects.inc();
        tracing::info!(%shard, object = name, "deleted unused history");
        Ok(())
    }
}
