//! Finds the backup from which the newest chain can continue.
//!
//! A backup names its predecessor, so a chain can continue from before a damaged backup, and bypass it.

use std::collections::{BTreeSet, HashMap};

use anyhow::Result;
use futures_util::TryStreamExt;
use hansard_objects::ObjectsError;

use super::catalog::read_intact;
use super::manifest::Manifest;
use super::repository::Repository;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum ChainEnd {
    /// The repository has no backups.
    Absent,
    /// The newest backup, which is restorable.
    Intact(Manifest),
    /// The last restorable backup of a chain whose newest backup is not restorable.
    BeforeDamage(Manifest),
    /// The newest backup of a chain whose full backup is damaged.
    Unrestorable(Manifest),
    /// The chain's full backup is damaged, and so is its newest manifest.
    Unreadable,
}

impl Repository {
    /// Checks that the newest chain has all its manifests and objects. Damage is not an error, because it must not
    /// prevent the next backup.
    pub(super) async fn chain_end(&self) -> Result<ChainEnd> {
        let (newest, lost) = match self.newest().await {
            Ok(None) => return Ok(ChainEnd::Absent),
            Ok(Some(newest)) => match self.first_missing_object(&newest).await {
                Ok(None) => return Ok(ChainEnd::Intact(newest)),
                Ok(Some(lost)) => (Some(newest), lost),
                Err(error) => (Some(newest), as_damage(error)?),
            },
            Err(error) => (None, as_damage(error)?),
        };
        let backup = newest.as_ref().map(|newest| newest.id.as_str());
        tracing::warn!(lost, backup, "the latest backup is no longer restorable; falling back to a full backup");
        Ok(match self.last_restorable().await? {
            Some(last) => ChainEnd::BeforeDamage(last),
            None => newest.map_or(ChainEnd::Unreadable, ChainEnd::Unrestorable),
        })
    }

    /// Returns the newest chain's last backup that depends on no lost manifest or object.
    async fn last_restorable(&self) -> Result<Option<Manifest>> {
        for chain in self.newest_first().await? {
            let sizes: HashMap<String, u64> =
                self.objects.list(&chain).await?.into_iter().map(|found| (found.name, found.bytes)).collect();
            // A full backup that was interrupted has begun no chain.
            if !sizes.keys().any(|name| name.ends_with(Manifest::NAME)) {
                continue;
            }
            let mut manifests = read_intact(self, &chain, self.objects.folders(&chain).await?);
            let (mut restorable, mut last) = (BTreeSet::<String>::new(), None);
            while let Some(manifest) = manifests.try_next().await? {
                if manifest.after.as_ref().is_none_or(|after| restorable.contains(after))
                    && manifest.objects().all(|object| sizes.get(&object.name) == Some(&object.bytes))
                {
                    restorable.insert(manifest.id.clone());
                    last = Some(manifest);
                }
            }
            return Ok(last);
        }
        Ok(None)
    }
}

/// Describes a damaged manifest. A failure of the store itself remains an error.
fn as_damage(error: anyhow::Error) -> Result<String> {
    if error.is::<ObjectsError>() { Err(error) } else { Ok(format!("{error:#}")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pack::StoredObject;
    use crate::testing::Store;

    /// Lists an object that the store does not have.
    fn lose_object(manifest: &mut Manifest) {
        let object = StoredObject { name: format!("{}/{}/log", manifest.chain, manifest.id), bytes: 1, crc32c: 0 };
        manifest.shards.values_mut().next().unwrap().log.push(object);
    }

    // Promise backups-restore.
    #[tokio::test]
    async fn chain_continues_only_from_a_restorable_backup() {
        let store = Store::new();
        let repository = store.part("0/1");
        let end = async || repository.chain_end().await.unwrap();
        let damage = |chain: &str, id: &str| {
            std::fs::write(format!("{}/{}", store.place(), Manifest::path(chain, id)), "{").unwrap();
        };
        assert_eq!(end().await, ChainEnd::Absent);
        let chain = store.full("0/1", 10, &[0], |_| {}).await;
        let good = store.increment("0/1", 20, &[0], |_| {}).await;
        let good = repository.read(&chain, &good).await.unwrap();
        assert_eq!(end().await, ChainEnd::Intact(good.clone()));

        store.increment("0/1", 30, &[0], lose_object).await;
        let dependent = store.increment("0/1", 40, &[0], |_| {}).await;
        assert_eq!(end().await, ChainEnd::BeforeDamage(good.clone()));
        damage(&chain, &dependent);
        assert_eq!(end().await, ChainEnd::BeforeDamage(good));

        let chain = store.full("0/1", 50, &[0], lose_object).await;
        let newest = store.increment("0/1", 60, &[0], |_| {}).await;
        assert_eq!(end().await, ChainEnd::Unrestorable(repository.read(&chain, &newest).await.unwrap()));
        damage(&chain, &newest);
        assert_eq!(end().await, ChainEnd::Unreadable);
    }
}
