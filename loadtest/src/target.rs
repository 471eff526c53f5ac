//! The cluster under load: either started by the test, or already running.

use std::{
    collections::BTreeMap,
    io::IsTerminal,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::{
    Client, Config,
    v1::Hello,
    wire::{Events, Sessions, Sockets},
};
use rustix::process::{Pid, Signal, kill_process};
use serde::Deserialize;
use tokio::signal::unix::{SignalKind, signal};

use crate::{
    AGENT,
    args::Common,
    dev::{Credentials, Dev, STOP_TIMEOUT, Size},
    meter::Meter,
    process,
    work::WorkMeter,
};

/// How long a user at a terminal has to react to the warning about a production cluster.
const TIME_TO_CANCEL: Duration = Duration::from_secs(10);

pub(crate) struct Target {
    routers: Vec<String>,
    /// The first router's WebSocket URL, if a ready file provides it.
    websocket: Option<String>,
    token: String,
    ca: Option<Vec<u8>>,
    pub(crate) credentials: Option<Credentials>,
    pub(crate) meter: Meter,
    pub(crate) work: WorkMeter,
    dev: Option<Dev>,
}

/// A node of a cluster that the test started.
pub(crate) struct DevNode {
    pub(crate) id: u64,
    pub(crate) name: String,
    pid: u32,
}

impl DevNode {
    /// Stops the node's process, with SIGTERM if `graceful` and otherwise with SIGKILL.
    pub(crate) fn stop(&self, graceful: bool) -> Result<()> {
        let pid = i32::try_from(self.pid).ok().and_then(Pid::from_raw).context("the node is down")?;
        Ok(kill_process(pid, if graceful { Signal::TERM } else { Signal::KILL })?)
    }
}

/// The contents of the file that `hansard dev --ready-file` writes.
#[derive(Deserialize)]
struct Ready {
    routers: Vec<Server>,
    nodes: Vec<Server>,
    tokens: BTreeMap<String, String>,
    #[serde(flatten)]
    credentials: Option<Credentials>,
}

#[derive(Deserialize)]
struct Server {
    /// Set only for nodes.
    #[serde(default)]
    id: String,
    #[serde(default)]
    name: String,
    #[serde(default)]
    grpc: String,
    ws: Option<String>,
    #[serde(default)]
    metrics: String,
    pid: u32,
}

/// Runs `work` against the cluster that the arguments select. Then stops any cluster that it started, even after SIGINT
/// or SIGTERM.
pub(crate) async fn with_target<T>(common: &Common, work: impl AsyncFnOnce(&Target) -> Result<T>) -> Result<T> {
    let mut terminated = signal(SignalKind::terminate())?;
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut stopped = async || {
        tokio::select! {
            _ = terminated.recv() => {}
            _ = interrupted.recv() => {}
        }
    };
    let target = tokio::select! {
        target = Target::start(common) => target?,
        () = stopped() => bail!("interrupted before the test started"),
    };
    let result = tokio::select! {
        result = work(&target) => result,
        () = stopped() => Err(anyhow::anyhow!("interrupted")),
    };
    target.stop().await;
    result
}

impl Target {
    async fn start(common: &Common) -> Result<Self> {
        if common.dev {
            return start_dev(common).await;
        }
        let ca = match &common.ca {
            Some(path) => Some(std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?),
            None => None,
        };
        if let Some(path) = &common.ready_file {
            return Ok(Self { ca, ..from_ready(path)? });
        }
        let routers: Vec<_> = common.router.iter().filter(|router| !router.is_empty()).cloned().collect();
        let Some(token) = common.token.clone().filter(|token| !token.is_empty()) else {
            bail!(
                "no target cluster specified: use --dev, --ready-file FILE for a running `hansard dev`, or --router \
                 with --token"
            );
        };
        if routers.is_empty() {
            bail!("no router specified: use --dev, --ready-file, or --router (or HANSARD_ROUTER)");
        }
        let (meter, work) = (Meter::default(), WorkMeter::default());
        let target = Self { routers, websocket: None, token, ca, credentials: None, meter, work, dev: None };
        target.warn_unless_for_load_tests().await?;
        Ok(target)
    }

    /// Warns if the cluster may be a production cluster. It does not refuse, because scripts written for earlier
    /// releases run benchmarks against ordinary clusters.
    async fn warn_unless_for_load_tests(&self) -> Result<()> {
        let client = self.connect().await?;
        if client.cluster_status().await.is_ok_and(|status| status.for_load_tests) {
            return Ok(());
        }
        eprintln!(
            "warning: {} may be a production cluster. This test can slow it down, and any rooms and messages that it \
             creates stay in the audit log. Use --dev for a temporary cluster.",
            self.routers.join(", ")
        );
        if std::io::stderr().is_terminal() {
            eprintln!("Starting in {} seconds. Press Ctrl-C to cancel.", TIME_TO_CANCEL.as_secs());
            tokio::time::sleep(TIME_TO_CANCEL).await;
        }
        Ok(())
    }

    pub(crate) async fn connect(&self) -> Result<Client> {
        self.connect_as(&self.token).await
    }

    pub(crate) async fn connect_as(&self, token: &str) -> Result<Client> {
        let mut config = Config::new(self.routers.iter(), token.trim());
        config.agent = AGENT.to_owned();
        config.ca_pem.clone_from(&self.ca);
        config.connect_deadline = Duration::from_secs(30);
        Ok(Client::connect(config).await?)
    }

    /// Opens `count` sessions, with bounded concurrency.
    pub(crate) async fn connect_many(&self, count: u32) -> Result<Vec<Client>> {
        const AT_ONCE: usize = 32;
        let mut clients = Vec::with_capacity(count as usize);
        while clients.len() < count as usize {
            let batch_size = AT_ONCE.min(count as usize - clients.len());
            clients.extend(crate::connect::try_join_n(batch_size, || self.connect()).await?);
        }
        Ok(clients)
    }

    /// Prepares WebSocket sessions at `url`, or at the first router of the ready file.
    pub(crate) async fn websockets(&self, url: Option<&str>) -> Result<(Sessions, Events)> {
        let url = url.or(self.websocket.as_deref()).context("with --router, --websocket requires a URL")?;
        Ok(Sockets::new(self.ca.clone(), Vec::new()).connect(url).await?)
    }

    pub(crate) fn hello(&self) -> Hello {
        Hello { token: self.token.trim().to_owned(), agent: AGENT.to_owned(), ..Hello::default() }
    }

    /// Returns the current id and pid of a node of the `--dev` cluster.
    pub(crate) fn node(&self, index: usize) -> Result<DevNode> {
        let path = self.dev()?.ready_file();
        let ready = read_ready(&path)?;
        let Some(node) = ready.nodes.into_iter().nth(index) else { bail!("there is no node {index}") };
        let id = node.id.parse().with_context(|| format!("{} does not list node {index}", path.display()))?;
        Ok(DevNode { id, name: node.name, pid: node.pid })
    }

    /// Restarts a process of the `--dev` cluster, and waits until it is ready.
    pub(crate) async fn restart(&self, name: &str) -> Result<()> {
        self.dev()?.control("restart", name).await
    }

    /// Waits for a node of the `--dev` cluster to exit, and removes its data.
    pub(crate) async fn wipe(&self, node: &DevNode) -> Result<()> {
        let started = Instant::now();
        while process::usage(node.pid).is_some_and(|usage| usage.rss_bytes > 0) {
            ensure!(started.elapsed() < STOP_TIMEOUT, "{} did not exit", node.name);
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let data = self.dev()?.data().join(&node.name);
        std::fs::remove_dir_all(&data).with_context(|| format!("cannot remove {}", data.display()))
    }

    /// Returns the size of the `--dev` cluster's search index in bytes.
    pub(crate) fn search_bytes(&self) -> Option<u64> {
        let files = std::fs::read_dir(self.dev.as_ref()?.data().join("search/index")).ok()?;
        Some(files.filter_map(|file| file.ok()?.metadata().ok()).map(|file| file.len()).sum())
    }

    fn dev(&self) -> Result<&Dev> {
        self.dev.as_ref().context("this test requires a temporary cluster; add --dev")
    }

    async fn stop(self) {
        if let Some(dev) = self.dev {
            dev.stop().await;
        }
    }
}

async fn start_dev(common: &Common) -> Result<Target> {
    let size = Size { nodes: common.nodes, routers: common.routers, shards: common.shards };
    let spare_nodes = common.spare_nodes.to_string();
    let mut flags = vec!["--spare-nodes", spare_nodes.as_str()];
    if !common.search {
        flags.push("--no-search");
    }
    if common.for_load_tests {
        flags.push("--for-load-tests");
    }
    if common.no_workers {
        flags.extend(["--no-files", "--no-push", "--no-webhooks"]);
    }
    let dev = Dev::start(&common.data, common.keep, size, &flags).await?;
    let mut target = from_ready(&dev.ready_file())?;
    target.meter.servers.extend(dev.pid().map(|pid| (pid, "dev".to_owned())));
    target.dev = Some(dev);
    Ok(target)
}

fn read_ready(path: &Path) -> Result<Ready> {
    let text = std::fs::read(path).with_context(|| format!("cannot read the ready file {}", path.display()))?;
    serde_json::from_slice(&text).with_context(|| format!("{} is not a valid ready file", path.display()))
}

fn from_ready(path: &Path) -> Result<Target> {
    let ready = read_ready(path)?;
    let token = ready.tokens.get("alice").or_else(|| ready.tokens.values().next());
    let token = token.context("the ready file has no token")?.clone();
    let servers = ready.nodes.iter().chain(&ready.routers).enumerate();
    let servers = servers.filter(|(_, server)| server.pid != 0).map(|(at, server)| {
        let name = if server.name.is_empty() { format!("server{at}") } else { server.name.clone() };
        (server.pid, name)
    });
    let meter = Meter {
        servers: servers.collect(),
        metrics: ready.nodes.iter().map(|node| node.metrics.clone()).filter(|url| !url.is_empty()).collect(),
    };
    let work = WorkMeter {
        nodes: ready.nodes.iter().filter(|node| node.pid != 0).map(|node| (node.pid, node.metrics.clone())).collect(),
        routers: ready.routers.iter().map(|router| router.pid).filter(|pid| *pid != 0).collect(),
    };
    let websocket = ready.routers.first().and_then(|router| router.ws.clone());
    let routers = ready.routers.into_iter().map(|router| router.grpc).collect();
    Ok(Target { routers, websocket, token, ca: None, credentials: ready.credentials, meter, work, dev: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ready_file_provides_routers_token_and_processes_to_measure() {
        let path = std::env::temp_dir().join(format!("hansard-ready-{}.json", std::process::id()));
        let text = r#"{"routers":[{"name":"router1","site":"boston","grpc":"http://127.0.0.1:1","ws":"ws://x","metrics":"http://127.0.0.1:2/metrics","pid":11}],
            "nodes":[{"id":"5","name":"node1","rpc":"127.0.0.1:3","metrics":"http://127.0.0.1:4/metrics","pid":12,"data":"/d"},{"id":"6","name":"node2","metrics":"http://127.0.0.1:5/metrics","pid":0}],
            "tokens":{"alice":"ta","bob":"tb"},"ca":"/ca"}"#;
        std::fs::write(&path, text).unwrap();
        let target = from_ready(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        assert_eq!((target.routers, target.token.as_str()), (vec!["http://127.0.0.1:1".to_owned()], "ta"));
        assert_eq!(target.meter.servers, BTreeMap::from([(11, "router1".into()), (12, "node1".into())]));
        assert_eq!(target.meter.metrics.len(), 2);
        assert_eq!((target.work.nodes.len(), target.work.routers), (1, vec![11]), "node2 is down");
    }
}
