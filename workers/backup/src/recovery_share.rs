//! The shards that one node rebuilds in a recovery. Each comes from a surviving disk, or else from its newest backup.

use std::collections::BTreeMap;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{Contents, Rebuild, RestoreOptions, SurvivingCopy, SurvivingData};
use tokio::task::block_in_place;

use super::catalog::{Catalog, RestorePoint};
use super::restore::{erasures_of_released, restore_into, sources};

/// The backup of a shard without a surviving replica.
pub struct BackupCopy {
    pub(super) point: RestorePoint,
    /// The time up to which the shard is complete, in microseconds UTC.
    pub until_us: i64,
}

pub struct Share<'a> {
    /// The names of the shards. Every node loads `meta`, but only the first keeps it.
    pub shards: BTreeMap<ShardId, String>,
    pub remains: Option<&'a SurvivingData>,
    pub backups: BTreeMap<ShardId, BackupCopy>,
    catalog: Option<Catalog>,
}

impl<'a> Share<'a> {
    /// Returns the shards that have a surviving replica, each with its best copy.
    pub fn surviving(&self) -> impl Iterator<Item = (&ShardId, &SurvivingCopy)> {
        self.remains.iter().flat_map(|remains| &remains.shards).filter(|(shard, _)| self.shards.contains_key(shard))
    }

    /// Looks in `stores` for the shards of `cluster` that `remains` lacks.
    pub(super) async fn find(
        shards: BTreeMap<ShardId, String>,
        remains: Option<&'a SurvivingData>,
        stores: &[String],
        cluster: &str,
    ) -> Result<Self> {
        let mut share = Self { shards, remains, backups: BTreeMap::new(), catalog: None };
        if stores.is_empty() {
            return Ok(share);
        }
        let catalog = Catalog::open(stores).await?;
        for shard in share.lost() {
            let Some(point) = catalog.newest_with(None, shard).await? else { continue };
            if point.manifest.cluster != cluster {
                return Err(Failure::refused(format!("--store must have the backups of cluster {cluster}")).into());
            }
            point.manifest.check_level()?;
            let until_us = point.manifest.position(shard)?.until_us.unwrap_or(point.until_us());
            share.backups.insert(shard, BackupCopy { point, until_us });
        }
        Ok(Self { catalog: Some(catalog), ..share })
    }

    /// Returns the shards that have no copy.
    pub(super) fn lost(&self) -> Vec<ShardId> {
        let survives = |shard: &ShardId| self.remains.is_some_and(|remains| remains.shards.contains_key(shard));
        self.shards.keys().copied().filter(|shard| !survives(shard) && !self.backups.contains_key(shard)).collect()
    }

    /// Loads all shards, and adds the times and later erasures of the backups to `options`.
    pub(super) async fn load(
        &self,
        rebuild: &Rebuild,
        config: &NodeConfig,
        options: &mut RestoreOptions,
    ) -> Result<()> {
        let mut bytes = self.remains.map_or(Ok(0), SurvivingData::bytes)?;
        for (&shard, name) in &self.shards {
            eprintln!("copying {name}");
            let Some((catalog, BackupCopy { point, until_us })) = self.catalog.as_ref().zip(self.backups.get(&shard))
            else {
                block_in_place(|| self.remains.map_or(Ok(()), |remains| remains.copy(shard, rebuild)))?;
                continue;
            };
            let (sources, more) = sources(catalog, point, config, &[shard]).await?;
            bytes = bytes.saturating_add(more);
            rebuild.check_space(bytes)?;
            restore_into(rebuild, point, config.keys.clone(), shard, &sources[&shard]).await?;
            options.older_shards.insert(shard, *until_us);
            if shard != ShardId::META {
                let mut erasures = catalog.erasures_since(point).await?;
                // `meta` comes from a disk, where the user may have a newer avatar.
                erasures.retain(|erasure| !matches!(erasure.contents, Contents::Avatar(_)));
                options.erasures.extend(erasures_of_released(rebuild, &[shard], &[catalog], config, &erasures).await);
                options.erasures.extend(erasures);
            }
        }
        Ok(())
    }
}
