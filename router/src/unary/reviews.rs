//! The review queue, for auditors.

use data_encoding::HEXLOWER;
use hansard_domain::limits::MAX_CASE_BYTES;
use hansard_domain::{Content, ReviewItem, RoomId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::{Cx, audit_reads};

/// Maximum shards that one page scans while finding nothing. Each scan adds an entry to the record.
const SHARDS: usize = 16;

async fn ask(cx: &Cx<'_>, target: Target, wanted: wire::AskReview) -> Result<wire::ReviewPage, Fault> {
    match cx.ask(target, Call::AskReview(wanted)).await? {
        Outcome::Reviews(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListReviewsRequest) -> Result<v1::ListReviewsResponse, Fault> {
    let (limit, decided, shards) = (fields::page_size(asked.page_size)?, asked.decided, cx.edge.directory.shards());
    let (mut shard, mut after) = place(&asked.page_token)?;
    let mut items = Vec::new();
    for _ in 0..SHARDS {
        if shard >= shards {
            return Ok(v1::ListReviewsResponse { items, next_page_token: String::new() });
        }
        let left = limit - u32::try_from(items.len()).unwrap_or(limit);
        if left == 0 {
            break;
        }
        let wire::LookAtShard { request_id, case, reason, .. } = audit_reads::because(cx, asked.look.clone())?;
        let wanted = wire::AskReview { request_id, case, reason, decided, after, limit: left, decide: None };
        let page = ask(cx, Target::Ordinal(shard), wanted).await?;
        for item in &page.items {
            items.push(shown(item)?);
        }
        (shard, after) = if page.next > 0 { (shard, page.next) } else { (shard + 1, 0) };
    }
    Ok(v1::ListReviewsResponse { items, next_page_token: format!("{shard}.{after}") })
}

/// The shard, and the number in its queue after which a page goes on.
fn place(token: &str) -> Result<(usize, u64), Fault> {
    if token.is_empty() {
        return Ok((0, 0));
    }
    let parsed = token.split_once('.').and_then(|(shard, after)| Some((shard.parse().ok()?, after.parse().ok()?)));
    parsed.ok_or_else(|| Fault::from(fields::bad_page_token()))
}

fn shown(view: &wire::ReviewView) -> Result<v1::ReviewItem, Fault> {
    let item = ReviewItem::decode(&view.row).map_err(|_| wrong_answer())?;
    let content = Content::decode(&view.content).map_err(|_| wrong_answer())?;
    let room = item.action.place().unwrap_or_default();
    // Files of a message that has already been posted get their verdict in its room.
    let state = if item.seq == 0 { v1::FileState::Waiting } else { v1::FileState::Unspecified };
    let files = content.attached().into_iter().map(|file| v1::File {
        name: file.name,
        bytes: file.bytes,
        media_type: file.media_type,
        sha256: HEXLOWER.encode(&file.sha256),
        state: state.into(),
    });
    let files = files.collect();
    let text = [content.text, content.name, content.reason, content.reaction].into_iter().flatten().next();
    let decided = item.decided;
    Ok(v1::ReviewItem {
        id: format!("{room}.{}", view.item),
        reason: item.why as i32,
        rules: item.rules.lines().map(str::to_owned).collect(),
        room: room.to_string(),
        writer: item.writer.to_string(),
        written: Some(convert::timestamp(item.written_us)),
        kind: item.action.kind().map_or("", |kind| kind.name()).to_owned(),
        seq: item.seq,
        target_seq: item.action.target().unwrap_or(0),
        text: text.unwrap_or_default(),
        topic: content.topic.unwrap_or_default(),
        decision: decided.as_ref().map_or(0, |decided| decided.decision as i32),
        decided_by: decided.as_ref().map(|decided| decided.by.to_string()).unwrap_or_default(),
        decided: decided.as_ref().map(|decided| convert::timestamp(decided.time_us)),
        note: decided.map(|decided| decided.note).unwrap_or_default(),
        files,
        room_name: view.room_name.clone(),
        peer: convert::person_text(&view.peer),
    })
}

pub(super) async fn decide(cx: &Cx<'_>, asked: v1::DecideReviewRequest) -> Result<v1::DecideReviewResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let id = asked.id.split_once('.').and_then(|(room, item)| Some((room.parse().ok()?, item.parse().ok()?)));
    let (room, item): (RoomId, u64) =
        id.ok_or_else(|| field(reason::INVALID_ARGUMENT, "id", "`id` is none that ListReviews gave"))?;
    if !(1..=3).contains(&asked.decision) {
        let wanted = "`decision` must be REVIEW_DECISION_RELEASED, REVIEW_DECISION_REJECTED or REVIEW_DECISION_SEEN";
        return Err(field(reason::INVALID_ARGUMENT, "decision", wanted));
    }
    for (name, value) in [("case", &asked.case), ("note", &asked.note)] {
        if value.trim().is_empty() {
            let text = format!("`{name}` is missing: each decision says for which case it is, and why");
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
    });
    Ok(v1::DecideReviewResponse { commit })
}
