//! Writes exports: lines, proofs, names, files, e-mails, pages and RSMF. Commands write an export to disk, and routers
//! write it into an archive for the web client; both use this crate, so that no format is implemented twice.
//! `docs/comply/export-formats.md` describes the formats.
//!
//! | module | writes |
//! |---|---|
//! | [`line`](mod@line) | an entry as a line of JSON; all other formats are derived from these |
//! | [`proofs`], [`sums`], [`Manifest`] | the proofs, checksums and counts of the lines |
//! | [`people`], [`members`] | users' names, and room membership periods |
//! | [`formats`] | e-mails, pages and RSMF |
//! | [`collection`] | all of the above for an auditor, using the ordinary client calls |

pub mod attached;
pub mod collection;
mod error;
mod folder;
pub mod formats;
pub mod held_messages;
pub mod imported;
pub mod line;
mod manifest;
mod mask_table;
pub mod masking;
pub mod members;
pub mod people;
pub mod production;
pub mod proofs;
pub mod sums;

use std::path::{Path, PathBuf};

use hansard_domain::ShardId;

pub use self::error::ExportError;
pub use self::folder::{Folder, Memory, Writer};
pub use self::manifest::{LAYOUT, Manifest, Part, RELEASE};

fn shard_file_name(shard: ShardId) -> String {
    format!("{shard}.jsonl")
}

/// Returns the path of the file with a shard's entries.
pub fn shard_file_path(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(shard_file_name(shard))
}
