//! Lists the messages that were held for review and never delivered. The audit log does not contain them.

use std::collections::BTreeSet;

use hansard_domain::{PersonId, ReviewItem, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::Record;

impl Record {
    /// Lists these users' messages in a shard that are waiting for review or were rejected.
    ///
    /// # Errors
    /// See [`Record::shards`]. Nodes of earlier releases refuse the request.
    pub async fn held_messages(
        &self,
        shard: ShardId,
        people: &BTreeSet<PersonId>,
    ) -> Result<Vec<ReviewItem>, RecordError> {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let people = people.iter().map(|person| bytes(*person)).collect();
            let request = wire::ListUnsaidRequest { shard: bytes(shard), people, after };
            let response = self.shared.at_leader(shard, |mut client| {
                let request = request.clone();
                async move {
                    let response = client.list_unsaid(request).await?.into_inner();
                    Ok(if response.done { Ok(response) } else { Err(response.leader) })
                }
            });
            let response = response.await?;
            found.extend(response.items.iter().filter_map(|item| ReviewItem::decode(item).ok()));
            after = response.next;
            if after.is_none() {
                return Ok(found);
            }
        }
    }
}
