//! `hansard backup restore-shard`: prepares a stopped node to take over a lost shard.

use anyhow::Result;
use clap::Args;
use hansard_backup::{format_time, restore_shard, two_names};

use super::args::StoresArgs;
use crate::exit::Exit;
use crate::output::print;
use crate::settings::node::OfflineNodeArgs;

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
    let until_us = restore_shard::run(&config, ordinal, &args.places.store, args.id.as_deref(), by).await?;
    print::line(&format!(
        "{} has a copy of shard {ordinal}, up to {}. Start the node, then run \
         `hansard cluster declare-lost {ordinal}`.",
        config.name,
        format_time(until_us)
    ))?;
    Ok(Exit::Ok)
}
