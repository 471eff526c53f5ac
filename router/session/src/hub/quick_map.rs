//! The hash map for the lookups that each delivery makes.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use foldhash::fast::FixedState;

/// A map whose hash takes a multiplication or two, where SipHash takes some hundred instructions.
pub(super) type QuickMap<K, V> = HashMap<K, V, FixedState>;

/// An empty map with a secret seed, since clients can influence the ids of rooms. The seed comes from the standard
/// library's randomness, which the simulation controls, and not from addresses, as foldhash's own would.
pub(super) fn quick_map<K, V>() -> QuickMap<K, V> {
    HashMap::with_hasher(FixedState::with_seed(RandomState::new().hash_one(())))
}
