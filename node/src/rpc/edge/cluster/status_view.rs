//! Builds the cluster status, either confirmed by a quorum of `meta` or from this node's local state.

use std::sync::Arc;

use hansard_domain::{
    NodeId, ShardId,
    level::NODE_SLOT_REUSE,
    meta::{MetaView, Node as NodeRow, ShardPlace},
    placement::{decommission_wait, forming_wait, survival},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, layout, office},
    rpc::Status,
    v1,
};

use super::{certificates::missing_offices, isolated_offices, shard_size};
use crate::{
    member::{ReplicaReport, info_of},
    meta::levels,
    metrics::ShardShortage,
    placement::{leaders, replica_reports},
    rpc::reply,
    shard::name_of,
    state::Node,
};

pub(crate) async fn status(node: &Arc<Node>, params: &wire::ReadStatus) -> Result<wire::Status, Status> {
    let meta = node.member.host.meta().ok_or_else(|| reply::not_leader(None))?;
    if params.confirmed {
        meta.read_index().await.map_err(reply::reading)?;
    }
    let view = meta.view().borrow().clone();
    let mut status = build_status(node, &view);
    if params.measured {
        shard_size::measure_all(node, &mut status.shards).await?;
    }
    Ok(status)
}

/// Returns the cluster's status as this node knows it, however stale, or `None` before it has joined a cluster.
pub(crate) fn known_status(node: &Arc<Node>) -> Option<wire::Status> {
    let view = node.member.view().filter(|view| view.cluster.is_some())?;
    Some(build_status(node, &view))
}

fn build_status(node: &Arc<Node>, view: &MetaView) -> wire::Status {
    let clocks = node.member.clocks.all(node.member.local.id);
    // Each start with an empty disk leaves a node row behind. Such a row is hidden once the node is decommissioned and
    // unreachable.
    let is_shown =
        |row: &&NodeRow| !row.held_nothing() || view.level() < NODE_SLOT_REUSE || node.member.reachable(row.info.id);
    let last_heard_us = |id| {
        let silent_for = node.member.registry.silent_for(id).filter(|_| !node.member.reachable(id));
        silent_for.map_or(0, |time| node.member.seams.clock.now_us() - time.as_micros() as i64)
    };
    let nodes = view.nodes.values().filter(is_shown).map(|row| wire::NodeStatus {
        node: Some(node.member.lookup(row.info.id).unwrap_or_else(|| info_of(row)).into()),
        state: row.state as u32,
        reachable: node.member.reachable(row.info.id),
        last_heard_us: last_heard_us(row.info.id),
        clock_ahead_us: clocks.get(&row.info.id).copied(),
        disk_free: replica_reports::disk_free(&node.member, row.info.id),
        archive_problem: replica_reports::archive_problem(&node.member, row.info.id),
        waits_for: decommission_wait(view, row.info.id).unwrap_or_default(),
        ..version_support(node, row.info.id)
    });
    let leaders = leaders(&node.member, &node.routers.directory);
    let leadership_of = |place: &ShardPlace| leaders.get(&place.shard).copied().unwrap_or_default();
    wire::Status {
        cluster: node.member.binding.to_wire(),
        nodes: nodes.collect(),
        shards: view
            .places()
            .map(|place| shard(node, name_of(view, place.shard), place, leadership_of(place)))
            .collect(),
        forming: view.forming.values().map(|place| forming_shard(node, view, place)).collect(),
        survival: Some(layout::survival(&survival::assess(view, |id| node.member.reachable(id)))),
        shard_advice: ShardShortage::of(node, view).advice(),
        has_added_shards: view.has_added_shards(),
        older_peers: older_peers(node),
        revision: view.revision,
        level: levels::number(view.level()),
        level_since_us: view.raised_us,
        for_load_tests: view.for_load_tests,
        rescues: node.placement.failovers.status(&node.member, view),
        offices: office::all(view),
        strict_offices: view.offices.iter().filter(|(_, office)| office.strict).map(|(site, _)| site.clone()).collect(),
        failed_links: [node.member.failed_links(), node.member.registry.failed_links()].concat(),
        cut_off: isolated_offices::offices(&node.member, view),
        upgrade_waits_for: levels::wait_reason(&node.member, view),
        doubted_time: node.member.clocks.untrusted_time().map(|found| wire::DoubtedTime {
            said_us: found.reported_us,
            believed_us: found.trusted_us,
            left_us: found.remaining_us,
        }),
    }
}

