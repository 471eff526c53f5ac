//! Prepares a stopped node to take over a lost shard.

use std::collections::BTreeMap;

use anyhow::Result;
use chrono::Utc;
use hansard_command::exit::Failure;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{RebuildError, RestoreOptions, ShardRestore};
use hansard_runtime::OsEntropy;
use tokio::task::block_in_place;

use super::archive::warn_if_unreadable;
use super::catalog::Catalog;
use super::restore::{discard, erasures_of_released, load_shard, refusal};

/// The working folder. It is inside the data directory, so that a confined shard stays on the node's disk.
const WORK_DIR: &str = "restoring-shard";

/// Gives the node with `config` a copy of a shard, from the backup `id` or else from the shard's latest backup. Returns
/// the time up to which the copy is complete, in microseconds UTC.
pub async fn run(
    config: &NodeConfig,
    ordinal: u16,
    stores: &[String],
    id: Option<&str>,
    by: [String; 2],
) -> Result<i64> {
    let target = match block_in_place(|| ShardRestore::open(config, ordinal)) {
        Err(error @ RebuildError::Wrong(_)) => return Err(refusal(error).into()),
        target => target?,
    };
    let (shard, catalog) = (target.shard(), Catalog::open(stores).await?);
    let point = catalog.newest_with(id, shard).await?;
    let Some(point) = point.filter(|point| point.manifest.cluster == target.cluster().to_string()) else {
        let why = format!("no backup has this cluster's shard {ordinal}; pass each site's store with --store");
        return Err(Failure::refused(why).into());
    };
    let (id, position) = (&point.manifest.id, point.manifest.position(shard)?);
    if target.predates_failover(position.term) {
        let what = format!("backup {id} has shard {ordinal} as it was before its last failover");
        return Err(Failure::refused(format!("{what}; use a later backup, or restore the whole cluster")).into());
    }
    let until_us = position.until_us.unwrap_or(point.until_us());
    let mut erasures = catalog.erasures_since(&point).await?;
    let work = NodeConfig { data: config.data.join(WORK_DIR), ..config.clone() };
    let rebuild = load_shard(&catalog, &point, &work, shard).await?;
    if let Err(error) = warn_if_unreadable(&rebuild, &[shard]).await {
        discard(rebuild);
        return Err(error);
    }
    erasures.extend(erasures_of_released(&rebuild, &[shard], &[&catalog], &work, &erasures).await);
    let options = RestoreOptions {
        source: id.clone(),
        by,
        until_us: Some(until_us),
        older_shards: BTreeMap::new(),
        now_us: Utc::now().timestamp_micros(),
        revoke_tokens: false,
        erasures,
        lacks_decisions: false,
    };
    let installed = block_in_place(|| target.install(&rebuild, options, &OsEntropy));
    discard(rebuild);
    // This fails only if `discard` has reported leftovers.
    let _ = std::fs::remove_dir(&work.data);
    installed?;
    Ok(until_us)
}
