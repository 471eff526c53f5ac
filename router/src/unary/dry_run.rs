//! `PolicyService.RehearsePolicy`: a dry run of a policy against recent messages, shard by shard.

use std::ops::RangeInclusive;

use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::audit_reads::access_request;
use super::page::PageCursor;
use super::{Cx, Serve, policy};

const DAYS: RangeInclusive<u32> = 1..=366;

impl Serve for v1::RehearsePolicyRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        if !DAYS.contains(&self.days) {
            return Err(invalid_argument("days", "`days` must be 1 to 366"));
        }
        let wire::LookAtShard { case, reason, .. } = access_request(cx, self.look)?;
        let (cursor, shards) = (PageCursor::read(&self.page_token)?, cx.confirmed_shards().await?);
        let draft = policy::resolve(cx, &self.text).await?;
        if cursor.shard >= shards {
            return Ok(v1::RehearsePolicyResponse::default());
        }
        let wanted = wire::RehearseRooms {
            book: draft.encode().into(),
            after: cursor.after_bytes(),
            days: self.days,
            case,
            reason,
        };
        let result = cx.call_node(Target::Ordinal(cursor.shard), Call::RehearseRooms(wanted)).await;
        let Outcome::Rehearsal(page) = result.map_err(policy::explain_old_node(draft.min_level()))? else {
            return Err(unexpected_response());
        };
        let next = match convert::room(&page.next) {
            Some(after) => PageCursor { after: Some(after), ..cursor },
            None => PageCursor { shard: cursor.shard + 1, after: None },
        };
        let room = |wire::RehearsedRoom { room, stopped, unread }| v1::RehearsedRoom {
            room: room.as_ref().map(policy::split_room),
            stopped,
            unread,
        };
        let rule = |wire::RehearsedRule { name, answer, messages }| v1::RehearsedRule { name, answer, messages };
        Ok(v1::RehearsePolicyResponse {
            rooms: page.rooms.into_iter().map(room).collect(),
            rules: page.rules.into_iter().map(rule).collect(),
            messages: page.messages,
            is_partial: page.is_partial,
            next_page_token: if next.shard < shards { next.write() } else { String::new() },
        })
    }
}
