//! Handles calls about the rooms of one shard: proposals, history, claims and branches.

pub(super) mod branches;
pub(super) mod claims;
pub(super) mod history;
pub(super) mod lookups;
pub(super) mod proposals;
