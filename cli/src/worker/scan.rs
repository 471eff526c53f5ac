//! `hansard worker scan`: has each file scanned that people send. `hansard node` hosts the same.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::Args;
use hansard_antivirus::{Address, ProofError, Scanner};
use hansard_domain::file::NO_SCANNER;
use hansard_files::Files;
use hansard_record::{Record, RecordConfig};
use hansard_runtime::drain::drain;
use hansard_runtime::net::{Role, TcpTransport};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{Health, Metrics, SystemClock, serve_health, stop_signal};
use hansard_scan::{Counters, Scan};

use super::AGAIN;
use crate::exit::Exit;
use crate::settings;
use crate::settings::table::{Flags, settings};

/// `hansard worker scan`
#[derive(Debug, Args)]
pub(crate) struct ScanArgs {
    /// A TOML file with settings, whose keys are the flags' names with underscores: nodes, scanner.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<ScanSettings>,
}

settings! {
    /// What the scanner's worker can be told.
    pub(crate) ScanSettings {
        scanner: String, "SCANNER", "", "What looks into files: clamd's socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE";
        files: String, "PLACE", "", "Where files are kept, as routers have it: a directory, or s3://BUCKET/PREFIX";
        files_max_bytes: u64, "BYTES", "268435456", "Bytes of the largest file that routers take: the scanner must show that it looks at all of one";
        name: String, "NAME", "scan", "The name under which the cluster keeps how far it is; those that run at the same time need different ones";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        site: String, "SITE", "default", "The site where it stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        metrics_listen: Option<String>, "HOST:PORT", "", "Where to listen for probes and scrapes, in plaintext [default: nowhere]";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it says so";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_scan=debug";
    }
}

/// Has files scanned until it is told to stop. A scanner that would let viruses pass is refused.
pub(crate) async fn run(args: ScanArgs) -> Result<Exit> {
    let settings = settings::load(args.config.as_deref(), &args.flags)?;
    let tls = settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?;
    if let Some(tls) = &tls {
        tls.check(Role::Worker).context("bad configuration")?;
    }
    let patience = Duration::from_secs(settings.patience_seconds);
    let record = RecordConfig { nodes: settings.nodes.clone(), site: settings.site.clone(), tls, patience };
    let record = Record::new(record, Arc::new(TcpTransport))?;
    let telemetry = TelemetryConfig { log: Some(settings.log.clone()), otlp_endpoint: None };
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", &settings.name)?;
    let (metrics, health, counters) = (Metrics::new(), Health::new(), Counters::default());
    metrics.introduce("worker", &settings.name, &settings.site);
    counters.register(&metrics);
    let (place, most) = (&*settings.files, settings.files_max_bytes);
    let scan = of(settings.name.clone(), record, place, &settings.scanner, most, counters)?;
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
        // One that is away is waited for.
        if let Err(error @ ProofError::Unfit { .. }) = scanner(&settings.scanner, most)?.prove().await {
            bail!("bad configuration: {error}");
        }
        match scan.run().await? {}
    };
    tokio::select! {
        ended = working => ended,
        signal = stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}

fn scanner(address: &str, most: u64) -> Result<Scanner> {
    Ok(Scanner::new(address.parse::<Address>().context("bad configuration")?, most))
}

/// What has the files of a store scanned.
pub(crate) fn of(
    name: String,
    record: Record,
    place: &str,
    address: &str,
    most: u64,
    counters: Counters,
) -> Result<Scan> {
    let files = Files::open(place).context("bad configuration: files")?;
    Ok(Scan::new(name, record, files, scanner(address, most)?, Arc::new(SystemClock), counters))
}

/// What does so beside a node, if a scanner is named: with the place where files are kept, and the record.
pub(crate) fn beside(
    node: &str,
    scanner: &str,
    place: Option<(&str, &Record)>,
    most: u64,
    counters: &Counters,
) -> Result<Option<Scan>> {
    if scanner.is_empty() || scanner == NO_SCANNER {
        return Ok(None);
    }
    let Some((place, record)) = place else {
        bail!("bad configuration: scan is set, and files is not: say where files are kept");
    };
    of(format!("scan@{node}"), record.clone(), place, scanner, most, counters.clone()).map(Some)
}

/// Runs it beside a node until the node ends. What goes wrong is told, and tried again: the node goes on.
pub(crate) async fn host(scan: Scan) {
    loop {
        match scan.run().await {
            Ok(never) => match never {},
            Err(error) => tracing::error!(%error, "files are not scanned, and wait; it begins again"),
        }
        tokio::time::sleep(AGAIN).await;
    }
}
