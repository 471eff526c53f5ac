//! The conditions that sites place on a shard's leader: a valid lease, and off-site acks (ADR 36 and 50).

pub(super) mod home_guard;
pub(super) mod lease;
pub(super) mod offsite_ack;
pub(super) mod replica_sites;
