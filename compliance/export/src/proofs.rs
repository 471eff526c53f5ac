//! The proofs of an export: each record's checkpoint, and the hashes that stand in for the entries left out.

use std::path::{Path, PathBuf};

use hansard_domain::ShardId;
use hansard_evidence::{Checkpoint, Ledger, Note};

use crate::error::Result;
use crate::file_of;
use crate::folder::Folder;

/// Of an export that has not all entries: those of `meta` that say who may sign.
const LEDGER: &str = "proof/meta.jsonl";

fn checkpoint(shard: ShardId) -> String {
    format!("proof/{shard}.checkpoint")
}

fn hashes(shard: ShardId) -> String {
    format!("proof/{shard}.hashes")
}

/// The file with a record's checkpoint.
pub fn checkpoint_file(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(checkpoint(shard))
}

/// The file with the hashes that stand for what is not there of a record.
pub fn hashes_file(folder: &Path, shard: ShardId) -> PathBuf {
    folder.join(hashes(shard))
}

/// The entries of `meta` that say who may sign: where the whole record is exported, its own file; else one that has only these.
pub fn ledger_file(folder: &Path) -> PathBuf {
    let apart = folder.join(LEDGER);
    if apart.exists() { apart } else { file_of(folder, ShardId::META) }
}

/// Writes what proves a record: its checkpoint, and where only a part of it is there, the hashes that stand for the rest.
pub fn put<'a>(folder: impl Into<Folder<'a>>, shard: ShardId, note: &str, gaps: Option<&[u8]>) -> Result<()> {
    let folder = folder.into();
    if let Some(gaps) = gaps {
        folder.put(&hashes(shard), gaps)?;
    }
    folder.put(&checkpoint(shard), note.as_bytes())
}

/// Writes the entries of `meta` that say who may sign.
pub fn put_ledger<'a>(folder: impl Into<Folder<'a>>, lines: &[u8]) -> Result<()> {
    folder.into().put(LEDGER, lines)
}

/// Whether a verifier with this ledger accepts a signed checkpoint. Shards are signed independently of `meta`, so a
/// checkpoint can be older or newer than a change of keys or voters. The nodes then sign again within a second.
pub fn is_accepted(ledger: &Ledger, note: &str) -> bool {
    let Ok(note) = Note::parse(note) else { return false };
    Checkpoint::parse(&note.text).is_ok_and(|checkpoint| ledger.check(&note, &checkpoint, None).is_ok())
}
