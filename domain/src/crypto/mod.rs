//! Hashing: SHA-256 in bulk, salted commitments to content, and the audit log's Merkle tree.

pub mod envelope;
pub(crate) mod hash;
mod lanes;
pub mod tree;
