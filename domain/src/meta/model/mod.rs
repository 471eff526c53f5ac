//! The types that `meta` stores, and their encodings.

pub(super) mod account;
pub(super) mod approval;
pub(super) mod attributes;
pub(super) mod audit;
pub(super) mod credential;
pub(super) mod encoding;
pub(super) mod extent;
pub(super) mod failover;
pub(super) mod import;
pub(super) mod journal_map;
pub(super) mod names;
pub(super) mod office;
pub(super) mod orders;
pub(super) mod placement;
pub(super) mod policy;
pub(super) mod push;
pub(super) mod revoked_tokens;
pub(super) mod shard_change;
pub(super) mod social;
