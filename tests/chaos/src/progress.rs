//! Reads the progress of replicas from the nodes' metrics.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use hansard_domain::placement::REPLICAS;

use crate::http::metrics;
use crate::rig::Rig;

/// A replica's applied index, and the size of its audit log.
pub(crate) type Applied = (u64, u64);

/// Returns the progress of a node's replicas, by shard.
pub(crate) fn of_node(address: &str) -> Result<BTreeMap<String, Applied>> {
    let mut replicas: BTreeMap<String, Applied> = BTreeMap::new();
    for line in metrics(address)?.lines() {
        if let Some((shard, value)) = gauge(line, "node_shard_applied_index{") {
            replicas.entry(shard).or_default().0 = value;
        } else if let Some((shard, value)) = gauge(line, "node_shard_record_entries{") {
            replicas.entry(shard).or_default().1 = value;
        }
    }
    Ok(replicas)
}

fn gauge(line: &str, name: &str) -> Option<(String, u64)> {
    let (_, labels) = line.split_once(name)?;
    let (shard, value) = labels.split_once("shard=\"")?.1.split_once("\"} ")?;
    Some((shard.to_owned(), value.trim().parse().ok()?))
}

/// Returns the full number of voters of the shard with this name.
pub(crate) fn voters(name: &str) -> usize {
    if name == "meta" { 5 } else { REPLICAS }
}

/// For each shard, the slot names of its voters and observers, and the size of its audit log.
pub(crate) type Placement = BTreeMap<String, (BTreeSet<String>, u64)>;

/// Returns the placement if every shard has all its voters and all replicas are equal. Otherwise the error says what is
/// missing.
pub(crate) fn converged_placement(rig: &Rig) -> Result<Placement> {
    let status = rig.operator.status()?;
    let name_of = |id: &u64| -> Result<String> {
        let node = status.nodes.iter().find(|node| node.id == *id);
        let node = node.with_context(|| format!("node {id} votes and is not listed"))?;
        Ok(rig.slot_at(&node.address)?.name.clone())
    };
    let serving = rig.slots.iter().filter(|slot| rig.claims.serves(slot.number));
    let replicas: BTreeMap<&str, BTreeMap<String, Applied>> = serving
        .map(|slot| Ok((&*slot.name, of_node(&slot.address).with_context(|| format!("asking {}", slot.name))?)))
        .collect::<Result<_>>()?;
    let mut placement = Placement::new();
    for shard in &status.shards {
        // After the loss of a site there may be too few nodes for the five voters of `meta`.
        let (count, wanted) = (shard.voters.len(), voters(&shard.name));
        let is_enough = count == wanted || replicas.len() < wanted && count >= REPLICAS;
        ensure!(is_enough, "shard {} has {count} voters of {wanted}", shard.name);
        let voters = shard.voters.iter().chain(&shard.observers).map(name_of).collect::<Result<BTreeSet<String>>>()?;
        let applied: BTreeSet<Option<&Applied>> =
            voters.iter().map(|name| replicas.get(&**name)?.get(&shard.id)).collect();
        let same = if applied.len() == 1 { applied.first().copied().flatten() } else { None };
        let (_, entries) = *same.with_context(|| format!("shard {}: {applied:?}", shard.name))?;
        placement.insert(shard.id.clone(), (voters, entries));
    }
    Ok(placement)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shard_gauge_is_parsed_from_metrics_line() {
        let line = "hansard_node_shard_applied_index{shard=\"00ff\"} 42";
        assert_eq!(gauge(line, "node_shard_applied_index{"), Some(("00ff".to_owned(), 42)));
        assert_eq!(gauge("# HELP node_shard_applied_index", "node_shard_applied_index{"), None);
    }
}
