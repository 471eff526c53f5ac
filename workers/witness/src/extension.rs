//! The update that a witness passes to its destination.

use hansard_evidence::{Origin, Verifier};

/// The growth of a shard's audit log since the last round, verified against the witness's previous checkpoint.
pub(super) struct Extension<'a> {
    pub(super) origin: Origin,
    /// The audit log's size at the previous checkpoint.
    pub(super) old: u64,
    pub(super) size: u64,
    pub(super) keys: &'a [Verifier],
    /// The signed checkpoint.
    pub(super) note: &'a str,
}
