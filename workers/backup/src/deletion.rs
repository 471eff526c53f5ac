//! Deletes expired backups, and what only they need.

use std::collections::BTreeSet;

use anyhow::Result;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_objects::{Location, ObjectInfo, remove_staging_files};

use super::manifest::Manifest;
use super::repository::Repository;
use super::{attachments, layout};

/// The number of objects deleted concurrently. A day of backups has tens of thousands.
const DELETE_CONCURRENCY: usize = 32;
/// No write takes this long, in seconds.
const STAGING_AGE_S: i64 = 24 * 3_600;

impl Repository {
    /// Deletes the objects among `found` that are in the `expired` directories. Returns the number of backups.
    pub(super) async fn delete(&self, found: &[ObjectInfo], expired: &BTreeSet<String>) -> usize {
        let belongs = |name: &str| name.match_indices('/').any(|(end, _)| expired.contains(&name[..end]));
        // Delete manifests first, so that a partly deleted backup is never taken for a complete one.
        let (manifests, others): (Vec<_>, Vec<_>) = found
            .iter()
            .filter(|object| belongs(&object.name))
            .partition(|object| object.name.ends_with(Manifest::NAME));
        let count = manifests.len();
        if let Err(error) = self.delete_attachments(&manifests).await {
            tracing::warn!(error = format!("{error:#}"), "cannot delete the attachments of erased messages");
        }
        for objects in [manifests, others] {
            let deleted = stream::iter(objects).map(|object| self.objects.delete(&object.name));
            if let Err(error) = deleted.buffer_unordered(DELETE_CONCURRENCY).try_collect::<()>().await {
                tracing::warn!(%error, "cannot delete an expired backup; an object lock may protect it");
                break;
            }
        }
        count
    }

    async fn delete_attachments(&self, expired: &[&ObjectInfo]) -> Result<()> {
        let Some(copy) = attachments::existing_copy(&self.store).await? else { return Ok(()) };
        for ObjectInfo { name, .. } in expired {
            if let Ok(manifest) = Manifest::decode(name, &self.objects.read(name).await?) {
                attachments::delete_erased(&copy, &manifest).await?;
            }
        }
        Ok(())
    }

    /// Deletes what interrupted writes have left in the chains of a directory store. It may contain erased text.
    pub(super) async fn delete_staging_files(&self, now_s: i64) -> Result<()> {
        let Location::Directory(dir) = layout::location(&self.store, self.part) else { return Ok(()) };
        for chain in self.newest_first().await? {
            let dir = dir.join(chain);
            if let Err(error) =
                tokio::task::spawn_blocking(move || remove_staging_files(&dir, now_s - STAGING_AGE_S)).await?
            {
                tracing::warn!(%error, "cannot delete the temporary files of an interrupted backup");
            }
        }
        Ok(())
    }
}
