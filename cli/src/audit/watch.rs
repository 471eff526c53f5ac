//! `hansard audit watch`: continuously verifies the audit log of a running cluster.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_verify::watch;

use crate::exit::Exit;
use crate::output::print;
use crate::settings::worker::WorkerArgs;

/// The arguments of `hansard audit watch`.
#[derive(Debug, Args)]
pub(crate) struct WatchArgs {
    /// The state file. Keep it on a machine that the cluster's administrators cannot write to. After a restart,
    /// verification resumes from this file and detects a history that was rewritten in the meantime.
    #[arg(long, value_name = "FILE")]
    state: PathBuf,
    /// Verify the current entries and exit.
    #[arg(long)]
    once: bool,
    /// The name under which the cluster stores this worker's progress. Concurrent workers need different names.
    #[arg(long, default_value = "watch")]
    name: String,
    #[command(flatten)]
    common: WorkerArgs,
}

pub(super) async fn run(args: WatchArgs) -> Result<Exit> {
    let (record, _) = args.common.connect()?;
    let on_verified =
        |entries, shards| print::line(&format!("{entries} entries in {shards} shards match the signed checkpoints"));
    watch::run(record, args.name, &args.state, args.once, on_verified).await?;
    Ok(Exit::Ok)
}
