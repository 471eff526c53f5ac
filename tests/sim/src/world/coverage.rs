//! Reports which features and commands have met which faults.

use std::collections::BTreeSet;

use hansard_domain::meta::{Form, MetaView, NodeState, ShardPlace};

/// The start of an output line that names a pair, as `feature + fault`.
pub(crate) const PREFIX: &str = "pair: ";

/// Returns the layout features that the cluster uses now.
pub(super) fn features(view: &MetaView) -> impl Iterator<Item = &'static str> + use<> {
    let active = view.nodes.values().filter(|node| node.state == NodeState::Active);
    let sites = active.map(|node| &node.info.site).collect::<BTreeSet<_>>().len();
    let any = |has: fn(&ShardPlace) -> bool| view.shards.iter().any(has);
    let features = [
        ("one site", sites == 1),
        ("two sites", sites == 2),
        ("three or more sites", sites > 2),
        ("home near", any(|place| place.home.as_ref().is_some_and(|home| home.form == Form::Near))),
        ("home inside", any(|place| place.home.as_ref().is_some_and(|home| home.form == Form::Inside))),
        ("confined to one site", any(|place| place.confined.len() == 1)),
        ("confined with a home", any(|place| place.is_confined() && place.home.is_some())),
        ("confined without a home", any(|place| place.confined.len() > 1 && place.home.is_none())),
        ("pinned replica", any(|place| !place.orders.votes.is_empty())),
        ("too few voters", any(|place| place.voters.len() < 3)),
        ("strict office", view.offices.values().any(|office| office.strict)),
        ("no off-site acks", view.offices.values().any(|office| !office.offsite_ack)),
        ("forming shard", !view.forming.is_empty()),
        ("leaving node", view.nodes.values().any(|node| node.state == NodeState::Decommissioning)),
        ("earlier failover", !view.failovers.is_empty()),
    ];
    features.into_iter().filter(|(_, is_used)| *is_used).map(|(name, _)| name)
}

/// Formats the number of seeds that exercised each pair, with a row per feature and a column per fault.
pub(crate) fn table(pairs: &[String]) -> String {
    let pairs: Vec<(&str, &str)> = pairs.iter().filter_map(|pair| pair.split_once(" + ")).collect();
    let (features, faults): (BTreeSet<&str>, BTreeSet<&str>) = pairs.iter().copied().unzip();
    let row = |label: &str, cell: &dyn Fn(&str) -> String| {
        let cells = Vec::from_iter(faults.iter().map(|fault| format!("{:>1$}", cell(fault), fault.len())));
        format!("{label:<24}{}\n", cells.join("  "))
    };
    let count = |feature: &str, fault: &str| pairs.iter().filter(|pair| **pair == (feature, fault)).count().to_string();
    let header = (!pairs.is_empty()).then(|| row("", &str::to_owned));
    header.into_iter().chain(features.iter().map(|feature| row(feature, &|fault| count(feature, fault)))).collect()
}
