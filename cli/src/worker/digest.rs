//! `hansard worker digest`: sends e-mail digests to inactive users. A node can also host this worker.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use hansard_digest::{Counters, Digest};
use hansard_record::Record;
use hansard_runtime::SystemClock;

use super::process;
use crate::exit::Exit;
use crate::settings;
use crate::settings::digest::{DigestSettings, digest_config};
use crate::settings::worker::{WorkerArgs, WorkerTable};

/// Sends digests until the process receives a stop signal.
pub(crate) async fn run(args: WorkerArgs<DigestSettings>) -> Result<Exit> {
    let (settings, counters) = (args.load()?, Counters::default());
    let digest = Digest::new(
        digest_config(&settings, settings.name.clone()),
        settings.connect()?,
        Arc::new(SystemClock),
        counters.clone(),
    );
    let digest = digest.context("bad configuration")?;
    let _telemetry = process::init_telemetry(&settings.telemetry(), &settings.name)?;
    process::serve(settings.monitoring(), |metrics| counters.register(metrics), async { match digest.run().await? {} })
        .await
}

/// Builds the digest worker that a node hosts, from a file with the settings of `hansard worker digest`. The node
/// supplies the connection to the cluster.
pub(crate) fn for_node(file: &Path, name: &str, record: Record, counters: Counters) -> Result<Digest> {
    let settings: DigestSettings = settings::load_file(file)?;
    let name = format!("{}@{name}", settings.name);
    Digest::new(digest_config(&settings, name), record, Arc::new(SystemClock), counters)
        .with_context(|| format!("bad configuration: {}", file.display()))
}

/// Runs the worker inside a node, and restarts it after a failure.
pub(crate) async fn host(digest: Digest) {
    process::restart_forever(|| async {
        let Err(error) = digest.run().await;
        tracing::error!(%error, "digest worker failed; restarting");
    })
    .await
}
