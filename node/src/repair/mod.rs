//! Repairs a damaged state database (ADR 59). The node restarts, and rebuilds the database before it opens its store.

mod fetch;
pub(crate) mod turn;

use std::sync::Arc;
use std::time::Duration;

use hansard_runtime::{Health, Metrics, drain::drain, serve_health};
use hansard_storage::{DamageMarker, FatalHook, OpenError, Options, Repair, RocksOptions, Store, is_damage};
use tokio::time::{Instant, sleep};

use crate::config::{NodeConfig, Seams};
use crate::error::RunError;
use crate::member::PeerClients;
use crate::raft::blocking::blocking;
use crate::sync::Mutex;

const PORT_TIMEOUT: Duration = Duration::from_secs(5);

/// Opens the store, after a repair if one was requested or if the store cannot open without one. Also returns whether
/// a repair was tried.
pub(crate) async fn open(
    config: &NodeConfig,
    seams: &Seams,
    options: Options,
    peers: &PeerClients,
) -> Result<(Store, bool), RunError> {
    let dir = &config.data;
    blocking(|| Repair::recover(dir))?;
    if DamageMarker::Repair.time(dir).is_none() || Repair::is_finished(dir) {
        match blocking(|| open_store(config, options.clone(), false)) {
            Err(OpenError::Engine(error)) if config.restart.is_some() && is_damage(&error.0) => {
                tracing::error!(%error, "stored data is damaged: check the disk");
            }
            opened => return Ok((opened?, false)),
        }
    }
    // Without responses to its probes, Kubernetes would interrupt a long repair.
    let (health, metrics, (probing, probe_drain)) = (Health::new(), Metrics::new(), drain());
    metrics.register_build_info("node", &config.name, &config.site);
    health.set_started();
    health.set_ready(Err("repairing the stored data".to_owned()));
    let probes = serve_health(&*seams.transport, &config.metrics_listen, health, metrics, probe_drain).await;
    let probes = probes.map_err(|source| RunError::Listen { address: config.metrics_listen.clone(), source })?;
    tracing::warn!(data = %dir.display(), "repairing the stored data");
    if let Err(error) = fetch::rebuild(config, peers).await {
        tracing::error!(%error, "the repair failed, so the node keeps its damaged data");
    }
    let store = blocking(|| Repair::recover(dir).and_then(|()| open_store(config, options, true)));
    probing.start();
    probes.closed().await;
    // Another task closes the socket, so wait until the node can use the port.
    let deadline = Instant::now() + PORT_TIMEOUT;
    while seams.transport.listen(&config.metrics_listen).await.is_err() && Instant::now() < deadline {
        sleep(Duration::from_millis(10)).await;
    }
    Ok((store?, true))
}

fn open_store(config: &NodeConfig, options: Options, has_tried: bool) -> Result<Store, OpenError> {
    let (dir, is_repaired) = (&config.data, Repair::is_finished(&config.data));
    let is_damaged = !is_repaired && (has_tried || DamageMarker::Damaged.time(dir).is_some());
    let mut seams = hansard_storage::Seams::real(&options, RocksOptions { is_damaged, ..config.engine_options() });
    seams.fatal = match (has_tried && !is_repaired, is_damaged) {
        (true, _) => seams.fatal,
        // The node was not compacting, so it needs the damaged rows in order to serve.
        (false, true) => restart_on_damage(config, DamageMarker::Repair, seams.fatal),
        (false, false) => restart_on_damage(config, DamageMarker::Damaged, seams.fatal),
    };
    let store = Store::open(options, seams)?;
    if is_damaged {
        store.mark_damaged();
    }
    let finish = || {
        DamageMarker::Repair.clear(dir)?;
        if is_repaired {
            DamageMarker::Repaired.set(dir)?;
            DamageMarker::Damaged.clear(dir)?;
            Repair::delete_old(dir)?;
            tracing::warn!(data = %dir.display(), "repaired the stored data: check the disk");
        }
        Ok(())
    };
    finish().map_err(|source| OpenError::Io { what: "finishing a repair".to_owned(), source })?;
    Ok(store)
}

/// Returns a hook that sets `marker` and restarts the process after damage. Other errors go to `exit`.
fn restart_on_damage(config: &NodeConfig, marker: DamageMarker, exit: FatalHook) -> FatalHook {
    let (restart, dir) = (config.restart, Mutex::new(config.data.clone()));
    Arc::new(move |what| {
        // Threads that fail because of the same damage must not end the process meanwhile.
        let dir = dir.lock();
        if let Some(restart) = restart.filter(|_| is_damage(what)) {
            tracing::error!(what, "stored data is damaged; restarting");
            let error = marker.set(&dir).err().unwrap_or_else(restart);
            tracing::error!(%error, "cannot restart");
        } else if is_damage(what) {
            tracing::error!("auto_repair is off: to repair the data, create the file REPAIR in {}", dir.display());
        }
        exit(what);
    })
}
