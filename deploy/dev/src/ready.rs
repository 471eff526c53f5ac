//! Waits until a development cluster is ready, and writes the `--ready-file`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::v1::{GetClusterStatusResponse, NodeState, RoomFilter};
use hansard_client::{Client, Config};
use hansard_command::{files, print};
use serde::Serialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::layout::Layout;
use super::people;
use super::plan::Plan;
use crate::signing::{AUDIENCE, DEV_ISSUER};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns whether the health endpoint at `address` reports that its process is ready.
pub(super) async fn is_ready(address: &str) -> bool {
    tokio::time::timeout(PROBE_TIMEOUT, readyz(address)).await.is_ok_and(|result| result.unwrap_or(false))
}

async fn readyz(address: &str) -> std::io::Result<bool> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!("GET /readyz HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut status = [0; 12];
    stream.read_exact(&mut status).await?;
    Ok(status.ends_with(b" 200"))
}

/// The largest page that a router returns.
const ROOMS_PER_PAGE: i32 = 1_000;

/// The room that the printed example commands use.
pub(super) const ROOM: &str = "general";

/// Facts about a cluster that are known once it is ready.
#[derive(Default)]
pub(super) struct ClusterInfo {
    pub(super) ids: BTreeMap<String, u64>,
    /// Whether the example room already exists from an earlier run.
    pub(super) has_room: bool,
    /// Whether the cluster was bootstrapped for load tests.
    pub(super) for_load_tests: bool,
    /// The ids of the demo rooms by name, in a cluster with offices.
    pub(super) rooms: Option<BTreeMap<&'static str, String>>,
}

/// Returns the node ids by name. A restored cluster also lists the decommissioned nodes that had the same names.
pub(super) fn node_ids(status: &GetClusterStatusResponse) -> BTreeMap<String, u64> {
    let (former, current): (Vec<_>, Vec<_>) =
        status.nodes.iter().partition(|node| node.state() == NodeState::Decommissioned);
    former.into_iter().chain(current).map(|node| (node.name.clone(), node.id)).collect()
}

