//! `hansard worker digest`: sends e-mail digests to inactive users. A node can also host this worker.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_digest::{Counters, Digest};
use hansard_record::{Record, RecordConfig};
use hansard_runtime::{Metrics, SystemClock};

use super::process::{self, RESTART_DELAY};
use crate::exit::Exit;
use crate::settings;
use crate::settings::digest::{DigestSettings, digest_config};
use crate::settings::table::Flags;

#[derive(Debug, Args)]
pub(crate) struct DigestArgs {
    /// A TOML settings file. Its keys are the flag names with underscores, such as smtp_url.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<DigestSettings>,
}

/// Sends digests until the process receives a stop signal.
pub(crate) async fn run(args: DigestArgs) -> Result<Exit> {
    let settings = settings::load(args.config.as_deref(), &args.flags)?;
    let tls = settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?;
    let DigestSettings { name, site, nodes, reach, log, metrics_listen, patience_seconds, .. } = &settings;
    let record = RecordConfig {
        nodes: nodes.clone(),
        site: site.clone(),
        tls,
        retry_timeout: Duration::from_secs(*patience_seconds),
    };
    let (record, metrics, counters) = (process::connect(record, reach)?, Metrics::new(), Counters::default());
    metrics.register_build_info("worker", name, site);
    counters.register(&metrics);
    let digest = Digest::new(digest_config(&settings, name.clone()), record, Arc::new(SystemClock), counters);
    process::run(name, log, metrics, metrics_listen.as_deref(), digest.context("bad configuration")?.run()).await
}

/// Builds the digest worker that a node hosts, from a file with the settings of `hansard worker digest`. The node
/// supplies the connection to the cluster.
pub(crate) fn for_node(file: &Path, name: &str, record: Record, counters: Counters) -> Result<Digest> {
    // Read only the file, because the environment and the flags belong to the node.
    let settings: DigestSettings = settings::load_file(file)?;
    let name = format!("{}@{name}", settings.name);
    Digest::new(digest_config(&settings, name), record, Arc::new(SystemClock), counters)
        .with_context(|| format!("bad configuration: {}", file.display()))
}

/// Runs the worker inside a node. After a failure, it logs the error and restarts, so that the node keeps running.
pub(crate) async fn host(digest: Digest) {
    loop {
        match digest.run().await {
            Ok(never) => match never {},
            Err(error) => tracing::error!(%error, "digest worker failed; restarting"),
        }
        tokio::time::sleep(RESTART_DELAY).await;
    }
}
