//! Ties branches to their origins, which lie in other shards and mostly in other offices.

pub(crate) mod origins;
pub(crate) mod rejoin;
