//! Handles calls about the rooms of one shard: proposals, history, claims, webhooks, branches and imports.

pub(super) mod branches;
pub(super) mod claims;
pub(super) mod history;
pub(super) mod hooks;
pub(super) mod imports;
pub(super) mod lookups;
pub(super) mod proposals;
