//! Runs a worker, either as a standalone process with logs, health probes and metrics, or inside a node.

use std::time::Duration;

use anyhow::Result;
use hansard_runtime::drain::drain;
use hansard_runtime::net::TcpTransport;
use hansard_runtime::telemetry::{self, TelemetryConfig, TelemetryGuard};
use hansard_runtime::{Health, Metrics, serve_health};

use crate::exit::{Exit, until_stopped};
use crate::settings::worker::Monitoring;

pub(super) const RESTART_DELAY: Duration = Duration::from_secs(10);

/// Starts the logging of a standalone worker. Keep the guard until the worker ends.
pub(super) fn init_telemetry(config: &TelemetryConfig, name: &str) -> Result<TelemetryGuard> {
    Ok(telemetry::init(config, "hansard-worker", name)?)
}

/// Serves health probes and the metrics that `register` adds, until `work` ends or the process receives a stop signal.
pub(super) async fn serve(
    Monitoring { name, site, listen }: Monitoring<'_>,
    register: impl FnOnce(&Metrics),
    work: impl Future<Output = Result<Exit>>,
) -> Result<Exit> {
    let metrics = Metrics::new();
    metrics.register_build_info("worker", name, site);
    register(&metrics);
    telemetry::export_metrics(&metrics);
    let ((_serving, ended), health) = (drain(), Health::new());
    let _probes = match listen {
        Some(address) => {
            health.set_started();
            health.set_ready(Ok(()));
            Some(serve_health(&TcpTransport, address, health, metrics, ended).await?)
        }
        None => None,
    };
    until_stopped(work).await
}

/// Restarts a hosted worker whenever it ends, so that the node keeps running. `run` logs its own failure, which gives
/// the message the worker's log target.
pub(super) async fn restart_forever<F: Future<Output = ()>>(run: impl Fn() -> F) {
    loop {
        run().await;
        tokio::time::sleep(RESTART_DELAY).await;
    }
}
