//! `hansard worker push`: sends notifications to browsers in which the web client is closed. A node can also host this
//! worker.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use hansard_push::{Counters, Push};
use hansard_record::Record;
use hansard_runtime::SystemClock;

use super::process;
use crate::exit::Exit;
use crate::settings;
use crate::settings::push::{PushSettings, push_config};
use crate::settings::worker::{WorkerArgs, WorkerTable};

/// Sends push notifications until the process receives a stop signal.
pub(crate) async fn run(args: WorkerArgs<PushSettings>) -> Result<Exit> {
    let (settings, counters) = (args.load()?, Counters::default());
    let push = Push::new(push_config(&settings), settings.connect()?, Arc::new(SystemClock), counters.clone());
    let push = push.context("bad configuration")?;
    let _telemetry = process::init_telemetry(&settings.telemetry(), &settings.name)?;
    process::serve(settings.monitoring(), |metrics| counters.register(metrics), async { match push.run().await? {} })
        .await
}

/// Builds the push worker that a node hosts, from a file with the settings of `hansard worker push`. The node
/// supplies the connection to the cluster.
pub(crate) fn for_node(file: &Path, record: Record, counters: Counters) -> Result<Push> {
    let settings: PushSettings = settings::load_file(file)?;
    Push::new(push_config(&settings), record, Arc::new(SystemClock), counters)
        .with_context(|| format!("bad configuration: {}", file.display()))
}

/// Runs the worker inside a node, and restarts it after a failure.
pub(crate) async fn host(push: Push) {
    process::restart_forever(|| async {
        let Err(error) = push.run().await;
        tracing::error!(%error, "push worker failed; restarting");
    })
    .await
}
