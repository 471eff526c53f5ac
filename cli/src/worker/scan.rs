//! `hansard worker scan`: passes each attached file to a virus scanner. A node can also host this worker.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::Args;
use hansard_antivirus::{Address, Scanner, SelfTestError};
use hansard_domain::file::NO_SCANNER;
use hansard_files::Files;
use hansard_record::{Record, RecordConfig};
use hansard_runtime::drain::drain;
use hansard_runtime::net::{Role, TcpTransport};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{Health, Metrics, SystemClock, serve_health, stop_signal};
use hansard_scan::{Counters, Scan};

use super::process::RESTART_DELAY;
use crate::exit::Exit;
use crate::settings;
use crate::settings::scan::ScanSettings;
use crate::settings::table::Flags;

#[derive(Debug, Args)]
pub(crate) struct ScanArgs {
    /// A TOML settings file. Its keys are the flag names with underscores, such as files_max_bytes.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<ScanSettings>,
}

/// Scans files until the process receives a stop signal. Fails if the self-test shows that the scanner would miss
/// viruses.
pub(crate) async fn run(args: ScanArgs) -> Result<Exit> {
    let settings = settings::load(args.config.as_deref(), &args.flags)?;
    let tls = settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?;
    if let Some(tls) = &tls {
        tls.check(Role::Worker).context("bad configuration")?;
    }
    let unreachable_timeout = Duration::from_secs(settings.patience_seconds);
    let record = RecordConfig {
        nodes: settings.nodes.clone(),
        site: settings.site.clone(),
        tls,
        retry_timeout: unreachable_timeout,
    };
    let record = Record::new(record, settings::transport(&settings.reach)?)?;
    let telemetry = TelemetryConfig { log: Some(settings.log.clone()), otlp_endpoint: None };
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", &settings.name)?;
    let (metrics, health, counters) = (Metrics::new(), Health::new(), Counters::default());
    metrics.register_build_info("worker", &settings.name, &settings.site);
    counters.register(&metrics);
    let (place, max_file_bytes) = (&*settings.files, settings.files_max_bytes);
    let scan = build(settings.name.clone(), record, place, &settings.scanner, max_file_bytes, counters)?;
    let (_serving, ended) = drain();
    let _probes = match &settings.metrics_listen {
        Some(address) => {
            health.set_started();
            health.set_ready(Ok(()));
            Some(serve_health(&TcpTransport, address, health, metrics, ended).await?)
        }
        None => None,
    };
    let working = async {
        // Only a failed self-test is an error here. If the scanner is unreachable, the worker waits for it.
        if let Err(error @ SelfTestError::Unfit { .. }) = scanner(&settings.scanner, max_file_bytes)?.self_test().await
        {
            bail!("bad configuration: {error}");
        }
        match scan.run().await? {}
    };
    tokio::select! {
        ended = working => ended,
        signal = stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}

fn scanner(address: &str, max_file_bytes: u64) -> Result<Scanner> {
    Ok(Scanner::new(address.parse::<Address>().context("bad configuration")?, max_file_bytes))
}

/// Builds the worker for the store at `place` and the scanner at `address`.
fn build(
    name: String,
    record: Record,
    place: &str,
    address: &str,
    max_file_bytes: u64,
    counters: Counters,
) -> Result<Scan> {
    let files = Files::open(place).context("bad configuration: files")?;
    Ok(Scan::new(name, record, files, scanner(address, max_file_bytes)?, Arc::new(SystemClock), counters))
}

/// Builds the worker that a node hosts, if the node's settings name a scanner. `place` is the file store's location and
/// the audit log client.
pub(crate) fn for_node(
    node: &str,
    scanner: &str,
    place: Option<(&str, &Record)>,
    max_file_bytes: u64,
    counters: &Counters,
) -> Result<Option<Scan>> {
    if scanner.is_empty() || scanner == NO_SCANNER {
        return Ok(None);
    }
    let Some((place, record)) = place else {
        bail!("bad configuration: scan requires files; set files to the routers' file store");
    };
    build(format!("scan@{node}"), record.clone(), place, scanner, max_file_bytes, counters.clone()).map(Some)
}

/// Runs the worker inside a node. After a failure, it logs the error and restarts, so that the node keeps running.
pub(crate) async fn host(scan: Scan) {
    loop {
        match scan.run().await {
            Ok(never) => match never {},
            Err(error) => tracing::error!(%error, "scan worker failed; restarting"),
        }
        tokio::time::sleep(RESTART_DELAY).await;
    }
}
