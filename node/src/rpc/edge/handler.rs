//! The future that answers a router's call.
//!
//! Dispatchers box the handler that they select, and return it. A dispatcher that awaited its handlers would be as large
//! as the largest of them, which every call would allocate and copy. It would also be slow to compile.

use futures_util::{TryFutureExt, future::BoxFuture};
use hansard_proto::{cluster::v1::node_reply::Outcome, rpc::Status};

pub(super) type Handler<'a> = BoxFuture<'a, Result<Outcome, Status>>;

/// Boxes a handler, whose response `outcome` wraps.
#[inline(never)]
pub(super) fn handler<'a, T>(
    response: impl Future<Output = Result<T, Status>> + Send + 'a,
    outcome: impl FnOnce(T) -> Outcome + Send + 'a,
) -> Handler<'a> {
    Box::pin(response.map_ok(outcome))
}
