//! The `Greet` call, by which a node learns another's identity, clock, leaderships and feature levels.

use std::{error::Error, time::Duration};

use futures_util::future::join_all;
use hansard_domain::{ClusterId, ShardId, level::FIRST, meta::MetaView};
use hansard_proto::cluster::v1 as wire;

use super::{decision::Greeting, key_check};
use crate::{
    member::{ClusterMember, DiskReport, LeadershipReport, LevelSupport},
    meta::levels,
    raft::NodeInfo,
};

/// The timeout for a `Greet` call.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The version of the node-to-node protocol that this binary implements, as announced in `Greet`.
pub(crate) const PROTOCOL: u32 = 1;

/// Requests the identity and time of the node at `address`, and records the peers that it knows.
///
/// # Errors
/// Returns the address followed by the reason why the call failed.
pub(crate) async fn greet(node: &ClusterMember, address: &str) -> Result<Greeting, String> {
    let silent = |why: String| format!("{address}: {why}");
    let clock = &node.seams.clock;
    let request = wire::GreetRequest {
        node: Some(node.local.clone().into()),
        cluster: node.greeted_cluster(),
        protocol: PROTOCOL,
        now_us: clock.now_us(),
        release: levels::RELEASE.to_owned(),
        levels: Some(levels::to_wire(node)),
    };
    let mut client = node.peer_clients.client(address).map_err(|error| silent(error.to_string()))?;
    let sent_us = clock.uptime_us();
    let response = tokio::time::timeout(RESPONSE_TIMEOUT, client.greet(request)).await;
    let response = response.map_err(|_| silent("timed out".to_owned()))?;
    let response = response.map_err(|status| silent(cause(&status)))?.into_inner();
    let took = Duration::from_micros(u64::try_from(clock.uptime_us() - sent_us).unwrap_or_default());
    let greeted = NodeInfo::from(response.node.ok_or_else(|| silent("the peer did not identify itself".to_owned()))?);
    if !node.is_foreign(&response.cluster) {
        if node.record_identity(greeted.clone()) {
            let longest_write = Duration::from_millis(response.longest_write_ms.into());
            let disk = DiskReport { is_slow: response.disk_slow, longest_write };
            let leads = response.leads.iter().filter_map(|led| Some((ShardId::from_slice(&led.shard).ok()?, led.term)));
            node.registry
                .record_leadership(greeted.id, LeadershipReport { full: response.full, leads: leads.collect(), disk });
            node.peers.record_longest_write(greeted.id, longest_write);
            levels::check(node, response.levels.as_ref());
            key_check::check(node, &greeted.to_string(), &response.cluster_key);
            node.registry.record_levels(greeted.id, LevelSupport::read(response.release, response.levels));
            node.registry.record_round_trip(greeted.id, took);
            if node.counts_clock_of(greeted.id) {
                node.clocks.observe_response(greeted.id, response.now_us, sent_us);
            }
        }
        for known in response.known {
            node.registry.record_second_hand(known.into());
        }
    }
    Ok(Greeting {
        node: greeted,
        cluster: ClusterId::from_slice(&response.cluster).ok(),
        before: response.before.iter().filter_map(|before| ClusterId::from_slice(before).ok()).collect(),
        expect: response.bootstrap_expect,
        for_load_tests: response.for_load_tests,
    })
}

/// Returns the root cause of a failed call, such as an expired certificate.
fn cause(status: &tonic::Status) -> String {
    let mut lowest: &dyn Error = status;
    while let Some(below) = lowest.source() {
        lowest = below;
    }
    let text = match lowest.downcast_ref::<tonic::Status>() {
        Some(status) => status.message().to_owned(),
        None => lowest.to_string(),
    };
    // The error for an expired certificate ends with the current time. Strip the time, or the reason would change every
    // second.
    text.split(": verification time").next().unwrap_or_default().to_owned()
}

/// Asks the reachable nodes again for their levels and their older routers and workers. A node that does not respond
/// keeps its last report.
pub(crate) async fn refresh_levels(node: &ClusterMember, view: &MetaView) {
    let others = view.nodes.keys().filter(|id| **id != node.local.id && node.reachable(**id));
    let others: Vec<NodeInfo> = others.filter_map(|id| node.lookup(*id)).collect();
    join_all(others.iter().map(|other| greet(node, &other.address))).await;
}

/// Returns the initial feature level for a new cluster of these nodes.
pub(crate) async fn bootstrap_level(node: &ClusterMember, nodes: &[NodeInfo]) -> u64 {
    let mut level = node.config.newest_level;
    for other in nodes.iter().filter(|other| other.id != node.local.id) {
        if node.registry.level_support(other.id).is_none() {
            // `greet` records the response in the registry. A missing response is handled below.
            let _ = greet(node, &other.address).await;
        }
        // A node that does not respond may run any release.
        level = level.min(node.registry.level_support(other.id).map_or(FIRST, |support| support.newest));
    }
    level
}
