//! Verifies exports, proofs, witnesses, data directories and running clusters without trusting the cluster.
//!
//! This crate links neither the server nor its database, so that an auditor has less code to trust.

mod attachments;
pub mod certificate;
mod comparison;
mod copies;
pub mod data_directory;
mod derived_files;
mod entry;
pub mod entry_proof;
pub mod export;
mod imports;
mod keys;
mod legacy;
mod lines;
mod report;
mod restored;
mod signers;
#[cfg(test)]
mod tests;
pub mod tiles;
pub mod trusted;
pub mod watch;

pub use self::keys::read_ledger;
pub use self::report::Report;
pub use self::signers::vouched_keys;
