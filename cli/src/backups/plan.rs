//! `hansard backup plan`: prints the plan for a restore on several nodes at once.

use anyhow::Result;
use clap::Args;
use hansard_backup::format_time;
use hansard_backup::plan::{self, Planned, PlannedNode, planned_node};

use super::args::{GiveUpArgs, PointArgs};
use crate::exit::Exit;
use crate::output::print;

#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    point: PointArgs,
    #[command(flatten)]
    lost: GiveUpArgs,
    /// A node that restores a share of the shards, with the `name`, `site` and advertised address from its settings.
    /// Pass it once for each node. The first also restores the meta shard.
    #[arg(long, value_name = "NAME,SITE,HOST:PORT", value_parser = planned_node, required = true)]
    node: Vec<PlannedNode>,
}

pub(super) async fn run(args: PlanArgs) -> Result<Exit> {
    let Planned { file, cluster, until_us, shares } =
        plan::make(&args.point.choice(), args.node, args.lost.given_up()).await?;
    eprintln!("backup {} will be restored up to {} as cluster {cluster}", file.backup, format_time(until_us));
    for (node, count) in shares {
        eprintln!("{node} restores {count} of the shards");
    }
    print::line(&serde_json::to_string_pretty(&file)?)?;
    Ok(Exit::Ok)
}
