//! Validates the fields of client requests, and turns requests for changes into proposals.

pub(crate) mod fields;
pub(crate) mod proposal;
pub(crate) mod proposals;
pub(crate) mod visible;
