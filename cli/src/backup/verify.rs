//! `hansard backup verify`: the restore drill.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use clap::Args;
use hansard_domain::ShardId;
use hansard_domain::meta::MetaView;
use hansard_domain::part::Part;
use hansard_node::NodeConfig;
use hansard_storage::{KeyFile, KeySource};

use super::catalog::{Catalog, RestorePoint, shard_list};
use super::manifest::{Manifest, Shard};
use super::restored_files::FileCounts;
use super::store_args::StoresArgs;
use super::{pack, restore, scratch};
use crate::exit::{Exit, Failure};
use crate::output::print;

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    places: StoresArgs,
    /// The backup's id [default: the latest complete backup].
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// The same as --id.
    #[arg(value_name = "ID", conflicts_with = "id")]
    positional_id: Option<String>,
    /// A directory with enough free space for a temporary copy of all data [default: the system's temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// The cluster key file. It need not exist unless the backup is encrypted.
    #[arg(long, env = "HANSARD_CLUSTER_KEY", value_name = "FILE")]
    cluster_key: Option<PathBuf>,
    /// Check only that every file is present and matches its checksum. This needs no key, and does not test a restore.
    #[arg(long)]
    checksums_only: bool,
    /// Verify only the meta shard and the shards of this part, so that several machines can share the work.
    #[arg(long, value_name = "I/N", default_value = "0/1")]
    part: Part,
    /// This machine's site. Shards that are confined to other sites are left out. Required if any shard is confined.
    #[arg(long, env = "HANSARD_SITE", value_name = "SITE")]
    site: Option<String>,
}

impl VerifyArgs {
    /// Whether a shard of a manifest is verified. Manifests of earlier releases have no ordinals.
    fn wants(&self, shard: &Shard) -> bool {
        shard.ordinal.is_none_or(|ordinal| self.part.has_shard(ordinal))
            && self.site.as_deref().is_none_or(|site| shard.allows_site(site))
    }

    /// Returns the room shards to verify.
    fn shards_in(&self, view: &MetaView) -> Vec<ShardId> {
        let site = self.site.as_deref().unwrap_or_default();
        let shards = view.shards.iter().enumerate();
        let shards = shards.filter(|(ordinal, place)| self.part.has_shard(*ordinal) && place.allows_site(site));
        shards.map(|(_, place)| place.shard).collect()
    }
}

pub(super) async fn run(args: VerifyArgs) -> Result<Exit> {
    let catalog = Catalog::open(&args.places.store).await?;
    let id = args.id.as_deref().or(args.positional_id.as_deref());
    let point = catalog.find(id, None, &|shard| args.wants(shard)).await?;
    let target = &point.manifest;
    let mut confined = target.positions().filter(|(_, shard)| !shard.confined.is_empty() && args.wants(shard));
    if let (None, Some((_, shard))) = (&args.site, confined.next()) {
        let why = format!("this backup has shard {}; name this machine's site with --site", shard.name());
        return Err(Failure::usage(why).into());
    }
    if args.checksums_only {
        return verify_checksums(&catalog, &point, &args).await;
    }
    if let (Some(key), None) = (&target.cluster_key, &args.cluster_key) {
        bail!(
            "backup {} is encrypted with cluster key {key}; pass --cluster-key to test a restore, or --checksums-only \
             to check the files without the key",
            target.id
        );
    }
    let keys = match args.cluster_key.clone().map(|file| KeyFile(file).keyring()).transpose() {
        // The supplied restore drills pass a key file whether or not the cluster has one.
        Err(_) if target.cluster_key.is_none() => None,
        keys => keys.with_context(|| format!("backup {} is encrypted, so it needs the nodes' key file", target.id))?,
    };
    let folder = scratch::folder(&args.scratch.clone().unwrap_or_else(std::env::temp_dir))?;
    let config = NodeConfig { keys: keys.map(Arc::new), ..NodeConfig::new("verify", "verify", &folder) };
    let verified = restore::verify(&catalog, &point, &config, &|view| args.shards_in(view)).await;
    // The directory is empty now, unless another verification is using it.
    let _ = std::fs::remove_dir(&folder);
    let (entries, shards, FileCounts { intact, lost, excluded }) = verified?;
    let (id, until, scope) = (&target.id, &target.until, scope(target, &shards));
    if lost > 0 {
        let advice = "delete the folders of the damaged files, and run `hansard backup create --full` with --files";
        return Err(Failure::refused(format!(
            "{id} has all messages, but {lost} attachments are missing or damaged; {advice}"
        ))
        .into());
    }
    print::line(&format!("{id} is valid{scope}: verified {entries} audit log entries, up to {until}"))?;
    if intact > 0 {
        print::line(&format!("verified {intact} attachments"))?;
    }
    if excluded > 0 {
        eprintln!("warning: this backup does not contain {excluded} attachments; take backups with --files");
    }
    Ok(Exit::Ok)
}

/// Returns the words that limit a result to the verified shards, or nothing if they are all shards.
fn scope(backup: &Manifest, verified: &[ShardId]) -> String {
    let verified: Vec<String> = verified.iter().chain([&ShardId::META]).map(ToString::to_string).collect();
    let mut skipped: Vec<&Shard> =
        backup.positions().filter(|(id, _)| !verified.contains(id)).map(|(_, shard)| shard).collect();
    skipped.sort_by_key(|shard| shard.ordinal);
    let names: Vec<String> = skipped.into_iter().map(Shard::name).collect();
    if names.is_empty() { String::new() } else { format!(" without checking {}", shard_list(&names)) }
}

/// Checks the files of a backup and of the backups it depends on, without reading their content.
async fn verify_checksums(catalog: &Catalog, point: &RestorePoint, args: &VerifyArgs) -> Result<Exit> {
    let (target, mut files) = (&point.manifest, 0);
    let wanted = target.positions().filter(|(_, shard)| args.wants(shard));
    let shards: Vec<ShardId> = wanted.map(|(id, _)| id.parse()).collect::<Result<_, _>>()?;
    for (shard, source) in catalog.sources(point, &shards).await? {
        for object in source.objects(shard) {
            pack::check(object, &source.repository.objects.read(&object.name).await?)?;
            files += 1;
        }
    }
    let (id, until, scope) = (&target.id, &target.until, scope(target, &shards));
    print::line(&format!("{id} is complete{scope}: verified only the checksums of {files} files, up to {until}"))?;
    Ok(Exit::Ok)
}
