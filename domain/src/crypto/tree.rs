//! The audit log's Merkle tree, as in RFC 6962: leaves are hashed with the prefix 0x00, and inner nodes with 0x01.

pub use crate::crypto::hash::Hash;
use crate::crypto::hash::{sha256, sha256_all};

/// The prefix of a leaf's hash input.
pub(crate) const LEAF: u8 = 0x00;

/// Hashes a leaf whose preimage is the concatenation of `parts`.
pub fn leaf_hash(parts: &[&[u8]]) -> Hash {
    let mut message = vec![LEAF];
    parts.iter().for_each(|part| message.extend_from_slice(part));
    sha256(&message)
}

pub fn node_hash(left: &Hash, right: &Hash) -> Hash {
    sha256(&node(left, right))
}

/// Returns the parents of `hashes`, which must start at an even position. An unpaired last hash is ignored.
pub fn level_above(hashes: &[Hash]) -> Vec<Hash> {
    let (pairs, _) = hashes.as_chunks();
    let mut above = Vec::with_capacity(pairs.len());
    sha256_all(pairs, |[left, right], out| out.extend_from_slice(&node(left, right)), &mut above);
    above
}

/// Returns the hash input of an inner node.
fn node(left: &Hash, right: &Hash) -> [u8; 65] {
    let mut input = [0u8; 65];
    input[0] = 0x01;
    input[1..33].copy_from_slice(left);
    input[33..].copy_from_slice(right);
    input
}

/// The roots of the complete subtrees that make up a tree, widest first. They suffice to append leaves and to compute
/// the root, and take 32 bytes for each set bit in the tree's size.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct Frontier {
    size: u64,
    nodes: Vec<Hash>,
}

impl Clone for Frontier {
    fn clone(&self) -> Self {
        Self { size: self.size, nodes: self.nodes.clone() }
    }

    /// Reuses the existing allocation.
    fn clone_from(&mut self, from: &Self) {
        self.size = from.size;
        self.nodes.clone_from(&from.nodes);
    }
}

impl Frontier {
    /// Rebuilds a stored frontier. Panics if the number of nodes does not match the size.
    pub fn from_parts(size: u64, nodes: Vec<Hash>) -> Self {
        assert_eq!(nodes.len(), size.count_ones() as usize, "one node for each bit of the size");
        Self { size, nodes }
    }

    /// The number of leaves in the tree.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// The subtrees' roots, the widest first.
    pub fn nodes(&self) -> &[Hash] {
        &self.nodes
    }

    pub fn push(&mut self, leaf: Hash) {
        let mut node = leaf;
        for _ in 0..self.size.trailing_ones() {
            let left = self.nodes.pop().expect("one node for each bit of the size");
            node = node_hash(&left, &node);
        }
        self.nodes.push(node);
        self.size += 1;
    }

    /// Appends the root hash of a complete subtree with 2^`height` leaves. The tree's size must be a multiple of the
    /// subtree's.
    pub fn push_subtree(&mut self, height: u32, hash: Hash) {
        assert!(self.size.trailing_zeros() >= height, "a subtree must be aligned");
        let mut node = hash;
        for _ in 0..(self.size >> height).trailing_ones() {
            let left = self.nodes.pop().expect("one node for each bit of the size");
            node = node_hash(&left, &node);
        }
        self.nodes.push(node);
        self.size += 1 << height;
    }

    /// Appends leaf hashes, hashing each level of the tree in bulk. `leaves` is empty afterwards.
    pub fn extend(&mut self, leaves: &mut Vec<Hash>) {
        self.extend_with(leaves, |_, _, _| {});
    }

    /// Like [`Self::extend`], but calls `on_subtrees` for each level of newly completed subtrees. Its arguments are
    /// their height, the first one's index at that height, and their hashes.
    pub(crate) fn extend_with(&mut self, leaves: &mut Vec<Hash>, mut on_subtrees: impl FnMut(u32, u64, &[Hash])) {
        let (added, mut wider, mut height) = (leaves.len() as u64, self.size, 0);
        // The roots of the new subtrees that remain in the frontier, narrowest first.
        let (mut unpaired, mut above) = (Vec::new(), Vec::new());
        let level = leaves;
        while !level.is_empty() {
            if wider & 1 == 1 {
                level.insert(0, self.nodes.pop().expect("one node for each bit of the size"));
            }
            if level.len() % 2 == 1 {
                unpaired.extend(level.pop());
            }
            let (pairs, _) = level.as_chunks();
            sha256_all(pairs, |[left, right], out| out.extend_from_slice(&node(left, right)), &mut above);
            std::mem::swap(level, &mut above);
            above.clear();
            (wider, height) = (wider >> 1, height + 1);
            if !level.is_empty() {
                on_subtrees(height, wider, level);
            }
        }
        self.nodes.extend(unpaired.into_iter().rev());
        self.size += added;
    }

