//! Lists the messages that were held for review and never delivered. The audit log does not contain them.

use std::collections::BTreeSet;

use hansard_domain::{PersonId, ReviewItem, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

impl Record {
    /// Lists these users' messages in a shard that are waiting for review or were rejected. Nodes of earlier releases
    /// refuse the request.
    pub async fn held_messages(
        &self,
        shard: ShardId,
        people: &BTreeSet<PersonId>,
    ) -> Result<Vec<ReviewItem>, RecordError> {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let people = people.iter().map(|person| bytes(*person)).collect();
            let request = wire::ListUnsaidRequest { shard: bytes(shard), people, after };
            let response = call_leader!(self, shard, list_unsaid, request).await?;
            found.extend(response.items.iter().filter_map(|item| ReviewItem::decode(item).ok()));
            after = response.next;
            if after.is_none() {
                return Ok(found);
            }
        }
    }
}
