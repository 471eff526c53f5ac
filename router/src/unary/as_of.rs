//! `ReadAsOf`: serves a read of rooms as ever, but lets a replica answer for a shard that can't be reached.

use std::sync::atomic::{AtomicI64, Ordering};

use hansard_proto::cluster::v1::AsOf;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::timestamp;
use hansard_proto::v1::{self, read_as_of_request::Read as Asked, read_as_of_response::Read as Answer};
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field};

use super::{Cx, Serve};

/// The time of the oldest answer that went into a response, microseconds UTC.
pub(super) struct Oldest(AtomicI64);

impl Oldest {
    /// Asks a shard, and notes the time of an old answer.
    pub(super) async fn ask(&self, cx: &Cx<'_>, target: Target, call: Call) -> Result<Outcome, Fault> {
        match cx.edge.upstream.call_as_of(cx.who, target, call).await.map_err(Fault::There)? {
            Outcome::AsOf(AsOf { time_us, response, history }) => {
                self.0.fetch_min(time_us, Ordering::Relaxed);
                Ok(history.map_or(Outcome::Response(response), Outcome::History))
            }
            outcome => Ok(outcome),
        }
    }
}

pub(super) async fn read(cx: &Cx<'_>, asked: v1::ReadAsOfRequest) -> Result<v1::ReadAsOfResponse, Fault> {
    let oldest = Oldest(AtomicI64::new(i64::MAX));
    let cx = &Cx { as_of: Some(&oldest), ..*cx };
    let mut read = match asked.read {
        Some(Asked::GetRoom(asked)) => Answer::GetRoom(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListRooms(asked)) => Answer::ListRooms(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListMembers(asked)) => Answer::ListMembers(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListHistory(asked)) => Answer::ListHistory(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListUnread(asked)) => Answer::ListUnread(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListThread(asked)) => Answer::ListThread(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListPins(asked)) => Answer::ListPins(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListMentions(asked)) => Answer::ListMentions(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListSaved(asked)) => Answer::ListSaved(Box::pin(asked.serve(cx)).await?),
        Some(Asked::ListInbox(asked)) => Answer::ListInbox(Box::pin(asked.serve(cx)).await?),
        Some(Asked::SyncRooms(asked)) => {
            cx.edge.sessions.start_room_sync(cx.session);
            Answer::SyncRooms(Box::pin(asked.serve(cx)).await?)
        }
        None => return Err(field(reason::INVALID_ARGUMENT, "read", "specify one read, such as `list_history`")),
    };
    let as_of = Some(oldest.0.load(Ordering::Relaxed)).filter(|time_us| *time_us < i64::MAX).map(timestamp);
    if let (Answer::ListHistory(page), Some(_)) = (&mut read, as_of) {
        // It would say that the page is as young as was asked for.
        page.staleness = None;
    }
    Ok(v1::ReadAsOfResponse { read: Some(read), as_of })
}
