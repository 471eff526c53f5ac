//! Restores and recoveries that lack some shards: they take an older copy of each, or give it up.

use std::collections::BTreeSet;

use anyhow::Result;
use futures_util::TryStreamExt;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_node::rebuild::GivenUp;

use super::catalog::{Catalog, RestorePoint, read_intact, shard_list};
use super::manifest::{Shard, format_time};

/// The choice of a restore point.
pub struct PointChoice<'a> {
    pub stores: &'a [String],
    /// The backup's id. The default is the latest complete backup.
    pub id: Option<&'a str>,
    /// The time at which the restore stops, in microseconds UTC.
    pub moment: Option<i64>,
    /// Whether a shard that the backup lacks is taken from its newest earlier copy.
    pub allow_older_shards: bool,
}

pub(super) fn warn_of_loss(given_up: &GivenUp) {
    for ordinal in &given_up.ordinals {
        eprintln!("warning: shard {ordinal} is given up: it restarts empty, without its rooms and its audit log");
    }
}

fn is_kept(given_up: &BTreeSet<usize>, shard: &Shard) -> bool {
    shard.ordinal.is_none_or(|ordinal| !given_up.contains(&ordinal))
}

impl Catalog {
    /// Finds the requested restore point, with a copy of each shard that is not given up.
    pub(super) async fn choose(&self, choice: &PointChoice<'_>, given_up: &BTreeSet<usize>) -> Result<RestorePoint> {
        let (id, wanted) = (choice.id, |shard: &Shard| is_kept(given_up, shard));
        if !choice.allow_older_shards {
            return self.find(id, choice.moment, &wanted).await;
        }
        let point = self.with_older_shards(self.find(id, choice.moment, &|_| false).await?, given_up).await?;
        let missing = self.missing(&point, &wanted).await?;
        if missing.is_empty() {
            return Ok(point);
        }
        let (id, missing) = (&point.manifest.id, shard_list(&missing));
        let advice = "pass each site's store with --store, or use --give-up-shard";
        Err(Failure::refused(format!("no backup up to {id} has {missing}; {advice}")).into())
    }

    /// Moves each shard that `point` lacks back to its newest earlier copy, if there is one.
    pub(super) async fn with_older_shards(
        &self,
        mut point: RestorePoint,
        given_up: &BTreeSet<usize>,
    ) -> Result<RestorePoint> {
        let original = point.clone();
        for (shard, position) in original.manifest.positions().filter(|(_, shard)| is_kept(given_up, shard)) {
            if self.lacks(&original, shard, position).await?
                && let Some(older) = self.newest_copy(&original, shard).await?
            {
                let until = format_time(older.until_us.unwrap_or_default());
                eprintln!("warning: shard {} is restored only up to {until}", position.name());
                let (ordinal, confined) = (position.ordinal, position.confined.clone());
                point.manifest.shards.remove(shard);
                point.manifest.others.insert(shard.clone(), Shard { ordinal, confined, ..older });
            }
        }
        Ok(point)
    }

    /// Returns the point with `id`, or else the newest, with `shard` at its newest copy up to there. Returns `None` if
    /// there is no such copy.
    pub(super) async fn newest_with(&self, id: Option<&str>, shard: ShardId) -> Result<Option<RestorePoint>> {
        let (mut point, name) = (self.find(id, None, &|_| false).await?, shard.to_string());
        let Ok(position) = point.manifest.position(shard) else { return Ok(None) };
        if self.lacks(&point, &name, position).await? {
            let Some(older) = self.newest_copy(&point, &name).await? else { return Ok(None) };
            point.manifest.shards.remove(&name);
            point.manifest.others.insert(name, older);
        }
        Ok(Some(point))
    }

    /// Returns the newest position that any chain has of a shard before `point`.
    async fn newest_copy(&self, point: &RestorePoint, shard: &str) -> Result<Option<Shard>> {
        let mut copies = Vec::new();
        for repository in &self.repositories {
            let mut found = None;
            for chain in repository.newest_first().await? {
                let mut backups = read_intact(repository, &chain, repository.objects.folders(&chain).await?);
                while let Some(backup) = backups.try_next().await? {
                    if backup.cluster == point.manifest.cluster && backup.until_us <= point.until_us() {
                        found = backup.shards.get(shard).map(|copy| copy.older_position(backup.until_us)).or(found);
                    }
                }
                if found.is_some() {
                    break;
                }
            }
            copies.extend(found);
        }
        Ok(copies.into_iter().max_by_key(|copy| (copy.term, copy.index, copy.until_us)))
    }
}
