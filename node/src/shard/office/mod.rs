//! The conditions that a home office places on a shard's leader: a valid lease, and off-site acks (ADR 36).

pub(super) mod home_guard;
pub(super) mod lease;
pub(super) mod offsite_ack;
