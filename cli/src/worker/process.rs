//! Runs a worker as a standalone process, with logs, health probes and metrics.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_record::{Record, RecordConfig};
use hansard_runtime::drain::drain;
use hansard_runtime::net::{Role, TcpTransport};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{Health, Metrics, serve_health, stop_signal};

use crate::exit::Exit;
use crate::settings;

/// How long a hosted worker waits after a failure before it starts again.
pub(super) const RESTART_DELAY: Duration = Duration::from_secs(10);

/// Creates the audit log client, after checking the worker certificate if one is configured.
pub(super) fn connect(config: RecordConfig, reach: &[String]) -> Result<Record> {
    if let Some(tls) = &config.tls {
        tls.check(Role::Worker).context("bad configuration")?;
    }
    Ok(Record::new(config, settings::transport(reach)?)?)
}

/// Runs `work` until it fails or the process receives a stop signal.
pub(super) async fn run<E: Into<anyhow::Error>>(
    name: &str,
    log: &str,
    metrics: Metrics,
    metrics_listen: Option<&str>,
    work: impl Future<Output = Result<Infallible, E>>,
) -> Result<Exit> {
    let telemetry = TelemetryConfig { log: Some(log.to_owned()), otlp_endpoint: None };
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", name)?;
    let ((_serving, ended), health) = (drain(), Health::new());
    let _probes = match metrics_listen {
        Some(address) => {
            health.set_started();
            health.set_ready(Ok(()));
            Some(serve_health(&TcpTransport, address, health, metrics, ended).await?)
        }
        None => None,
    };
    tokio::select! {
        ended = work => match ended.map_err(Into::into)? {},
        signal = stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}
