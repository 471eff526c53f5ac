//! The cluster under test: three initial nodes, one node that joins later, two routers and an operator.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, process};

use anyhow::{Context, Result, ensure};
use hansard_client::v1::GetClusterStatusResponse;
use hansard_client::{Client, ClientError, Config};
use hansard_tokens::{AUDIENCE, ISSUER, Issuer};
use tokio::runtime::Runtime;

use crate::TIMEOUT;
use crate::process::{POLL_INTERVAL, Server};

/// The number of nodes that bootstrap the cluster.
pub(crate) const INITIAL_NODES: usize = 3;
/// The index of the node that joins later.
pub(crate) const JOINER: usize = 3;
/// The total number of nodes. Servers are indexed with nodes first, then routers.
pub(crate) const NODES: usize = 4;
pub(crate) const ROUTERS: usize = 2;
const SHARDS: usize = 6;
/// The deadline of an operator's call. It is short, because the caller may have to restart the node that would respond.
const OPERATOR_DEADLINE: Duration = Duration::from_secs(10);
/// The timeout of a request to a node's metrics listener.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The cluster's servers, and the clients that control it.
pub(crate) struct Cluster {
    /// Nodes, then routers.
    pub(crate) servers: Vec<Server>,
    pub(crate) runtime: Runtime,
    pub(crate) directory: PathBuf,
    issuer: Issuer,
    operator: Option<Client>,
}

/// Returns a loopback address derived from the process id, so that clusters on the same machine do not collide.
fn host(number: usize) -> String {
    let id = process::id();
    format!("127.{}.{}.{}", 1 + (id >> 8) % 250, id % 256, 1 + number)
}

fn node_address(number: usize) -> String {
    format!("{}:7400", host(number))
}

fn router_url(number: usize) -> String {
    format!("http://{}:7500", host(router(number)))
}

/// A shard's leader and voters, as node indexes.
#[derive(Debug)]
pub(crate) struct ShardPlacement {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) leader: Option<usize>,
    pub(crate) voters: BTreeSet<usize>,
}

impl Cluster {
    /// Writes the configuration of all servers into `directory`, without starting them.
    pub(crate) fn make(hansard: &Path, directory: &Path) -> Result<Self> {
        let issuer = Issuer::new()?;
        issuer.write_jwks(&directory.join("jwks.json"))?;
        let server = |role: &str, name: &str, text: String| -> Result<Server> {
            let config = directory.join(format!("{name}.toml"));
            fs::write(&config, text)?;
            Ok(Server::new(hansard, role, &config, directory, name))
        };
        let nodes = (0..NODES).map(|number| {
            let name = format!("node{number}");
            server("node", &name, node_settings(number, &directory.join(&name)))
        });
        let routers = (0..ROUTERS).map(|number| {
            let name = format!("router{number}");
            server("router", &name, router_settings(number, &directory.join("jwks.json")))
        });
        Ok(Self {
            servers: nodes.chain(routers).collect::<Result<_>>()?,
            runtime: tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?,
            directory: directory.to_owned(),
            issuer,
            operator: None,
        })
    }

    /// Returns a token for a user.
    pub(crate) fn token(&self, subject: &str) -> Result<String> {
        self.issuer.token(subject, if subject == "operator" { &["operator"] } else { &[] })
    }

    /// Connects with a user's token, trying the router `first` first.
    pub(crate) async fn connect(token: String, first: usize) -> Result<Client, ClientError> {
        Self::connect_for(TIMEOUT, token, first).await
    }

    /// Like [`Self::connect`], with a deadline for each request.
    async fn connect_for(deadline: Duration, token: String, first: usize) -> Result<Client, ClientError> {
        let mut routers: Vec<String> = (0..ROUTERS).map(router_url).collect();
        routers.rotate_left(first % ROUTERS);
        Client::connect(Config { connect_deadline: TIMEOUT, deadline, ..Config::new(routers, token) }).await
    }

    /// Makes a call as the operator.
    pub(crate) fn operate<T>(&mut self, call: impl AsyncFn(&Client) -> Result<T, ClientError>) -> Result<T> {
        let token = self.token("operator")?;
        let operator = match self.operator.take().filter(|client| client.ended().is_none()) {
            Some(operator) => operator,
            None => self.runtime.block_on(Self::connect_for(OPERATOR_DEADLINE, token, 0))?,
        };
        let result = self.runtime.block_on(call(&operator));
        self.operator = Some(operator);
        Ok(result?)
    }

