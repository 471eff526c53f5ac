//! Reads the complete subtrees of the audit log's Merkle tree, from which earlier roots and proofs are computed.
//!
//! Leaves are stored in full rows of 256, and above them the hash of each complete subtree at every eighth height. Any
//! other hash takes a few hundred hashes to compute. For entries older than feature level 2, subtrees are recomputed
//! from the leaves.

use crate::audit_log::record::leaf_hashes;
use crate::audit_log::subtree::{STORED_EVERY, key};
use crate::base::ids::ShardId;
use crate::crypto::tree::{Frontier, Hash, level_above};
use crate::limits::LEAVES_PER_ROW;
use crate::lookup::record;
use crate::store::rows::{Rows, Table};

/// Returns the hashes of up to `count` consecutive complete subtrees of 2^`height` leaves each, starting with subtree
/// number `first`.
pub fn subtrees<R: Rows>(
    rows: &R,
    shard: ShardId,
    height: u32,
    first: u64,
    count: usize,
) -> Result<Vec<Hash>, R::Error> {
    let above = height % STORED_EVERY;
    let (first, count) = (first << above, count << above);
    let mut hashes = match height - above {
        0 => leaves(rows, shard, first, count)?,
        stored => at_stored_height(rows, shard, stored, first, count)?,
    };
    for _ in 0..above {
        hashes = level_above(&hashes);
    }
    Ok(hashes)
}

/// Returns the Merkle root of the first `size` entries, or `None` if the audit log is shorter.
pub fn root_at<R: Rows>(rows: &R, shard: ShardId, size: u64) -> Result<Option<Hash>, R::Error> {
    let mut tree = Frontier::default();
    let in_rows = size - size % LEAVES_PER_ROW;
    for height in (STORED_EVERY..u64::BITS).rev().filter(|height| in_rows & (1 << height) != 0) {
        let Some(hash) = subtrees(rows, shard, height, tree.size() >> height, 1)?.pop() else { return Ok(None) };
        tree.push_subtree(height, hash);
    }
    tree.extend(&mut leaves(rows, shard, in_rows, (size - in_rows) as usize)?);
    Ok((tree.size() == size).then(|| tree.root()))
}

fn leaves<R: Rows>(rows: &R, shard: ShardId, first: u64, count: usize) -> Result<Vec<Hash>, R::Error> {
    let mut hashes = Vec::with_capacity(count);
    while hashes.len() < count {
        let (next, wanted) = (first + hashes.len() as u64, count - hashes.len());
        let skip = (next % LEAVES_PER_ROW) as usize;
        if let Some(row) = rows.get(Table::Leaves, &(next / LEAVES_PER_ROW).to_be_bytes())? {
            let (full, _) = row.as_chunks();
            hashes.extend(full.iter().skip(skip).take(wanted));
            continue;
        }
        // The last row is not full, so it is not stored. Recompute its leaves from their entries.
        let in_row = LEAVES_PER_ROW as usize - skip;
        let entries = record::leaves(rows, shard, next, wanted.min(in_row))?;
        if entries.is_empty() {
            break;
        }
        hashes.extend(leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body))));
    }
    Ok(hashes)
}

fn at_stored_height<R: Rows>(
    rows: &R,
    shard: ShardId,
    height: u32,
    first: u64,
    count: usize,
) -> Result<Vec<Hash>, R::Error> {
    let end = first.saturating_add(count as u64);
    let (mut begin, mut stored) = (end, Vec::with_capacity(count));
    rows.scan(Table::Subtree, &key(height, first), &key(height, end), false, &mut |key, hash| {
        if stored.is_empty() {
            begin = u64::from_be_bytes(*key.last_chunk().expect("keys of this table end with an index"));
        }
        stored.push(<Hash>::try_from(hash).expect("rows of this table are hashes"));
        true
    })?;
    // A subtree that is not stored either precedes the stored ones, and is recomputed, or is not complete yet.
    let mut hashes = Vec::with_capacity(count);
    for index in first..begin {
        let mut below = subtrees(rows, shard, height - STORED_EVERY, index << STORED_EVERY, 1 << STORED_EVERY)?;
        if below.len() < 1 << STORED_EVERY {
            return Ok(hashes);
        }
        for _ in 0..STORED_EVERY {
            below = level_above(&below);
        }
        hashes.append(&mut below);
    }
    hashes.append(&mut stored);
    Ok(hashes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::batch::Batch;
    use crate::proposal::command::{Action, Command};
    use crate::testkit::{ANN, ROOM, SHARD, World, command};

    /// Returns a shard with `early` messages at feature level 1 and `late` at level 2, and its expected leaves.
    fn world(early: u64, late: u64) -> (World, Vec<Hash>) {
        let mut world = World::with_room(Visibility::Private);
        for (level, range) in [(1, 0..early), (2, early..early + late)] {
            for first in range.clone().step_by(100) {
                let request_numbers = (first..range.end.min(first + 100)).map(|n| n + 1_000);
                let say =
                    |n| Command { level, ..command(n, ANN, Action::SendMessage { room: ROOM }, &Content::text("x")) };
                world.apply(Batch { commands: request_numbers.map(say).collect() }.commands);
            }
        }
        let size = world.shard.record_size();
        let hash = |index| {
            let Ok(leaf) = crate::lookup::leaf::leaf(&world.rows, SHARD, index);
            leaf.expect("the leaf exists").hash()
        };
        let leaves = (0..size).map(hash).collect();
        (world, leaves)
    }

    #[test]
    fn subtrees_and_roots_match_leaves_whether_stored_or_recomputed() {
        for (early, late) in [(0, 700), (700, 0), (600, 700)] {
            let (world, leaves) = world(early, late);
            let mut level = leaves.clone();
            for height in 0..10 {
                let Ok(all) = subtrees(&world.rows, SHARD, height, 0, level.len() + 3);
                assert_eq!(all, level, "height {height}");
                let Ok(some) = subtrees(&world.rows, SHARD, height, 1, 2);
                assert_eq!(some, level.iter().skip(1).take(2).copied().collect::<Vec<_>>());
                level = level_above(&level);
            }
            for size in [0, 1, 255, 256, 257, 511, 513, leaves.len()] {
                let mut tree = Frontier::default();
                tree.extend(&mut leaves[..size].to_vec());
                let Ok(root) = root_at(&world.rows, SHARD, size as u64);
                assert_eq!(root, Some(tree.root()), "size {size}");
            }
            let Ok(past_end) = root_at(&world.rows, SHARD, leaves.len() as u64 + 1);
            assert_eq!(past_end, None);
            let stored = world.rows.iter().filter(|(table, ..)| *table == Table::Subtree).count() as u64;
            assert_eq!(stored, if late == 0 { 0 } else { (early + late + 1) / 256 - (early + 1) / 256 });
        }
    }
}
