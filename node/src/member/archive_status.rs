//! Measures the archived history of this node's replicas, and checks that the node can read it.
//!
//! The status, the metrics and the other nodes' polls use the last result, so that none of them reads rows or a store.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::archive::{self, PageId, PageKind};
use hansard_domain::{Rows, ShardId, Table};
use hansard_proto::v1::ShardArchive;
use hansard_storage::{ShardRows, StoreError};
use tokio::time::Instant;

use super::ClusterMember;
use crate::{archive::PageAddress, shard::Replica};

pub(crate) const PERIOD: Duration = Duration::from_secs(5);

/// The interval between checks of the stores while they work. A check reads one page of each shard.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

const OBJECTS_PER_READ: usize = 1_000;

/// This many archived entries take as much space on a node as one local entry: about 10 bytes each, instead of 360.
const ARCHIVED_PER_LOCAL_ENTRY: u64 = 36;

#[derive(Default)]
pub(crate) struct ArchiveStatus {
    /// The shards that have objects in the stores.
    shards: BTreeMap<ShardId, ShardArchive>,
    /// Why the last check of the stores failed.
    pub(crate) problem: Option<String>,
}

impl ArchiveStatus {
    pub(crate) fn of(&self, shard: ShardId) -> Option<ShardArchive> {
        self.shards.get(&shard).copied()
    }
}

/// Returns the number of local entries that would take as much space on a node as a shard of `size` entries.
pub(crate) fn equivalent_entries(size: u64, archive: Option<ShardArchive>) -> u64 {
    let archived = archive.map_or(0, |archive| archive.entries.min(size));
    size - archived + archived / ARCHIVED_PER_LOCAL_ENTRY
}

/// Updates the status periodically, until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    let mut last_success: Option<Instant> = None;
    loop {
        let (mut shards, mut samples) = (BTreeMap::new(), Vec::new());
        let replicas: Vec<Replica> = node.replicas().collect();
        for replica in replicas {
            // Most clusters have no archive, and need not wake a reader to find that out.
            if archive::objects(&replica.rows(), None, 1).is_ok_and(|objects| objects.is_empty()) {
                continue;
            }
            let shard = replica.id();
            // A read fails only if the replica or the node is stopping.
            let read = replica.read_applied(move |rows| Ok((measure(rows)?, first_page(rows, shard)?)));
            if let Ok((measured, sample)) = read.await {
                shards.insert(shard, measured);
                samples.extend(sample);
            }
        }
        node.archive_status.lock().shards = shards;
        if last_success.is_none_or(|time| time.elapsed() >= CHECK_INTERVAL) {
            let problem = check_stores(node, &samples).await.err();
            last_success = (problem.is_none() && !samples.is_empty()).then(Instant::now);
            let previous = std::mem::replace(&mut node.archive_status.lock().problem, problem.clone());
            if let (None, Some(error)) = (previous, problem) {
                tracing::warn!(error, "this node cannot read archived history");
            }
        }
        node.host.tick(PERIOD).await;
    }
}

/// Reads pages without the cache, which would hide an outage.
async fn check_stores(node: &ClusterMember, samples: &[PageAddress]) -> Result<(), String> {
    for page in samples {
        let stores = node.config.history.as_ref().ok_or("it has no `history_stores` setting")?;
        stores.fetch(page).await.map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Reads one row for each object, and only one of the rows of pages, of which there can be millions.
fn measure(rows: &ShardRows) -> Result<ShardArchive, StoreError> {
    let (mut sums, mut after) = (ShardArchive { entries: archived_entries(rows)?, ..ShardArchive::default() }, None);
    loop {
        let objects = archive::objects(rows, after, OBJECTS_PER_READ)?;
        let Some(last) = objects.last() else { return Ok(sums) };
        after = Some(last.id);
        for object in objects {
            sums.pages += object.live_pages;
            sums.live_bytes += object.live_bytes;
            sums.stored_bytes += object.size;
        }
    }
}

/// Returns the number of entries up to the end of the audit log's last page.
pub(crate) fn archived_entries(rows: &ShardRows) -> Result<u64, StoreError> {
    let (key, mut entries) = (|last| PageId { kind: PageKind::Record, last }.encode(), 0);
    rows.scan(Table::Page, &key(0), &key(u64::MAX), true, &mut |key, _| {
        entries = PageId::decode(key).map_or(0, |id| id.last + 1);
        false
    })?;
    Ok(entries)
}

fn first_page(rows: &ShardRows, shard: ShardId) -> Result<Option<PageAddress>, StoreError> {
    let Some(page) = archive::pages(rows, None, 1)?.pop() else { return Ok(None) };
    Ok(archive::locate(rows, page.id)?.map(|(page, object)| PageAddress::new(shard, &object.name, &page.location)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archived_entries_count_for_a_fraction_of_local_ones() {
        let archived = |entries| Some(ShardArchive { entries, ..ShardArchive::default() });
        assert_eq!(equivalent_entries(1_000, None), 1_000);
        assert_eq!(equivalent_entries(1_000, archived(720)), 300);
        assert_eq!(equivalent_entries(72, archived(720)), 2);
    }
}
