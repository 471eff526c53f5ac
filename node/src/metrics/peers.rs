//! Metrics about the other nodes: the Raft requests sent to them, which are reachable, and the round trip to each site.

use std::{collections::BTreeMap, fmt, sync::atomic::Ordering};

use hansard_domain::meta::NodeState;
use hansard_domain::meta::compliance::policy::last_exemption_us;
use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::{counter::ConstCounter, gauge::ConstGauge},
    registry::Unit,
};

use crate::member::ClusterMember;

pub(super) fn encode(node: &ClusterMember, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    for (name, help, sent) in [
        ("node_raft_requests", "Raft requests sent to other nodes", &node.peers.sent.all),
        ("node_raft_appends", "Raft requests sent to other nodes that carried entries", &node.peers.sent.with_entries),
    ] {
        let counter = ConstCounter::new(sent.load(Ordering::Relaxed));
        counter.encode(encoder.encode_descriptor(name, help, None, counter.metric_type())?)?;
    }
    let Some(view) = node.view() else { return Ok(()) };
    let kind = ConstGauge::new(0i64).metric_type();
    let present = || view.nodes.values().filter(|row| row.state != NodeState::Decommissioned);

    let help = "Whether this node can reach the labelled node; always 1 for itself";
    let mut samples = encoder.encode_descriptor("node_hears", help, None, kind)?;
    for row in present() {
        let reachable = ConstGauge::new(i64::from(node.reachable(row.info.id)));
        // Label by id too, because nodes that registered before names had to be unique may share a name.
        let id = row.info.id.to_string();
        let labels = [("node", row.info.name.as_str()), ("id", id.as_str()), ("site", row.info.site.as_str())];
        reachable.encode(samples.encode_family(&labels)?)?;
    }

    let help = "Shards in the cluster, including meta";
    let shards = ConstGauge::new(view.shards.len() as i64 + 1);
    shards.encode(encoder.encode_descriptor("node_shards", help, None, kind)?)?;

    let help = "Accounts blocked by the spam throttle until an operator releases them";
    let now_us = node.seams.clock.now_us();
    let stopped = ConstGauge::new(view.throttled.values().filter(|ends_us| now_us < **ends_us).count() as i64);
    stopped.encode(encoder.encode_descriptor("node_accounts_stopped", help, None, kind)?)?;

    let help = "When an active user last left a group to which a policy rule applies, in Unix seconds, or 0";
    let left_us = node.host.meta().and_then(|meta| last_exemption_us(&meta.rows()).ok()).unwrap_or(0);
    ConstGauge::new(left_us / 1_000_000).encode(encoder.encode_descriptor(
        "node_policy_group_left_timestamp_seconds",
        help,
        None,
        kind,
    )?)?;

    let mut nearest: BTreeMap<&str, f64> = BTreeMap::new();
    for row in present().filter(|row| node.reachable(row.info.id)) {
        let Some(took) = node.registry.round_trip(row.info.id) else { continue };
        let nearest = nearest.entry(&row.info.site).or_insert(f64::INFINITY);
        *nearest = nearest.min(took.as_secs_f64());
    }
    let help = "Round-trip time between two sites, measured to the nearest node";
    let mut samples = encoder.encode_descriptor("node_round_trip", help, Some(&Unit::Seconds), kind)?;
    for (site, took) in nearest {
        ConstGauge::new(took).encode(samples.encode_family(&[("from", node.local.site.as_str()), ("to", site)])?)?;
    }
    Ok(())
}
