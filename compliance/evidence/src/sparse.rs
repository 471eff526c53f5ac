//! The Merkle tree of an audit log of which only some entries are present, as in an export of selected rooms. Hashes of
//! complete subtrees fill the gaps.

use hansard_domain::tree::{Frontier, Hash};

use crate::proof::{Subtree, cover};

/// Returns the subtrees that cover all absent entries, from left to right. `present` must be in ascending order.
pub fn gaps(present: impl IntoIterator<Item = u64>, size: u64) -> Vec<Subtree> {
    let (mut next, mut found) = (0, Vec::new());
    for index in present {
        found.append(&mut cover(next..index));
        next = index + 1;
    }
    found.append(&mut cover(next..size));
    found
}

/// The Merkle tree of an audit log with absent entries. `fill` yields the hashes of the subtrees from [`gaps`], in
/// order.
pub struct SparseTree<I> {
    tree: Frontier,
    fill: I,
}

impl<I: Iterator<Item = Hash>> SparseTree<I> {
    pub fn new(fill: I) -> Self {
        Self { tree: Frontier::default(), fill }
    }

    /// Returns the number of entries covered so far.
    pub fn size(&self) -> u64 {
        self.tree.size()
    }

    pub fn root(&self) -> Hash {
        self.tree.root()
    }

    /// Appends consecutive leaves that start at index `first`, and empties `leaves`. Returns false if there are too few
    /// hashes to fill the gap before them.
    ///
    /// # Panics
    /// If `first` is below the current size.
    pub fn push(&mut self, first: u64, leaves: &mut Vec<Hash>) -> bool {
        assert!(first >= self.size(), "leaves come in order");
        let filled = self.fill_to(first);
        if filled {
            self.tree.extend(leaves);
        }
        filled
    }

    /// Fills the last gap up to `size`, and returns the root. Returns `None` if there are too few or too many hashes.
    pub fn finish(mut self, size: u64) -> Option<Hash> {
        let is_exact = self.size() <= size && self.fill_to(size) && self.fill.next().is_none();
        is_exact.then(|| self.tree.root())
    }

    fn fill_to(&mut self, index: u64) -> bool {
        cover(self.size()..index).into_iter().all(|subtree| {
            let hash = self.fill.next();
            hash.inspect(|hash| self.tree.push_subtree(subtree.height, *hash)).is_some()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proof::range_hash;
    use hansard_domain::tree::{leaf_hash, node_hash};

    #[test]
    fn sparse_tree_has_same_root_as_full_tree() {
        let leaves: Vec<Hash> = (0..100_u8).map(|n| leaf_hash(&[&[n]])).collect();
        fn hash(leaves: &[Hash]) -> Hash {
            match leaves {
                [leaf] => *leaf,
                _ => {
                    let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
                    node_hash(&hash(left), &hash(right))
                }
            }
        }
        let subtree =
            |at: Subtree| hash(&leaves[(at.index << at.height) as usize..((at.index + 1) << at.height) as usize]);
        for present in [&[][..], &[0], &[99], &[3, 4, 5, 64], &[1, 50, 51, 98]] {
            let fill: Vec<Hash> = gaps(present.iter().copied(), 100).into_iter().map(subtree).collect();
            let root = |fill: &[Hash], changed: Option<u64>| {
                let mut tree = SparseTree::new(fill.iter().copied());
                for index in present {
                    let leaf = if changed == Some(*index) { [7; 32] } else { leaves[*index as usize] };
                    if !tree.push(*index, &mut vec![leaf]) {
                        return None;
                    }
                }
                tree.finish(100)
            };
            let full_root = range_hash(0..100, |at| Ok::<_, ()>(subtree(at))).unwrap();
            assert_eq!(root(&fill, None), Some(full_root), "{present:?}");
            assert!(present.iter().all(|index| root(&fill, Some(*index)) != Some(full_root)));
            assert_eq!((root(&fill[1..], None), root(&[&fill[..], &[[0; 32]]].concat(), None)), (None, None));
        }
    }
}
