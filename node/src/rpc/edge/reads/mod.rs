//! Serves public read requests on the node that stores the rows. To add a read, add a row to the method table and an
//! `impl Read` here.

pub(super) mod accounts;
mod acknowledgements;
mod audit;
mod audited;
mod backlog;
pub(super) mod batch;
pub(super) mod contacts;
mod context;
mod drafts;
mod guests;
mod hooks;
mod imports;
mod messages;
mod name_history;
mod offboarding;
mod offices;
mod operators;
mod partitions;
mod people;
mod policy;
mod proofs;
mod push;
mod rooms;
mod social;
mod sync_rooms;

pub(super) use context::ReadContext;

use std::future::ready;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_domain::{Entry, RoomId, limits::MAX_PAGE, meta::MetaView, read::Listing};
use hansard_proto::{
    cluster::v1 as wire,
    convert,
    fields::{self, TimePosition},
    methods::Unary,
    reason,
    rpc::Status,
    status, v1, with_methods,
};
use hansard_storage::StoreError;
use prost::Message;
use tonic::Code;

use crate::{error::invalid, shard::ShardHandle};

/// A public read request that nodes serve.
pub(super) trait Read: Unary {
    /// Checks permissions that are stored in `meta`, once for all shards of a call. A list that spans all shards must
    /// check them here, because its `read` may await only [`ReadContext::rows`].
    fn authorize(&self, _cx: &ReadContext<'_>) -> impl Future<Output = Result<(), Status>> + Send {
        ready(Ok(()))
    }

    /// Returns one request for each of these shards. A large request gives each shard only the part that concerns it.
    fn split(self, _view: &MetaView, shards: &[ShardHandle]) -> Result<Vec<Self>, Status> {
        Ok(vec![self; shards.len()])
    }

    /// Validates the request, and serves it for the shard that the call addresses. A list's page tokens are specific to
    /// that shard. The router merges the shards' pages.
    fn read(self, cx: &ReadContext<'_>) -> impl Future<Output = Result<Self::Response, Status>> + Send;
}

macro_rules! placed {
    (Router, $request:ident, $cx:ident, $read:ident) => {
        Box::pin(ready(Err(unknown(&$read.method))))
    };
    ($place:ident, $request:ident, $cx:ident, $read:ident) => {
        decode_and_read::<v1::$request>($cx, $read.request.clone())
    };
}

macro_rules! dispatch {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        /// Dispatches a public read to its handler, and returns the encoded response.
        pub(super) fn handle<'a>(cx: &'a ReadContext<'a>, read: &wire::Read) -> BoxFuture<'a, Result<Bytes, Status>> {
            match read.method.as_str() {
                $(v1::$request::PATH => placed!($place, $request, cx, read),)*
                later => Box::pin(ready(Err(unknown(later)))),
            }
        }
    };
}

with_methods!(dispatch);

#[inline(never)]
fn decode_and_read<'a, M: Read + 'a>(cx: &'a ReadContext<'a>, request: Bytes) -> BoxFuture<'a, Result<Bytes, Status>> {
    Box::pin(async move {
        let request: M = decode(request)?;
        request.authorize(cx).await?;
        Ok(request.read(cx).await?.encode_to_vec().into())
    })
}

fn decode<M: Unary>(request: Bytes) -> Result<M, Status> {
    M::decode(request).map_err(|error| invalid(format!("invalid request for {}: {error}", M::PATH)))
}

/// Reads a page of at most `size` items, and reads further if all its candidates were filtered out. The next page's
/// token is taken from the last item, so an empty page would end the list early.
fn nonempty_page<T>(
    size: usize,
    read: impl Fn(usize) -> Result<Listing<T>, StoreError>,
) -> Result<Listing<T>, StoreError> {
    let mut limit = size;
    loop {
        let mut page = read(limit)?;
        if !page.items.is_empty() || !page.more || limit >= MAX_PAGE {
            page.more |= page.items.len() > size;
            page.items.truncate(size);
            return Ok(page);
        }
        limit = MAX_PAGE.min(4 * limit + 1);
    }
}

fn unknown(method: &str) -> Status {
    status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, format!("this node does not support {method}"))
}

/// Converts an entry to an event for clients. An entry that cannot be decoded becomes an empty event with the same seq.
fn event(room: RoomId, entry: &Entry) -> v1::Event {
    convert::event(room, entry).unwrap_or_else(|error| {
        tracing::error!(%error, seq = entry.seq, "failed to decode entry");
        let time = Some(convert::timestamp(entry.time_us));
        v1::Event { room: room.to_string(), seq: entry.seq, time, ..v1::Event::default() }
    })
}

/// Returns the token of the page after `items`, or an empty string if there are no more pages.
fn next_token<T>(items: &[T], more: bool, token_after: impl Fn(&T) -> String) -> String {
    items.last().filter(|_| more).map(token_after).unwrap_or_default()
}

/// Returns the token of the page that resumes at `next`, or an empty string if there is none.
fn token_of(next: Option<impl ToString>) -> String {
    next.map(|next| next.to_string()).unwrap_or_default()
}

/// Parses the page token of a list that is ordered by time.
fn time_position(token: &str) -> Result<Option<(i64, RoomId)>, Status> {
    Ok(fields::page_token(token)?.map(|TimePosition { time_us, room }| (time_us, room)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filtered_candidates_do_not_end_a_list() {
        let read = |limit: usize| Ok(Listing { items: (7..limit.min(10)).collect(), more: limit < 10 });
        let page = nonempty_page(1, read).unwrap();
        assert_eq!((page.items, page.more), (vec![7], true));
    }
}
