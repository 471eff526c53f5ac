//! `ReadAsOf`: serves a room read as usual, but accepts stale data from a replica if the shard is unreachable.

use std::sync::atomic::{AtomicI64, Ordering};

use hansard_proto::cluster::v1::AsOf;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::timestamp;
use hansard_proto::v1::{self, read_as_of_request::Read as ReadRequest, read_as_of_response::Read as ReadResponse};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument};

use super::{Cx, Serve};

/// The time of the oldest stale data in a response, in microseconds since 1970.
pub(super) struct Oldest(AtomicI64);

impl Oldest {
    pub(super) fn none() -> Self {
        Self(AtomicI64::new(i64::MAX))
    }

    /// Calls a shard. If the response is stale, records its time.
    pub(super) async fn call_node(&self, cx: &Cx<'_>, target: Target, call: Call) -> Result<Outcome, Fault> {
        match cx.edge.upstream.call_as_of(cx.who, target, call).await.map_err(Fault::Node)? {
            Outcome::AsOf(AsOf { time_us, response, history }) => {
                self.0.fetch_min(time_us, Ordering::Relaxed);
                Ok(history.map_or(Outcome::Response(response), Outcome::History))
            }
            outcome => Ok(outcome),
        }
    }
}

impl Serve for v1::ReadAsOfRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let oldest = Oldest::none();
        let cx = &Cx { as_of: Some(&oldest), ..*cx };
        let mut read = match self.read {
            Some(ReadRequest::GetRoom(req)) => ReadResponse::GetRoom(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListRooms(req)) => ReadResponse::ListRooms(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListMembers(req)) => ReadResponse::ListMembers(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListHistory(req)) => ReadResponse::ListHistory(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListUnread(req)) => ReadResponse::ListUnread(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListThread(req)) => ReadResponse::ListThread(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListPins(req)) => ReadResponse::ListPins(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListMentions(req)) => ReadResponse::ListMentions(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListSaved(req)) => ReadResponse::ListSaved(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::ListInbox(req)) => ReadResponse::ListInbox(Box::pin(req.serve(cx)).await?),
            Some(ReadRequest::SyncRooms(req)) => {
                cx.edge.sessions.start_room_sync(cx.session);
                ReadResponse::SyncRooms(Box::pin(req.serve(cx)).await?)
            }
            None => return Err(invalid_argument("read", "specify one read, such as `list_history`")),
        };
        let as_of = Some(oldest.0.load(Ordering::Relaxed)).filter(|time_us| *time_us < i64::MAX).map(timestamp);
        if let (ReadResponse::ListHistory(page), Some(_)) = (&mut read, as_of) {
            // The page's `staleness` would wrongly claim that it is as fresh as the client requested.
            page.staleness = None;
        }
        Ok(v1::ReadAsOfResponse { read: Some(read), as_of })
    }
}
