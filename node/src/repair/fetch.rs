//! Fetches the damaged shards of a closed store from other nodes.

use std::collections::BTreeSet;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use hansard_storage::{Preview, RealDisk, Repair};
use tokio::time::{Instant, sleep, timeout};

use crate::config::NodeConfig;
use crate::member::PeerClients;
use crate::raft::blocking::blocking;

/// How long to wait for a chunk, and for a node that can supply a shard.
const TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// The causes are only logged.
type Error = Box<dyn std::error::Error + Send + Sync>;

pub(super) async fn rebuild(config: &NodeConfig, peers: &PeerClients) -> Result<(), Error> {
    let Preview { identity, incarnations, .. } =
        blocking(|| Preview::of(&RealDisk::new(&config.data)))?.ok_or("the data directory is empty or in use")?;
    let cluster = identity.cluster.ok_or("the node has not joined a cluster")?;
    let mut addresses: BTreeSet<_> =
        incarnations.peers.values().map(|peer| &peer.address).chain(&config.seeds).collect();
    addresses.remove(config.advertise.as_ref().unwrap_or(&config.listen));
    let mut repair = blocking(|| Repair::begin(&config.data, config.keys.as_deref(), &config.engine_options()))?;
    'shards: for shard in repair.damaged() {
        let request = wire::ReadRowsRequest { shard: bytes(shard), cluster: bytes(cluster), node: identity.node };
        let deadline = Instant::now() + TIMEOUT;
        while !addresses.is_empty() && Instant::now() < deadline {
            for address in &addresses {
                match fetch(&mut repair, shard, peers, address, request.clone()).await {
                    Ok(()) => continue 'shards,
                    Err(error) => tracing::info!(%shard, address, %error, "cannot fetch the shard from this node"),
                }
            }
            sleep(RETRY_DELAY).await;
        }
        return Err(format!("no other node has supplied an intact copy of shard {shard}").into());
    }
    Ok(blocking(|| repair.finish())?)
}

async fn fetch(
    repair: &mut Repair,
    shard: ShardId,
    peers: &PeerClients,
    address: &str,
    request: wire::ReadRowsRequest,
) -> Result<(), Error> {
    let mut chunks = timeout(TIMEOUT, peers.backup_client(address)?.read_rows(request)).await??.into_inner();
    blocking(|| repair.start_snapshot())?;
    while let Some(response) = timeout(TIMEOUT, chunks.message()).await?? {
        if blocking(|| repair.write_chunk(shard, response.level, &response.chunk))? {
            return Ok(());
        }
    }
    Err("the snapshot is incomplete".into())
}
