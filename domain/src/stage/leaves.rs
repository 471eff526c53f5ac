//! The leaves that a batch adds to the audit log's Merkle tree. They are hashed in bulk when the batch ends, which is
//! faster.

use crate::audit_log::record::Header;
use crate::audit_log::subtree::{STORED_EVERY, key};
use crate::base::wire::Write;
use crate::crypto::envelope::Commitment;
use crate::crypto::hash::sha256_all;
use crate::crypto::tree::{Frontier, Hash, LEAF};
use crate::limits::LEAVES_PER_ROW;
use crate::store::changes::Changes;
use crate::store::rows::Table;

/// The leaves that are not yet added to the tree or stored in a row.
#[derive(Default)]
pub(crate) struct Leaves {
    /// The leaf hashes after the last full row.
    tail: Vec<Hash>,
    /// The concatenated preimages of the current batch's leaves. `ends` holds the end offset of each.
    unhashed: Vec<u8>,
    ends: Vec<usize>,
    /// A scratch buffer, empty between batches.
    hashes: Vec<Hash>,
}

impl Leaves {
    /// `tail` holds the leaf hashes after the last full row.
    pub(crate) fn new(tail: Vec<Hash>) -> Self {
        Self { tail, ..Self::default() }
    }

    pub(crate) fn push(&mut self, header: &Header, commitment: &Commitment) {
        self.unhashed.put_u8(LEAF);
        header.encode_to(&mut self.unhashed);
        self.unhashed.put_array(&commitment.0);
        self.ends.push(self.unhashed.len());
    }

    /// Ends a batch: appends its leaves to `tree`, and writes every row of leaf hashes that is now full. If `provable`
    /// is set, also writes the subtree hashes for proofs.
    pub(crate) fn end_batch(&mut self, tree: &mut Frontier, changes: &mut Changes, provable: bool) {
        let mut start = 0;
        let entries = self.ends.iter().map(|end| &self.unhashed[std::mem::replace(&mut start, *end)..*end]);
        sha256_all(entries, |entry, out| out.extend_from_slice(entry), &mut self.hashes);
        self.unhashed.clear();
        self.ends.clear();
        for (leaf, size) in self.hashes.iter().zip(tree.size() + 1..) {
            self.tail.push(*leaf);
            if size % LEAVES_PER_ROW == 0 {
                let row = size / LEAVES_PER_ROW - 1;
                changes.put_long(Table::Leaves, &row.to_be_bytes(), self.tail.concat());
                self.tail.clear();
            }
        }
        tree.extend_with(&mut self.hashes, |height, first, hashes| {
            if provable && height % STORED_EVERY == 0 {
                for (hash, at) in hashes.iter().zip(first..) {
                    changes.put_new(Table::Subtree, &key(height, at), |out| out.extend_from_slice(hash));
                }
            }
        });
    }
}
