//! Restores a backup as a new cluster, or as one node's share of it.

use std::path::Path;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::ClusterId;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{GivenUp, RestoreOptions, RestorePlan};

use super::attachments::FileStores;
use super::catalog::Catalog;
use super::gaps::{PointChoice, warn_of_loss};
use super::plan::PlanFile;
use super::restore::{OnFiles, restore, warn_if_in_future};

pub struct Request<'a> {
    pub point: PointChoice<'a>,
    /// A plan file, which replaces the choice of the point and of the shards to give up.
    pub plan: Option<&'a Path>,
    pub given_up: GivenUp,
    /// Other backup stores, whose erasures are also applied.
    pub erased_in: &'a [String],
    pub files: FileStores<'a>,
    /// The operators who authorised the restore.
    pub by: [String; 2],
    pub revoke_tokens: bool,
}

pub struct Restored {
    pub cluster: ClusterId,
    /// The number of audit log entries.
    pub entries: u64,
    /// The time of the restore point, in microseconds UTC.
    pub until_us: i64,
    pub plan: Option<RestorePlan>,
}

/// Restores the data directory of the node with `config`. Calls `on_files` when it has restored the attachments.
pub async fn run(request: Request<'_>, config: &NodeConfig, on_files: OnFiles) -> Result<Restored> {
    let file = request.plan.map(PlanFile::read).transpose()?;
    if file.as_ref().is_some_and(|file| file.recovers.is_some()) {
        return Err(Failure::usage("this is the plan of a recovery; use `hansard recover --plan`").into());
    }
    let plan = file.as_ref().map(PlanFile::plan).transpose()?;
    let given_up = plan.as_ref().map_or(request.given_up, |plan| plan.given_up.clone());
    let catalog = Catalog::open(request.point.stores).await?;
    let files = request.files.create_for_restore(&catalog).await?;
    let mut point = match &file {
        // A node may lack the stores of other nodes' shards. Its own are checked once `meta` is restored.
        Some(file) => catalog.find(Some(&file.backup), None, &|_| false).await?.at(file.moment_us),
        None => catalog.choose(&request.point, &given_up.ordinals).await?,
    };
    if file.is_some_and(|file| file.allow_older_shards) {
        point = catalog.with_older_shards(point, &given_up.ordinals).await?;
    }
    warn_of_loss(&given_up);
    let older_shards = point.manifest.positions().filter_map(|(id, shard)| Some((id.parse().ok()?, shard.until_us?)));
    let until_us = point.until_us();
    warn_if_in_future(until_us);
    let mut erased = catalog.erasures_since(&point).await?;
    let mut later = Vec::new();
    for store in request.erased_in {
        let other = Catalog::open(std::slice::from_ref(store)).await?;
        erased.extend(other.erasures_since(&point).await?);
        later.push(other);
    }
    let options = RestoreOptions {
        source: format!("backup {}", point.manifest.id),
        by: request.by,
        until_us: Some(until_us),
        older_shards: older_shards.collect(),
        now_us: 0,
        revoke_tokens: request.revoke_tokens,
        erasures: erased,
        // The decisions that `meta` recorded since the backup are lost, and even the newest backup may be a day old.
        lacks_decisions: true,
    };
    let files = files.as_ref().map(|stores| (stores, on_files));
    let (entries, cluster) =
        restore(&catalog, &later, &point, (config, files), plan.clone(), given_up, options).await?;
    Ok(Restored { cluster, entries, until_us, plan })
}
