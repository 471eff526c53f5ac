//! The review queue, for auditors.

use hansard_domain::RoomId;
use hansard_domain::limits::MAX_CASE_BYTES;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::walk::{RECORDED_READS, Walk};
use super::{Cx, Serve};

pub(super) async fn call_review(
    cx: &Cx<'_>,
    target: Target,
    wanted: wire::AskReview,
) -> Result<wire::ReviewPage, Fault> {
    match cx.call_node(target, Call::AskReview(wanted)).await? {
        Outcome::Reviews(page) => Ok(page),
        _ => Err(unexpected_response()),
    }
}

impl Serve for v1::ListReviewsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let read = |shard, page_size, page_token| {
            let request = v1::ListReviewsRequest { page_size, page_token, ..self.clone() };
            async move { cx.read(shard, &request).await.map(|page| (page.items, page.next_page_token)) }
        };
        let walk = Walk { shards: cx.confirmed_shards().await?, reads: RECORDED_READS, first_token: "0" };
        let (items, next_page_token) = walk.page(self.page_size, &self.page_token, read).await?;
        Ok(v1::ListReviewsResponse { items, next_page_token })
    }
}

impl Serve for v1::DecideReviewRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let id = self.id.split_once('.').and_then(|(room, item)| Some((room.parse().ok()?, item.parse().ok()?)));
        let (room, item): (RoomId, u64) =
            id.ok_or_else(|| invalid_argument("id", "`id` must be an id from ListReviews"))?;
        if !(1..=3).contains(&self.decision) {
            let wanted =
                "`decision` must be REVIEW_DECISION_RELEASED, REVIEW_DECISION_REJECTED or REVIEW_DECISION_SEEN";
            return Err(invalid_argument("decision", wanted));
        }
        for (name, value) in [("case", &self.case), ("note", &self.note)] {
            if value.trim().is_empty() {
                let text = format!("`{name}` is missing: a review decision requires a case and a note");
                return Err(invalid_argument(name, text));
            }
        }
        let wanted = wire::AskReview {
            request_id: bytes(request),
            case: fields::line("case", &self.case, MAX_CASE_BYTES)?.to_owned(),
            reason: fields::stated_reason(&self.note)?.to_owned(),
            decide: Some(wire::DecideReview { room: bytes(room), item, decision: self.decision.cast_unsigned() }),
            ..wire::AskReview::default()
        };
        let page = call_review(cx, Target::Room(room), wanted).await?;
        let released = page.released.filter(|released| released.seq > 0);
        let commit = released.map(|at| v1::Commit {
            room: room.to_string(),
            seq: at.seq,
            time: Some(convert::timestamp(at.time_us)),
            provisional: at.provisional,
        });
        Ok(v1::DecideReviewResponse { commit })
    }
}
