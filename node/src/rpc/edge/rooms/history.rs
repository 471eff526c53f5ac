//! Reads a room's history and its attached files.

use std::{sync::Arc, time::Duration};

use hansard_domain::{
    Refusal, RoomId,
    file::files_text,
    limits::{MAX_PAGE_BYTES, MAX_STALENESS_MS},
    read::{self, HistoryRequest},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::id_of_bytes,
    rpc::Status,
    status,
    weight::{BATCHED_HISTORIES_KIB, MAX_BATCHED_HISTORIES},
};
use hansard_storage::{ShardRows, StoreError};
use prost::Message;

use crate::{
    error::invalid,
    rpc::{caller::Principal, edge::confirmation::Confirmed, follower_reads, params::limit, replicas, reply, views},
    shard::ShardHandle,
    state::Node,
};

pub(crate) async fn read(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReadHistory,
    mut confirmed: Confirmed,
) -> Result<wire::HistoryPage, Status> {
    let query = query(shard, principal, params)?;
    let (page, age) = match confirmed.pop() {
        Some(leader) => {
            let page = leader?.read_applied(query).await.map_err(reply::reading)?;
            (page.map_err(status::from_refusal)?, Duration::ZERO)
        }
        None => {
            let max_staleness = Duration::from_millis(params.max_staleness_ms.min(MAX_STALENESS_MS).into());
            Box::pin(follower_reads::read(node, shard, max_staleness, query)).await?
        }
    };
    Ok(page_to_wire(page, age))
}

/// Reads a page from each room, in one job on a reader thread. A read that fails gets no page: the router repeats it as
/// a separate call, which returns and records the error.
pub(crate) async fn read_batch(
    principal: Principal,
    batch: &wire::ReadHistories,
    confirmed: Confirmed,
) -> Result<wire::HistoryPages, Status> {
    if batch.reads.len() > MAX_BATCHED_HISTORIES {
        return Err(invalid("the call has too many rooms"));
    }
    let Some(any_shard) = confirmed.iter().flatten().next().cloned() else {
        return Ok(wire::HistoryPages { results: vec![wire::HistoryResult::default(); batch.reads.len()] });
    };
    let prepare = |(request, shard): (&wire::ShardHistory, Result<ShardHandle, Status>)| {
        let shard = shard.ok()?;
        Some((shard.rows_without_waiting(), query(&shard, principal, request.read.as_ref()?).ok()?))
    };
    let reads: Vec<_> = batch.reads.iter().zip(confirmed).map(prepare).collect();
    let job = move |_: &ShardRows| {
        let (mut results, mut bytes) = (Vec::with_capacity(reads.len()), 0);
        for read in reads {
            let read = read.filter(|_| bytes < BATCHED_HISTORIES_KIB as usize * 1_024);
            let page = read.and_then(|(rows, query)| query(&rows).ok()?.ok());
            let result = wire::HistoryResult { page: page.map(|page| page_to_wire(page, Duration::ZERO)) };
            bytes += result.encoded_len();
            results.push(result);
        }
        Ok(wire::HistoryPages { results })
    };
    any_shard.read_applied(job).await.map_err(reply::reading)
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
    Ok(move |rows: &ShardRows| {
        if !shard.is_visible_to(rows, person, room, false)? {
            return Ok(Err(Refusal::RoomUnknown));
        }
        let mut result = shard.history(rows, person, room, request)?;
        if let Ok(page) = &mut result {
            shard.hide_internal_previews(person, &mut page.entries)?;
        }
        Ok(result)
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
