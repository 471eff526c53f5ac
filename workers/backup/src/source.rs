//! The backups from which one shard is restored.

use std::sync::Arc;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;

use super::log_gaps;
use super::manifest::{Manifest, Shard};
use super::pack::StoredObject;
use super::repository::Repository;

#[derive(Clone)]
pub(super) struct Source {
    pub(super) repository: Arc<Repository>,
    /// Starts with the backup that has the shard's rows, or with the full backup if the shard was added later.
    pub(super) lineage: Arc<[Manifest]>,
}

impl Source {
    /// Returns a shard's entries in the backups, starting with the one that has its rows or the start of its log.
    pub(super) fn copies(&self, shard: ShardId) -> impl Iterator<Item = &Shard> {
        let name = shard.to_string();
        self.lineage.iter().filter_map(move |backup| backup.shards.get(&name))
    }

    pub(super) fn objects(&self, shard: ShardId) -> impl Iterator<Item = &StoredObject> {
        self.copies(shard).flat_map(|copy| copy.rows.iter().chain(&copy.log))
    }

    /// Keeps only the backups between the gaps in a shard's log that surround `target`.
    pub(super) fn without_gaps(&self, shard: ShardId, target: &Manifest, moment_us: Option<i64>) -> Result<Self> {
        match log_gaps::unbroken(&self.lineage, &shard.to_string(), target.position(shard)?, moment_us) {
            Some(all) if all.len() == self.lineage.len() => Ok(self.clone()),
            Some(part) => Ok(Self { repository: self.repository.clone(), lineage: self.lineage[part].into() }),
            None => {
                let why = format!("no backup covers that time, because the log of shard {shard} has a gap");
                Err(Failure::not_found(format!("{why}; use --moment {}, or an earlier backup", target.until)).into())
            }
        }
    }
}