/// Waits until every router can list the rooms of the user with `token`, and every shard has a leader.
pub(super) async fn wait_until_serving(plan: Plan, token: String) -> ClusterInfo {
    for router in &plan.routers {
        while !is_ready(&router.address("metrics")).await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    let mut last = ClusterInfo::default();
    for router in &plan.routers {
        loop {
            match probe(&router.grpc_url(), &token, plan.initial_nodes().len()).await {
                Ok(Some(info)) => {
                    last = info;
                    break;
                }
                Ok(None) => {}
                Err(error) => tracing::debug!(router = router.name, %error, "router not ready yet"),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    last
}

async fn has_example_room(client: &Client) -> Result<bool> {
    let mut token = String::new();
    loop {
        let page = client.list_rooms_as_of(RoomFilter::Joined, ROOMS_PER_PAGE, &token).await?;
        print::note_incomplete(page.incomplete);
        let is_found = page.rooms.iter().any(|room| room.name == ROOM);
        token = page.next_page_token;
        if is_found || token.is_empty() {
            return Ok(is_found);
        }
    }
}

/// Signs in at one router, lists rooms, checks the cluster's status, and registers the demo users. Returns `None` if a
/// node or a leader is still missing.
async fn probe(url: &str, token: &str, nodes: usize) -> Result<Option<ClusterInfo>> {
    let mut config = Config::new([url], token);
    config.connect_deadline = PROBE_TIMEOUT;
    config.deadline = PROBE_TIMEOUT;
    let client = Client::connect(config).await?;
    let has_room = has_example_room(&client).await?;
    let status = client.cluster_status().await?;
    let all_have_leader = !status.shards.is_empty() && status.shards.iter().all(|shard| shard.leader != 0);
    let ids = node_ids(&status);
    if !all_have_leader || ids.len() < nodes {
        return Ok(None);
    }
    for person in people::DEMO_USERS {
        client.resolve_person(person).await?;
    }
    Ok(Some(ClusterInfo { ids, has_room, for_load_tests: status.for_load_tests, rooms: None }))
}

#[derive(Serialize)]
struct ReadyFile<'a> {
    routers: Vec<RouterEntry>,
    nodes: Vec<NodeEntry>,
    tokens: &'a BTreeMap<String, String>,
    ca: PathBuf,
    for_load_tests: bool,
    #[serde(flatten)]
    load_tests: Option<&'a LoadTestEntry>,
    /// The ids of the demo rooms by name, in a cluster with offices.
    #[serde(skip_serializing_if = "Option::is_none")]
    rooms: Option<&'a BTreeMap<&'static str, String>>,
}

/// The credentials that a load test needs to open trunks and to sign its users' tokens.
#[derive(Serialize)]
pub(super) struct LoadTestEntry {
    trunk_token: String,
    issuer_key: PathBuf,
    issuer: &'static str,
    audience: &'static str,
}

impl LoadTestEntry {
    pub(super) fn new(layout: &Layout) -> Result<Self> {
        let trunk_token = people::issue_trunk_token(layout)?;
        Ok(Self { trunk_token, issuer_key: layout.signing_key(), issuer: DEV_ISSUER, audience: AUDIENCE })
    }
}

#[derive(Serialize)]
struct RouterEntry {
    name: String,
    site: &'static str,
    in_dmz: bool,
    grpc: String,
    ws: String,
    url: String,
    metrics: String,
    pid: u32,
}

#[derive(Serialize)]
struct NodeEntry {
    /// The node id. It is a string, as in ProtoJSON, because many JSON parsers cannot represent 64-bit integers.
    id: String,
    name: String,
    site: &'static str,
    rpc: String,
    metrics: String,
    pid: u32,
    data: PathBuf,
}

/// Writes the ready file, from which programs learn how to reach the cluster. A process that is down has pid 0.
pub(super) fn write(
    path: &Path,
    layout: &Layout,
    plan: &Plan,
    info: &ClusterInfo,
    tokens: &BTreeMap<String, String>,
    load_tests: Option<&LoadTestEntry>,
    pid: impl Fn(&str) -> u32,
) -> Result<()> {
    let routers = plan.routers.iter().map(|router| RouterEntry {
        name: router.name.clone(),
        site: router.site,
        in_dmz: router.in_dmz,
        grpc: router.grpc_url(),
        ws: router.ws_url(),
        url: router.page_url(),
        metrics: router.metrics_url(),
        pid: pid(&router.name),
    });
    let nodes = plan.nodes.iter().map(|node| NodeEntry {
        id: info.ids.get(&node.name).copied().unwrap_or(0).to_string(),
        name: node.name.clone(),
        site: node.site,
        rpc: node.address("rpc"),
        metrics: node.metrics_url(),
        pid: pid(&node.name),
        data: layout.node_data(&node.name),
    });
    let file = ReadyFile {
        routers: routers.collect(),
        nodes: nodes.collect(),
        tokens,
        ca: layout.ca_cert(),
        for_load_tests: load_tests.is_some(),
        load_tests,
        rooms: info.rooms.as_ref(),
    };
    if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        std::fs::create_dir_all(parent).with_context(|| format!("cannot create the directory {}", parent.display()))?;
    }
    files::write_private(path, &serde_json::to_vec_pretty(&file)?)
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::Node;

    use super::*;

    #[test]
    fn name_refers_to_the_current_node_and_not_to_its_predecessors() {
        let node = |id, state: NodeState| Node { id, name: "node1".into(), state: state.into(), ..Node::default() };
        let nodes =
            vec![node(1, NodeState::Decommissioned), node(2, NodeState::Active), node(3, NodeState::Decommissioned)];
        let status = GetClusterStatusResponse { nodes, ..GetClusterStatusResponse::default() };
        assert_eq!(node_ids(&status)["node1"], 2);
    }
}
