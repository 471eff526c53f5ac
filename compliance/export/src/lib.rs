//! What an export's folder holds, and how it is written: lines, proofs, names, files, e-mails, pages and RSMF. Commands write it to a disk,
//! and routers into an archive for the web client, so that no format is written twice. `docs/evidence.md` describes the formats.
//!
//! | module | writes |
//! |---|---|
//! | [`line`](mod@line) | an entry as a line of JSON; all other formats are made of these |
//! | [`proofs`], [`sums`], [`Manifest`] | what proves and counts the lines |
//! | [`people`], [`members`] | whose the ids are, and who could read what |
//! | [`formats`] | e-mails, pages and RSMF |
//! | [`collection`] | all of it for an auditor, by the calls that every client has |

pub mod attached;
pub mod blackened;
pub mod collection;
mod error;
mod folder;
pub mod formats;
pub mod line;
mod manifest;
pub mod members;
pub mod people;
pub mod production;
pub mod proofs;
pub mod sums;
pub mod unsaid;
mod zip;

use std::path::{Path, PathBuf};

use hansard_domain::ShardId;

pub use self::error::ExportError;
pub use self::folder::{Folder, Memory, Writer};
pub use self::manifest::{Manifest, Part, RELEASE};

/// What the file with a shard's entries is called.
fn lines_of(shard: ShardId) -> String {
    format!("{shard}.jsonl")
}

/// Where a shard's entries are.
pub fn file_of(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(lines_of(shard))
}
