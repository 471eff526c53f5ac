//! Hashing: SHA-256 in bulk, salted commitments to contents, and the Merkle tree of the record.

pub(crate) mod hash;
mod lanes;
pub mod sealed;
pub mod tree;
