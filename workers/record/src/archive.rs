//! The calls that move old history to the history stores, and back (ADR 67).

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_domain::archive::{ArchiveChange, ObjectId};
use hansard_proto::cluster::v1 as wire;
pub use hansard_proto::cluster::v1::ArchivedObject;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

/// The objects of a shard's archived history.
#[derive(Debug)]
pub struct ArchiveListing {
    pub objects: Vec<ArchivedObject>,
    /// A code that changes with each restore and forced failover. It is empty if the shard has had neither.
    pub lineage: String,
}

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

    /// Makes a change that concerns the object `name`. Returns the count that the change reports.
    pub async fn change_archive(&self, shard: ShardId, name: &str, change: &ArchiveChange) -> Result<u64, RecordError> {
        let request = change_request(shard, name, change);
        Ok(call_leader!(self, shard, change_archive, request).await?.count)
    }

    /// Returns whether an object may be deleted, because it has had no live page since before `unused_before_us`. It
    /// then accepts no more pages. The call fails unless `confirmed_lineage` is the shard's lineage, if it has one.
    pub async fn retire_object(
        &self,
        shard: ShardId,
        name: &str,
        unused_before_us: i64,
        confirmed_lineage: &str,
    ) -> Result<bool, RecordError> {
        let mut request =
            change_request(shard, name, &ArchiveChange::Retire { object: ObjectId::of(name), unused_before_us });
        confirmed_lineage.clone_into(&mut request.confirmed_lineage);
        Ok(call_leader!(self, shard, change_archive, request).await?.count > 0)
    }

    /// Brings some pages of `objects` back to the nodes, or of all objects if there are none. Returns the number of
    /// pages, and the cursor for the next call. An empty cursor means the start, or the end.
    pub async fn recall_archive(
        &self,
        shard: ShardId,
        objects: &[String],
        from: Bytes,
    ) -> Result<(u64, Bytes), RecordError> {
        let request = wire::RecallArchiveRequest { shard: bytes(shard), objects: objects.to_vec(), from };
        let response = call_leader!(self, shard, recall_archive, request).await?;
        Ok((response.pages, response.next))
    }

    /// Lists all of a shard's objects.
    pub async fn list_archive(&self, shard: ShardId) -> Result<ArchiveListing, RecordError> {
        let mut objects: Vec<ArchivedObject> = Vec::new();
        loop {
            let after = objects.last().map(|object| object.name.clone()).unwrap_or_default();
            let request = wire::ListArchiveRequest { shard: bytes(shard), after };
            let response = call_leader!(self, shard, list_archive, request).await?;
            if response.objects.is_empty() {
                return Ok(ArchiveListing { objects, lineage: response.lineage });
            }
            objects.extend(response.objects);
        }
    }

    /// Lists the objects that follow the one named `after`, each with its number of live pages. The last list is empty.
    pub async fn archived_objects(&self, shard: ShardId, after: &str) -> Result<Vec<(String, u64)>, RecordError> {
        let request = wire::ListArchiveRequest { shard: bytes(shard), after: after.to_owned() };
        let objects = call_leader!(self, shard, list_archive, request).await?.objects;
        Ok(objects.into_iter().map(|object| (object.name, object.pages)).collect())
    }
}

fn change_request(shard: ShardId, name: &str, change: &ArchiveChange) -> wire::ChangeArchiveRequest {
    let (shard, object, change) = (bytes(shard), name.to_owned(), change.encode());
    wire::ChangeArchiveRequest { shard, object, change, confirmed_lineage: String::new() }
}
