//! Announces this node's incarnation to the other nodes, and handles their announcements.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{ClusterId, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::Instant;
use tonic::{Code, Status};

use super::{
    Ledger, admission,
    claim::{Claim, Objection, incarnation_from_wire, incarnation_to_wire, objection_from_wire, objection_to_wire},
    preflight::RESPONSE_TIMEOUT,
};
use crate::{error::RunError, member::ClusterMember, raft::NodeInfo};

const ADMISSION_PERIOD: Duration = Duration::from_millis(100);

/// How often this node reports its synced log position to its peers, once all its replicas are admitted. A rollback to
/// a copy that is newer than the last report goes undetected.
pub(crate) const PERIOD: Duration = Duration::from_secs(3);

/// Announces this node's incarnation until the task is aborted or a peer objects.
pub(crate) async fn run(node: &ClusterMember, ledger: &Ledger) {
    while !node.host.suspended() && !node.is_bootstrapped() {
        tokio::time::sleep(ADMISSION_PERIOD).await;
    }
    if let Err(error) = announce_and_admit(node, ledger).await {
        stop(node, error);
    }
}

/// Whether this node may bind its data directory to `cluster`. An unbound directory may be a copy from before the node
/// joined, so one of `members` must respond, and the node stops if any of them has recorded an incarnation.
pub(crate) async fn may_bind(node: &ClusterMember, cluster: ClusterId, members: &[NodeInfo]) -> bool {
    let claim = Claim { incarnations: Vec::new(), log_end_at_start: 0, synced: 0 };
    let mut checked = Witnesses::default();
    match announce(node, bytes(cluster), claim, members.to_vec(), true, &mut checked).await {
        Ok(()) => !checked.nodes.is_empty(),
        // The bootstrapping node has bound this node meanwhile, so the recorded incarnation may be the current one.
        Err(_) if node.binding.cluster().is_some() => true,
        Err(error) => {
            stop(node, error);
            false
        }
    }
}

fn stop(node: &ClusterMember, error: RunError) {
    tracing::error!(%error, "fatal error; stopping this node");
    node.host.suspend();
    node.lifecycle.fatal_error.send_replace(Some(error));
}

/// The nodes that had no objection to this incarnation.
#[derive(Default)]
struct Witnesses {
    nodes: BTreeSet<u64>,
    /// The shards for which a witness knows a newer membership than this node, and has found a majority of those voters
    /// among the witnesses.
    admitted_shards: BTreeSet<ShardId>,
}

/// Checks with all peers first, so that no peer records an incarnation that another peer refuses, and then has them
/// record the incarnation. A replica is admitted once a majority of its shard's voters has recorded it and every
/// reachable peer has responded.
async fn announce_and_admit(node: &ClusterMember, ledger: &Ledger) -> Result<(), RunError> {
    let mut checked = Witnesses::default();
    announce(node, node.binding.to_wire(), ledger.claim(), others(node, ledger), true, &mut checked).await?;
    let mut reachable = Some(checked.nodes);
    let begun = ledger.begin(u64::from_be_bytes(node.random_bytes())).await;
    // After a failed write, the process is about to exit anyway.
    begun.map_err(|error| RunError::Host(error.to_string()))?;
    let (mut recorded, mut last_full_round) = (Witnesses::default(), Instant::now());
    loop {
        let mut others = others(node, ledger);
        // Peers that have already recorded the incarnation are updated only once per period, with the log's length and
        // the list of witnesses.
        if last_full_round.elapsed() >= PERIOD {
            last_full_round = Instant::now();
        } else {
            others.retain(|other| !recorded.nodes.contains(&other.id));
        }
        if let Some(reachable) = reachable.take() {
            others.retain(|other| reachable.contains(&other.id));
        }
        announce(node, node.binding.to_wire(), ledger.claim(), others, false, &mut recorded).await?;
        let counts = |id| id == node.local.id || recorded.nodes.contains(&id);
        let current = |shard| recorded.admitted_shards.contains(&shard) || admission::is_current(node, shard, counts);
        let has_witness = !recorded.nodes.is_empty();
        let all = node.host.admit(counts, current, has_witness).await;
        if all && has_witness {
            ledger.confirmed().await.map_err(|error| RunError::Host(error.to_string()))?;
        }
        tokio::time::sleep(if all { PERIOD } else { ADMISSION_PERIOD }).await;
    }
}

