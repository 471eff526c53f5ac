//! Reads from storage the entries that a lagging subscription has missed.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use hansard_domain::{RoomId, ShardId, read};
use hansard_proto::cluster::v1::Entry;
use hansard_storage::StoreError;

use crate::{
    error::SourceError,
    shard::{ReadError, ShardHost},
};

/// The maximum number of entries in a page: enough to amortise the read, but few enough that rooms take turns.
const PAGE_ENTRIES: usize = 512;

/// The maximum size of a page's content, in bytes.
const PAGE_BYTES: usize = 256 << 10;

#[derive(Debug)]
pub(crate) struct Page {
    /// The room's newest seq at the time of the read.
    pub(crate) head: u64,
    /// Consecutive entries, starting after the requested seq.
    pub(crate) entries: Vec<Entry>,
}

/// Reads pages of a room's entries for the pump.
pub(crate) trait RoomSource: Send + Sync + 'static {
    /// Reads the entries after seq `after`, or only the room's newest seq if `after` is `None`. Returns `Ok(None)` if
    /// the room is not in the shard.
    fn page(
        &self,
        shard: ShardId,
        room: RoomId,
        after: Option<u64>,
    ) -> BoxFuture<'_, Result<Option<Page>, SourceError>>;
}

/// Reads pages from the applied state of this node's replicas.
pub(crate) struct StoredRooms(pub(crate) Arc<ShardHost>);

impl RoomSource for StoredRooms {
    fn page(
        &self,
        shard: ShardId,
        room: RoomId,
        after: Option<u64>,
    ) -> BoxFuture<'_, Result<Option<Page>, SourceError>> {
        Box::pin(async move {
            let replica = self.0.replica(shard).ok_or(SourceError::NotHosted)?;
            // The link's other subscriptions wait for this read.
            let rows = replica.rows_without_waiting();
            let read = replica.read_applied(move |_| {
                let Some(head) = read::room_head(&rows, room)? else { return Ok(None) };
                let entries = match after {
                    Some(after) => read::feed(&rows, room, after, PAGE_ENTRIES, PAGE_BYTES)?,
                    None => Vec::new(),
                };
                Ok(Some((head, entries)))
            });
            let found = read.await.map_err(|error| match error {
                ReadError::Store(StoreError::NeedsPage(_)) => SourceError::Archived,
                error => SourceError::Read(error.to_string()),
            })?;
            Ok(found.map(|(head, entries)| Page { head, entries: entries.iter().map(Entry::from).collect() }))
        })
    }
}
