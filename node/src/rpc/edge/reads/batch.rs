//! Serves a public request for several shards in one call.
//!
//! For a paged list, all shards confirm their leadership concurrently, and one job on a reader thread then reads them
//! all. The router makes a separate call for each shard that fails here, which gives it the precise error.

use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use futures_util::{FutureExt, StreamExt, future::BoxFuture, stream};
use hansard_domain::limits::MAX_SHARDS;
use hansard_proto::{
    cluster::v1 as wire,
    lists::{self, List},
    methods::Unary,
    rpc::Status,
    status, v1,
    weight::response_kib,
    with_methods,
};
use hansard_storage::ShardRows;
use prost::Message;
use tonic::Code;

use super::{
    Read, ReadContext,
    context::{Inline, not_batchable},
    decode, unknown,
};
use crate::{
    error::invalid,
    rpc::{edge::confirmation::Confirmed, reply},
    shard::ShardHandle,
};

/// The number of row reads that a batch may make in addition to one per handler call. The limit stops a long scan past
/// hidden rooms from occupying a reader thread.
const EXTRA_READS: usize = 8;

/// The number of shards that are read concurrently for a request that is not a paged list.
const CONCURRENT_SHARDS: usize = 16;

fn call_for(target: &wire::ShardRequest) -> wire::NodeCall {
    wire::NodeCall { shard: target.shard.clone(), epoch: target.epoch, ..wire::NodeCall::default() }
}

/// Handles a batched read, and returns each shard's public response.
pub(crate) async fn handle(
    cx: &ReadContext<'_>,
    batch: &wire::ReadShards,
    confirmed: Confirmed,
) -> Result<wire::ShardResponses, Status> {
    if batch.shards.len() > MAX_SHARDS {
        return Err(invalid("the call has too many shards"));
    }

    let responses = match batch.limit {
        0 => Box::pin(read_each(cx, batch)).await?,
        _ => dispatch_list(cx, batch, confirmed)?.await?,
    };
    Ok(wire::ShardResponses {
        shards: responses.into_iter().map(|response| wire::ShardResponse { response }).collect(),
    })
}

/// Runs the ordinary handler on each shard, until the call's byte budget is used up.
async fn read_each(cx: &ReadContext<'_>, batch: &wire::ReadShards) -> Result<Vec<Option<Bytes>>, Status> {
    let (mut reads, mut request) = (Vec::new(), Bytes::new());
    for target in &batch.shards {
        request = target.request.clone().unwrap_or(request);
        let read = wire::Read { method: batch.method.clone(), request: request.clone(), request_id: Bytes::new() };
        reads.push(read_one(cx, call_for(target), read));
    }
    let mut reads = stream::iter(reads).buffered(CONCURRENT_SHARDS).boxed();
    let (mut responses, mut bytes) = (Vec::new(), 0);
    let max_bytes = cx.call.call.as_ref().map_or(0, response_kib) as usize * 1_024;
    while let Some(response) = reads.next().await {
        let response = match response {
            // The other shards would refuse too, and each would record its refusal.
            Err(error) if status::code_of(&error) == Code::PermissionDenied => return Err(error),
            response => response.ok(),
        };
        bytes += response.as_ref().map_or(0, Bytes::len);
        if bytes > max_bytes {
            break;
        }
        responses.push(response);
    }
    responses.resize(batch.shards.len(), None);
    Ok(responses)
}

async fn read_one(cx: &ReadContext<'_>, call: wire::NodeCall, read: wire::Read) -> Result<Bytes, Status> {
    let cx = ReadContext { call: &call, ..*cx };
    super::handle(&cx, &read).await
}

macro_rules! listed {
    (ListUnreadRequest, $cx:ident, $batch:ident, $confirmed:ident) => {
        Box::pin(read_list::<v1::ListUnreadRequest>($cx, $batch, $confirmed))
    };
    ($request:ident, $cx:ident, $batch:ident, $confirmed:ident) => {
        return Err(unknown(&$batch.method))
    };
    ($request:ident, $cx:ident, $batch:ident, $confirmed:ident, $($list:tt)*) => {
        Box::pin(read_list::<v1::$request>($cx, $batch, $confirmed))
    };
}

macro_rules! dispatch_lists {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        fn dispatch_list<'a>(
            cx: &'a ReadContext<'a>,
            batch: &'a wire::ReadShards,
            confirmed: Confirmed,
        ) -> Result<BoxFuture<'a, Result<Vec<Option<Bytes>>, Status>>, Status> {
            Ok(match batch.method.as_str() {
                $(v1::$request::PATH => listed!($request, cx, batch, confirmed $(, $($list)*)?),)*
                later => return Err(unknown(later)),
            })
        }
    };
}

with_methods!(dispatch_lists);

async fn read_list<M: Read + List>(
    cx: &ReadContext<'_>,
    batch: &wire::ReadShards,
    confirmed: Confirmed,
) -> Result<Vec<Option<Bytes>>, Status> {
    let is_confirmed: Vec<bool> = confirmed.iter().map(Result::is_ok).collect();
    let view = cx.node.member.view().ok_or_else(|| reply::not_leader(None))?;
    let (mut shards, mut requests, mut confirmed) = (Vec::<ShardHandle>::new(), Vec::<M>::new(), confirmed.into_iter());
    // Each run of shards shares the request of its first shard.
    let runs: Vec<(Option<Bytes>, usize)> = batch
        .shards
        .chunk_by(|_, next| next.request.is_none())
        .map(|run| (run[0].request.clone(), run.len()))
        .collect();
    for (encoded, count) in runs {
        let request: M = decode(encoded.ok_or_else(|| invalid("the first shard has no request"))?)?;
        request.authorize(cx).await?;
        let run: Vec<ShardHandle> = confirmed.by_ref().take(count).flatten().collect();
        requests.extend(request.split(&view, &run)?);
        shards.extend(run);
    }
    let Some(first) = shards.first().cloned() else { return Ok(vec![None; batch.shards.len()]) };
    let (node, caller, limit) = (cx.node.clone(), cx.caller, batch.limit as usize);
    let job = move |_: &ShardRows| {
        let (call, reads_left) = (wire::NodeCall::default(), AtomicUsize::new(EXTRA_READS));
        let read = |index: usize, request: M| {
            reads_left.fetch_add(1, Ordering::Relaxed);
            let inline = Some(Inline { shard: &shards[index], reads_left: &reads_left });
            let cx = ReadContext { node: &node, view: &view, call: &call, caller, as_of_us: None, inline };
            // A list's handler awaits only its rows, which are ready immediately here.
            request.read(&cx).now_or_never().unwrap_or_else(|| Err(not_batchable()))
        };
        Ok(lists::read_shards(&requests, limit, read))
    };
    let responses: Vec<M::Response> = first.read_applied(job).await.map_err(reply::reading)??;
    let mut responses = responses.into_iter().map(|response| Some(Bytes::from(response.encode_to_vec())));
    Ok(is_confirmed.into_iter().map_while(|was_read| if was_read { responses.next() } else { Some(None) }).collect())
}
