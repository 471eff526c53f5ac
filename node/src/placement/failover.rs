//! Carries out forced failovers. Every node times the waiting period. The leader of `meta` ends it, and chooses each
//! shard's successor replica. Each step follows only from the state of `meta`, so a new leader resumes where the
//! previous leader stopped.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use hansard_domain::bug::{self, Bug};
use hansard_domain::limits::{MAX_SHARDS, REPLICAS};
use hansard_domain::meta::cluster::failover::{FailoverAction, OfficeFailover, Successor};
use hansard_domain::meta::cluster::lost_shards;
use hansard_domain::meta::compliance::approvals::{self, ApprovalAction};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::{MetaAction, MetaView, Node as NodeRow, NodeState, SiteName};
use hansard_domain::{NodeId, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use hansard_runtime::Moment;
use tokio::time::Instant;
use tonic::Status;

use super::{controller::propose_action, steps};
use crate::{
    error::RunError,
    member::ClusterMember,
    shard::{MetaShard, ReadError, backup_copy, name_of},
    sync::Mutex,
};

pub(crate) const PERIOD: Duration = Duration::from_millis(250);

/// The timeout for a node to stop its replicas. After a timeout the request is repeated.
const FENCE_TIMEOUT: Duration = Duration::from_secs(10);

/// How far the successor's term is above the highest term that any off-site replica knows. The lost office would need
/// thirteen years to catch up, at ten elections per second.
const TERMS_SKIPPED: u64 = 1 << 32;

/// How long to wait before searching again for replicas that no node had, unless `meta` changes. Each search makes all
/// nodes flush their state, and a shard can be left behind for days.
const SEARCH_INTERVAL: Duration = Duration::from_secs(60);

/// This node's state of the forced failovers in progress, by site.
#[derive(Default)]
pub(crate) struct Failovers(Mutex<BTreeMap<String, Countdown>>);

struct Countdown {
    fenced_us: i64,
    /// When this process first saw the fence. The fence was committed no later than this.
    since: Moment,
    /// The reason why the last step failed. Empty if it succeeded, or if another node takes the steps.
    blocker: String,
}

impl Failovers {
    /// Returns an upper bound of the time that remains in a failover's waiting period.
    fn remaining(&self, node: &ClusterMember, site: &str, failover: &OfficeFailover) -> Duration {
        let (clock, mut seen) = (&*node.seams.clock, self.0.lock());
        if seen.get(site).is_none_or(|seen| seen.fenced_us != failover.fenced_us) {
            let first = Countdown { fenced_us: failover.fenced_us, since: Moment::now(clock), blocker: String::new() };
            seen.insert(site.to_owned(), first);
        }
        let wait_ms = if bug::is(Bug::FailoverDoesNotWait) { 0 } else { failover.wait_ms };
        Duration::from_millis(wait_ms).saturating_sub(seen[site].since.uptime_elapsed(clock))
    }

    fn set_blocker(&self, site: &str, blocker: String) {
        if let Some(seen) = self.0.lock().get_mut(site).filter(|seen| seen.blocker != blocker) {
            if !blocker.is_empty() {
                tracing::warn!(office = site, waits_for = blocker, "forced failover is blocked");
            }
            seen.blocker = blocker;
        }
    }

    /// Returns the forced failovers in progress, and what each is waiting for.
    pub(crate) fn status(&self, node: &ClusterMember, view: &MetaView) -> Vec<wire::RescueStatus> {
        let status = |(site, failover): (&String, &OfficeFailover)| {
            let remaining = if failover.begun { Duration::ZERO } else { self.remaining(node, site, failover) };
            let blocker = self.0.lock().get(site).map(|seen| seen.blocker.clone()).filter(|why| !why.is_empty());
            let waits_for = match remaining.is_zero() {
                true => blocker.unwrap_or_else(|| "the off-site replicas to report their log positions".to_owned()),
                false => "the office's lease to expire".to_owned(),
            };
            wire::RescueStatus {
                office: site.clone(),
                gone: failover.destroyed,
                shards: failover.shards.iter().map(|shard| name_of(view, *shard)).collect(),
                waits_for,
                left_ms: u64::try_from(remaining.as_millis()).unwrap_or(u64::MAX),
            }
        };
        in_progress(view).map(status).chain(awaiting_voters(node, view)).collect()
    }
}

/// Returns the forced failovers whose shards have a successor replica, but are still waiting for more voters.
fn awaiting_voters(node: &ClusterMember, view: &MetaView) -> Vec<wire::RescueStatus> {
    let down = steps::active(view).filter(|row| !node.reachable(row.info.id)).map(|row| row.info.name.as_str());
    let waits_for = match down.collect::<Vec<_>>().join(", ") {
        down if down.is_empty() => "replication to their new voters".to_owned(),
        down => format!("their new voters (no response from {down}): start or decommission the unreachable nodes"),
    };
    let mut offices = BTreeMap::new();
    for shard in view.shards.iter().map(|place| place.shard).filter(|shard| view.awaits_voters(*shard)) {
        let Some(failed_over) = view.shard_failovers.get(&shard) else { continue };
        let status = offices.entry(failed_over.site.as_str()).or_insert_with(|| wire::RescueStatus {
            office: failed_over.site.as_str().to_owned(),
            gone: failed_over.destroyed,
            waits_for: waits_for.clone(),
            ..Default::default()
        });
        status.shards.push(name_of(view, shard));
    }
    offices.into_values().collect()
}

/// Warns once for each failed-over shard that runs with fewer than three voters because the cluster is too small.
fn warn_of_few_voters(view: &MetaView, warned: &mut BTreeSet<ShardId>) {
    for place in view.shard_failovers.keys().filter_map(|shard| view.place(*shard)) {
        let voters = place.voters.len();
        if voters < REPLICAS && !view.awaits_voters(place.shard) && warned.insert(place.shard) {
            let shard = name_of(view, place.shard);
            tracing::warn!(shard, voters, "a failed-over shard cannot tolerate the loss of a node: add more nodes");
        }
    }
}

fn in_progress(view: &MetaView) -> impl Iterator<Item = (&String, &OfficeFailover)> {
    view.failovers.iter().filter(|(_, failover)| !failover.shards.is_empty())
}

/// Whether an action requests or approves the forced failover of an office in which a majority of the nodes is still
/// reachable, or declares a shard lost although one of the nodes that this would fence is reachable. A shard whose
/// recorded voters still have a quorum also counts as reachable while it has a leader.
pub(crate) async fn targets_reachable_office(
    node: &ClusterMember,
    meta: &MetaShard,
    action: &MetaAction,
) -> Result<bool, ReadError> {
    let change = match *action {
        MetaAction::Account(AccountAction::RequestApproval(change)) => Some(change),
        MetaAction::Account(AccountAction::Approve(number)) => {
            meta.read(move |rows| approvals::approval_request(rows, number)).await?.map(|approval| approval.action)
        }
        _ => None,
    };
    let view = meta.view().borrow().clone();
    if let Some(ApprovalAction::DeclareLost { ordinal, .. }) = change {
        let Some(place) = view.shards.get(usize::from(ordinal)) else { return Ok(false) };
        let lost = lost_shards::lost_nodes(&view, place);
        return Ok(lost.iter().any(|id| !view.is_fenced(*id) && node.reachable(*id))
            || (lost_shards::keeps_quorum(&view, place, &lost) && has_leader(node, &view, place.shard)));
    }
    let Some(ApprovalAction::Failover { site, .. }) = change else { return Ok(false) };
    let office_nodes =
        || view.live_nodes().filter(|row| row.info.site == site.as_str() && row.state != NodeState::Standby);
    Ok(office_nodes().filter(|row| node.reachable(row.info.id)).count() > office_nodes().count() / 2)
}

fn has_leader(node: &ClusterMember, view: &MetaView, shard: ShardId) -> bool {
    let leads = |id: &NodeId| node.reachable(*id) && node.registry.leads(*id).iter().any(|(led, _)| *led == shard);
    node.host.replica(shard).is_some_and(|replica| replica.leadership().borrow().serving)
        || view.nodes.keys().filter(|id| **id != node.local.id).any(leads)
}

/// Waits until a site is fenced, so that its routers must be refused. Never returns if that does not happen.
pub(crate) async fn until_fenced(node: &ClusterMember, site: &str) {
    if let Some(mut views) = node.host.meta().map(|meta| meta.view())
        && views.wait_for(|view| view.is_site_fenced(site)).await.is_ok()
    {
        return;
    }
    std::future::pending().await
}

/// Advances forced failovers until the task is aborted. Stops this node if it is fenced.
pub(crate) async fn run(node: &ClusterMember, failovers: &Failovers) {
    let mut warned = BTreeSet::new();
    // The revision of `meta` and the time of each failover's last search that left shards behind.
    let mut searched: BTreeMap<String, (u64, Instant)> = BTreeMap::new();
    loop {
        node.host.tick(PERIOD).await;
        let Some(meta) = node.host.meta() else { continue };
        let view = meta.view().borrow().clone();
        if view.is_fenced(node.local.id) {
            let error =
                RunError::Retired { node: node.local.id, witness: "the forced failover of its office".to_owned() };
            tracing::error!(%error, "fatal error; stopping this node");
            node.host.suspend();
            node.lifecycle.fatal_error.send_replace(Some(error));
            return;
        }
        warn_of_few_voters(&view, &mut warned);
        searched.retain(|_, (revision, at)| *revision == view.revision && at.elapsed() < SEARCH_INTERVAL);
        for (site, failover) in in_progress(&view) {
            let is_due = failover.begun || failovers.remaining(node, site, failover).is_zero();
            let leads = meta.leadership().borrow().serving;
            if searched.contains_key(site) {
                continue;
            }
            let left = if is_due && leads { step(node, &view, site, failover).await } else { Ok(Vec::new()) };
            let blocker = match left {
                Ok(left) if left.is_empty() => String::new(),
                Ok(left) => {
                    searched.insert(site.clone(), (view.revision, Instant::now()));
                    describe_left_behind(&view, &left)
                }
                Err(why) => why,
            };
            failovers.set_blocker(site, blocker);
        }
    }
}

fn describe_left_behind(view: &MetaView, shards: &[ShardId]) -> String {
    let names: Vec<String> = shards.iter().map(|shard| format!("shard {}", name_of(view, *shard))).collect();
    format!(
        "a replica of {}, which no remaining node has: run `hansard backup restore-shard` if you have a backup, \
         and then `hansard cluster declare-lost SHARD`",
        names.join(", ")
    )
}

/// Completes the waiting period, or hands the shards over to their successors. Returns the shards that have none. An
/// error describes what the failover is waiting for.
async fn step(
    node: &ClusterMember,
    view: &MetaView,
    office: &str,
    failover: &OfficeFailover,
) -> Result<Vec<ShardId>, String> {
    let site = SiteName::new(office).expect("the approval request validated the name");
    let commit =
        async |action| propose_action(node, MetaAction::Failover(action)).await.map_err(|why| format!("meta: {why}"));
    if !failover.begun {
        return commit(FailoverAction::Begin { site, fenced_us: failover.fenced_us }).await.map(|()| Vec::new());
    }
    let (mut ends, mut left) = (fence_all(node, view, &failover.shards).await?, Vec::new());
    let is_declared = lost_shards::is_declaration(view, office);
    ends.retain(|(_, end)| is_declared || !backup_copy::ends_at((end.last_term, end.last_index)));
    for &shard in &failover.shards {
        let empty = || choose_empty_successor(view, shard, &ends).filter(|_| is_declared);
        let Some(successor) = choose_successor(view, shard, &ends).or_else(empty) else {
            left.push(shard);
            continue;
        };
        tracing::info!(office, %shard, heir = successor.node, index = successor.last.1, "failing over shard");
        commit(FailoverAction::HandOver { site, shard, successor }).await?;
    }
    Ok(left)
}

/// Stops these shards on all off-site nodes, and returns the end of each replica's log. Nodes that the placement does
/// not list must respond too, because an ack may rely on a member that was added just before the office was lost.
async fn fence_all(
    node: &ClusterMember,
    view: &MetaView,
    shards: &[ShardId],
) -> Result<Vec<(NodeId, wire::LogEnd)>, String> {
    let is_placed = |id| shards.iter().any(|shard| view.place(*shard).is_some_and(|place| place.has_replica(id)));
    let must_respond = |row: &&NodeRow| match row.state {
        NodeState::Active => true,
        NodeState::Standby => is_placed(row.info.id),
        NodeState::Decommissioning => !view.is_fenced(row.info.id) && node.reachable(row.info.id),
        NodeState::Decommissioned => false,
    };
    let request = wire::FenceShardsRequest {
        cluster: node.binding.to_wire(),
        shards: shards.iter().copied().map(bytes).collect(),
    };
    let targets: Vec<&NodeRow> = view.nodes.values().filter(must_respond).collect();
    let responses = join_all(targets.iter().map(|row| request_fence(node, row.info.id, request.clone()))).await;
    let (mut ends, mut silent) = (Vec::new(), Vec::new());
    for (row, response) in targets.into_iter().zip(responses) {
        match response {
            Some(response) => ends.extend(response.ends.into_iter().map(|end| (row.info.id, end))),
            None => silent.push(row.info.name.as_str()),
        }
    }
    match silent.is_empty() {
        true => Ok(ends),
        false => Err(format!("a response from {}: start or decommission the unreachable nodes", silent.join(", "))),
    }
}

async fn request_fence(
    node: &ClusterMember,
    id: NodeId,
    request: wire::FenceShardsRequest,
) -> Option<wire::FenceShardsResponse> {
    let call = async {
        if id == node.local.id {
            return fence(node, request).await;
        }
        let address = node.lookup(id).ok_or_else(|| Status::unavailable("the node's address is unknown"))?.address;
        Ok(node.peer_clients.client(&address)?.fence_shards(request).await?.into_inner())
    };
    let response = tokio::time::timeout(FENCE_TIMEOUT, call).await.ok()?;
    let response =
        response.inspect_err(|why| tracing::debug!(node = id, %why, "node has not fenced its replicas")).ok();
    // Another node may have taken over the address, so check the responder's id.
    response.filter(|response| response.node == id)
}

/// Handles a `FenceShards` request: stops the local replicas, and returns the ends of their logs.
pub(crate) async fn fence(
    node: &ClusterMember,
    request: wire::FenceShardsRequest,
) -> Result<wire::FenceShardsResponse, Status> {
    if request.shards.len() > MAX_SHARDS {
        return Err(Status::invalid_argument("too many shards in the request"));
    }
    let mut ends = Vec::new();
    for shard in request.shards {
        let id = ShardId::from_slice(&shard).map_err(|_| Status::invalid_argument("a shard id must be 16 bytes"))?;
        if let Some(end) = node.host.fence(id).await.map_err(|error| Status::unavailable(error.to_string()))? {
            ends.push(wire::LogEnd { shard, last_term: end.last.0, last_index: end.last.1, term: end.term });
        }
    }
    Ok(wire::FenceShardsResponse { node: node.local.id, ends })
}

/// Chooses the most up-to-date replica by Raft's log comparison. It has every committed entry that any other replica
/// has.
fn choose_successor(view: &MetaView, shard: ShardId, ends: &[(NodeId, wire::LogEnd)]) -> Option<Successor> {
    let copies = || ends.iter().filter(|(_, end)| end.shard[..] == shard.as_bytes()[..]);
    let stays = |id: &NodeId| view.nodes.get(id).is_some_and(|row| row.state == NodeState::Active);
    let place = view.place(shard)?;
    let allowed = copies().filter(|(id, _)| view.allows_node(place, *id));
    let (node, end) = allowed.max_by_key(|(id, end)| (end.last_term, end.last_index, stays(id)))?;
    let term = match backup_copy::ends_at((end.last_term, end.last_index)) {
        true => term_without_replicas(view, shard),
        false => copies().map(|(_, end)| end.term).max()? + TERMS_SKIPPED,
    };
    Some(Successor { node: *node, last: (end.last_term, end.last_index), term, lost: view.fenced_voters(place) })
}

/// Chooses the node on which a lost shard restarts without data. Returns `None` if any replica survives.
fn choose_empty_successor(view: &MetaView, shard: ShardId, ends: &[(NodeId, wire::LogEnd)]) -> Option<Successor> {
    let place = view.place(shard).filter(|_| ends.iter().all(|(_, end)| end.shard[..] != shard.as_bytes()[..]))?;
    let allowed = steps::active(view).map(|row| row.info.id).filter(|id| view.allows_node(place, *id));
    let node = allowed.min_by_key(|id| view.voters_on(*id))?;
    let term = term_without_replicas(view, shard);
    Some(Successor { node, last: Successor::EMPTY_LOG, term, lost: view.fenced_voters(place) })
}

/// Returns the successor's term if no replica can report the shard's. After n failovers of any kind, that is below
/// 2n + 1 skips.
fn term_without_replicas(view: &MetaView, shard: ShardId) -> u64 {
    let failovers = view.failover_counts.get(&shard).map_or(0, |count| count.failovers);
    2 * (failovers + 1) * TERMS_SKIPPED
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::ShardPlace;

    use super::*;

    #[test]
    fn failover_chooses_replica_with_newest_term_then_longest_log() {
        let (shard, other) = (ShardId::from_bytes([1; 16]), ShardId::from_bytes([2; 16]));
        let view = MetaView { shards: vec![ShardPlace::new(shard, &[1])], ..MetaView::default() };
        let end = |node, shard: ShardId, last_term, last_index, term| {
            (node, wire::LogEnd { shard: bytes(shard), last_term, last_index, term })
        };
        let ends = [end(1, shard, 2, 90, 7), end(2, shard, 3, 41, 3), end(3, shard, 3, 40, 3), end(4, other, 9, 99, 9)];
        let successor = choose_successor(&view, shard, &ends).unwrap();
        assert_eq!((successor.node, successor.last, successor.term), (2, (3, 41), 7 + TERMS_SKIPPED));
        assert_eq!(choose_successor(&view, shard, &ends[3..]), None);
    }
}
