//! The restore drill: tests a backup without changing anything.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_domain::meta::MetaView;
use hansard_domain::part::Part;
use hansard_node::{HistoryStore, NodeConfig};
use hansard_storage::{KeyFile, KeySource};

use super::catalog::{Catalog, RestorePoint};
use super::manifest::{Manifest, Shard};
use super::restored_files::FileCounts;
use super::{pack, restore, scratch};

pub struct Drill<'a> {
    pub stores: &'a [String],
    /// The backup's id. The default is the latest complete backup.
    pub id: Option<&'a str>,
    /// The directory for the temporary copy. The default is that of the system.
    pub scratch: Option<PathBuf>,
    pub cluster_key: Option<PathBuf>,
    /// The stores of archived history, if the cluster has any.
    pub history: Option<Arc<dyn HistoryStore>>,
    pub checksums_only: bool,
    /// The part whose shards are verified.
    pub part: Part,
    /// This machine's site. Shards that are confined to other sites are left out.
    pub site: Option<&'a str>,
}

/// A backup that passed the drill.
pub struct Verified {
    pub id: String,
    /// The time up to which it contains all changes.
    pub until: String,
    /// The names of the shards that were left out.
    pub skipped: Vec<String>,
    pub checked: Checked,
}

pub enum Checked {
    /// The checksums of this number of files match.
    Checksums(u64),
    /// The backup was restored, with this number of audit log entries.
    Restore { entries: u64, attachments: FileCounts },
}

impl Verified {
    fn new(backup: &Manifest, verified: &[ShardId], checked: Checked) -> Self {
        let verified: Vec<String> = verified.iter().chain([&ShardId::META]).map(ToString::to_string).collect();
        let mut skipped: Vec<&Shard> =
            backup.positions().filter(|(id, _)| !verified.contains(id)).map(|(_, shard)| shard).collect();
        skipped.sort_by_key(|shard| shard.ordinal);
        let skipped = skipped.into_iter().map(Shard::name).collect();
        Self { id: backup.id.clone(), until: backup.until.clone(), skipped, checked }
    }
}

impl Drill<'_> {
    /// Whether a shard of a manifest is verified. Manifests of earlier releases have no ordinals.
    fn wants(&self, shard: &Shard) -> bool {
        shard.ordinal.is_none_or(|ordinal| self.part.has_shard(ordinal))
            && self.site.is_none_or(|site| shard.allows_site(site))
    }

    /// Returns the room shards to verify.
    fn shards_in(&self, view: &MetaView) -> Vec<ShardId> {
        let site = self.site.unwrap_or_default();
        let shards = view.shards.iter().enumerate();
        let shards = shards.filter(|(ordinal, place)| self.part.has_shard(*ordinal) && place.allows_site(site));
        shards.map(|(_, place)| place.shard).collect()
    }
}

pub async fn run(drill: Drill<'_>) -> Result<Verified> {
    let catalog = Catalog::open(drill.stores).await?;
    let point = catalog.find(drill.id, None, &|shard| drill.wants(shard)).await?;
    let target = &point.manifest;
    let mut confined = target.positions().filter(|(_, shard)| !shard.confined.is_empty() && drill.wants(shard));
    if let (None, Some((_, shard))) = (&drill.site, confined.next()) {
        let why = format!("this backup has shard {}; name this machine's site with --site", shard.name());
        return Err(Failure::usage(why).into());
    }
    if drill.checksums_only {
        return verify_checksums(&catalog, &point, &drill).await;
    }
    if let (Some(key), None) = (&target.cluster_key, &drill.cluster_key) {
        bail!(
            "backup {} is encrypted with cluster key {key}; pass --cluster-key to test a restore, or --checksums-only \
             to check the files without the key",
            target.id
        );
    }
    let keys = match drill.cluster_key.clone().map(|file| KeyFile(file).keyring()).transpose() {
        // The supplied restore drills pass a key file whether or not the cluster has one.
        Err(_) if target.cluster_key.is_none() => None,
        keys => keys.with_context(|| format!("backup {} is encrypted, so it needs the nodes' key file", target.id))?,
    };
    let folder = scratch::folder(&drill.scratch.clone().unwrap_or_else(std::env::temp_dir))?;
    let config = NodeConfig {
        keys: keys.map(Arc::new),
        history: drill.history.clone(),
        ..NodeConfig::new("verify", "verify", &folder)
    };
    let verified = restore::verify(&catalog, &point, &config, &|view| drill.shards_in(view)).await;
    // The directory is empty now, unless another verification is using it.
    let _ = std::fs::remove_dir(&folder);
    let (entries, shards, attachments) = verified?;
    let (id, lost) = (&target.id, attachments.lost);
    if lost > 0 {
        let advice = "delete the folders of the damaged files, and run `hansard backup create --full` with --files";
        return Err(Failure::refused(format!(
            "{id} has all messages, but {lost} attachments are missing or damaged; {advice}"
        ))
        .into());
    }
    Ok(Verified::new(target, &shards, Checked::Restore { entries, attachments }))
}

/// Checks the files of a backup and of the backups it depends on, without reading their content.
async fn verify_checksums(catalog: &Catalog, point: &RestorePoint, drill: &Drill<'_>) -> Result<Verified> {
    let (target, mut files) = (&point.manifest, 0);
    let wanted = target.positions().filter(|(_, shard)| drill.wants(shard));
    let shards: Vec<ShardId> = wanted.map(|(id, _)| id.parse()).collect::<Result<_, _>>()?;
    for (shard, source) in catalog.sources(point, &shards).await? {
        for object in source.objects(shard) {
            pack::check(object, &source.repository.objects.read(&object.name).await?)?;
            files += 1;
        }
    }
    Ok(Verified::new(target, &shards, Checked::Checksums(files)))
}
