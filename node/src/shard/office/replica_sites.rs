//! Reads from Raft at which sites a shard's log is stored. The placement in `meta` cannot tell, because it records a
//! change of members only afterwards.

use hansard_domain::placement::durability::{majority_site, two_site_index};
use openraft::async_runtime::watch::WatchReceiver;

use crate::raft::Detector;
use crate::raft::types::Membership;
use crate::shard::replica::Replica;

/// The leader's view of the off-site replicas.
#[derive(Clone, Copy, Default)]
pub(in crate::shard) struct OffsiteStatus {
    /// The highest log index that any off-site replica has on disk.
    pub(in crate::shard) index: u64,
    /// Whether any off-site replica's node is reachable.
    pub(in crate::shard) is_reachable: bool,
}

/// Returns a site that may have committed entries by itself. During a change of voters, the old voters count as well as
/// the new ones. Without such a site, every committed entry is at two sites.
pub(super) fn committing_site(replica: &Replica) -> Option<String> {
    let server = replica.inner.group.server_metrics();
    let server = server.borrow_watched();
    let of = |members: &Membership| {
        members.get_joint_config().iter().find_map(|voters| {
            let sites = voters.iter().filter_map(|id| members.get_node(id)).map(|member| member.site.as_str());
            majority_site(sites).map(str::to_owned)
        })
    };
    of(server.membership_config.membership()).or_else(|| of(server.committed_membership_config.membership()))
}

/// Whether the shard has a member outside `site`, voting or not.
pub(super) fn has_member_outside(replica: &Replica, site: &str) -> bool {
    let server = replica.inner.group.server_metrics();
    server.borrow_watched().membership_config.nodes().any(|(_, member)| member.site != site)
}

/// Returns the status of the members outside `site`, including this replica, and the highest log index that is on disks
/// at two sites. Returns `None` if this replica is not the leader.
pub(super) fn progress(replica: &Replica, detector: &Detector, site: &str) -> Option<(OffsiteStatus, u64)> {
    let group = &replica.inner.group;
    let members = group.server_metrics().borrow_watched().membership_config.clone();
    let data = group.data_metrics();
    let data = data.borrow_watched();
    let (matched, mut offsite, mut synced) = (data.replication.as_ref()?, OffsiteStatus::default(), Vec::new());
    for (id, member) in members.nodes() {
        let index = matched.get(id).and_then(Option::as_ref).map_or(0, |at| at.index);
        synced.push((member.site.as_str(), index));
        if member.site != site {
            offsite.index = offsite.index.max(index);
            offsite.is_reachable |= id == group.node_id() || !detector.lost(*id);
        }
    }
    Some((offsite, two_site_index(synced.iter().copied())))
}
