//! Exposes a running node's status to local tools, even if the node is not part of a cluster.

use std::sync::{Arc, Weak};

use hansard_proto::cluster::v1::Status;
use hansard_runtime::{Metrics, metrics::Format};
use hansard_storage::disk_bytes;

use crate::{jobs::jobs, rpc::known_status, state::Node};

/// A read-only handle to a running node. It does not keep the node alive.
#[derive(Clone)]
pub struct Inspector {
    node: Weak<Node>,
    metrics: Metrics,
}

#[derive(Clone, Debug)]
pub struct NodeReport {
    pub id: u64,
    pub name: String,
    pub site: String,
    /// The reason why the node is not ready, or `None` if it is ready.
    pub not_ready_reason: Option<String>,
    pub free_bytes: u64,
    pub disk_bytes: u64,
    /// This node's view of the cluster, or `None` until the node has joined one.
    pub cluster: Option<Status>,
}

impl Inspector {
    pub(crate) fn new(node: &Arc<Node>, metrics: Metrics) -> Self {
        Self { node: Arc::downgrade(node), metrics }
    }

    /// Returns the node's current status, or `None` if the node has stopped.
    pub fn report(&self) -> Option<NodeReport> {
        let node = self.node.upgrade()?;
        Some(NodeReport {
            id: node.member.local.id,
            name: node.member.local.name.clone(),
            site: node.member.local.site.clone(),
            not_ready_reason: node.member.lifecycle.health.unready_reason(),
            free_bytes: node.member.store.pressure().free_bytes,
            disk_bytes: disk_bytes(&node.member.config.data).unwrap_or(0),
            cluster: known_status(&node),
        })
    }

    /// Returns the node's background jobs with their configured periods. Empty if the node has stopped.
    pub fn jobs(&self) -> Vec<hansard_runtime::Job> {
        self.node.upgrade().map(|node| jobs(&node.member.config)).unwrap_or_default()
    }

    /// The node's metrics registry, for components that run in the same process.
    pub fn registry(&self) -> Metrics {
        self.metrics.clone()
    }

    /// Returns the node's metrics in the OpenMetrics text format.
    pub fn metrics(&self) -> String {
        self.metrics.encode(Format::OpenMetrics)
    }
}
