//! Decides what may or must be erased, and erases it: legal holds, retention periods, erasure on request and expiry.

mod erasure;
pub(super) mod expiry;
mod first_level;
mod holds;
mod min_retention;
mod periods;
mod profile;
mod withheld;

use hansard_domain::PersonId;

#[derive(Clone, Debug)]
pub enum ErasureTarget {
    /// The messages with these seqs.
    Messages(Vec<u64>),
    /// A user's messages after this seq, one page per call.
    Of(PersonId, u64),
}
