//! Each linked node's latest report of the placement and of the shards' leaders.
//!
//! The directory only moves forward, so that a late update cannot bring back the leader of an earlier term. However, a
//! cluster that was restored from a backup resumes from an earlier state, and may never catch up with the directory.
//! These reports detect that case: no linked node has confirmed the directory's state for longer than any election
//! takes.

use std::collections::HashMap;

use hansard_domain::{NodeId, ShardId};
use hansard_proto::cluster::v1 as edge;

use crate::conn_id::ConnId;

#[derive(Debug, Default)]
pub(super) struct NodeReports(HashMap<ConnId, NodeReport>);

#[derive(Debug, Default)]
struct NodeReport {
    revision: u64,
    placement: Option<edge::Placement>,
    /// The term and leader of each shard, as far as the node knows them.
    leaders: HashMap<ShardId, (u64, NodeId)>,
}

impl NodeReports {
    pub(super) fn record(&mut self, link: ConnId, message: &edge::Directory) {
        let report = self.0.entry(link).or_default();
        report.revision = report.revision.max(message.revision);
        if let Some(placement) = &message.placement {
            report.placement = Some(placement.clone());
        }
        if !message.leaders.is_empty() {
            let leads =
                |leader: &edge::Leader| Some((ShardId::from_slice(&leader.shard).ok()?, (leader.term, leader.node)));
            report.leaders = message.leaders.iter().filter_map(leads).collect();
        }
    }

    pub(super) fn forget(&mut self, link: ConnId) {
        self.0.remove(&link);
    }

    /// The highest revision that any node reports, with its placement.
    pub(super) fn newest(&self) -> Option<(u64, Option<&edge::Placement>)> {
        let newest = self.0.values().max_by_key(|report| (report.revision, report.placement.is_some()))?;
        Some((newest.revision, newest.placement.as_ref()))
    }

    /// The highest term for which any node reports a leader of the shard, and that leader.
    pub(super) fn leader(&self, shard: ShardId) -> Option<(u64, NodeId)> {
        let reported = self.0.values().filter_map(|report| report.leaders.get(&shard).copied());
        reported.filter(|(_, node)| *node != 0).max()
    }

    /// Whether any node confirms this leader for this term, or reports a newer term.
    pub(super) fn confirms(&self, shard: ShardId, (term, leader): (u64, NodeId)) -> bool {
        let reported = self.0.values().filter_map(|report| report.leaders.get(&shard));
        reported.into_iter().any(|reported| *reported == (term, leader) || reported.0 > term)
    }
}
