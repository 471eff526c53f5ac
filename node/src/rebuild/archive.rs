//! Archived history during a rebuild: checks that the stores have it, and recalls the pages that an erasure needs.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use hansard_domain::ShardId;
use hansard_domain::archive::{self, ArchiveChange, Page, PageId};
use hansard_storage::{ShardRows, ShardStore, StoreError};

use super::{Rebuild, RebuildError};
use crate::archive::{Consumer, FetchError, PageAddress};

const PAGES_PER_READ: usize = 10_000;

/// The number of objects that are checked at the same time.
const CHECK_CONCURRENCY: usize = 32;

/// The state of the objects that a rebuilt shard needs.
#[derive(Debug, Default)]
pub struct ArchiveCheck {
    pub objects: usize,
    pub unreadable: usize,
    /// Why the first unreadable object cannot be read.
    pub first_error: Option<FetchError>,
}

impl Rebuild {
    /// Reads one page from each object that a rebuilt shard needs. It is the object's last page, so that a truncated
    /// object fails too. Unlike the other calls, this one waits without blocking, except to read local rows.
    ///
    /// # Errors
    /// Fails if the shard has archived history, but no store is configured.
    pub async fn check_archive(&self, shard: ShardId) -> Result<ArchiveCheck, RebuildError> {
        let rows = self.store.shard(shard)?.rows();
        let (mut last_pages, mut after) = (BTreeMap::<_, Page>::new(), None);
        loop {
            let pages = archive::pages(&rows, after, PAGES_PER_READ)?;
            let Some(last) = pages.last() else { break };
            after = Some(last.id);
            for page in pages {
                let known = last_pages.entry(page.object.0).or_insert(page);
                if known.location.offset < page.location.offset {
                    *known = page;
                }
            }
        }
        if !last_pages.is_empty() && !self.pages.has_store() {
            let advice = "pass the nodes' history stores with --history-stores";
            return Err(RebuildError::Wrong(format!("shard {shard} has archived history: {advice}")));
        }
        let mut wanted = Vec::new();
        for page in last_pages.into_values() {
            let (_, object) = archive::locate(&rows, page.id)?.ok_or(StoreError::NeedsPage(page.id))?;
            wanted.push((PageAddress::new(shard, &object.name, &page.location), page.hash));
        }
        let mut check = ArchiveCheck { objects: wanted.len(), ..ArchiveCheck::default() };
        let fetches = stream::iter(wanted).map(|(address, hash)| self.pages.fetch(address, hash));
        let mut fetches = fetches.buffer_unordered(CHECK_CONCURRENCY);
        while let Some(fetched) = fetches.next().await {
            if let Err(error) = fetched {
                check.unreadable += 1;
                check.first_error.get_or_insert(error);
            }
        }
        Ok(check)
    }

    /// Returns a shard's rows, including the archived ones. A read blocks while it fetches a page.
    pub(super) fn rows_with_archive(&self, store: &ShardStore) -> ShardRows {
        store.rows().with_pages(self.pages.source(store.id(), Consumer::User, |fetch| fetch.block(None)))
    }

    /// Fetches pages, and returns the changes that recall them.
    pub(super) fn recalls(&self, store: &ShardStore, ids: BTreeSet<PageId>) -> Result<Vec<ArchiveChange>, StoreError> {
        let source = self.pages.source(store.id(), Consumer::User, |fetch| fetch.block(None));
        let recall = |id| {
            let located = archive::locate(&store.rows(), id)?;
            let rows = located.and_then(|(page, object)| source.page(&page, &object));
            Ok(ArchiveChange::Recall { rows: rows.ok_or(StoreError::NeedsPage(id))? })
        };
        ids.into_iter().map(recall).collect()
    }
}
