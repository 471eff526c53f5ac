//! The cluster under test, and the harness state that faults and workloads share.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use hansard_tokens::{AUDIENCE, ISSUER, Issuer};

use crate::archive;
use crate::claims::Claims;
use crate::fault_periods::FaultPeriods;
use crate::host::network::{self, SITES};
use crate::host::process::Process;
use crate::journal::Journal;
use crate::ledger::Ledger;
use crate::operator::{Operator, host_of};
use crate::side_cluster;
use crate::signals::Signals;
use crate::slot::{PORTS, Slot, listen_address};

/// The number of nodes that bootstrap the cluster.
pub(crate) const INITIAL_NODES: usize = 5;
/// The number of node slots. One stays free for joins.
const SLOTS: usize = 6;
pub(crate) const ROUTERS: usize = 2;
/// The number of the side cluster's router.
pub(crate) const SIDE_ROUTER: usize = ROUTERS;

#[derive(Debug, Clone)]
pub(crate) struct Paths {
    /// Contains the volumes and all other directories.
    pub(crate) root: PathBuf,
    /// Configuration files and clock offsets.
    pub(crate) config: PathBuf,
    /// The output of the processes.
    pub(crate) logs: PathBuf,
    pub(crate) histories: PathBuf,
    /// The file store for uploads.
    pub(crate) files: PathBuf,
    pub(crate) backups: PathBuf,
}

impl Paths {
    /// Creates empty directories, after archiving the previous run's histories.
    pub(crate) fn make(root: &Path) -> Result<Self> {
        let root = std::path::absolute(root)?;
        let [config, logs, histories, files, backups] =
            ["config", "logs", "histories", "files", "backups"].map(|name| root.join(name));
        let paths = Self { root, config, logs, histories, files, backups };
        archive::archive_previous(&paths.histories, &paths.logs, &paths.root.join("earlier"))?;
        for directory in [&paths.config, &paths.logs, &paths.histories, &paths.files, &paths.backups] {
            if directory.exists() {
                std::fs::remove_dir_all(directory)?;
            }
            std::fs::create_dir_all(directory).with_context(|| format!("making {}", directory.display()))?;
        }
        Ok(paths)
    }
}

pub(crate) struct Rig {
    /// The program under test.
    pub(crate) hansard: String,
    pub(crate) paths: Paths,
    pub(crate) journal: Journal,
    pub(crate) slots: Vec<Slot>,
    pub(crate) routers: Vec<Process>,
    pub(crate) claims: Claims,
    pub(crate) issuer: Arc<Issuer>,
    pub(crate) fault_periods: FaultPeriods,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) operator: Operator,
    /// The number of times that all nodes have changed their addresses.
    changes: AtomicUsize,
    signals: Signals,
}

impl Rig {
    /// Creates the namespaces, volumes and configuration, and starts the servers.
    pub(crate) fn start(hansard: &Path, paths: Paths, signals: Signals) -> Result<Self> {
        let hansard = std::path::absolute(hansard)?;
        let hansard = hansard.to_str().context("the program's path is no text")?;
        network::make()?;
        let slots = (0..SLOTS).map(|number| Slot::make(number, hansard, &paths));
        let slots = slots.collect::<Result<Vec<Slot>>>()?;
        let issuer = Arc::new(Issuer::new()?);
        issuer.write_jwks(&paths.config.join("jwks.json"))?;
        let routers = (0..ROUTERS).map(|number| router(number, hansard, &paths)).collect::<Result<Vec<Process>>>()?;
        network::attach(side_cluster::NAME, router_site(SIDE_ROUTER), &router_address(SIDE_ROUTER))?;
        for slot in &slots[..INITIAL_NODES] {
            slot.process.start()?;
        }
        for router in &routers {
            router.start()?;
        }
        let operator = Operator::new(router_urls(), issuer.token("operator", &["operator"])?, signals.clone())?;
        let sites = slots.iter().map(|slot| slot.site).chain((0..ROUTERS).map(router_site));
        let claims = Claims::new(sites.collect(), SLOTS, INITIAL_NODES);
        Ok(Self {
            hansard: hansard.to_owned(),
            paths,
            journal: Journal::new(),
            slots,
            routers,
            claims,
            issuer,
            fault_periods: FaultPeriods::default(),
            ledger: Arc::default(),
            operator,
            changes: AtomicUsize::new(0),
            signals,
        })
    }

    /// Whether one signal has arrived. The run then injects no more faults, but still repairs, checks and gives a
    /// verdict.
    pub(crate) fn is_ending(&self) -> bool {
        self.signals.is_ending()
    }

    /// Whether a second signal has arrived, which aborts the run.
    pub(crate) fn is_aborted(&self) -> bool {
        self.signals.is_aborted()
    }

