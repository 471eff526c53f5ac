//! `hansard recover-office`: recovers the changes that a forced failover lost, from the disks of the office's nodes.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use hansard_command::descriptors;
use hansard_node::rebuild::{LostChange, OfficeRecovery, SurvivingData};
use hansard_runtime::net::Tls;
use tokio::task::block_in_place;

use crate::exit::{Exit, Failure};
use crate::output::{print, render};
use crate::settings::node::OfflineNodeArgs;

/// The arguments of `hansard recover-office`.
#[derive(Debug, Args)]
pub(crate) struct RecoverOfficeArgs {
    /// The data directories of the lost office's nodes. Name all that survive. Their nodes must be stopped.
    #[arg(required = true, value_name = "DIR")]
    directories: Vec<PathBuf>,
    #[command(flatten)]
    node: Box<OfflineNodeArgs>,
}

pub(crate) async fn run(args: RecoverOfficeArgs) -> Result<Exit> {
    let config = args.node.config()?;
    descriptors::raise();
    let remains = block_in_place(|| SurvivingData::open(&args.directories, config.keys.as_ref()))?;
    let nodes = [config.advertise.unwrap_or(config.listen)].into_iter().chain(config.seeds).collect();
    let tls = config.tls.as_ref().map(Tls::load).transpose()?;
    let (mut replayed, mut present, mut skipped) = (0_u64, 0_u64, 0_u64);
    let mut report = |change: LostChange| match change.result.skipped.as_str() {
        "" if change.result.replayed => replayed += 1,
        "" => present += 1,
        why => {
            skipped += 1;
            let (time, kind, actor) = (render::utc_time(change.time_us), change.kind.name(), change.actor);
            let room = change.room.map(|room| format!(" in room {room}")).unwrap_or_default();
            eprintln!("not recovered: {time}, {kind} by {actor}{room}: {}", render::printable(why));
        }
    };
    let mut recovery = OfficeRecovery::new(args.node.transport()?, tls, nodes).with_history(config.history);
    let shards = recovery.run(&remains, &mut report).await;
    let advice = "the recovery stopped; the failover may not have finished. Run this command again when `hansard \
         cluster status` shows no failover and this node is running";
    if shards.context(advice)? == 0 {
        let why = "these nodes were not lost in a failover at feature level 4 or later; pass the data directories of the \
             office that `hansard cluster failover` removed";
        return Err(Failure::refused(why).into());
    }
    print::line(&format!("changes: {replayed} recovered, {present} already present, {skipped} not recovered"))?;
    Ok(if skipped == 0 { Exit::Ok } else { Exit::Refused })
}
