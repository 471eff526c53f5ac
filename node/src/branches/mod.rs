//! Keeps branches in sync with their origin rooms, which are in other shards and usually in other offices.

pub(crate) mod origins;
pub(crate) mod rejoin;
