//! Turns client requests for changes into proposals.

pub mod proposal;
pub mod proposals;
