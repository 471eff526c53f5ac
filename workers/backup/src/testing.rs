//! Builds backup stores that have manifests but no data, for unit tests.

use std::collections::BTreeMap;

use hansard_domain::ShardId;
use hansard_record::ConsistentPoint;

use super::manifest::{Manifest, Shard};
use super::point::has_meta;
use super::repository::Repository;

pub(super) struct Store(tempfile::TempDir);

pub(super) fn shard_id(ordinal: usize) -> ShardId {
    ShardId::from_bytes([ordinal as u8 + 1; 16])
}

/// Returns a shard's entry at a time. In these tests, a Raft log index equals its time in microseconds.
pub(super) fn position(ordinal: Option<usize>, at_us: i64) -> Shard {
    Shard { term: 1, index: at_us as u64, ordinal, ..Shard::default() }
}

impl Store {
    pub(super) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub(super) fn place(&self) -> String {
        self.0.path().to_str().unwrap().to_owned()
    }

    pub(super) fn part(&self, part: &str) -> Repository {
        Repository::open(&self.place()).unwrap().of_part(part.parse().unwrap()).unwrap()
    }

    /// Writes a full backup of the shards with these ordinals, after `edit` has adjusted its manifest. Returns its id.
    pub(super) async fn full(&self, part: &str, at_us: i64, own: &[usize], edit: impl FnOnce(&mut Manifest)) -> String {
        write(&self.part(part), None, at_us, own, edit).await
    }

    /// Like [`Store::full`], but continues the newest chain.
    pub(super) async fn increment(
        &self,
        part: &str,
        at_us: i64,
        own: &[usize],
        edit: impl FnOnce(&mut Manifest),
    ) -> String {
        let repository = self.part(part);
        write(&repository, repository.newest().await.unwrap(), at_us, own, edit).await
    }
}

async fn write(
    repository: &Repository,
    previous: Option<Manifest>,
    at_us: i64,
    own: &[usize],
    edit: impl FnOnce(&mut Manifest),
) -> String {
    let chain = previous.as_ref().map(|previous| previous.chain.as_str());
    let id = repository.next_id(chain).await.unwrap();
    let point = ConsistentPoint { at_us, level: 4, shards: BTreeMap::new() };
    let after = previous.as_ref().map(|previous| previous.id.clone());
    let mut manifest = Manifest::new((chain.unwrap_or(&id), &id), after, "c".to_owned(), &point);
    if has_meta(repository.part) {
        manifest.shards.insert(ShardId::META.to_string(), position(None, at_us));
    }
    for &ordinal in own {
        let from_start = previous.as_ref().is_some_and(|previous| previous.shard(shard_id(ordinal)).is_err());
        manifest.shards.insert(shard_id(ordinal).to_string(), Shard { from_start, ..position(Some(ordinal), at_us) });
    }
    edit(&mut manifest);
    repository.write(&manifest).await.unwrap();
    id
}
