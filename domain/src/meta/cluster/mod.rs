//! The cluster itself: nodes, the placement of shards, offices, forced failovers and restores.

pub mod failover;
pub mod lost_shards;
pub(super) mod nodes;
pub(super) mod offices;
pub(super) mod pending_homes;
pub(super) mod placement;
pub mod preview;
pub(super) mod restore;
pub(super) mod shard_sites;
pub(super) mod shards;
