//! Checks what `hansard recover` would find if all machines lost power now, and some lost their disks. It works on
//! copies, so the run is not affected.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_node::rebuild::SurvivingData;
use hansard_storage::Store;
use rand::{RngExt, rngs::StdRng};

use crate::{layout::SHARDS, recovery::applied, supervisor::Supervisor};

/// The number of random subsets of disks that are tried, in addition to the full set.
const CHOICES: usize = 4;

/// Returns the violations: a shard is missing from the full set of disks, or is reported complete although it lacks
/// entries.
pub(crate) fn check(supervisor: &Supervisor, rng: &mut StdRng) -> Vec<String> {
    let committed = committed(supervisor);
    let left = supervisor.machines.iter().filter_map(|machine| Some((machine.index, machine.remains(rng.random())?)));
    let all: Vec<(usize, Store)> = left.collect();
    let mut violations = match assess(&all) {
        Ok(remains) if has_all_shards(&remains) => lacking(&all, &remains, &committed),
        Ok(remains) => vec![format!("all disks together have no more than {:?}", remains.shards.keys())],
        Err(error) => vec![format!("all disks together: {error}")],
    };
    for _ in 0..CHOICES {
        let some: Vec<(usize, Store)> = all.iter().filter(|_| rng.random()).cloned().collect();
        // A subset may have no usable data, which is reported as an error.
        if let Ok(remains) = assess(&some) {
            violations.extend(lacking(&some, &remains, &committed));
        }
    }
    violations
}

fn has_all_shards(remains: &SurvivingData) -> bool {
    let view = &remains.view;
    view.shards.len() >= SHARDS && view.places().all(|place| remains.shards.contains_key(&place.shard))
}

fn assess(disks: &[(usize, Store)]) -> anyhow::Result<SurvivingData> {
    Ok(SurvivingData::of(disks.iter().map(|(_, store)| store.clone()).collect())?)
}

/// Returns each shard's highest index that any node has applied, and so may have acked.
fn committed(supervisor: &Supervisor) -> BTreeMap<ShardId, u64> {
    let mut newest = BTreeMap::new();
    for (_, store) in supervisor.stores() {
        for shard in store.shards() {
            let known: &mut u64 = newest.entry(shard).or_default();
            *known = applied(&store, shard).unwrap_or(0).max(*known);
        }
    }
    newest
}

fn lacking(disks: &[(usize, Store)], remains: &SurvivingData, committed: &BTreeMap<ShardId, u64>) -> Vec<String> {
    let nodes: Vec<usize> = disks.iter().map(|(node, _)| *node).collect();
    let complete = remains.shards.iter().filter(|(_, left)| left.has_quorum);
    let lacks = complete.filter_map(|(shard, left)| {
        let committed = committed.get(shard).filter(|committed| **committed > left.newest.1)?;
        Some(format!("nothing is said to be missing of {shard} with nodes {nodes:?}: {left:?}, of {committed} entries"))
    });
    lacks.collect()
}
