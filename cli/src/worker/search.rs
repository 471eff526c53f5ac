//! `hansard worker search`: maintains a search index. A node can also host this worker.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use hansard_record::Record;
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{SystemClock, stop_signal};

use super::RESTART_DELAY;
use crate::exit::Exit;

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
