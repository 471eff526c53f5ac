//! Metrics of this node's office and its lease. They have no samples on a node that is not in an office.

use std::fmt;

use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::{MetricType, gauge::ConstGauge},
};

use crate::{member::ClusterMember, shard::LeaseState};

pub(super) fn encode(node: &ClusterMember, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let standing = node.host.lease_state();
    let left = match standing {
        Some(LeaseState::Isolated { left, .. }) => Some(left.as_secs_f64()),
        Some(LeaseState::Expired { .. }) => Some(0.0),
        _ => None,
    };
    let isolated = standing.map(|_| f64::from(u8::from(left.is_some())));
    let lease = node.view().and_then(|view| view.offices.get(&node.local.site).map(|office| office.lease_s as f64));
    for (name, help, value) in [
        ("node_office_alone", "Whether this node's office is isolated from meta", isolated),
        ("node_office_lease_seconds", "How long this node's office may operate while isolated", lease),
        ("node_office_lease_left_seconds", "Lease time remaining while the office is isolated", left),
    ] {
        let mut samples = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
        if let Some(value) = value {
            ConstGauge::new(value).encode(samples.encode_family(&[("site", node.local.site.clone())])?)?;
        }
    }
    Ok(())
}