    /// Returns the tree's root. The root of an empty tree is the hash of the empty string.
    pub fn root(&self) -> Hash {
        let mut nodes = self.nodes.iter().rev();
        let Some(first) = nodes.next() else {
            return sha256(&[]);
        };
        nodes.fold(*first, |right, left| node_hash(left, &right))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn naive(leaves: &[Hash]) -> Hash {
        match leaves {
            [] => sha256(&[]),
            [leaf] => *leaf,
            _ => {
                let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
                node_hash(&naive(left), &naive(right))
            }
        }
    }

    fn hex(hash: Hash) -> String {
        hash.iter().map(|b| format!("{b:02x}")).collect()
    }

    /// The test data of the Certificate Transparency reference implementation.
    #[test]
    fn roots_match_certificate_transparency_vectors() {
        let leaves: [&[u8]; 8] = [
            &[],
            &[0x00],
            &[0x10],
            &[0x20, 0x21],
            &[0x30, 0x31],
            &[0x40, 0x41, 0x42, 0x43],
            &[0x50, 0x51, 0x52, 0x53, 0x54, 0x55, 0x56, 0x57],
            &[0x60, 0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67, 0x68, 0x69, 0x6a, 0x6b, 0x6c, 0x6d, 0x6e, 0x6f],
        ];
        let roots = [
            "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
            "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125",
            "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77",
            "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
            "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4",
            "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef",
            "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c",
            "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328",
        ];
        let mut tree = Frontier::default();
        assert_eq!(hex(tree.root()), "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
        for (leaf, root) in leaves.iter().zip(roots) {
            tree.push(leaf_hash(&[leaf]));
            assert_eq!(hex(tree.root()), root);
        }
    }

    proptest! {
        #[test]
        fn extend_matches_repeated_push(sizes in prop::collection::vec(0usize..70, 1..9)) {
            let (mut one, mut all) = (Frontier::default(), Frontier::default());
            for size in sizes {
                let mut leaves: Vec<Hash> = (0..size).map(|n| leaf_hash(&[&n.to_be_bytes()])).collect();
                leaves.iter().for_each(|leaf| one.push(*leaf));
                all.extend(&mut leaves);
                prop_assert_eq!(&all, &one);
                prop_assert!(leaves.is_empty());
            }
        }

        #[test]
        fn reported_subtrees_rebuild_the_frontier(sizes in prop::collection::vec(0usize..40, 1..9)) {
            let (mut tree, mut all) = (Frontier::default(), Vec::new());
            let mut reported = std::collections::BTreeMap::new();
            for size in sizes {
                let mut leaves: Vec<Hash> = (0..size).map(|n| leaf_hash(&[&(all.len() + n).to_be_bytes()])).collect();
                all.extend_from_slice(&leaves);
                tree.extend_with(&mut leaves, |height, first, hashes| {
                    reported.extend(hashes.iter().zip(first..).map(|(hash, at)| ((height, at), *hash)));
                });
            }
            let (mut level, mut height) = (all.clone(), 0);
            while level.len() > 1 {
                (level, height) = (level_above(&level), height + 1);
                let of_level: Vec<Hash> = reported.range((height, 0)..(height + 1, 0)).map(|(_, hash)| *hash).collect();
                prop_assert_eq!(&of_level, &level, "height {}", height);
            }
            let mut again = Frontier::default();
            for height in (0..u64::BITS).rev().filter(|height| all.len() as u64 & (1 << height) != 0) {
                let hash = if height == 0 { all[again.size() as usize] } else { reported[&(height, again.size() >> height)] };
                again.push_subtree(height, hash);
            }
            prop_assert_eq!(again, tree);
        }

        #[test]
        fn root_matches_recursive_definition(size in 0u64..600) {
            let mut tree = Frontier::default();
            let leaves: Vec<Hash> = (0..size).map(|n| leaf_hash(&[&n.to_be_bytes()])).collect();
            leaves.iter().for_each(|leaf| tree.push(*leaf));
            prop_assert_eq!(tree.root(), naive(&leaves));
            let again = Frontier::from_parts(tree.size(), tree.nodes().to_vec());
            prop_assert_eq!(again, tree);
        }
    }
}
