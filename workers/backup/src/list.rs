//! Lists the backups of all parts, and which of them can be restored.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use futures_util::TryStreamExt;
use hansard_command::exit::Failure;
use hansard_domain::part::Part;

use super::catalog::{Catalog, RestorePoint, read_intact};
use super::point::has_meta;
use super::repository::Repository;

pub struct ListedBackup {
    pub id: String,
    /// The id of the full backup on which this one builds. A full backup has its own id here.
    pub chain: String,
    pub bytes: u64,
    /// The id of a full backup's cluster key, `none` or `unknown`. Incremental backups have no value, because there can
    /// be too many of their manifests to read.
    pub key: Option<String>,
    /// Set only if restore points need several parts, or the newest lacks shards.
    pub share: Option<(Part, Restorable)>,
}

/// Whether a backup can be restored together with those of the other parts.
pub enum Restorable {
    Yes,
    Lacks(Vec<String>),
    Damaged,
    /// The backups of the part that has `meta` decide this.
    ThroughFirstPart,
}

/// The backups of a set of stores.
pub struct Listing(Catalog);

impl Listing {
    pub async fn open(stores: &[String]) -> Result<Self> {
        Ok(Self(Catalog::open(stores).await?))
    }

    /// Visits each complete backup. Returns whether restore points need several parts, or the newest lacks shards.
    pub async fn visit(&self, mut visit: impl FnMut(ListedBackup) -> Result<()>) -> Result<bool> {
        let mut is_divided = false;
        for repository in &self.0.repositories {
            let needs_others = repository.part != Part::ONLY
                || repository.newest().await.is_ok_and(|newest| {
                    newest.is_some_and(|newest| !newest.others.is_empty() || !newest.unreachable().is_empty())
                });
            is_divided |= needs_others;
            for (chain, mut backups) in repository.chains().await? {
                backups.retain(|_, listed| listed.is_complete);
                let mut missing = BTreeMap::new();
                if needs_others && has_meta(repository.part) {
                    missing = missing_shards(&self.0, repository, &chain, backups.keys().cloned().collect()).await?;
                }
                for (id, listed) in backups {
                    let mut key = None;
                    if id == chain {
                        key = Some(match repository.read(&chain, &id).await {
                            Ok(full) => full.cluster_key.unwrap_or_else(|| "none".to_owned()),
                            Err(_) => "unknown".to_owned(),
                        });
                    }
                    let restorable = match missing.remove(&id) {
                        Some(missing) if missing.is_empty() => Restorable::Yes,
                        Some(missing) => Restorable::Lacks(missing),
                        None if has_meta(repository.part) => Restorable::Damaged,
                        None => Restorable::ThroughFirstPart,
                    };
                    let share = needs_others.then_some((repository.part, restorable));
                    visit(ListedBackup { id, chain: chain.clone(), bytes: listed.bytes, key, share })?;
                }
            }
        }
        Ok(is_divided)
    }

    /// Returns the reason why no backup can be restored with all shards, if that is so.
    pub async fn obstacle(&self) -> Result<Option<String>> {
        match self.0.find(None, None, &|_| true).await {
            Err(error) if error.is::<Failure>() => Ok(Some(error.to_string())),
            found => found.map(|_| None),
        }
    }
}

/// Returns the shards that each backup among `ids` lacks, omitting those whose own chain is broken.
async fn missing_shards(
    catalog: &Catalog,
    repository: &Arc<Repository>,
    chain: &str,
    ids: Vec<String>,
) -> Result<BTreeMap<String, Vec<String>>> {
    let (mut manifests, mut missing) = (read_intact(repository, chain, ids), BTreeMap::new());
    while let Some(manifest) = manifests.try_next().await? {
        let point = RestorePoint::new(repository, manifest);
        missing.insert(point.manifest.id.clone(), catalog.missing(&point, &|_| true).await?);
    }
    Ok(missing)
}
