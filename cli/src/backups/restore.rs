//! `hansard backup restore`: restores a backup as a new cluster.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_backup::restore_cluster::{self, Request, Restored};
use hansard_backup::{FileCounts, format_time};
use hansard_files::Stores;
use hansard_node::NodeConfig;
use hansard_node::rebuild::RestorePlan;

use super::args::{FileStoreArgs, GiveUpArgs, Operators, PointArgs};
use crate::exit::Exit;
use crate::output::print;
use crate::settings::node::OfflineNodeArgs;

#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    point: PointArgs,
    /// Restore only this node's share of the shards, following a file from `hansard backup plan`.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["id", "moment", "allow_older_shards", "give_up_shard"])]
    plan: Option<PathBuf>,
    /// Also apply the erasures recorded in this other backup store, so that erased messages do not reappear. Use it if
    /// later backups went to another store, for example after an earlier restore. Can be repeated.
    #[arg(long, value_name = "PLACE")]
    erased_in: Vec<String>,
    #[command(flatten)]
    files: FileStoreArgs,
    #[command(flatten)]
    lost: GiveUpArgs,
    #[command(flatten)]
    by: Operators,
    #[command(flatten)]
    node: OfflineNodeArgs,
}

pub(super) async fn run(args: RestoreArgs) -> Result<Exit> {
    let request = Request {
        point: args.point.choice(),
        plan: args.plan.as_deref(),
        given_up: args.lost.given_up(),
        erased_in: &args.erased_in,
        files: args.files.stores(),
        by: args.by.names()?,
        revoke_tokens: args.by.revokes_tokens(),
    };
    let config = args.node.config()?;
    let Restored { cluster, entries, until_us, plan } = restore_cluster::run(request, &config, print_files).await?;
    print::line(&format!("restored {entries} audit log entries, up to {}", format_time(until_us)))?;
    eprintln!(
        "warning: later changes are lost. Repeat any deactivations, member removals, legal holds and policy changes \
         before users reconnect"
    );
    match plan.filter(|plan| plan.nodes.len() > 1) {
        Some(plan) => print_remaining_nodes(&plan, &config)?,
        None => print_next_steps(&cluster.to_string(), &config)?,
    }
    Ok(Exit::Ok)
}

fn print_files(counts: FileCounts, stores: &Stores) -> Result<()> {
    if let missing @ 1.. = counts.lost + counts.excluded {
        eprintln!("warning: the backup lacks {missing} attachments; take them from another copy of the file store");
    }
    let places: Vec<&str> = stores.all().iter().map(|store| store.location()).collect();
    print::line(&format!("restored {} attachments to {}", counts.intact, places.join(", ")))
}

fn print_remaining_nodes(plan: &RestorePlan, config: &NodeConfig) -> Result<()> {
    let others: Vec<&str> = plan.nodes.iter().map(|node| &*node.name).filter(|name| *name != config.name).collect();
    print::line(&format!(
        "{} has its share of cluster {}. Restore the same plan on {}, unless you already have. Then start all nodes, \
         and restart all routers.",
        config.name,
        plan.cluster,
        others.join(", ")
    ))
}

pub(super) fn print_next_steps(cluster: &str, config: &NodeConfig) -> Result<()> {
    print::line(&format!(
        "{} is the first node of cluster {cluster}. Start it, start the other nodes with empty data directories, and \
         restart all routers.",
        config.name
    ))
}
