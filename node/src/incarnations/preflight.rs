//! Checks that no known peer objects to this node's start, before the node opens its data directory.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_proto::cluster::v1 as wire;
use hansard_storage::{Preview, RealDisk};

use super::claim::{Claim, incarnation_to_wire, objection_from_wire};
use crate::{config::NodeConfig, error::RunError, member::PeerClients, raft::blocking::blocking};

/// The timeout for a `NoteLife` call, which allows for connecting to the farthest site. A node that is down delays the
/// start by at most this long.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Checks this node's claim with the seeds and all nodes whose addresses are stored. No node writes anything.
///
/// # Errors
/// Fails if a peer objects to this start.
pub(crate) async fn check_before_opening(config: &NodeConfig, calls: &PeerClients) -> Result<(), RunError> {
    // An unreadable directory is reported later, when it is opened.
    let preview = blocking(|| Preview::of(&RealDisk::new(&config.data))).ok().flatten();
    let Some(Preview { identity, incarnations: lives, last_lsn: found }) = preview else { return Ok(()) };
    let Some(cluster) = identity.cluster else { return Ok(()) };
    let claim = Claim { incarnations: lives.own, log_end_at_start: found, synced: found };
    let mut addresses: Vec<&String> =
        config.seeds.iter().chain(lives.peers.values().map(|noted| &noted.address)).collect();
    addresses.sort_unstable();
    addresses.dedup();
    let request = wire::NoteLifeRequest {
        node: Some(wire::NodeInfo { id: identity.node, name: config.name.clone(), ..Default::default() }),
        cluster: Bytes::copy_from_slice(cluster.as_bytes()),
        lives: claim.incarnations.iter().copied().map(incarnation_to_wire).collect(),
        found,
        synced: found,
        only_ask: true,
        ..Default::default()
    };
    let (claim, request) = (&claim, &request);
    let checks = addresses.into_iter().map(|address| async move {
        let mut client = calls.client(address).ok()?;
        let response =
            tokio::time::timeout(RESPONSE_TIMEOUT, client.note_life(request.clone())).await.ok()?.ok()?.into_inner();
        let witness = response.node.map_or_else(|| address.clone(), |node| node.name);
        Some(claim.refused(identity.node, witness, objection_from_wire(response.objection?)))
    });
    join_all(checks).await.into_iter().flatten().next().map_or(Ok(()), Err)
}
