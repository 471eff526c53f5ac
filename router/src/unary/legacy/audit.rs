//! Legacy reads of the records officers' lists, and of the data that proofs need.

use hansard_domain::ShardId;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::audit::{ListKind, RecordFilter};
use hansard_domain::meta::compliance::throttle::SendBlock;
use hansard_proto::audit_fields::{self, index_of_token, token_of_index};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::{audit as shown, bytes, optional_timestamp, text};
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};

use crate::unary::Cx;
use crate::unary::audit::scan;

fn page_of(size: i32) -> Result<wire::ScanKeeping, Fault> {
    Ok(wire::ScanKeeping { limit: fields::page_size(size)?, ..wire::ScanKeeping::default() })
}

pub(super) async fn cases(cx: &Cx<'_>, _: Target, req: v1::ListCasesRequest) -> Result<v1::ListCasesResponse, Fault> {
    let wanted = page_of(req.page_size)?;
    let (cases, next_page_token) = scan(cx, ListKind::Cases, wanted, &req.page_token, shown::case).await?;
    Ok(v1::ListCasesResponse { cases, next_page_token })
}

pub(super) async fn scopes(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListScopesRequest,
) -> Result<v1::ListScopesResponse, Fault> {
    let wanted = wire::ScanKeeping { case: req.case, ..page_of(req.page_size)? };
    let (scopes, next_page_token) = scan(cx, ListKind::Scopes, wanted, &req.page_token, shown::scope).await?;
    Ok(v1::ListScopesResponse { scopes, next_page_token })
}

pub(super) async fn collections(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListCollectionsRequest,
) -> Result<v1::ListCollectionsResponse, Fault> {
    let wanted = wire::ScanKeeping { case: req.case, ..page_of(req.page_size)? };
    let (collections, next_page_token) =
        scan(cx, ListKind::Collections, wanted, &req.page_token, shown::collection).await?;
    Ok(v1::ListCollectionsResponse { collections, next_page_token })
}

pub(super) async fn acceptances(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListAcceptancesRequest,
) -> Result<v1::ListAcceptancesResponse, Fault> {
    let wanted = page_of(req.page_size)?;
    let (acceptances, next_page_token) =
        scan(cx, ListKind::Acceptances, wanted, &req.page_token, shown::acceptance).await?;
    Ok(v1::ListAcceptancesResponse { acceptances, next_page_token })
}

pub(super) async fn holds(cx: &Cx<'_>, _: Target, req: v1::ListHoldsRequest) -> Result<v1::ListHoldsResponse, Fault> {
    let wanted = page_of(req.page_size)?;
    let (mut holds, next_page_token) = scan(cx, ListKind::Holds, wanted, &req.page_token, shown::hold).await?;
    holds.retain(|hold| req.lifted || hold.lifted.is_none());
    Ok(v1::ListHoldsResponse { holds, next_page_token })
}

pub(super) async fn audit_events(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListDeedsRequest,
) -> Result<v1::ListDeedsResponse, Fault> {
    let RecordFilter { case, person, kind, .. } = audit_fields::audit_event_filter(&req)?;
    let (person, kind) = (person.map(bytes).unwrap_or_default(), kind.map_or(0, |kind| kind.number().into()));
    let wanted = wire::ScanKeeping { case, person, kind, ..page_of(req.page_size)? };
    let (audit_events, next_page_token) =
        scan(cx, ListKind::AuditEvents, wanted, &req.page_token, shown::audit_event).await?;
    Ok(v1::ListDeedsResponse { deeds: audit_events, next_page_token })
}

pub(super) async fn retention(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListRetentionRequest,
) -> Result<v1::ListRetentionResponse, Fault> {
    let wanted = page_of(req.page_size)?;
    let (retention, next_page_token) = scan(cx, ListKind::Retention, wanted, &req.page_token, shown::retention).await?;
    // These releases have no minimum retention periods.
    Ok(v1::ListRetentionResponse { retention, next_page_token, least: Vec::new() })
}

pub(super) async fn notice(cx: &Cx<'_>, _: Target, _: v1::GetNoticeRequest) -> Result<v1::GetNoticeResponse, Fault> {
    let Some(notice) = scan(cx, ListKind::Notices, page_of(1)?, "", shown::notice).await?.0.pop() else {
        return Ok(v1::GetNoticeResponse::default());
    };
    let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(cx.who.person)], ..wire::ReadPeople::default() });
    let Outcome::People(page) = cx.call_node(Target::Meta, call).await? else { return Err(unexpected_response()) };
    let accepted = page.people.first().is_some_and(|person| person.notice >= notice.version);
    Ok(v1::GetNoticeResponse { notice: Some(notice), accepted })
}

pub(super) async fn stopped(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListStoppedRequest,
) -> Result<v1::ListStoppedResponse, Fault> {
    cx.only_operators()?;
    let after = match req.page_token.as_str() {
        "" => bytes::Bytes::new(),
        token => bytes(fields::person("page_token", token)?),
    };
    let call = Call::ScanStopped(wire::ScanStopped { after, limit: MAX_PAGE as u32 });
    let Outcome::Stopped(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let last = page.stopped.last().filter(|_| page.more).map(|view| convert::person_text(&view.person));
    let stop = |view: &wire::StoppedView| {
        Some(shown::blocked_sender(convert::person(&view.person)?, &SendBlock::decode(&view.row).ok()?))
    };
    let stopped = page.stopped.iter().map(stop).collect::<Option<_>>().ok_or_else(unexpected_response)?;
    Ok(v1::ListStoppedResponse { stopped, next_page_token: last.unwrap_or_default() })
}

pub(super) async fn signers(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListSignersRequest,
) -> Result<v1::ListSignersResponse, Fault> {
    let call = Call::ReadSigners(wire::ReadSigners { from: index_of_token(&req.page_token)? });
    let Outcome::RecordEntries(found) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    Ok(v1::ListSignersResponse { entries: found.entries, next_page_token: token_of_index(found.next) })
}

pub(super) async fn hashes(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListRecordHashesRequest,
) -> Result<v1::ListRecordHashesResponse, Fault> {
    fields::items("subtrees", req.subtrees.len())?;
    let (heights, indexes) = req.subtrees.iter().map(|at| (at.height, at.index)).unzip();
    let call = Call::ReadHashes(wire::ReadHashes { heights, indexes });
    let Outcome::Hashes(found) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    Ok(v1::ListRecordHashesResponse { hashes: found.hashes })
}

pub(super) async fn checkpoint(
    cx: &Cx<'_>,
    target: Target,
    req: v1::GetCheckpointsRequest,
) -> Result<v1::GetCheckpointsResponse, Fault> {
    let known = audit_fields::known_checkpoints(&req.known)?.into_iter();
    let known = known.map(|(shard, size)| wire::RecordSize { shard: bytes(shard), size }).collect();
    let call = Call::ReadRecordCheckpoint(wire::ReadRecordCheckpoint { known });
    let Outcome::RecordCheckpoint(reply) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let checkpoint = (!reply.note.is_empty()).then(|| v1::RecordCheckpoint {
        shard: ShardId::from_slice(&reply.shard).map(text).unwrap_or_default(),
        note: reply.note,
        consistency: reply.consistency,
        voters: reply.voters,
        made: optional_timestamp(reply.made_us),
    });
    Ok(v1::GetCheckpointsResponse { checkpoints: checkpoint.into_iter().collect() })
}
