//! `PolicyService.RehearsePolicy`: a dry run of a policy against recent messages, shard by shard.

use std::ops::RangeInclusive;

use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::audit_reads::because;
use super::page::PageCursor;
use super::{Cx, policy};

const DAYS: RangeInclusive<u32> = 1..=366;

pub(super) async fn page(cx: &Cx<'_>, asked: v1::RehearsePolicyRequest) -> Result<v1::RehearsePolicyResponse, Fault> {
    cx.only_operators()?;
    if !DAYS.contains(&asked.days) {
        return Err(field(reason::INVALID_ARGUMENT, "days", "`days` must be 1 to 366"));
    }
    let wire::LookAtShard { case, reason, .. } = because(cx, asked.look)?;
    let (place, shards) = (PageCursor::read(&asked.page_token)?, cx.edge.directory.shards());
    let book = policy::resolve(cx, &asked.text).await?.encode().into();
    if place.shard >= shards {
        return Ok(v1::RehearsePolicyResponse::default());
    }
    let wanted = wire::RehearseRooms { book, after: place.after_bytes(), days: asked.days, case, reason };
    let Outcome::Rehearsal(page) = cx.ask(Target::Ordinal(place.shard), Call::RehearseRooms(wanted)).await? else {
        return Err(wrong_answer());
    };
    let next = match convert::room(&page.next) {
        Some(after) => PageCursor { after: Some(after), ..place },
        None => PageCursor { shard: place.shard + 1, after: None },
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
