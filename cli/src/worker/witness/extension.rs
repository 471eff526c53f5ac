//! The update that a witness passes to its destination.

use hansard_evidence::{Origin, Verifier};

/// The growth of a shard's audit log since the last round, verified against the witness's previous checkpoint.
pub(super) struct Extension<'a> {
    pub(super) origin: Origin,
    /// The previous number of entries.
    pub(super) old: u64,
    /// The current number of entries.
    pub(super) size: u64,
    pub(super) keys: &'a [Verifier],
    /// The signed checkpoint.
    pub(super) note: &'a str,
}
