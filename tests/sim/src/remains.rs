//! Checks what `hansard recover` would find if all machines lost power now, and some lost their disks. It works on
//! copies, so the run is not affected.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_node::rebuild::Remains;
use hansard_storage::Store;
use rand::{Rng, rngs::StdRng};

use crate::{keeper::Keeper, layout::SHARDS, recovery::applied};

/// The number of random subsets of disks that are tried, in addition to the full set.
const CHOICES: usize = 4;

/// Returns the violations: a shard is missing from the full set of disks, or is reported complete although it lacks
/// entries.
pub(crate) fn check(keeper: &Keeper, rng: &mut StdRng) -> Vec<String> {
    let committed = committed(keeper);
    let left = keeper.machines.iter().filter_map(|machine| Some((machine.index, machine.remains(rng.random())?)));
    let all: Vec<(usize, Store)> = left.collect();
    let mut wrong = match look(&all) {
        Ok(remains) if remains.shards.len() > SHARDS => lacking(&all, &remains, &committed),
        Ok(remains) => vec![format!("all disks together have no more than {:?}", remains.shards.keys())],
        Err(error) => vec![format!("all disks together: {error}")],
    };
    for _ in 0..CHOICES {
        let some: Vec<(usize, Store)> = all.iter().filter(|_| rng.random()).cloned().collect();
        // A subset may have no usable data, which is reported as an error.
        if let Ok(remains) = look(&some) {
            wrong.extend(lacking(&some, &remains, &committed));
        }
    }
    wrong
}

fn look(disks: &[(usize, Store)]) -> anyhow::Result<Remains> {
    Ok(Remains::of(disks.iter().map(|(_, store)| store.clone()).collect())?)
}

/// Returns each shard's highest index that any node has applied, and so may have acked.
fn committed(keeper: &Keeper) -> BTreeMap<ShardId, u64> {
    let mut newest = BTreeMap::new();
    for (_, store) in keeper.stores() {
        for shard in store.shards() {
            let known: &mut u64 = newest.entry(shard).or_default();
            *known = applied(&store, shard).unwrap_or(0).max(*known);
        }
    }
    newest
}

fn lacking(disks: &[(usize, Store)], remains: &Remains, committed: &BTreeMap<ShardId, u64>) -> Vec<String> {
    let nodes: Vec<usize> = disks.iter().map(|(node, _)| *node).collect();
    let whole = remains.shards.iter().filter(|(_, left)| left.whole);
    let lacks = whole.filter_map(|(shard, left)| {
        let committed = committed.get(shard).filter(|committed| **committed > left.newest.1)?;
        Some(format!("nothing is said to be missing of {shard} with nodes {nodes:?}: {left:?}, of {committed} entries"))
    });
    lacks.collect()
}
