//! Proves that the audit log is complete and unchanged, without trusting the cluster: signed checkpoints, proofs, and
//! their verification. The formats are the public C2SP formats: signed-note, tlog-checkpoint, tlog-tiles and
//! tlog-proof.
//!
//! This crate does no I/O.

mod checkpoint;
mod history;
mod key;
mod ledger;
mod note;
mod proof;
mod sparse;
mod tile;
mod tlog_proof;

pub use checkpoint::{Checkpoint, Origin};
pub use history::{Accepted, History, Refused};
pub use key::{KeyError, Signer, Verifier, node_name, succession};
pub use ledger::{Ledger, LedgerError};
pub use note::{Note, NoteError, Signature};
pub use proof::{Subtree, consistency, cover, includes, inclusion, is_consistent, range_hash};
pub use sparse::{SparseTree, gaps};
pub use tile::{Tile, new_tiles, push_entry};
pub use tlog_proof::TlogProof;

pub use hansard_domain::tree::Hash;

/// The encoding of hashes and keys in the C2SP formats.
pub(crate) const BASE64: data_encoding::Encoding = data_encoding::BASE64;
