//! Validates the fields of client requests, and turns requests for changes into proposals.

pub mod fields;
pub mod proposal;
pub mod proposals;
pub mod visible;
