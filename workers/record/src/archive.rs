//! The calls that move old history to the history stores, and back (ADR 67).

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_domain::archive::ArchiveChange;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

impl Record {
    /// Returns the encoded rows of the next pages that are older than `age`, and the cursor for the next call. An empty
    /// cursor means the start, or the end.
    pub async fn plan_archive(
        &self,
        shard: ShardId,
        age: Duration,
        from: Bytes,
    ) -> Result<(Vec<Bytes>, Bytes), RecordError> {
        let request = wire::PlanArchiveRequest { shard: bytes(shard), age_s: age.as_secs(), from };
        let response = call_leader!(self, shard, plan_archive, request).await?;
        Ok((response.pages, response.next))
    }

    /// Registers the object `name`, or replaces rows with their pages in it. Returns the count that the change reports.
    pub async fn change_archive(&self, shard: ShardId, name: &str, change: &ArchiveChange) -> Result<u64, RecordError> {
        let request =
            wire::ChangeArchiveRequest { shard: bytes(shard), object: name.to_owned(), change: change.encode() };
        Ok(call_leader!(self, shard, change_archive, request).await?.count)
    }

    /// Brings some archived pages back to the nodes, and returns their number. It is 0 only if none was left.
    pub async fn recall_archive(&self, shard: ShardId) -> Result<u64, RecordError> {
        let request = wire::RecallArchiveRequest { shard: bytes(shard) };
        Ok(call_leader!(self, shard, recall_archive, request).await?.pages)
    }

    /// Lists the objects that follow the one named `after`, each with its number of live pages. The last list is empty.
    pub async fn archived_objects(&self, shard: ShardId, after: &str) -> Result<Vec<(String, u64)>, RecordError> {
        let request = wire::ListArchiveRequest { shard: bytes(shard), after: after.to_owned() };
        let objects = call_leader!(self, shard, list_archive, request).await?.objects;
        Ok(objects.into_iter().map(|object| (object.name, object.pages)).collect())
    }
}
