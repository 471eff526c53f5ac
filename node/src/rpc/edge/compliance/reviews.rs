//! Serves the review queue to auditors whose scopes cover it. Each listing and each decision is first committed as an
//! audited access.

use std::sync::Arc;

use hansard_domain::limits::MAX_PAGE_BYTES;
use hansard_domain::meta::compliance::audit::{AuditAction, Grant, ResolvedExtent};
use hansard_domain::meta::identity::principal_of;
use hansard_domain::stored_text::event;
use hansard_domain::{Decision, Outcome, PersonId, Refusal, RequestId, ReviewItem, RoomId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{self, audit::QueuedReview, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{audit, audited_access::PendingAccess};
use crate::{
    error::invalid,
    rpc::{
        caller::Principal,
        replicas::{self, replica},
        reply,
    },
    shard::ShardHandle,
    state::Node,
};

struct Reviewer {
    reaches: Vec<ResolvedExtent>,
    /// The user that the reviewer counts as: a bot counts as its owner.
    effective_person: PersonId,
    meta: ShardRows,
}

impl Reviewer {
    /// Builds a reviewer from the rows of `meta`, which must include everything up to the recorded access.
    fn new(meta: ShardRows, reaches: Vec<ResolvedExtent>, person: PersonId) -> Result<Self, StoreError> {
        Ok(Self { reaches, effective_person: principal_of(&meta, person)?, meta })
    }

    /// Whether the reviewer's scopes cover the item's author, room and time. Reviewers never see their own messages or
    /// those of their bots.
    fn sees(&self, rows: &ShardRows, item: &ReviewItem) -> Result<bool, StoreError> {
        Ok(read::is_in_extents(rows, &self.reaches, item)?
            && principal_of(&self.meta, item.writer)? != self.effective_person)
    }
}

/// Commits a reviewer's decision.
pub(crate) async fn decide(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::AskReview,
) -> Result<wire::ReviewPage, Status> {
    let request: RequestId = id_of_bytes("request_id", &params.request_id)?;
    let (case, reason) = (params.case.clone(), params.reason.clone());
    let decide = params.decide.as_ref().ok_or_else(|| invalid("the decision is missing"))?;
    let (room, item) = (id_of_bytes::<RoomId>("room", &decide.room)?, decide.item);
    let (decision, prefix) = match decide.decision {
        1 => (Decision::Released, event::RELEASED),
        2 => (Decision::Rejected, event::REJECTED),
        3 => (Decision::Seen, event::SEEN),
        _ => return Err(invalid("unknown decision")),
    };
    let description = format!("{prefix}{item}{}", event::REVIEW_ITEM);
    let action = AuditAction::Access { case, reason, room: Some(room), details: description };
    let reaches = audit::commit_access(node, principal, request, action, Grant::Reviews).await?;
    let (person, note, meta) = (principal.person, params.reason.clone(), replica(node)?.rows());
    let find = move |rows: &ShardRows| {
        let found = read::review(rows, item)?.filter(|found| found.action.place() == Some(room));
        let Some(found) = found else { return Ok(Err(Refusal::ReviewUnknown)) };
        Ok(if Reviewer::new(meta, reaches, person)?.sees(rows, &found)? { Ok(()) } else { Err(Refusal::ReviewUnknown) })
    };
    replicas::read(shard, find).await?;
    let outcome = match decision {
        Decision::Released => shard.release(person, request, item, note).await,
        _ => shard.review(person, request, (room, item), decision == Decision::Rejected, note).await,
    };
    match outcome.map_err(reply::proposing)? {
        Outcome::Refused(refusal) => Err(status::from_refusal(refusal)),
        done => {
            let released =
                wire::Proposed { provisional: shard.provisional_index().is_provisional(), ..convert::proposed(done)? };
            Ok(wire::ReviewPage { released: Some(released), ..wire::ReviewPage::default() })
        }
    }
}

/// Lists the queue items that the reviewer may see. Also returns the item number after which the next page begins, or 0
/// on the last page.
pub(crate) async fn list(
    access: PendingAccess<'_>,
    decided: bool,
    after: u64,
    limit: usize,
) -> Result<(Vec<QueuedReview>, u64), Status> {
    let description = if decided { event::DECIDED_REVIEWS } else { event::PENDING_REVIEWS };
    let reaches = access.record(None, description.to_owned(), Grant::Reviews).await?;
    let (meta, person) = (replica(access.node)?.rows(), access.caller.person);
    let read_queue = move |rows: &ShardRows| {
        let (reviewer, mut failed) = (Reviewer::new(meta, reaches, person)?, None);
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
            let (room_name, peer) = read::destination(rows, &item)?;
            bytes += content.len();
            page.push(QueuedReview { number, item, content, room_name, peer });
            if bytes > MAX_PAGE_BYTES && page.len() < count {
                return Ok(Ok((page, number)));
            }
        }
        Ok(Ok((page, next.unwrap_or(0))))
    };
    replicas::read(&access.shard, read_queue).await
}
