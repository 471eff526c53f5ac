//! Verifies exports, proofs, witnesses, data directories and running clusters without trusting the cluster.

mod attachments;
mod certificate;
pub(crate) mod command;
mod copies;
mod data_directory;
mod derived_files;
mod entry;
mod entry_proof;
mod export;
mod imports;
pub(crate) mod keys;
mod legacy;
mod lines;
mod report;
mod restored;
mod signers;
#[cfg(test)]
mod tests;
mod tiles;
mod trusted;
pub(crate) mod watch;

pub(crate) use self::entry_proof::proof_extra;
pub(crate) use self::keys::read_ledger;
pub(crate) use self::signers::vouched_keys;
pub(crate) use self::trusted::learn;
pub(crate) use self::watch::consistency_proof;
