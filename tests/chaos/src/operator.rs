//! Operator commands: reading the cluster status, and joining and decommissioning nodes.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::v1::{GetClusterStatusResponse, Node, NodeState};
use hansard_client::{Client, ClientError, Config};
use tokio::runtime::Runtime;

use crate::signals::Signals;

/// The time allowed for a command to be accepted, including delays from faults.
const TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

/// Runs operator commands, and reconnects as needed.
pub(crate) struct Operator {
    pub(crate) runtime: Runtime,
    config: Config,
    signals: Signals,
}

impl Operator {
    pub(crate) fn new(routers: Vec<String>, token: String, signals: Signals) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        let config = Config { connect_deadline: TIMEOUT, deadline: TIMEOUT, ..Config::new(routers, token) };
        Ok(Self { runtime, config, signals })
    }

    /// Returns the cluster status, once the leader of `meta` confirms it.
    pub(crate) fn status(&self) -> Result<GetClusterStatusResponse> {
        let until = Instant::now() + TIMEOUT;
        loop {
            let status = self.command("asking for the status", async |client| client.cluster_status().await)?;
            if !status.unconfirmed {
                return Ok(status);
            }
            ensure!(Instant::now() < until, "no leader of meta confirms the status");
            std::thread::sleep(Duration::from_millis(200));
        }
    }

    /// Returns the nodes at a host that are not decommissioned. It matches by host, because a wiped node gets a new
    /// name.
    pub(crate) fn nodes(&self, host: &str) -> Result<Vec<Node>> {
        let gone = i32::from(NodeState::Decommissioned);
        let nodes = self.status()?.nodes.into_iter();
        Ok(nodes.filter(|node| host_of(&node.address) == host && node.state != gone).collect())
    }

    /// Joins a node, so that it receives replicas.
    pub(crate) fn join(&self, node: u64) -> Result<()> {
        let result = self.command("letting a node join", async |client| client.join_node(node).await).map(drop);
        self.ok_if_in_state(result, node, &[NodeState::Active])
    }

    /// Moves all replicas off a node, which may be dead.
    pub(crate) fn decommission(&self, node: u64) -> Result<()> {
        let result =
            self.command("decommissioning a node", async |client| client.decommission_node(node).await).map(drop);
        self.ok_if_in_state(result, node, &[NodeState::Decommissioning, NodeState::Decommissioned])
    }

    pub(crate) fn move_replica(&self, shard: &str, from: u64, to: u64) -> Result<()> {
        self.command("moving a replica", async |client| client.move_replica(shard, from, to).await).map(drop)
    }

    /// Ignores an error if the node is already in one of `states`. A retry is refused if the first attempt succeeded
    /// but its response was lost.
    fn ok_if_in_state(&self, result: Result<()>, node: u64, states: &[NodeState]) -> Result<()> {
        let Err(error) = result else { return Ok(()) };
        let is_in_state =
            |other: &Node| other.id == node && states.iter().any(|state| i32::from(*state) == other.state);
        if self.status()?.nodes.iter().any(is_in_state) { Ok(()) } else { Err(error) }
    }

    /// Retries a command until its outcome is known, it times out, or the run is aborted.
    fn command<T>(&self, what: &str, call: impl AsyncFn(&Client) -> Result<T, ClientError>) -> Result<T> {
        let until = Instant::now() + TIMEOUT;
        let result = async {
            loop {
                let result = match Client::connect(self.config.clone()).await {
                    Ok(client) => call(&client).await,
                    Err(error) => Err(error),
                };
                match result {
                    Err(error @ (ClientError::Unknown { .. } | ClientError::Unreachable(_))) => {
                        if Instant::now() > until {
                            bail!("{error}");
                        }
                        tokio::time::sleep(Duration::from_millis(200)).await;
                    }
                    other => return Ok(other?),
                }
            }
        };
        self.runtime.block_on(self.signals.unless_aborted(result)).with_context(|| what.to_owned())
    }
}
