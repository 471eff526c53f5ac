//! Reads the history pages that a session's follows request.

use hansard_proto::cluster::v1::ReadHistory;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_router_base::directory::Target;
use hansard_router_base::limits::{FIRST_PAGE_BYTES, FIRST_PAGE_ENTRIES, PAGE_BYTES, PAGE_ENTRIES};
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse;
use hansard_router_session::session::{Page, PageRequest};

use crate::edge::Edge;

pub(super) fn to_wire(request: PageRequest) -> ReadHistory {
    let PageRequest { room, after, from_now, is_first, .. } = request;
    let (limit, limit_bytes) =
        if is_first { (FIRST_PAGE_ENTRIES, FIRST_PAGE_BYTES) } else { (PAGE_ENTRIES, PAGE_BYTES) };
    ReadHistory { room: bytes(room), after_seq: after, limit, limit_bytes, from_now, ..ReadHistory::default() }
}

/// Reads one page with a call of its own, which is retried and whose refusal is recorded.
pub(super) async fn read(edge: &Edge, who: &Principal, request: PageRequest) -> Result<Page, Status> {
    let (target, call) = (Target::Room(request.room), Call::ReadHistory(to_wire(request)));
    let read = std::pin::pin!(async { edge.upstream.call(Some(who), target, call).await.map_err(refuse::Fault::Node) });
    match edge.refusals().dispatch(who, read).await?.0 {
        Outcome::History(page) => Ok(Page::from_wire(request.room, &page)),
        _ => Err(refuse::unexpected_response().into_status()),
    }
}
