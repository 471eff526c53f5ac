//! `hansard backup restore-shard`: prepares a stopped node to take over a lost shard.

use std::collections::BTreeMap;

use anyhow::Result;
use chrono::Utc;
use clap::Args;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{RebuildError, RestoreOptions, ShardRestore};
use hansard_runtime::OsEntropy;
use tokio::task::block_in_place;

use super::catalog::Catalog;
use super::manifest::format_time;
use super::operators::two_names;
use super::restore::{discard, erasures_of_released, load_shard, refusal};
use super::store_args::StoresArgs;
use crate::exit::{Exit, Failure};
use crate::output::print;
use crate::settings::node::OfflineNodeArgs;

/// The working folder. It is inside the data directory, so that a confined shard stays on the node's disk.
const WORK_DIR: &str = "restoring-shard";

#[derive(Debug, Args)]
pub(crate) struct RestoreShardArgs {
    /// The shard's number, as `hansard cluster status` shows it.
    shard: u16,
    #[command(flatten)]
    places: StoresArgs,
    /// The backup's id [default: the latest backup of the shard].
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// The name of an operator who authorised this. Pass it twice, with different names. Both are recorded permanently
    /// in the audit log.
    #[arg(long, value_name = "NAME", required = true)]
    by: Vec<String>,
    #[command(flatten)]
    node: OfflineNodeArgs,
}

pub(super) async fn run(args: RestoreShardArgs) -> Result<Exit> {
    let (by, config, ordinal) = (two_names(&args.by)?, args.node.config()?, args.shard);
    let target = match block_in_place(|| ShardRestore::open(&config, ordinal)) {
        Err(error @ RebuildError::Wrong(_)) => return Err(refusal(error).into()),
        target => target?,
    };
    let (shard, catalog) = (target.shard(), Catalog::open(&args.places.store).await?);
    let point = catalog.newest_with(args.id.as_deref(), shard).await?;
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
    print::line(&format!(
        "{} has a copy of shard {ordinal}, up to {}. Start the node, then run \
         `hansard cluster declare-lost {ordinal}`.",
        config.name,
        format_time(until_us)
    ))?;
    Ok(Exit::Ok)
}