fn forming_shard(node: &Node, view: &MetaView, place: &ShardPlace) -> v1::FormingShard {
    let confined_voters = place.voters.iter().copied().filter(|_| place.is_confined());
    let waits_for = forming_wait(view, place, |id| node.member.reachable(id))
        .or_else(|| missing_offices(&node.member, view, confined_voters));
    v1::FormingShard {
        home: place.home.as_ref().map(|home| home.site.clone()).unwrap_or_default(),
        confined: place.confined.clone(),
        voters: place.voters.clone(),
        waits_for: waits_for.unwrap_or_default(),
    }
}

/// Describes the routers and workers that are connected to this node and do not support added shards.
fn older_peers(node: &Node) -> Vec<String> {
    let routers = node.routers.links.all().into_iter().filter(|link| !link.knows_added_shards);
    let worker = node.older_workers.is_linked().then(|| format!("a worker that calls {}", node.member.local.name));
    routers.map(|link| format!("the router {} in {}", link.router, link.site)).chain(worker).collect()
}

/// Returns a node's release and newest supported feature level, if they are known.
fn version_support(node: &Node, id: NodeId) -> wire::NodeStatus {
    let (release, newest) = match node.member.registry.level_support(id) {
        _ if id == node.member.local.id => (levels::RELEASE.to_owned(), node.member.config.newest_level),
        Some(version_support) => (version_support.release, version_support.newest),
        None => Default::default(),
    };
    wire::NodeStatus { release, newest_level: levels::number(newest), ..wire::NodeStatus::default() }
}

/// Builds a shard's status. `leadership` is the term and the leader's id, or zeros if they are unknown.
fn shard(node: &Node, name: String, place: &ShardPlace, leadership: (u64, NodeId)) -> wire::ShardStatus {
    let id = place.shard;
    let mut status = wire::ShardStatus {
        shard: bytes(id),
        name,
        voters: place.voters.clone(),
        leader: leadership.1,
        term: leadership.0,
        epoch: place.epoch,
        ordered_leader: place.orders.lead.map_or(0, |shift| shift.to),
        ordered_voters: place.orders.votes.iter().map(|shift| shift.to).collect(),
        home: place.home.as_ref().map(|home| home.site.clone()).unwrap_or_default(),
        form: place.home.as_ref().map_or(0, |home| home.form as i32),
        observers: place.observers.clone(),
        weight: (id != ShardId::META).then_some(place.weight),
        confined: place.confined.clone(),
        ..wire::ShardStatus::default()
    };
    let mut reports = replica_reports::of_peers(&node.member, id);
    if let Some(replica) = node.member.host.replica(id) {
        let now = replica.status();
        status.hosted = true;
        if id == ShardId::META {
            status.voters = now.voters.iter().map(|voter| voter.id).collect();
        }
        status.learners = now.learners.iter().map(|learner| learner.id).collect();
        status.term = now.leadership.term;
        reports.insert(node.member.local.id, replica_reports::local_report(&node.member, &replica));
    }
    // Report the most advanced replica, because this node may have no replica, or a replica that lags.
    if let Some(furthest) = reports.values().max_by_key(|reports| reports.applied) {
        (status.applied_index, status.record_size) = (furthest.applied, furthest.size);
        status.record_root = furthest.root.clone();
        status.archive = furthest.archive;
    }
    let progress = |(node, reports): (NodeId, ReplicaReport)| wire::ReplicaProgress {
        node,
        applied_index: reports.applied,
        lacks: reports.lag_entries,
    };
    status.replicas = reports.into_iter().map(progress).collect();
    status
}
