//! Opens an index's directory, and checks that the index is intact and belongs to this cluster. A damaged index is
//! rebuilt from the audit log.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::panic::catch_unwind;
use std::path::Path;

use hansard_domain::ShardId;
use tantivy::directory::MmapDirectory;

use crate::documents::{COVERAGE, Fields, TOKENIZER};
use crate::error::SearchError;
use crate::tokenizer::{VERSION, WordTokenizer};

/// The file that is locked while a process uses the folder.
const LOCK: &str = "LOCK";

/// The subdirectory of the index itself. Its whole content may be deleted.
const INDEX: &str = "index";

/// For each shard, the audit log index of the first entry that is not indexed.
pub(crate) type NextIndexes = BTreeMap<ShardId, u64>;

/// Encodes the index's progress as a commit payload, so that it is stored atomically with the documents.
pub(crate) fn payload(cluster: &str, next: &NextIndexes) -> String {
    let shards = next.iter().map(|(shard, next)| format!("\n{shard} {next}"));
    format!("{VERSION}.{COVERAGE} {cluster}{}", shards.collect::<String>())
}

fn read_payload(payload: &str, cluster: &str) -> Result<NextIndexes, String> {
    let (head, shards) = payload.split_once('\n').unwrap_or((payload, ""));
    let (version, owner) = head.split_once(' ').unwrap_or_default();
    if version != format!("{VERSION}.{COVERAGE}") {
        return Err("the index was built by a release with different indexing rules".to_owned());
    }
    if owner != cluster {
        return Err(format!("the index belongs to another cluster, {owner}"));
    }
    let shard = |line: &str| {
        let (shard, next) = line.split_once(' ')?;
        Some((shard.parse().ok()?, next.parse().ok()?))
    };
    shards.lines().map(|line| shard(line).ok_or_else(|| format!("invalid index metadata {line:?}"))).collect()
}

/// Opens the index, or creates an empty one if it is missing or unusable. Also returns its progress, and the lock file,
/// which must be kept open while the index is used.
///
/// An index with a shard that is no longer `followed` is unusable, because that shard's erasures would never reach it.
pub(crate) fn open(
    folder: &Path,
    cluster: &str,
    followed: impl Fn(ShardId) -> bool,
) -> Result<(tantivy::Index, NextIndexes, File), SearchError> {
    let failed = |source| SearchError::Folder { folder: folder.to_owned(), source };
    fs::create_dir_all(folder).map_err(failed)?;
    let lock = File::create(folder.join(LOCK)).map_err(failed)?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Err(SearchError::Locked(folder.to_owned())),
        Err(TryLockError::Error(source)) => return Err(failed(source)),
    }
    let path = folder.join(INDEX);
    if path.exists() {
        // Tantivy panics on some damaged files.
        let found = catch_unwind(|| open_verified(&path, cluster))
            .unwrap_or_else(|_| Err("an index file is damaged".to_owned()));
        let found = found.and_then(|(index, next)| match next.keys().find(|shard| !followed(**shard)) {
            Some(shard) => Err(format!("the index contains shard {shard}, which is not in this worker's part")),
            None => Ok((index, next)),
        });
        match found {
            Ok((index, next)) => return Ok((index, next, lock)),
            Err(why) => {
                tracing::warn!(folder = %path.display(), why, "rebuilding the search index from the audit log");
                fs::remove_dir_all(&path).map_err(failed)?;
            }
        }
    }
    fs::create_dir(&path).map_err(failed)?;
    let index = tantivy::Index::create_in_dir(&path, Fields::schema().0)?;
    Ok((with_tokenizer(index), NextIndexes::new(), lock))
}

/// Opens an existing index. Every file's checksum is verified, because damage would otherwise stop the process later.
fn open_verified(path: &Path, cluster: &str) -> Result<(tantivy::Index, NextIndexes), String> {
    let describe = |error: tantivy::TantivyError| error.to_string();
    let directory = MmapDirectory::open(path).map_err(|error| error.to_string())?;
    let index = tantivy::Index::open(directory).map_err(describe)?;
    if index.schema() != Fields::schema().0 {
        return Err("the index was built by a release with a different schema".to_owned());
    }
    let payload = index.load_metas().map_err(describe)?.payload.ok_or("the index is incomplete")?;
    let next = read_payload(&payload, cluster)?;
    if let Some(file) = index.validate_checksum().map_err(describe)?.into_iter().next() {
        return Err(format!("{} is damaged", file.display()));
    }
    let index = with_tokenizer(index);
    // The default policy would start a thread, which writes a lock file into the folder even after the reader is
    // dropped.
    index.reader_builder().reload_policy(tantivy::ReloadPolicy::Manual).try_into().map_err(describe)?;
    Ok((index, next))
}

fn with_tokenizer(index: tantivy::Index) -> tantivy::Index {
    index.tokenizers().register(TOKENIZER, WordTokenizer::default());
    index
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise search-is-safe.
    #[test]
    fn foreign_outdated_or_damaged_index_is_rebuilt() {
        let next = NextIndexes::from([(ShardId::META, 7), (ShardId::from_bytes([9; 16]), 0)]);
        let text = payload("c1", &next);
        assert_eq!(read_payload(&text, "c1"), Ok(next));
        for (text, cluster) in [(&*text, "c2"), ("0 c1", "c1"), ("", "c1"), (&format!("{text}\nx"), "c1")] {
            assert!(read_payload(text, cluster).is_err(), "{text:?}");
        }
        assert!(read_payload(&format!("{VERSION} c1"), "c1").is_err(), "an index of only messages is rebuilt");
        let folder = tempfile::tempdir().unwrap();
        let held = open(folder.path(), "c1", |_| true).unwrap();
        assert!(matches!(open(folder.path(), "c1", |_| true), Err(SearchError::Locked(_))));
        drop(held);
        fs::write(folder.path().join(INDEX).join("meta.json"), "{").unwrap();
        assert!(open(folder.path(), "c1", |_| true).unwrap().1.is_empty());
    }
}
