//! Loads the head of a shard, from which its state machine continues.

use crate::audit_log::head::Head;
use crate::base::ids::ShardId;
use crate::crypto::tree::{Frontier, Hash};
use crate::limits::LEAVES_PER_ROW;
use crate::lookup::leaf::leaf;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Reads a shard's head, and recomputes the leaf hashes that are not yet stored in a full row. Panics if they do not
/// match the Merkle tree.
pub(crate) fn load_head<R: Rows>(id: ShardId, rows: &R) -> Result<(Head, Vec<Hash>), R::Error> {
    let head = match rows.get(Table::Head, keys::SINGLE)? {
        Some(row) => expect_intact(Head::decode(&row), Table::Head),
        None => Head::default(),
    };
    let size = head.frontier.size();
    let full = size - size % LEAVES_PER_ROW;
    let mut tail = Vec::with_capacity(LEAVES_PER_ROW as usize);
    let mut recomputed = Frontier::default();
    for index in full..size {
        let leaf = leaf(rows, id, index)?;
        let leaf = leaf.unwrap_or_else(|| {
            panic!("audit log entry {index} of shard {id} is missing: wipe this node and let it rejoin")
        });
        tail.push(leaf.hash());
        recomputed.push(leaf.hash());
    }
    let nodes = head.frontier.nodes();
    let partial = &nodes[nodes.len() - recomputed.nodes().len()..];
    assert_eq!(
        partial,
        recomputed.nodes(),
        "the audit log of shard {id} does not match its Merkle tree: wipe this node and let it rejoin"
    );
    Ok((head, tail))
}
