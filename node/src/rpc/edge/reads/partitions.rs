//! Lists the periods in which a shard kept running in an isolated office. The list identifies no user or room, so the
//! read is not recorded as an audited access.

use hansard_domain::meta::compliance::audit::{self as keeping, Grant};
use hansard_domain::{Content, office, read, stored_text};
use hansard_proto::{convert::timestamp, fields, rpc::Status, v1};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, next_token};
use crate::{
    rpc::{edge::compliance::audit, replicas::replica, reply},
    shard::name_of,
};

impl Read for v1::ListCutsRequest {
    async fn authorize(&self, cx: &ReadContext<'_>) -> Result<(), Status> {
        let (caller, case, now_us) = (cx.caller.person, self.case.clone(), cx.node.member.seams.clock.now_us());
        let scopes = move |rows: &ShardRows| keeping::scopes(rows, caller, &case, now_us, Grant::Reading);
        if replica(cx.node)?.read_applied(scopes).await.map_err(reply::reading)?.is_empty() {
            audit::check_officer(cx.node, cx.caller).await?;
        }
        Ok(())
    }

    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCutsResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token::<u64>(&self.page_token)?);
        let shard = cx.shard()?.id();
        let shard_name = name_of(cx.view, shard);
        cx.rows(move |rows| {
            let (found, mut partitions) = (office::partitions(rows, after, size)?, Vec::new());
            for partition in found.items {
                let content = read::record(rows, shard, partition.index, 1, 1)?.pop().and_then(|entry| entry.content());
                let reason = match read::failover::at(rows, shard, partition.index)? {
                    Some(statement) => {
                        statement.lost_office().map(hansard_domain::restored::failover_subject).map(|subject| {
                            format!("failover: messages written in {subject} during this period may be lost")
                        })
                    }
                    None => content
                        .and_then(|bytes| Content::decode(&bytes).ok()?.reason)
                        .map(|reason| stored_text::display_partition(&reason)),
                };
                partitions.push(v1::Cut {
                    shard: shard.to_string(),
                    shard_name: shard_name.clone(),
                    alone_index: partition.index.to_string(),
                    back_index: partition.end.map(|back| back.index.to_string()).unwrap_or_default(),
                    since: Some(timestamp(partition.since_us)),
                    back: partition.end.map(|back| timestamp(back.time_us)),
                    reason: reason.unwrap_or_default(),
                    failover: partition.is_failover(),
                });
            }
            let next_page_token = next_token(&partitions, found.more, |partition| partition.alone_index.clone());
            Ok(v1::ListCutsResponse { cuts: partitions, next_page_token, incomplete: false })
        })
        .await
    }
}