/// Returns all nodes with which this node may share a shard.
fn others(node: &ClusterMember, ledger: &Ledger) -> Vec<NodeInfo> {
    let mut others: BTreeMap<u64, NodeInfo> = BTreeMap::new();
    for (id, address) in ledger.addresses() {
        others.insert(id, NodeInfo { id, address, ..NodeInfo::default() });
    }
    for replica in node.replicas() {
        let status = replica.status();
        others.extend(status.voters.into_iter().chain(status.learners).map(|member| (member.id, member)));
    }
    others.extend(node.registry.all().into_iter().map(|known| (known.id, known)));
    if let Some(view) = node.view() {
        others.extend(view.nodes.iter().map(|(id, row)| (*id, crate::member::info_of(row))));
    }
    others.retain(|id, _| *id != node.local.id && !node.has_retired(*id));
    // Prefer the addresses that the nodes reported themselves, since those in memberships and `meta` may be older.
    others.into_iter().map(|(id, info)| node.lookup(id).unwrap_or(info)).collect()
}

/// Asks `others` to record this incarnation, or only to check it if `check_only` is set. Each node that does not object
/// becomes a witness.
async fn announce(
    node: &ClusterMember,
    cluster: Bytes,
    claim: Claim,
    others: Vec<NodeInfo>,
    check_only: bool,
    witnesses: &mut Witnesses,
) -> Result<(), RunError> {
    let request = wire::NoteLifeRequest {
        node: Some(node.local.clone().into()),
        cluster,
        lives: claim.incarnations.iter().copied().map(incarnation_to_wire).collect(),
        found: claim.log_end_at_start,
        synced: claim.synced,
        only_ask: check_only,
        waiting: if check_only { Vec::new() } else { admission::waiting(node).await },
        noted_by: witnesses.nodes.iter().copied().collect(),
    };
    let (claim, request) = (&claim, &request);
    let calls = others.into_iter().map(|other| async move {
        let mut client = node.peer_clients.client(&other.address).ok()?;
        match tokio::time::timeout(RESPONSE_TIMEOUT, client.note_life(request.clone())).await.ok()? {
            Ok(response) => {
                let wire::NoteLifeResponse { node: responder, objection, admitted_shards } = response.into_inner();
                let responder = NodeInfo::from(responder?);
                let refused =
                    |objection| claim.refused(node.local.id, responder.to_string(), objection_from_wire(objection));
                // Another node may have taken over the address, so check the responder's id.
                let agreed = (responder.id == other.id).then_some(Ok((other.id, admitted_shards)));
                objection.map(refused).map(Err).or(agreed)
            }
            // The peer runs a release that does not track incarnations.
            Err(status) if status.code() == Code::Unimplemented => Some(Ok((other.id, Vec::new()))),
            Err(_) => None,
        }
    });
    for response in join_all(calls).await.into_iter().flatten() {
        let (witness, admitted_shards) = response?;
        witnesses.nodes.insert(witness);
        witnesses.admitted_shards.extend(admitted_shards.iter().filter_map(|shard| ShardId::from_slice(shard).ok()));
    }
    Ok(())
}

pub(crate) async fn handle_announcement(
    node: &ClusterMember,
    ledger: &Ledger,
    request: wire::NoteLifeRequest,
) -> Result<wire::NoteLifeResponse, Status> {
    let wire::NoteLifeRequest {
        node: caller,
        lives: incarnations,
        found,
        synced,
        only_ask: check_only,
        waiting,
        noted_by,
        ..
    } = request;
    let caller = caller.ok_or_else(|| Status::invalid_argument("the caller did not identify itself"))?;
    let claim = Claim {
        incarnations: incarnations.into_iter().map(incarnation_from_wire).collect(),
        log_end_at_start: found,
        synced,
    };
    let objection = if node.has_retired(caller.id) {
        Some(Objection::Retired)
    } else if caller.id == node.local.id {
        ledger.check_duplicate(&claim)
    } else {
        let gone = |id| node.has_retired(id);
        let recorded = ledger.record(caller.id, &caller.address, &claim, check_only, gone).await;
        recorded.map_err(|error| Status::unavailable(error.to_string()))?
    };
    let has_recorded = |id| id == caller.id || id == node.local.id || noted_by.contains(&id);
    let admitted_shards = match objection.is_none() && !check_only {
        true => admission::admitted_by_later_voters(node, waiting, has_recorded).await,
        false => Vec::new(),
    };
    let (node, objection) = (Some(node.local.clone().into()), objection.map(objection_to_wire));
    Ok(wire::NoteLifeResponse { node, objection, admitted_shards })
}
