//! Waits until a development cluster serves, and writes the `--ready-file`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::v1::RoomFilter;
use hansard_client::{Client, Config};
use serde::Serialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::layout::Layout;
use super::people;
use super::plan::Plan;
use crate::lookup::rooms::rooms;
use crate::os::files;
use crate::signing::{AUDIENCE, DEV_ISSUER};

/// The interval between two probes.
pub(super) const POLL: Duration = Duration::from_millis(50);
/// The longest that one probe may take.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether the process whose health listener is at `address` says that it is ready.
pub(super) async fn is_ready(address: &str) -> bool {
    tokio::time::timeout(PROBE_TIMEOUT, readyz(address)).await.is_ok_and(|answer| answer.unwrap_or(false))
}

async fn readyz(address: &str) -> std::io::Result<bool> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!("GET /readyz HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut status = [0; 12];
    stream.read_exact(&mut status).await?;
    Ok(status.ends_with(b" 200"))
}

/// The room in the commands that are shown.
pub(super) const ROOM: &str = "general";

/// What was found of a cluster that serves.
#[derive(Default)]
pub(super) struct ClusterInfo {
    /// The nodes' ids by name.
    pub(super) ids: BTreeMap<String, u64>,
    /// Whether the room in the commands that are shown is there, of an earlier run.
    pub(super) has_room: bool,
    /// Whether it was founded for load tests.
    pub(super) for_load_tests: bool,
    /// With offices: the ids of the demonstration's rooms, by name.
    pub(super) rooms: Option<BTreeMap<&'static str, String>>,
}

/// Returns once every router answers `token`'s person with their rooms and every shard has a leader.
pub(super) async fn serving(plan: Plan, token: String) -> ClusterInfo {
    for router in &plan.routers {
        while !is_ready(&router.address("metrics")).await {
            tokio::time::sleep(POLL).await;
        }
    }
    let mut last = ClusterInfo::default();
    for router in &plan.routers {
        loop {
            match probe(&router.grpc_url(), &token, plan.nodes.len()).await {
                Ok(Some(found)) => {
                    last = found;
                    break;
                }
                Ok(None) => {}
                Err(error) => tracing::debug!(router = router.name, %error, "router not ready yet"),
            }
            tokio::time::sleep(POLL).await;
        }
    }
    last
}

/// Logs in, lists rooms, asks for the cluster's status, and makes its people known to each other. None: something is still missing.
async fn probe(url: &str, token: &str, nodes: usize) -> Result<Option<ClusterInfo>> {
    let mut config = Config::new([url], token);
    config.connect_deadline = PROBE_TIMEOUT;
    config.deadline = PROBE_TIMEOUT;
    let client = Client::connect(config).await?;
    let has_room = rooms(&client, RoomFilter::Joined).await?.iter().any(|room| room.name == ROOM);
    let status = client.cluster_status().await?;
    let led = !status.shards.is_empty() && status.shards.iter().all(|shard| shard.leader != 0);
    let ids: BTreeMap<String, u64> = status.nodes.into_iter().map(|node| (node.name, node.id)).collect();
    if !led || ids.len() < nodes {
        return Ok(None);
    }
    for person in people::DEMO {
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
    /// With offices: the ids of the demonstration's rooms, by name.
    #[serde(skip_serializing_if = "Option::is_none")]
    rooms: Option<&'a BTreeMap<&'static str, String>>,
}

/// What a load test needs to open trunks, and to sign the tokens of its people.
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
    /// As text, as in ProtoJSON: many readers of JSON cannot hold 64 bits.
    id: String,
    name: String,
    site: &'static str,
    rpc: String,
    metrics: String,
    pid: u32,
    data: PathBuf,
}

/// Writes the file that tells programs how to reach the cluster. A process that is down has the pid 0.
pub(super) fn write(
    path: &Path,
    layout: &Layout,
    plan: &Plan,
    found: &ClusterInfo,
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
        id: found.ids.get(&node.name).copied().unwrap_or(0).to_string(),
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
        rooms: found.rooms.as_ref(),
    };
    if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        std::fs::create_dir_all(parent).with_context(|| format!("cannot create the directory {}", parent.display()))?;
    }
    files::write_private(path, &serde_json::to_vec_pretty(&file)?)
}
