//! `hansard worker scan`: passes each attached file to a virus scanner. A node can also host this worker.

use std::sync::Arc;

use anyhow::{Context, Result, bail};
use hansard_antivirus::{Address, Scanner, SelfTestError};
use hansard_domain::file::NO_SCANNER;
use hansard_files::Stores;
use hansard_record::Record;
use hansard_runtime::SystemClock;
use hansard_scan::{Counters, Scan};

use super::process;
use crate::exit::Exit;
use crate::settings::scan::ScanSettings;
use crate::settings::worker::{WorkerArgs, WorkerTable};

/// Scans files until the process receives a stop signal. Fails if the self-test shows that the scanner would miss
/// viruses.
pub(crate) async fn run(args: WorkerArgs<ScanSettings>) -> Result<Exit> {
    let (settings, counters) = (args.load()?, Counters::default());
    let record = settings.connect()?;
    let _telemetry = process::init_telemetry(&settings.telemetry(), &settings.name)?;
    let (place, max_file_bytes) = ((&*settings.files, &*settings.site_files), settings.files_max_bytes);
    let scan = build(settings.name.clone(), record, place, &settings.scanner, max_file_bytes, counters.clone())?;
    let scan = scan.with_part(settings.part.0);
    let working = async {
        // Only a failed self-test is an error here. If the scanner is unreachable, the worker waits for it.
        if let Err(error @ SelfTestError::Unfit { .. }) = scanner(&settings.scanner, max_file_bytes)?.self_test().await
        {
            bail!("bad configuration: {error}");
        }
        match scan.run().await? {}
    };
    process::serve(settings.monitoring(), |metrics| counters.register(metrics), working).await
}

fn scanner(address: &str, max_file_bytes: u64) -> Result<Scanner> {
    Ok(Scanner::new(address.parse::<Address>().context("bad configuration")?, max_file_bytes))
}

fn build(
    name: String,
    record: Record,
    (files, site_files): (&str, &[String]),
    address: &str,
    max_file_bytes: u64,
    counters: Counters,
) -> Result<Scan> {
    let stores = Stores::open(files, site_files).context("bad configuration: files")?;
    Ok(Scan::new(name, record, stores, scanner(address, max_file_bytes)?, Arc::new(SystemClock), counters))
}

/// Builds the worker that a node hosts, if the node's settings name a scanner. `place` is the file store's location and
/// the audit log client.
pub(crate) fn for_node(
    node: &str,
    scanner: &str,
    place: Option<(&str, &Record)>,
    site_files: &[String],
    max_file_bytes: u64,
    counters: &Counters,
) -> Result<Option<Scan>> {
    if scanner.is_empty() || scanner == NO_SCANNER {
        return Ok(None);
    }
    let Some((place, record)) = place else {
        bail!("bad configuration: scan requires files; set files to the routers' file store");
    };
    build(format!("scan@{node}"), record.clone(), (place, site_files), scanner, max_file_bytes, counters.clone())
        .map(Some)
}

/// Runs the worker inside a node, and restarts it after a failure.
pub(crate) async fn host(scan: Scan) {
    process::restart_forever(|| async {
        let Err(error) = scan.run().await;
        tracing::error!(%error, "scan worker failed; restarting");
    })
    .await
}
