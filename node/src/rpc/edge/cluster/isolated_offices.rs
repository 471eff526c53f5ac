//! Reports the isolated offices for the cluster status, as seen from this node.

use std::time::Duration;

use hansard_domain::meta::MetaView;
use hansard_proto::cluster::v1 as wire;

use crate::{
    member::ClusterMember,
    shard::{LeaseState, silence},
};

/// Returns this node's own office if it is isolated, or else the offices in which no node is reachable. An isolated
/// office cannot reach any other office, so it cannot tell their state.
pub(super) fn offices(node: &ClusterMember, view: &MetaView) -> Vec<wire::CutOffice> {
    let own = |since_us, left| {
        let site = node.local.site.clone();
        vec![wire::CutOffice { site, alone: true, since_us, lease_left_s: Some(seconds(left)) }]
    };
    match node.host.lease_state() {
        Some(LeaseState::Isolated { since_us, left }) => return own(since_us, left),
        Some(LeaseState::Expired { since_us }) => return own(since_us, Duration::ZERO),
        _ if node.host.lease().is_silent() => return Vec::new(),
        _ => {}
    }
    let others = view.offices.iter().filter(|(site, _)| **site != node.local.site);
    let unreachable = others.filter_map(|(site, office)| {
        let nodes = view.live_nodes().filter(|row| row.info.site == *site);
        let silent_for = nodes.map(|row| node.registry.silent_for(row.info.id)).collect::<Vec<_>>();
        let shortest = silent_for.iter().flatten().min().copied();
        let is_partitioned = !silent_for.is_empty()
            && shortest.unwrap_or_else(|| node.lifecycle.started.elapsed()) >= silence(office.lease_s);
        is_partitioned.then(|| wire::CutOffice {
            site: site.clone(),
            alone: false,
            since_us: shortest.map_or(0, |time| node.seams.clock.now_us() - time.as_micros() as i64),
            lease_left_s: shortest.map(|time| seconds(Duration::from_secs(office.lease_s).saturating_sub(time))),
        })
    });
    unreachable.collect()
}

/// Rounds up to whole seconds, so that 0 means that the lease has expired.
fn seconds(time: Duration) -> u64 {
    time.as_secs() + u64::from(time.subsec_nanos() > 0)
}