    /// Returns the placement of all shards.
    pub(crate) fn placements(&mut self) -> Result<Vec<ShardPlacement>> {
        let GetClusterStatusResponse { nodes, shards, .. } =
            self.operate(async |client| client.cluster_status().await)?;
        let numbers: BTreeMap<u64, usize> = nodes
            .iter()
            .filter_map(|node| Some((node.id, (0..NODES).find(|number| node_address(*number) == node.address)?)))
            .collect();
        let number = |id: &u64| numbers.get(id).copied();
        let place = |shard: hansard_client::v1::Shard| ShardPlacement {
            leader: number(&shard.leader),
            voters: shard.voters.iter().filter_map(number).collect(),
            id: shard.id,
            name: shard.name,
        };
        Ok(shards.into_iter().map(place).collect())
    }

    /// Returns the cluster's id for a node index.
    pub(crate) fn id(&mut self, node: usize) -> Result<u64> {
        let status = self.operate(async |client| client.cluster_status().await)?;
        let found = status.nodes.iter().find(|other| other.address == node_address(node));
        Ok(found.with_context(|| format!("node{node} is not known"))?.id)
    }

    /// Asks a shard's leader to transfer leadership to another node. The transfer may fail silently, so callers must
    /// retry.
    pub(crate) fn transfer_leader(&mut self, shard: &str, to: usize) -> Result<()> {
        let to = self.id(to)?;
        match self.operate(async |client| client.transfer_leader(shard, to).await) {
            Err(error) if error.downcast_ref::<ClientError>().is_none() => Err(error),
            _ => Ok(()),
        }
    }

    /// Starts a server, with the fail points that were last configured.
    pub(crate) fn start(&mut self, server: usize) -> Result<()> {
        self.servers[server].start(&[])
    }

    /// Waits until a node is ready. Routers are not awaited, since clients retry.
    pub(crate) fn await_ready(&mut self, server: usize) -> Result<()> {
        let until = Instant::now() + TIMEOUT;
        while server < NODES && !is_ready(server) {
            let server = &mut self.servers[server];
            let status = server.status()?;
            ensure!(status.is_none(), "{} ended with {status:?}:\n{}", server.name, server.log_tail());
            ensure!(Instant::now() < until, "{} does not serve:\n{}", server.name, server.log_tail());
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

/// Returns a router's index among the servers.
pub(crate) fn router(number: usize) -> usize {
    NODES + number
}

/// Whether a node reports that it is ready.
pub(crate) fn is_ready(node: usize) -> bool {
    get(node, "/readyz").is_ok_and(|response| response.starts_with("HTTP/1.1 200"))
}

/// Returns a node's applied index and audit log size, by shard.
pub(crate) fn applied(node: usize) -> Result<BTreeMap<String, (u64, u64)>> {
    let mut replicas: BTreeMap<String, (u64, u64)> = BTreeMap::new();
    for line in get(node, "/metrics")?.lines() {
        if let Some((shard, value)) = gauge(line, "node_shard_applied_index{") {
            replicas.entry(shard).or_default().0 = value;
        } else if let Some((shard, value)) = gauge(line, "node_shard_record_entries{") {
            replicas.entry(shard).or_default().1 = value;
        }
    }
    Ok(replicas)
}

fn gauge(line: &str, name: &str) -> Option<(String, u64)> {
    let (_, labels) = line.split_once(name)?;
    let (shard, value) = labels.split_once("shard=\"")?.1.split_once("\"} ")?;
    Some((shard.to_owned(), value.trim().parse().ok()?))
}

fn get(node: usize, path: &str) -> Result<String> {
    let address = format!("{}:7401", host(node));
    let mut stream = TcpStream::connect_timeout(&address.parse()?, RESPONSE_TIMEOUT)?;
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").as_bytes())?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    Ok(text)
}

fn node_settings(number: usize, data: &Path) -> String {
    let seeds: Vec<String> = (0..INITIAL_NODES).map(node_address).collect();
    format!(
        "name = \"node{number}\"\nsite = \"site{number}\"\nlisten = {:?}\nmetrics_listen = \"{}:7401\"\ndata = {data:?}\n\
         seeds = {seeds:?}\nbootstrap_expect = {}\nshards = {SHARDS}\n",
        node_address(number),
        host(number),
        if number < INITIAL_NODES { INITIAL_NODES } else { 0 },
    )
}

fn router_settings(number: usize, jwks: &Path) -> String {
    let (address, nodes) = (host(router(number)), (0..NODES).map(node_address).collect::<Vec<_>>());
    format!(
        "name = \"router{number}\"\nsite = \"site{number}\"\ngrpc_listen = \"{address}:7500\"\n\
         ws_listen = \"{address}:7501\"\nmetrics_listen = \"{address}:7502\"\nnodes = {nodes:?}\njwks = {jwks:?}\n\
         issuer = {ISSUER:?}\naudience = {AUDIENCE:?}\ndrain_seconds = 1\n"
    )
}
