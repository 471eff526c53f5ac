//! What `hansard recover` would find if all machines lost their power now, and some of them their disks. It looks at
//! copies, so the run goes on.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_node::rebuild::Remains;
use hansard_storage::Store;
use rand::{Rng, rngs::StdRng};

use crate::{keeper::Keeper, layout::SHARDS, recovery::applied};

/// Choices of disks that are tried each time, beside all of them.
const CHOICES: usize = 4;

/// What is wrong: all disks together lack a shard, or some are said to have all of one, and have not.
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
        // These may have nothing, and it says so.
        if let Ok(remains) = look(&some) {
            wrong.extend(lacking(&some, &remains, &committed));
        }
    }
    wrong
}

fn look(disks: &[(usize, Store)]) -> anyhow::Result<Remains> {
    Ok(Remains::of(disks.iter().map(|(_, store)| store.clone()).collect())?)
}

/// The newest entry of each shard that a node has applied: it may have been acked.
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
