//! Reports whether changes have been replicated to other offices.

use std::{collections::BTreeSet, time::Duration};

use futures_util::future::{join_all, select_all};
use hansard_domain::{ShardId, limits::MAX_PAGE, meta::Office, read::failover};
use hansard_proto::{
    cluster::v1 as wire,
    convert::timestamp,
    fields,
    rpc::Status,
    v1::{self, CommitState},
};

use super::{Read, ReadContext};
use crate::{error::invalid, member::ClusterMember, meta, raft::NodeInfo, rpc::reply};

/// How long an office has to confirm that it is up to date.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(3);
/// The interval between polls of a node that is behind.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

impl Read for v1::CheckCommitsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::CheckCommitsResponse, Status> {
        let (room, person) = (fields::room(&self.room)?, cx.caller.person);
        if self.seqs.len() > MAX_PAGE {
            return Err(invalid(format!("`seqs` has more than {MAX_PAGE} items; split the request")));
        }
        // Only the caller's own entries count, so the response reveals nothing about a room or its members.
        let found =
            cx.rows(move |rows| self.seqs.iter().map(|seq| failover::is_by(rows, person, room, *seq)).collect());
        let found: Vec<bool> = found.await?;
        let is_final = found.contains(&true) && cx.shard()?.has_off_site_copy().await;
        let state = if is_final { CommitState::Final } else { CommitState::Provisional };
        let states = found.into_iter().map(|is_found| i32::from(if is_found { state } else { CommitState::Lost }));
        Ok(v1::CheckCommitsResponse { states: states.collect() })
    }
}

impl Read for v1::ListUnreachedOfficesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListUnreachedOfficesResponse, Status> {
        let node = &*cx.node.member;
        if meta::is_isolated(node) {
            let sites: BTreeSet<String> = node.other_nodes().into_iter().map(|other| other.site).collect();
            let others = sites.into_iter().filter(|site| *site != node.local.site);
            let offices = others.map(|site| v1::UnreachedOffice { site, until: None }).collect();
            return Ok(v1::ListUnreachedOfficesResponse { offices });
        }
        let meta = node.host.meta().ok_or_else(|| reply::not_leader(None))?;
        meta.read_index().await.map_err(reply::reading)?;
        let index = meta.progress().applied().borrow().1;
        let others = cx.view.offices.iter().filter(|(site, _)| **site != node.local.site);
        let checks: Vec<_> = others.map(|(site, office)| unreached(node, site, office, index)).collect();
        Ok(v1::ListUnreachedOfficesResponse { offices: join_all(checks).await.into_iter().flatten().collect() })
    }
}

/// Returns the office if its lease may still be valid and none of its nodes has applied `meta` up to `index`. One
/// up-to-date node is enough, because the office's routers are linked to all of its nodes.
async fn unreached(node: &ClusterMember, site: &str, office: &Office, index: u64) -> Option<v1::UnreachedOffice> {
    let view = node.view()?;
    // Include fenced nodes, because they admit users until their lease expires.
    let ids = || view.live_nodes().filter(|row| row.info.site == site).map(|row| row.info.id);
    let polls: Vec<_> =
        ids().filter_map(|id| node.lookup(id)).map(|it| Box::pin(wait_for_applied(node, it, index))).collect();
    if polls.is_empty() || tokio::time::timeout(CONFIRM_TIMEOUT, select_all(polls)).await.is_ok() {
        return None;
    }
    // The office may have renewed its lease shortly after this node last heard from it.
    let silent_for = ids().filter_map(|id| node.registry.silent_for(id)).min().unwrap_or_default();
    let now_us = node.seams.clock.now_us();
    let remaining = (Duration::from_secs(office.longest_lease_s(now_us)) + CONFIRM_TIMEOUT).checked_sub(silent_for)?;
    Some(v1::UnreachedOffice { site: site.to_owned(), until: Some(timestamp(now_us + remaining.as_micros() as i64)) })
}

/// Waits until the node `other` has applied `meta` up to `index`.
async fn wait_for_applied(node: &ClusterMember, other: NodeInfo, index: u64) {
    let is_caught_up = |it: &wire::ReplicaState| *it.shard == *ShardId::META.as_bytes() && it.applied_index >= index;
    loop {
        if let Ok(mut client) = node.peer_clients.client(&other.address)
            && let Ok(response) = client.replicas(wire::ReplicasRequest { cluster: node.binding.to_wire() }).await
            && response.get_ref().replicas.iter().any(is_caught_up)
        {
            return;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
