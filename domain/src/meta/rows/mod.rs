//! Row access that the cluster, identity and compliance commands share.

pub(super) mod account_index;
pub(super) mod approvals;
pub(super) mod audit;
pub(super) mod audit_keys;
pub(super) mod bots;
pub(super) mod clock;
pub(super) mod emoji_periods;
pub(super) mod encoding;
pub(super) mod users;
