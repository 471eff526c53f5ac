//! Metrics on outgoing webhooks and slash commands. Shard leaders report them, so they also show that no worker runs.

use std::fmt;

use hansard_proto::v1::HookState;
use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::{MetricType, gauge::ConstGauge},
};

use crate::{
    hooks::{self, HookAccess},
    raft::blocking::blocking,
    state::Node,
};

const STATES: [(HookState, &str); 6] = [
    (HookState::Active, "active"),
    (HookState::Failing, "failing"),
    (HookState::Paused, "paused"),
    (HookState::Blocked, "blocked"),
    (HookState::NoAccess, "no_access"),
    (HookState::SecretRevoked, "secret_revoked"),
];

/// Reports the shards that this node leads and that have such webhooks. Read errors are ignored because they stop the
/// process anyway.
pub(super) fn encode(node: &Node, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let access = HookAccess::new(&node.member, &node.deferrals).ok();
    let led = node.member.replicas().filter(|replica| replica.is_leader());
    let summaries: Vec<_> = blocking(|| {
        led.filter_map(|replica| node.member.host.get(replica.id()))
            .filter_map(|shard| Some((shard.id().to_string(), hooks::summary(&shard, access.as_ref()?).ok()?)))
            .filter(|(_, summary)| !summary.states.is_empty())
            .collect()
    });
    let (name, help) = ("node_hooks", "Outgoing webhooks and slash commands, by state");
    let mut descriptor = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
    for (shard, summary) in &summaries {
        for (state, label) in STATES {
            let gauge = ConstGauge::new(summary.states.get(&state).copied().unwrap_or(0));
            gauge.encode(descriptor.encode_family(&[("shard", shard.as_str()), ("state", label)])?)?;
        }
    }
    let (name, help) = ("node_hook_waiting_seconds", "How long an event has waited for a webhook worker");
    let mut descriptor = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
    for (shard, summary) in &summaries {
        let gauge = ConstGauge::new(summary.waiting_us / 1_000_000);
        gauge.encode(descriptor.encode_family(&[("shard", shard.as_str())])?)?;
    }
    Ok(())
}
