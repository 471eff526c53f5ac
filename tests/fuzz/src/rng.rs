//! The random number generator for one input.

use rand::rngs::StdRng;
use rand::{Rng, RngExt, SeedableRng};

/// A generator that depends only on the seed, the target and the input's number.
pub(crate) struct InputRng(StdRng);

impl InputRng {
    pub(crate) fn new(seed: u64, target: &str, number: u64) -> Self {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..16].copy_from_slice(&number.to_le_bytes());
        // Mix in the name's FNV-1a hash, so that targets get different inputs.
        let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        key[16..24].copy_from_slice(&target.bytes().fold(0xcbf2_9ce4_8422_2325, step).to_le_bytes());
        Self(StdRng::from_seed(key))
    }

    /// Returns a number below `end`, which must not be 0.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    /// Returns a number up to `max`, biased towards small values.
    pub(crate) fn small(&mut self, max: usize) -> usize {
        let bits = usize::BITS - max.leading_zeros();
        let bound = 1_usize << self.below(bits as usize + 1);
        self.below(bound.min(max + 1))
    }

    /// Returns `true` with a probability of one in `count`.
    pub(crate) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    /// Chooses an item from a non-empty slice.
    pub(crate) fn one_of<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    pub(crate) fn byte(&mut self) -> u8 {
        self.0.next_u32() as u8
    }

    pub(crate) fn number(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a non-empty range within `len` bytes, or `None` if `len` is 0.
    pub(crate) fn range(&mut self, len: usize) -> Option<std::ops::Range<usize>> {
        if len == 0 {
            return None;
        }
        let start = self.below(len);
        let size = 1 + self.small(len - start - 1);
        Some(start..start + size)
    }
}
