//! Finds the time before which no backup can need archived history. In any doubt, that time is earlier or unknown.

use std::time::Duration;

use anyhow::Result;
use futures_util::future::BoxFuture;
use hansard_domain::archive::MIN_UNUSED_US;
use hansard_record::Record;

use super::collection::KeptBackups;
use crate::repository::{Repository, start_time_s};

/// Backups count as this much older, because recalls may be dated by another clock. It also lets a restore finish
/// after its backup has expired.
const MARGIN_US: i64 = 86_400_000_000;

/// The backups of a worker's own schedule, and an allowance for all others.
pub struct ScheduledBackups {
    pub record: Record,
    /// The schedule's backup store.
    pub store: String,
    /// The greatest age of any backup, if the operator has stated it. Nothing else can reveal copies in other stores.
    pub keep_unused: Option<Duration>,
}

impl KeptBackups for ScheduledBackups {
    fn oldest_us(&self) -> BoxFuture<'_, Result<Option<i64>>> {
        Box::pin(async {
            let Some(keep_unused) = self.keep_unused else {
                tracing::warn!(
                    "unused history is not deleted, because a backup elsewhere may need it; set \
                     --keep-unused-history to the greatest age of any backup"
                );
                return Ok(None);
            };
            let Some(now_us) = self.record.trusted_time_us().await? else { return Ok(None) };
            let keep_us = i64::try_from(keep_unused.as_micros()).unwrap_or(i64::MAX);
            let oldest_us = oldest_in(&self.store, &self.record.cluster().await?).await?;
            Ok(oldest_us.map(|oldest_us| oldest_us.min(now_us.saturating_sub(keep_us.max(MIN_UNUSED_US)))))
        })
    }
}

/// Returns a time before the start of every chain in any part of a store, including unfinished chains. Returns `None`
/// if the store has no complete backup of the cluster, since it may then be the wrong store.
async fn oldest_in(store: &str, cluster: &str) -> Result<Option<i64>> {
    let (mut oldest_us, mut has_backup) = (i64::MAX, false);
    for part in Repository::open(store)?.all_parts().await? {
        for chain in part.newest_first().await? {
            // The id is dated by the worker's clock, and the manifest by those of the nodes.
            oldest_us = oldest_us.min(start_time_s(&chain).unwrap_or_default().saturating_mul(1_000_000));
            if let Some(full) = part.read_if_complete(&chain, &chain).await? {
                oldest_us = oldest_us.min(full.until_us);
                has_backup |= full.cluster == cluster;
            }
        }
    }
    Ok(has_backup.then(|| oldest_us.saturating_sub(MARGIN_US)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Store;

    // Promise backups-restore.
    #[tokio::test]
    async fn oldest_backup_is_the_start_of_any_chain_in_any_part() {
        let store = Store::new();
        let oldest = async |cluster| oldest_in(&store.place(), cluster).await.unwrap().map(|us| us + MARGIN_US);
        assert_eq!(oldest("c").await, None);
        store.full("0/2", 2_000_000_000, &[0], |_| {}).await;
        store.increment("0/2", 3_000_000_000, &[0], |_| {}).await;
        store.full("0/2", 4_000_000_000, &[0], |_| {}).await;
        assert_eq!((oldest("c").await, oldest("another cluster").await), (Some(2_000_000_000), None));
        store.full("2/3", 1_000_000_000, &[2], |_| {}).await;
        assert_eq!(oldest("c").await, Some(1_000_000_000), "an earlier number of parts");
        let unfinished = "19700101T000010.000Z-00000001";
        store.part("1/2").objects.create(&format!("{unfinished}/{unfinished}/rows"), "rows".into()).await.unwrap();
        assert_eq!(oldest("c").await, Some(10_000_000));
    }
}
