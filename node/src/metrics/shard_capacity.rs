//! Detects that the cluster needs more shards or replicas, for the metrics and the cluster status.

use std::{collections::BTreeMap, fmt};

use hansard_domain::{
    ShardId,
    meta::{MetaView, NodeState, ShardPlace},
    placement::survival,
};
use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::gauge::ConstGauge,
};

use crate::{member::archive_status::equivalent_entries, placement::replica_reports, state::Node};

/// The number of audit log entries from which a shard should receive no new rooms. At 340 bytes per message, this is
/// about 100 GB, and copying it to a new replica takes over an hour. Archived entries count for much less.
const FULL_SHARD_ENTRIES: u64 = 300_000_000;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ShardShortage {
    /// The number of active nodes for which no shard is left to lead.
    surplus_nodes: usize,
    /// The ordinals of the shards that are full, but still receive new rooms.
    full_shards: Vec<usize>,
}

impl ShardShortage {
    pub(crate) fn of(node: &Node, view: &MetaView) -> Self {
        Self::with_sizes(view, |shard| {
            let archive = node.member.archive_status.lock().of(shard);
            let own = node.member.host.replica(shard);
            let own = own.map(|replica| equivalent_entries(replica.progress().record().size, archive));
            let reported = replica_reports::of_peers(&node.member, shard).into_values();
            let reported = reported.map(|report| equivalent_entries(report.size, report.archive));
            reported.chain(own).max().unwrap_or(0)
        })
    }

    fn with_sizes(view: &MetaView, entries: impl Fn(ShardId) -> u64) -> Self {
        let is_full = |place: &ShardPlace| place.weight > 0 && entries(place.shard) >= FULL_SHARD_ENTRIES;
        let full = view.shards.iter().enumerate().filter(|(_, place)| is_full(place));
        Self { surplus_nodes: surplus_nodes(view), full_shards: full.map(|(ordinal, _)| ordinal).collect() }
    }

    /// Describes each shortage and its remedy.
    pub(crate) fn advice(&self) -> Vec<String> {
        let count = self.surplus_nodes;
        let nodes = (count > 0).then(|| {
            format!(
                "no shard is left to lead for {count} of the active nodes: add at least {count} with `hansard cluster \
                 shards add`"
            )
        });
        let shards = self.full_shards.iter().map(|shard| {
            format!(
                "shard {shard} has over {} million entries and still receives new rooms: add shards, then run `hansard \
                 cluster shards weight {shard} 0`",
                FULL_SHARD_ENTRIES / 1_000_000
            )
        });
        nodes.into_iter().chain(shards).collect()
    }
}

/// Gives each shard, forming ones included, a node that may lead it, and counts the remaining active nodes. The shards
/// with the least choice go first.
fn surplus_nodes(view: &MetaView) -> usize {
    let mut unused: BTreeMap<&str, usize> = BTreeMap::new();
    for node in view.nodes.values().filter(|node| node.state == NodeState::Active) {
        *unused.entry(&node.info.site).or_default() += 1;
    }
    let mut places: Vec<&ShardPlace> = view.shards.iter().chain(view.forming.values()).collect();
    places.sort_by_key(|place| (place.home.is_none(), !place.is_confined(), place.confined.len()));
    for place in places {
        let may_lead = |site: &str| place.allows_site(site) && (place.home.is_none() || place.is_home(site));
        let candidates = unused.iter_mut().filter(|(site, _)| may_lead(site)).map(|(_, count)| count);
        if let Some(count) = candidates.max() {
            *count = count.saturating_sub(1);
        }
    }
    unused.values().sum()
}

pub(super) fn encode(node: &Node, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let Some(view) = node.member.view() else { return Ok(()) };
    let ShardShortage { surplus_nodes, full_shards } = ShardShortage::of(node, &view);
    // Unreachable nodes have alerts of their own.
    let degraded = survival::assess(&view, |_| true).iter().filter(|shard| shard.is_degraded).count();
    for (name, help, value) in [
        ("node_surplus_nodes", "Active nodes for which no shard is left to lead", surplus_nodes),
        ("node_full_shards", "Shards that are full but still receive new rooms", full_shards.len()),
        ("node_degraded_shards", "Shards whose layout survives less than intended", degraded),
        ("node_forming_shards", "Added shards that are not open yet", view.forming.len()),
    ] {
        let gauge = ConstGauge::new(value as i64);
        gauge.encode(encoder.encode_descriptor(name, help, None, gauge.metric_type())?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::{Form, Home, Node as NodeRow, NodeInfo};

    use super::*;

    fn place(number: u8) -> ShardPlace {
        ShardPlace::new(ShardId::from_bytes([number; 16]), &[])
    }

    /// Two active nodes in Boston, two in Denver, and a standby node.
    fn view(shards: Vec<ShardPlace>) -> MetaView {
        let row = |(id, site): (u64, &str)| {
            let info = NodeInfo { id, site: site.to_owned(), ..NodeInfo::default() };
            let state = if id == 5 { NodeState::Standby } else { NodeState::Active };
            (id, NodeRow { info, state, key: None })
        };
        let nodes = (1..).zip(["boston", "boston", "denver", "denver", "denver"]).map(row).collect();
        MetaView { nodes, shards, ..MetaView::default() }
    }

    #[test]
    fn surplus_nodes_are_those_that_no_open_or_forming_shard_can_use() {
        let at_home =
            |number| ShardPlace { home: Some(Home { site: "boston".into(), form: Form::Near }), ..place(number) };
        let confined = |number| ShardPlace { confined: vec!["boston".into()], ..place(number) };
        assert_eq!(surplus_nodes(&view((1..=3).map(place).collect())), 1);
        assert_eq!(surplus_nodes(&view((1..=4).map(at_home).collect())), 2);
        assert_eq!(surplus_nodes(&view((1..=4).map(confined).collect())), 2);
        assert_eq!(surplus_nodes(&view(vec![place(1), place(2), confined(3), at_home(4)])), 0);
        let forming = [(place(4).shard, place(4))].into();
        assert_eq!(surplus_nodes(&MetaView { forming, ..view((1..=3).map(place).collect()) }), 0);
    }

    #[test]
    fn full_shard_is_reported_until_its_weight_is_zero() {
        let mut view = view((1..=4).map(place).collect());
        let entries = |shard| FULL_SHARD_ENTRIES - u64::from(shard != place(3).shard);
        let advice = ShardShortage::with_sizes(&view, entries).advice();
        assert!(matches!(&advice[..], [text] if text.contains("shards weight 2 0")), "{advice:?}");
        view.shards[2].weight = 0;
        assert_eq!(ShardShortage::with_sizes(&view, entries).advice(), [""; 0]);
    }
}
