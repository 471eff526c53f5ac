//! Serves the review queue to auditors whose scopes cover it. Each listing and each decision is first committed as an
//! audited access.

use std::{collections::BTreeSet, sync::Arc};

use hansard_domain::{
    Decision, Outcome, PersonId, Refusal, RequestId, ReviewItem, RoomId, ShardId,
    limits::MAX_PAGE_BYTES,
    meta::accounts::{
        audit::{AuditAction, Grant, Reach},
        voice_of,
    },
    read,
    stored_text::event,
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{self, audit::QueuedReview, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{
    audit,
    calls::{self, Principal},
    looks::PendingLook,
    people::replica,
    reply,
    search::id,
};
use crate::{
    error::invalid,
    shard::{ReadError, ShardHandle},
    state::Node,
};

/// The maximum number of held, never posted messages in one response. Each has up to 16 KiB.
const UNSAID: usize = 100;

/// A user who reads the review queue.
struct Reviewer {
    reaches: Vec<Reach>,
    /// The user that the reviewer counts as: a bot counts as its owner.
    voice: PersonId,
    meta: ShardRows,
}

impl Reviewer {
    /// Builds a reviewer from the rows of `meta`, which must include everything up to the recorded access.
    fn new(meta: ShardRows, reaches: Vec<Reach>, who: PersonId) -> Result<Self, StoreError> {
        Ok(Self { reaches, voice: voice_of(&meta, who)?, meta })
    }

    /// Whether the reviewer's scopes cover the item's author, room and time. Reviewers never see their own messages or
    /// those of their bots.
    fn sees(&self, rows: &ShardRows, item: &ReviewItem) -> Result<bool, StoreError> {
        Ok(read::is_about(rows, &self.reaches, item)? && voice_of(&self.meta, item.writer)? != self.voice)
    }
}

/// Commits a reviewer's decision.
pub(super) async fn decide(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::AskReview,
) -> Result<wire::ReviewPage, Status> {
    let request: RequestId = id_of_bytes("request_id", &wanted.request_id)?;
    let (case, reason) = (wanted.case.clone(), wanted.reason.clone());
    let decide = wanted.decide.as_ref().ok_or_else(|| invalid("the decision is missing"))?;
    let (room, item) = (id_of_bytes::<RoomId>("room", &decide.room)?, decide.item);
    let (decision, said) = match decide.decision {
        1 => (Decision::Released, event::RELEASED),
        2 => (Decision::Rejected, event::REJECTED),
        3 => (Decision::Seen, event::SEEN),
        _ => return Err(invalid("unknown decision")),
    };
    let what = format!("{said}{item}{}", event::REVIEW_ITEM);
    let look = AuditAction::Look { case, reason, room: Some(room), what };
    let reaches = audit::reaches(node, principal, request, look, Grant::Reviews).await?;
    let (who, note, meta) = (principal.person, wanted.reason.clone(), replica(node)?.rows());
    let find = move |rows: &ShardRows| {
        let found = read::review(rows, item)?.filter(|found| found.action.place() == Some(room));
        let Some(found) = found else { return Ok(Err(Refusal::ReviewUnknown)) };
        Ok(if Reviewer::new(meta, reaches, who)?.sees(rows, &found)? { Ok(()) } else { Err(Refusal::ReviewUnknown) })
    };
    calls::read(shard, find).await?;
    let outcome = match decision {
        Decision::Released => shard.release(who, request, item, note).await,
        _ => shard.review(who, request, (room, item), decision == Decision::Rejected, note).await,
    };
    match outcome.map_err(reply::proposing)? {
        Outcome::Refused(refusal) => Err(status::from_refusal(refusal)),
        done => {
            let released = wire::Proposed { provisional: shard.uncopied().any(), ..convert::proposed(done)? };
            Ok(wire::ReviewPage { released: Some(released), ..wire::ReviewPage::default() })
        }
    }
}

/// Lists messages that were held and never posted, for exports of the data kept about their authors.
pub(super) async fn unsaid(
    node: &Arc<Node>,
    asked: &wire::ListUnsaidRequest,
) -> Result<wire::ListUnsaidResponse, tonic::Status> {
    let elsewhere =
        |leader: Option<u64>| wire::ListUnsaidResponse { leader: leader.unwrap_or(0), ..Default::default() };
    let people = asked.people.iter().map(|person| id("people", person));
    let (shard, people): (ShardId, BTreeSet<PersonId>) =
        (id("shard", &asked.shard)?, people.collect::<Result<_, _>>()?);
    let Some(shard) = node.member.host.get(shard) else { return Ok(elsewhere(None)) };
    let after = asked.after.map_or((false, 0), |after| (after.decided, after.item));
    let look = move |rows: &ShardRows| read::unsaid(rows, after, UNSAID, |item| people.contains(&item.writer));
    let (found, next) = match shard.read(look).await {
        Ok(found) => found,
        Err(ReadError::NotLeader { leader }) => return Ok(elsewhere(leader)),
        Err(error) => return Err(status::to_tonic(&reply::reading(error))),
    };
    let items = found.into_iter().map(|(_, item)| item.encode().into()).collect();
    let next = next.map(|(decided, item)| wire::UnsaidPlace { decided, item });
    Ok(wire::ListUnsaidResponse { done: true, leader: 0, items, next })
}

/// Lists the queue items that the reviewer may see. Also returns the item number after which the next page begins, or 0
/// on the last page.
pub(super) async fn list(
    look: PendingLook<'_>,
    decided: bool,
    after: u64,
    limit: usize,
) -> Result<(Vec<QueuedReview>, u64), Status> {
    let what = if decided { event::DECIDED_REVIEWS } else { event::PENDING_REVIEWS };
    let reaches = look.record(None, what.to_owned(), Grant::Reviews).await?;
    let (meta, who) = (replica(look.node)?.rows(), look.who.person);
    let read_queue = move |rows: &ShardRows| {
        let (reviewer, mut failed) = (Reviewer::new(meta, reaches, who)?, None);
        let (found, next) = read::reviews(rows, decided, after, limit, |item| {
            reviewer.sees(rows, item).unwrap_or_else(|error| {
                failed = Some(error);
                false
            })
        })?;
        if let Some(error) = failed {
            return Err(error);
        }
        let (count, mut bytes, mut page) = (found.len(), 0, Vec::new());
        for (number, item) in found {
            let content = read::reviewed_content(rows, &item)?.unwrap_or_default();
            let (room_name, peer) = read::addressed(rows, &item)?;
            bytes += content.len();
            page.push(QueuedReview { number, item, content, room_name, peer });
            if bytes > MAX_PAGE_BYTES && page.len() < count {
                return Ok(Ok((page, number)));
            }
        }
        Ok(Ok((page, next.unwrap_or(0))))
    };
    calls::read(&look.shard, read_queue).await
}
