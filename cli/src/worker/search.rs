//! `hansard worker search`: maintains a search index. A node can also host this worker.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use clap::Args;
use hansard_domain::part::Part;
use hansard_record::Record;
use hansard_runtime::SystemClock;

use super::process;
use crate::exit::{Exit, until_stopped};
use crate::settings::search::SearchSettings;
use crate::settings::worker::{WorkerArgs, WorkerTable};

#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    /// The index directory. Use a dedicated directory on a fast disk. A lost index is rebuilt automatically.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    /// The name under which the cluster stores this worker's progress. Concurrent workers need different names, but
    /// the parts of one worker share its name.
    #[arg(long, default_value = "search")]
    name: String,
    #[command(flatten)]
    common: WorkerArgs<SearchSettings>,
}

/// Runs the worker as a standalone process until it receives a stop signal.
pub(super) async fn run(args: SearchArgs) -> Result<Exit> {
    let settings = args.common.load()?;
    let (record, part) = (settings.connect()?, settings.part.0);
    let _telemetry = process::init_telemetry(&settings.telemetry(), &part.worker_name(&args.name))?;
    until_stopped(async {
        hansard_search::run(record, &args.name, part, &args.folder, Arc::new(SystemClock)).await?;
        Ok(Exit::Ok)
    })
    .await
}

/// Runs the worker inside a node, and restarts it after a failure.
pub(crate) async fn host(record: Record, name: String, folder: PathBuf) {
    process::restart_forever(|| async {
        if let Err(error) = hansard_search::run(record.clone(), &name, Part::ONLY, &folder, Arc::new(SystemClock)).await
        {
            tracing::error!(worker = name, %error, "search worker failed; restarting");
        }
    })
    .await
}
