//! The review queue, for auditors.

use hansard_domain::RoomId;
use hansard_domain::limits::MAX_CASE_BYTES;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::Cx;
use super::walk::{RECORDED_READS, Walk};

pub(super) async fn ask(cx: &Cx<'_>, target: Target, wanted: wire::AskReview) -> Result<wire::ReviewPage, Fault> {
    match cx.ask(target, Call::AskReview(wanted)).await? {
        Outcome::Reviews(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListReviewsRequest) -> Result<v1::ListReviewsResponse, Fault> {
    let read = |shard, page_size, page_token| {
        let request = v1::ListReviewsRequest { page_size, page_token, ..asked.clone() };
        async move { cx.read(shard, &request).await.map(|page| (page.items, page.next_page_token)) }
    };
    let walk = Walk { shards: cx.edge.directory.shards(), reads: RECORDED_READS, first_token: "0" };
    let (items, next_page_token) = walk.page(asked.page_size, &asked.page_token, read).await?;
    Ok(v1::ListReviewsResponse { items, next_page_token })
}

pub(super) async fn decide(cx: &Cx<'_>, asked: v1::DecideReviewRequest) -> Result<v1::DecideReviewResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let id = asked.id.split_once('.').and_then(|(room, item)| Some((room.parse().ok()?, item.parse().ok()?)));
    let (room, item): (RoomId, u64) =
        id.ok_or_else(|| field(reason::INVALID_ARGUMENT, "id", "`id` must be an id from ListReviews"))?;
    if !(1..=3).contains(&asked.decision) {
        let wanted = "`decision` must be REVIEW_DECISION_RELEASED, REVIEW_DECISION_REJECTED or REVIEW_DECISION_SEEN";
        return Err(field(reason::INVALID_ARGUMENT, "decision", wanted));
    }
    for (name, value) in [("case", &asked.case), ("note", &asked.note)] {
        if value.trim().is_empty() {
            let text = format!("`{name}` is missing: a review decision requires a case and a note");
            return Err(field(reason::INVALID_ARGUMENT, name, text));
        }
    }
    let wanted = wire::AskReview {
        request_id: bytes(request),
        case: fields::line("case", &asked.case, MAX_CASE_BYTES)?.to_owned(),
        reason: fields::why(&asked.note)?.to_owned(),
        decide: Some(wire::DecideReview { room: bytes(room), item, decision: asked.decision.cast_unsigned() }),
        ..wire::AskReview::default()
    };
    let page = ask(cx, Target::Room(room), wanted).await?;
    let released = page.released.filter(|released| released.seq > 0);
    let commit = released.map(|at| v1::Commit {
        room: room.to_string(),
        seq: at.seq,
        time: Some(convert::timestamp(at.time_us)),
        provisional: at.provisional,
    });
    Ok(v1::DecideReviewResponse { commit })
}
