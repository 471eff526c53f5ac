//! The proofs of an export: each shard's checkpoint, and the hashes that replace omitted entries.

use std::path::{Path, PathBuf};

use hansard_domain::ShardId;
use hansard_evidence::{Checkpoint, Ledger, Note};

use crate::error::Result;
use crate::folder::Folder;
use crate::shard_file_path;

/// In a partial export, the file with the entries of `meta` that define the checkpoints' signers.
const LEDGER: &str = "proof/meta.jsonl";

fn checkpoint(shard: ShardId) -> String {
    format!("proof/{shard}.checkpoint")
}

fn hashes(shard: ShardId) -> String {
    format!("proof/{shard}.hashes")
}

pub fn checkpoint_file(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(checkpoint(shard))
}

/// Returns the path of the hashes that replace a shard's omitted entries.
pub fn hashes_file(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(hashes(shard))
}

/// Returns the path of the entries that define the signers: a separate file in a partial export, and otherwise the file
/// of `meta`.
pub fn ledger_file(folder: &Path) -> PathBuf {
    let separate = folder.join(LEDGER);
    if separate.exists() { separate } else { shard_file_path(folder, ShardId::META) }
}

/// Writes a shard's proof: its checkpoint and, in a partial export, the hashes that replace omitted entries.
pub fn put<'a>(folder: impl Into<Folder<'a>>, shard: ShardId, note: &str, gaps: Option<&[u8]>) -> Result<()> {
    let folder = folder.into();
    if let Some(gaps) = gaps {
        folder.put(&hashes(shard), gaps)?;
    }
    folder.put(&checkpoint(shard), note.as_bytes())
}

/// Writes the entries of `meta` that define the signers.
pub fn put_ledger<'a>(folder: impl Into<Folder<'a>>, lines: &[u8]) -> Result<()> {
    folder.into().put(LEDGER, lines)
}

/// Whether a verifier with this ledger accepts a signed checkpoint. Shards are signed independently of `meta`, so a
/// checkpoint can be older or newer than a change of keys or voters. The nodes then sign again within a second.
pub fn is_accepted(ledger: &Ledger, note: &str) -> bool {
    let Ok(note) = Note::parse(note) else { return false };
    Checkpoint::parse(&note.text).is_ok_and(|checkpoint| ledger.check(&note, &checkpoint, None).is_ok())
}
