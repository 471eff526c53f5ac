//! Inclusion and consistency proofs: RFC 9162, sections 2.1.3 and 2.1.4. A proof is first described as ranges of
//! entries, so that it can be built from the hashes of complete subtrees, wherever those are stored.

use std::ops::Range;

use hansard_domain::tree::{Hash, node_hash};

/// A complete subtree of 2^`height` entries, starting at entry `index << height`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Subtree {
    /// The number of levels above the leaves.
    pub height: u32,
    /// The position among the subtrees of the same height.
    pub index: u64,
}

/// Splits a range of entries into the largest possible complete subtrees, from left to right.
pub fn cover(range: Range<u64>) -> Vec<Subtree> {
    let (mut next, mut found) = (range.start, Vec::new());
    while next < range.end {
        let fits = (range.end - next).ilog2();
        let height = next.trailing_zeros().min(fits);
        found.push(Subtree { height, index: next >> height });
        next += 1 << height;
    }
    found
}

/// Computes the hash of the tree node that spans `range`. `subtree` supplies the hashes of complete subtrees.
///
/// # Panics
/// If the range is empty.
pub fn range_hash<E>(range: Range<u64>, mut subtree: impl FnMut(Subtree) -> Result<Hash, E>) -> Result<Hash, E> {
    let mut hashes = cover(range).into_iter().rev().map(&mut subtree);
    let last = hashes.next().expect("a subtree is not empty")?;
    hashes.try_fold(last, |right, left| Ok(node_hash(&left?, &right)))
}

/// Returns the index at which RFC 9162 splits a range: after the largest power of two below its length.
fn split_point(range: &Range<u64>) -> u64 {
    range.start + (1 << (range.end - range.start - 1).ilog2())
}

/// Returns the ranges whose hashes form the inclusion proof of entry `index`, starting with the leaf's sibling.
pub fn inclusion(index: u64, size: u64) -> Vec<Range<u64>> {
    let (mut range, mut found) = (0..size, Vec::new());
    while range.end - range.start > 1 {
        let split_point = split_point(&range);
        let (own, sibling) = if index < split_point {
            (range.start..split_point, split_point..range.end)
        } else {
            (split_point..range.end, range.start..split_point)
        };
        found.push(sibling);
        range = own;
    }
    found.reverse();
    found
}

/// Returns the ranges whose hashes prove that the tree of size `old` is a prefix of the tree of size `size`.
pub fn consistency(old: u64, size: u64) -> Vec<Range<u64>> {
    if old == 0 || old >= size {
        return Vec::new();
    }
    let (mut range, mut found) = (0..size, Vec::new());
    while range.end != old {
        let split_point = split_point(&range);
        let (own, sibling) = if old <= split_point {
            (range.start..split_point, split_point..range.end)
        } else {
            (split_point..range.end, range.start..split_point)
        };
        found.push(sibling);
        range = own;
    }
    // Omit the range if it is the entire old tree, since the verifier already has that root.
    if range.start > 0 {
        found.push(range);
    }
    found.reverse();
    found
}

/// Verifies an inclusion proof: that the tree with this root and size has `leaf` at `index`.
pub fn includes(root: &Hash, size: u64, index: u64, leaf: &Hash, proof: &[Hash]) -> bool {
    if index >= size {
        return false;
    }
    let (mut at, mut last, mut hash) = (index, size - 1, *leaf);
    for other in proof {
        if last == 0 {
            return false;
        }
        if at & 1 == 1 || at == last {
            hash = node_hash(other, &hash);
            while at & 1 == 0 && at != 0 {
                (at, last) = (at >> 1, last >> 1);
            }
        } else {
            hash = node_hash(&hash, other);
        }
        (at, last) = (at >> 1, last >> 1);
    }
    last == 0 && hash == *root
}

