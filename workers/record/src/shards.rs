//! Lists the cluster's shards. The list grows when an operator adds shards, and never shrinks.

use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::part::Part;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{LIST_REPLICAS, Record};
use crate::locations::ShardInfo;

/// How often a worker checks for added shards. Until it does, their files wait for a scan and searches are incomplete.
pub const SHARD_POLL_INTERVAL: Duration = Duration::from_secs(5);

impl Record {
    /// Returns all shards, including `meta`, in the order of their ids. The node that responds may not yet know of a
    /// shard that was just added.
    ///
    /// # Errors
    /// Fails if no node responds, or if the certificate is refused.
    pub async fn shards(&self) -> Result<Vec<ShardId>, RecordError> {
        Ok(self.shared.refresh_locations().await?.shards())
    }

    /// Like [`Record::shards`], but describes the shards that hold rooms, in the order of their ordinals.
    pub async fn room_shard_list(&self) -> Result<Vec<ShardInfo>, RecordError> {
        Ok(self.shared.refresh_locations().await?.room_shards())
    }

    /// Like [`Record::room_shard_list`], but includes every shard that was open before the call, as do all later lists.
    /// It needs a quorum of `meta`.
    pub async fn confirmed_room_shards(&self) -> Result<Vec<ShardInfo>, RecordError> {
        // This finds the leader, and reports a refused certificate in the same way as any first call.
        self.shared.refresh_locations().await?;
        let listed = self.shared.at_leader(ShardId::META, |mut client| async move {
            // After this quorum-confirmed read, the node has applied all earlier changes of `meta`.
            let read =
                client.read_cursors(wire::ReadCursorsRequest { shard: bytes(ShardId::META) }).await?.into_inner();
            Ok(if read.done { Ok(client.list_replicas(LIST_REPLICAS).await?.into_inner()) } else { Err(read.leader) })
        });
        Ok(self.shared.renew_locations(listed.await?)?.room_shards())
    }

    /// Returns the room shards that a worker with this part takes. See [`ShardInfo::is_in`].
    pub async fn shards_in(&self, part: Part) -> Result<Vec<ShardId>, RecordError> {
        let shards = self.room_shard_list().await?.into_iter();
        Ok(shards.filter(|shard| shard.is_in(part)).map(|shard| shard.id).collect())
    }

    /// Returns the sites to which a shard is confined, which is none for an ordinary shard. The shard must come from
    /// an earlier list.
    pub fn confinement(&self, shard: ShardId) -> Vec<String> {
        self.shared.room_shard(shard).map(|shard| shard.confined).unwrap_or_default()
    }

    /// Whether the nodes refuse this worker the content of a shard. The shard must come from an earlier list.
    pub fn is_withheld(&self, shard: ShardId) -> bool {
        self.shared.room_shard(shard).is_some_and(|shard| shard.is_withheld)
    }
}
