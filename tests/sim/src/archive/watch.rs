//! Checks the replicas and the stores during a run.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use hansard_domain::ShardId;
use hansard_storage::ShardRows;

use super::{
    backups::Backups,
    invariants::{self, Listing},
    stores::Stores,
};
use crate::{findings::Findings, supervisor::Supervisor};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Watch {
    pub(super) backups: Backups,
    /// The objects that had live pages at the last check.
    pub(super) live: BTreeSet<String>,
    /// The most pages that a replica has had.
    pub(super) most_pages: usize,
    next_check: Duration,
    /// The term and index of the newest entry that any replica of each shard has applied.
    applied: BTreeMap<ShardId, (u64, u64)>,
    /// The shards that were at some time allowed at all sites.
    unconfined: BTreeSet<ShardId>,
}

impl Watch {
    /// Checks the replicas that can be read. A damaged one is the subject of other invariants.
    pub(super) fn poll(
        &mut self,
        stores: &Stores,
        replicas: &[(ShardId, ShardRows)],
        supervisor: &Supervisor,
        findings: &Findings,
        now: Duration,
    ) {
        let places = supervisor.view().into_iter().flat_map(|view| &view.shards);
        self.unconfined.extend(places.clone().filter(|place| !place.is_confined()).map(|place| place.shard));
        let position = |rows: &ShardRows| rows.applied().map(|mark| mark.position()).unwrap_or_default();
        for (shard, rows) in replicas {
            self.applied.entry(*shard).and_modify(|newest| *newest = position(rows).max(*newest)).or_default();
        }
        if now < self.next_check {
            return;
        }
        self.next_check = now + CHECK_INTERVAL;
        self.live.clear();
        for (shard, rows) in replicas {
            let Ok(listing) = Listing::read(rows) else { continue };
            let violations = invariants::archived_once(rows, &listing).unwrap_or_default();
            violations.iter().for_each(|what| findings.add("archived_once", what));
            self.most_pages = self.most_pages.max(listing.pages.len());
            // A replica can be further behind than the few seconds for which a run keeps unused objects.
            if position(rows) == self.applied[shard] {
                self.live.extend(listing.live_objects().cloned());
            }
        }
        self.backups.take(now, self.live.clone(), supervisor);
        let unreadable = invariants::pages_readable(stores, &self.backups.needed_objects());
        unreadable.iter().for_each(|what| findings.add("pages_readable", what));
        // No site has stores of its own.
        for shard in places.map(|place| place.shard).filter(|shard| !self.unconfined.contains(shard)) {
            let id = shard.to_string();
            if stores.buckets.iter().any(|bucket| bucket.state().written.iter().any(|name| name.contains(&id))) {
                findings.add("pages_confined", &format!("the common stores have an object of the confined shard {id}"));
            }
        }
    }
}
