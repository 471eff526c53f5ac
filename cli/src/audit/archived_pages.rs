//! Fetches archived pages for the verification of a data directory.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use anyhow::{Result, anyhow};
use hansard_domain::ShardId;
use hansard_domain::archive::{Object, Page, PageRows, PageSource};
use hansard_node::{HistoryStore, PageAddress};
use tokio::runtime::Handle;

use crate::exit::Failure;

/// The pages of one shard. A read blocks its thread, which must belong to a runtime.
pub(super) struct ArchivedPages {
    shard: ShardId,
    stores: Option<Arc<dyn HistoryStore>>,
    /// The verifier reads rows in order, so it only ever needs the last page again.
    last: Mutex<Option<PageRows>>,
    failure: OnceLock<String>,
}

impl ArchivedPages {
    pub(super) fn new(shard: ShardId, stores: Option<Arc<dyn HistoryStore>>) -> Arc<Self> {
        Arc::new(Self { shard, stores, last: Mutex::default(), failure: OnceLock::new() })
    }

    /// Fails with the reason if a page could not be provided.
    pub(super) fn check(&self) -> Result<()> {
        let (shard, Some(failure)) = (self.shard, self.failure.get()) else { return Ok(()) };
        let message = format!("cannot verify the archived history of shard {shard}: {failure}");
        Err(if self.stores.is_some() { anyhow!(message) } else { Failure::usage(message).into() })
    }

    fn fetch(&self, page: &Page, object: &Object) -> Result<PageRows, String> {
        let stores = self.stores.as_ref().ok_or("pass the nodes' history stores with --history-stores")?;
        let address = PageAddress::new(self.shard, &object.name, &page.location);
        let bytes = Handle::current().block_on(stores.fetch(&address)).map_err(|error| error.to_string())?;
        let rows = PageRows::decode(bytes).ok().filter(|rows| rows.hash() == page.hash);
        rows.ok_or_else(|| format!("{address:?} do not match the hash in the data directory"))
    }
}

impl PageSource for ArchivedPages {
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows> {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if last.as_ref().is_none_or(|rows| rows.hash() != page.hash) {
            *last = self.fetch(page, object).map_err(|failure| self.failure.set(failure)).ok();
        }
        last.clone()
    }
}
