//! What one part of a backup needs to know about the other parts of its store.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::part::Part;
use hansard_record::ShardInfo;

use super::catalog::Catalog;
use super::layout::part_in;
use super::manifest::Manifest;
use super::repository::{Repository, chains};

impl Repository {
    /// Opens all parts that this repository's store has, starting with the top level.
    pub(super) async fn all_parts(&self) -> Result<Vec<Self>> {
        let top = self.of_part(Part::ONLY)?;
        let mut parts: Vec<Part> = top.objects.folders("").await?.iter().filter_map(|name| part_in(name)).collect();
        parts.sort();
        std::iter::once(Ok(top)).chain(parts.into_iter().map(|part| self.of_part(part))).collect()
    }

    /// Returns the newest backup of each other part with the same count, omitting the parts that have none.
    async fn newest_of_siblings(&self) -> Result<Vec<Manifest>> {
        let mut found = Vec::new();
        if self.part != Part::ONLY {
            for other in self.all_parts().await? {
                if other.part != self.part && other.part.count() == self.part.count() {
                    found.extend(other.newest().await?);
                }
            }
        }
        Ok(found)
    }

    /// Returns the time from which the age of backups is measured for pruning: the earliest of `now_us`, each other
    /// part's newest backup, and the last complete restore point, which must not be deleted. Returns `None` if a part
    /// has no backup yet or no point is complete. `elsewhere` is as for [`Catalog::last_complete_us`].
    pub(super) async fn time_for_pruning(&self, now_us: i64, elsewhere: &BTreeMap<usize, u64>) -> Result<Option<i64>> {
        let siblings = self.newest_of_siblings().await?;
        if siblings.len() + 1 != self.part.count() as usize {
            return Ok(None);
        }
        // An unsplit backup that reached all shards is complete, unless it depends on other sites.
        if self.part == Part::ONLY && elsewhere.is_empty() {
            return Ok(Some(now_us));
        }
        let now_us = siblings.iter().map(|newest| newest.until_us).fold(now_us, i64::min);
        let mut layout = self.all_parts().await?;
        layout.retain(|other| other.part.count() == self.part.count());
        let catalog = Catalog::new(layout.into_iter().map(Arc::new).collect());
        Ok(Box::pin(catalog.last_complete_us(elsewhere)).await?.map(|complete_us| complete_us.min(now_us)))
    }

    /// Deletes the expired chains that were taken with another number of parts, including their newest. Returns the
    /// number of backups deleted.
    pub(super) async fn prune_other_layouts(&self, keep: Duration, now_s: i64) -> Result<usize> {
        let (mut count, expiry_s) = (0, now_s.saturating_sub_unsigned(keep.as_secs()));
        for other in self.all_parts().await? {
            if other.part.count() != self.part.count() && !other.newest_first().await?.is_empty() {
                other.delete_staging_files(now_s).await?;
                let found = other.chain_objects().await?;
                let mut expired = chains(found.clone());
                expired.retain(|_, backups| backups.values().all(|backup| backup.written_s < expiry_s));
                count += other.delete(&found, &expired.into_keys().collect()).await;
            }
        }
        Ok(count)
    }

    /// Whether the store has backups that were taken with another number of parts.
    pub(super) async fn has_other_layout(&self) -> Result<bool> {
        for other in self.all_parts().await? {
            if other.part.count() != self.part.count() && !other.newest_first().await?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Refuses to start copying confined shards into a store that a part at another site also writes to.
    pub(super) async fn check_confinement(&self, shards: impl Iterator<Item = &ShardInfo>) -> Result<()> {
        let confined: Vec<&ShardInfo> = shards.filter(|shard| !shard.confined.is_empty()).collect();
        if confined.is_empty() {
            return Ok(());
        }
        for site in self.newest_of_siblings().await?.into_iter().filter_map(|newest| newest.site) {
            let excludes = |shard: &&&ShardInfo| !shard.confined.iter().any(|own| own.eq_ignore_ascii_case(&site));
            if let Some(ShardInfo { ordinal, confined, .. }) = confined.iter().find(excludes) {
                return Err(Failure::refused(format!(
                    "shard {ordinal} is confined to {}, but a part at {site} uses this store too; run all parts of a \
                     store at one site",
                    confined.join(", ")
                ))
                .into());
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::ShardId;

    use super::*;
    use crate::testing::Store;

    // Promise backups-restore.
    #[tokio::test]
    async fn pruning_waits_for_part_that_has_stopped() {
        let store = Store::new();
        assert_eq!(store.part("0/1").time_for_pruning(900, &BTreeMap::new()).await.unwrap(), Some(900));
        store.full("0/2", 800, &[0], |_| {}).await;
        assert_eq!(store.part("0/2").time_for_pruning(900, &BTreeMap::new()).await.unwrap(), None);
        store.full("1/2", 20, &[1], |_| {}).await;
        assert_eq!(store.part("0/2").time_for_pruning(900, &BTreeMap::new()).await.unwrap(), Some(20));
        assert!(store.part("0/3").has_other_layout().await.unwrap());
        assert!(!store.part("0/2").has_other_layout().await.unwrap());
    }

    #[tokio::test]
    async fn confined_shard_is_refused_in_store_shared_with_another_site() {
        let store = Store::new();
        store.full("0/2", 1, &[0], |manifest| manifest.site = Some("boston".to_owned())).await;
        let check = async |sites: &[&str]| {
            let (id, confined) = (ShardId::from_bytes([2; 16]), sites.iter().map(ToString::to_string).collect());
            let shard = ShardInfo { id, ordinal: 1, is_added: true, confined, is_withheld: false };
            store.part("1/2").check_confinement([shard].iter()).await
        };
        assert!(check(&[]).await.is_ok() && check(&["Boston", "paris"]).await.is_ok());
        assert!(check(&["paris"]).await.unwrap_err().to_string().contains("a part at boston"));
    }
}
