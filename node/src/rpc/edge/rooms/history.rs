//! Reads a room's history and its attached files.

use std::{sync::Arc, time::Duration};

use hansard_domain::{
    Refusal, RoomId,
    file::files_text,
    limits::{MAX_PAGE_BYTES, MAX_STALENESS_MS},
    read::{self, HistoryRequest},
};
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status};
use hansard_storage::{ShardRows, StoreError};

use crate::{
    rpc::{caller::Principal, follower_reads, params::limit, replicas, views},
    shard::ShardHandle,
    state::Node,
};

pub(crate) async fn read(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReadHistory,
) -> Result<wire::HistoryPage, Status> {
    let max_staleness = Duration::from_millis(params.max_staleness_ms.min(MAX_STALENESS_MS).into());
    let query = query(shard, principal, params)?;
    let (page, age) = match max_staleness.is_zero() {
        true => (replicas::read(shard, query).await?, Duration::ZERO),
        false => Box::pin(follower_reads::read(node, shard, max_staleness, query)).await?,
    };
    Ok(page_to_wire(page, age))
}

/// Returns a closure that reads a history page. The closure checks the policy itself, so any replica can run it.
pub(crate) fn query(
    shard: &ShardHandle,
    Principal { person, .. }: Principal,
    params: &wire::ReadHistory,
) -> Result<impl FnOnce(&ShardRows) -> Result<Result<read::Page, Refusal>, StoreError> + use<>, Status> {
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let request = HistoryRequest {
        after: params.after_seq,
        before: params.before_seq,
        limit: limit(params.limit),
        limit_bytes: if params.limit_bytes == 0 { MAX_PAGE_BYTES } else { params.limit_bytes as usize },
        from_now: params.from_now,
    };
    let shard = shard.clone();
    Ok(move |rows: &ShardRows| match shard.is_visible_to(rows, person, room, false)? {
        true => read::history(rows, person, room, &request),
        false => Ok(Err(Refusal::RoomUnknown)),
    })
}

pub(crate) fn page_to_wire(page: read::Page, age: Duration) -> wire::HistoryPage {
    wire::HistoryPage {
        entries: page.entries.iter().map(Into::into).collect(),
        gaps: page.gaps.into_iter().map(Into::into).collect(),
        from_seq: page.from,
        to_seq: page.to,
        head_seq: page.head,
        ended: page.ended,
        visible: page.sight.intervals().iter().map(views::range).collect(),
        // Round up, because the staleness is an upper bound.
        staleness_ms: u32::try_from(age.as_micros().div_ceil(1_000)).unwrap_or(u32::MAX),
        reactions: page.reactions.into_iter().map(views::reactions).collect(),
        threads: page.threads.into_iter().map(views::thread).collect(),
    }
}

/// Returns a file's metadata and key, if the user may open the file. A public room that the policy hides from the user
/// is reported as unknown.
pub(crate) async fn read_file(
    node: &Node,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReadFile,
) -> Result<wire::FileView, Status> {
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let (seq, place) = (params.seq, params.place as usize);
    let (has_policy, rules) = (node.member.host.rules().version() > 0, shard.clone());
    let query = move |rows: &ShardRows| {
        if has_policy && !rules.is_visible_to(rows, principal.person, room, false)? {
            return Ok(Err(Refusal::RoomUnknown));
        }
        read::file(rows, principal.person, room, seq, place)
    };
    let file = replicas::read(shard, query).await?;
    Ok(wire::FileView { file: files_text(&[file]) })
}
