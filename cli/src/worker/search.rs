//! `hansard worker search`: maintains a search index. A node can also host this worker.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use clap::Args;
use hansard_record::Record;
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{SystemClock, stop_signal};

use super::process::RESTART_DELAY;
use crate::exit::Exit;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    /// The index directory. Use a dedicated directory on a fast disk. A lost index is rebuilt automatically.
    #[arg(long, value_name = "DIR")]
    pub(super) folder: PathBuf,
    /// The name under which the cluster stores this worker's progress. Concurrent workers need different names.
    #[arg(long, default_value = "search")]
    pub(super) name: String,
    #[command(flatten)]
    pub(super) common: WorkerArgs,
}

/// Runs the worker as a standalone process until it receives a stop signal.
pub(crate) async fn run(record: Record, telemetry: &TelemetryConfig, name: &str, folder: &Path) -> Result<Exit> {
    let _telemetry = telemetry::init(telemetry, "hansard-worker", name)?;
    tokio::select! {
        ended = hansard_search::run(record, name, folder, Arc::new(SystemClock)) => ended?,
        signal = stop_signal() => drop(signal?),
    }
    Ok(Exit::Ok)
}

/// Runs the worker inside a node. After a failure, it logs the error and restarts, so that the node keeps running.
pub(crate) async fn host(record: Record, name: String, folder: PathBuf) {
    loop {
        if let Err(error) = hansard_search::run(record.clone(), &name, &folder, Arc::new(SystemClock)).await {
            tracing::error!(worker = name, %error, "search worker failed; restarting");
        }
        tokio::time::sleep(RESTART_DELAY).await;
    }
}