    /// Sleeps, but returns early if the run is aborted.
    pub(crate) fn sleep(&self, time: Duration) {
        self.sleep_unless(time, || self.is_aborted());
    }

    /// Sleeps, but returns early after the first signal.
    pub(crate) fn linger(&self, time: Duration) {
        self.sleep_unless(time, || self.is_ending());
    }

    fn sleep_unless(&self, time: Duration, stop: impl Fn() -> bool) {
        let until = Instant::now() + time;
        while !stop() && Instant::now() < until {
            std::thread::sleep(until.saturating_duration_since(Instant::now()).min(Duration::from_millis(50)));
        }
    }

    /// Runs a future to completion, unless the run is aborted.
    pub(crate) fn block_on<T>(&self, future: impl Future<Output = Result<T>>) -> Result<T> {
        self.operator.runtime.block_on(self.signals.unless_aborted(future))
    }

    /// Polls until `condition` holds. Returns `false` on timeout or abort.
    pub(crate) fn wait(&self, within: Duration, mut condition: impl FnMut() -> bool) -> bool {
        let until = Instant::now() + within;
        while !condition() {
            if self.is_aborted() || Instant::now() > until {
                return false;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        true
    }

    /// Returns the slot of the node that has or had the address `host:port`.
    pub(crate) fn slot_at(&self, address: &str) -> Result<&Slot> {
        let slot = self.slots.iter().find(|slot| slot.address == host_of(address));
        slot.with_context(|| format!("no slot has the address {address}"))
    }

    /// Switches all nodes to the other port, and rewrites the configuration of nodes and routers for their next start.
    pub(crate) fn change_port(&self) -> Result<u16> {
        let port = PORTS[(self.changes.fetch_add(1, Ordering::SeqCst) + 1) % PORTS.len()];
        self.slots.iter().try_for_each(|slot| slot.configure(port))?;
        (0..ROUTERS).try_for_each(|number| configure_router(number, port, &self.paths))?;
        Ok(port)
    }

    /// Returns the site and address of every server: node slots first, then routers.
    pub(crate) fn addresses(&self) -> Vec<(usize, String)> {
        let nodes = self.slots.iter().map(|slot| (slot.site, slot.address.clone()));
        nodes.chain((0..ROUTERS).map(|number| (router_site(number), router_address(number)))).collect()
    }
}

fn router_site(number: usize) -> usize {
    number % SITES.len()
}

pub(crate) fn router_address(number: usize) -> String {
    network::address(50 + number)
}

/// Returns a router's HTTP address as `host:port`.
pub(crate) fn router_http(number: usize) -> String {
    format!("{}:7501", router_address(number))
}

pub(crate) fn router_urls() -> Vec<String> {
    (0..ROUTERS).map(router_url).collect()
}

pub(crate) fn router_url(number: usize) -> String {
    format!("http://{}:7500", router_address(number))
}

fn router_settings(number: usize, paths: &Paths) -> PathBuf {
    paths.config.join(format!("router{number}.toml"))
}

/// Writes the configuration for a router's next start, given the port of all nodes.
fn configure_router(number: usize, port: u16, paths: &Paths) -> Result<()> {
    let nodes: Vec<String> = (0..SLOTS).map(|node| listen_address(&network::address(10 + node), port)).collect();
    let text = router_config(number, &nodes, &paths.files, paths);
    std::fs::write(router_settings(number, paths), text).context("writing a router's settings")
}

pub(crate) fn router_config(number: usize, nodes: &[String], files: &Path, paths: &Paths) -> String {
    let (name, address) = (format!("router{number}"), router_address(number));
    format!(
        "name = {name:?}\nsite = {:?}\ngrpc_listen = \"{address}:7500\"\nws_listen = \"{address}:7501\"\n\
         metrics_listen = \"{address}:7502\"\nnodes = {nodes:?}\njwks = {:?}\nissuer = {ISSUER:?}\n\
         audience = {AUDIENCE:?}\nallow_plaintext = true\ndrain_seconds = 2\nfiles = {files:?}\n",
        SITES[router_site(number)],
        paths.config.join("jwks.json"),
    )
}

/// Creates a router's namespace and configuration.
pub(crate) fn router(number: usize, hansard: &str, paths: &Paths) -> Result<Process> {
    let name = format!("router{number}");
    network::attach(&name, router_site(number), &router_address(number))?;
    configure_router(number, PORTS[0], paths)?;
    let config = router_settings(number, paths).display().to_string();
    Ok(Process {
        namespace: network::namespace(&name),
        command: [hansard, "router", "--exit-with-parent", "--config", &config].map(str::to_owned).to_vec(),
        environment: Mutex::default(),
        cgroups: vec![],
        log: paths.logs.join(format!("{name}.log")),
        child: None.into(),
    })
}