/// Verifies a consistency proof: that the tree `old` is a prefix of the tree `new`. Each is a root and a size.
pub fn is_consistent(old: (&Hash, u64), new: (&Hash, u64), proof: &[Hash]) -> bool {
    if old.1 == new.1 {
        return proof.is_empty() && old.0 == new.0;
    }
    if old.1 == 0 || old.1 > new.1 {
        return old.1 == 0 && proof.is_empty();
    }
    let (mut at, mut last) = (old.1 - 1, new.1 - 1);
    while at & 1 == 1 {
        (at, last) = (at >> 1, last >> 1);
    }
    let mut proof = proof.iter();
    // If the old size is a power of two, the old root is a node of the new tree, and is not in the proof.
    let first = if old.1.is_power_of_two() { Some(old.0) } else { proof.next() };
    let Some(first) = first else { return false };
    let (mut before, mut after) = (*first, *first);
    for other in proof {
        if last == 0 {
            return false;
        }
        if at & 1 == 1 || at == last {
            (before, after) = (node_hash(other, &before), node_hash(other, &after));
            while at & 1 == 0 && at != 0 {
                (at, last) = (at >> 1, last >> 1);
            }
        } else {
            after = node_hash(&after, other);
        }
        (at, last) = (at >> 1, last >> 1);
    }
    last == 0 && before == *old.0 && after == *new.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use hansard_domain::tree::{Frontier, leaf_hash, level_above};

    fn hex(hash: &Hash) -> String {
        data_encoding::HEXLOWER.encode(hash)
    }

    /// The hashes of a tree's complete subtrees, by height and then by index.
    struct Tree(Vec<Vec<Hash>>);

    impl Tree {
        fn of(leaves: Vec<Hash>) -> Self {
            let mut levels = vec![leaves];
            while levels.last().unwrap().len() > 1 {
                levels.push(level_above(levels.last().unwrap()));
            }
            Self(levels)
        }

        fn root(&self, size: u64) -> Hash {
            let mut tree = Frontier::default();
            tree.extend(&mut self.0[0][..size as usize].to_vec());
            tree.root()
        }

        fn hashes(&self, ranges: Vec<Range<u64>>) -> Vec<Hash> {
            let subtree = |at: Subtree| Ok::<_, ()>(self.0[at.height as usize][at.index as usize]);
            ranges.into_iter().map(|range| range_hash(range, subtree).unwrap()).collect()
        }
    }

    /// Uses the leaves and proofs of the public Certificate Transparency test vectors.
    #[test]
    fn proofs_match_certificate_transparency_vectors() {
        let leaves: [&[u8]; 8] = [
            b"",
            b"\x00",
            b"\x10",
            b"\x20\x21",
            b"\x30\x31",
            b"\x40\x41\x42\x43",
            b"\x50\x51\x52\x53\x54\x55\x56\x57",
            b"\x60\x61\x62\x63\x64\x65\x66\x67\x68\x69\x6a\x6b\x6c\x6d\x6e\x6f",
        ];
        let tree = Tree::of(leaves.iter().map(|leaf| leaf_hash(&[leaf])).collect());
        let proof: Vec<String> = tree.hashes(inclusion(5, 8)).iter().map(hex).collect();
        assert_eq!(
            proof,
            [
                "bc1a0643b12e4d2d7c77918f44e0f4f79a838b6cf9ec5b5c283e1f4d88599e6b",
                "ca854ea128ed050b41b35ffc1b87b8eb2bde461e9e3b5596ece6b9d5975a0ae0",
                "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
            ]
        );
        let proof: Vec<String> = tree.hashes(consistency(6, 8)).iter().map(hex).collect();
        assert_eq!(
            proof,
            [
                "0ebc5d3437fbe2db158b9f126a1d118e308181031d0a949f8dededebc558ef6a",
                "ca854ea128ed050b41b35ffc1b87b8eb2bde461e9e3b5596ece6b9d5975a0ae0",
                "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
            ]
        );
    }

    #[test]
    fn proofs_verify_only_for_correct_inputs_at_every_size() {
        let leaves: Vec<Hash> = (0..70_u8).map(|n| leaf_hash(&[&[n]])).collect();
        let tree = Tree::of(leaves.clone());
        for size in 1..=70_u64 {
            let root = tree.root(size);
            for index in 0..size {
                let proof = tree.hashes(inclusion(index, size));
                let leaf = &leaves[index as usize];
                assert!(includes(&root, size, index, leaf, &proof), "{index} in {size}");
                assert!(!includes(&root, size, index, &[9; 32], &proof));
                assert!(!includes(&root, size, index + 1, leaf, &proof), "{index} in {size}");
                assert!(size == 1 || !includes(&root, size, index, leaf, &proof[1..]));
            }
            for old in 0..=size {
                let (before, proof) = (tree.root(old), tree.hashes(consistency(old, size)));
                assert!(is_consistent((&before, old), (&root, size), &proof), "{old} to {size}");
                assert!(old == 0 || !is_consistent((&[9; 32], old), (&root, size), &proof), "{old} to {size}");
                assert!(old == 0 || !is_consistent((&before, old), (&[9; 32], size), &proof), "{old} to {size}");
                assert!(old == size || !is_consistent((&root, size), (&before, old), &proof), "a log does not shrink");
            }
        }
    }
}
