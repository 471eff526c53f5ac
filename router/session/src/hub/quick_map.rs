//! The hash map for the lookups that each delivery makes.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use foldhash::fast::FixedState;

/// A map with a fast hash function: one or two multiplications, compared with some hundred instructions for SipHash.
pub(super) type QuickMap<K, V> = HashMap<K, V, FixedState>;

/// Creates an empty map with a secret seed, since clients can influence room ids. The seed comes from the standard
/// library's randomness, which the simulation controls. foldhash's default seed would depend on memory addresses.
pub(super) fn quick_map<K, V>() -> QuickMap<K, V> {
    HashMap::with_hasher(FixedState::with_seed(RandomState::new().hash_one(())))
}
