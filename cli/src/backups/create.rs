//! `hansard backup create`: takes one backup.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hansard_backup::shard_list;
use hansard_backup::single::{Backup, Coverage, Outcome};
use hansard_runtime::telemetry;

use super::args::{FileStoreArgs, StoreArgs};
use crate::exit::Exit;
use crate::output::print;
use crate::parse::duration;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    place: StoreArgs,
    #[command(flatten)]
    files: FileStoreArgs,
    /// Take a full backup instead of an incremental one.
    #[arg(long)]
    full: bool,
    /// Limit the read rate, in MiB per second [default: unlimited].
    #[arg(long, value_name = "MIB")]
    pace: Option<u64>,
    /// Permanently delete backups older than this, such as 30d. The latest full backup is always kept [default: keep
    /// all].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    keep: Option<Duration>,
    #[command(flatten)]
    common: WorkerArgs,
}

pub(super) async fn run(args: CreateArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", "backup")?;
    let CreateArgs { full, pace, keep, .. } = args;
    let backup = Backup { target: args.place.target(), files: args.files.stores(), full, pace, keep };
    Ok(match backup.take(&record.for_any_kind(), show).await?.coverage {
        Coverage::Everything | Coverage::OwnShards => Exit::Ok,
        Coverage::LacksFiles | Coverage::LacksShards(_) => Exit::Unreachable,
    })
}

fn show(Outcome { id, until, coverage }: &Outcome) -> Result<()> {
    match coverage {
        Coverage::Everything => print::line(&format!("{id} contains all changes acknowledged up to {until}"))?,
        Coverage::OwnShards => print::line(&format!(
            "{id} contains this process's shards, up to {until}; `hansard backup list` shows the complete backups"
        ))?,
        Coverage::LacksFiles => {
            eprintln!("error: {id} has the messages, but lacks attachments; check the file store, and run this again");
        }
        Coverage::LacksShards(unreachable) => eprintln!(
            "error: {id} is incomplete, because {} could not be reached; see `hansard cluster status`. This process's \
             other shards are backed up to {until}, and no backup was deleted",
            shard_list(unreachable)
        ),
    }
    Ok(())
}
