//! A running node's status for local tools, available with or without a cluster around it.

use std::sync::{Arc, Weak};

use hansard_proto::cluster::v1::Status;
use hansard_runtime::{Metrics, metrics::Format};
use hansard_storage::disk_bytes;

use crate::{jobs::jobs, rpc::known_status, state::Node};

/// Looks at a running node. Does not keep it running.
#[derive(Clone)]
pub struct Inspector {
    node: Weak<Node>,
    metrics: Metrics,
}

/// A node at a moment.
#[derive(Clone, Debug)]
pub struct NodeReport {
    /// Its id.
    pub id: u64,
    /// Its name.
    pub name: String,
    /// Its site.
    pub site: String,
    /// Why it is not ready; none if it is.
    pub lacks: Option<String>,
    /// Free bytes of its disk.
    pub free_bytes: u64,
    /// Bytes of its disk.
    pub disk_bytes: u64,
    /// The cluster as this node knows it; none before it is part of one.
    pub cluster: Option<Status>,
}

impl Inspector {
    pub(crate) fn new(node: &Arc<Node>, metrics: Metrics) -> Self {
        Self { node: Arc::downgrade(node), metrics }
    }

    /// The node now; none once it has ended.
    pub fn report(&self) -> Option<NodeReport> {
        let node = self.node.upgrade()?;
        Some(NodeReport {
            id: node.member.local.id,
            name: node.member.local.name.clone(),
            site: node.member.local.site.clone(),
            lacks: node.member.lifecycle.health.lacks(),
            free_bytes: node.member.store.pressure().free_bytes,
            disk_bytes: disk_bytes(&node.member.config.data).unwrap_or(0),
            cluster: known_status(&node),
        })
    }

    /// The loops that the node runs by itself, with the periods that its configuration gives them; none once it has
    /// ended.
    pub fn jobs(&self) -> Vec<hansard_runtime::Job> {
        self.node.upgrade().map(|node| jobs(&node.member.config)).unwrap_or_default()
    }

    /// The node's metrics registry, for components that run in the same process.
    pub fn registry(&self) -> Metrics {
        self.metrics.clone()
    }

    /// Its metrics, as text.
    pub fn metrics(&self) -> String {
        self.metrics.encode(Format::OpenMetrics)
    }
}
