//! Legacy reads of the records officers' lists, and of the data that proofs need.

use hansard_domain::ShardId;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::accounts::audit::{Listed, RecordFilter};
use hansard_domain::meta::brake::Stop;
use hansard_proto::audit_fields::{self, index_of_token, token_of_index};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::{audit as shown, bytes, optional_timestamp, text};
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, wrong_answer};

use crate::unary::Cx;
use crate::unary::audit::scan;

fn page_of(size: i32) -> Result<wire::ScanKeeping, Fault> {
    Ok(wire::ScanKeeping { limit: fields::page_size(size)?, ..wire::ScanKeeping::default() })
}

pub(super) async fn cases(cx: &Cx<'_>, _: Target, asked: v1::ListCasesRequest) -> Result<v1::ListCasesResponse, Fault> {
    let wanted = page_of(asked.page_size)?;
    let (cases, next_page_token) = scan(cx, Listed::Cases, wanted, &asked.page_token, shown::case).await?;
    Ok(v1::ListCasesResponse { cases, next_page_token })
}

pub(super) async fn scopes(
    cx: &Cx<'_>,
    _: Target,
    asked: v1::ListScopesRequest,
) -> Result<v1::ListScopesResponse, Fault> {
    let wanted = wire::ScanKeeping { case: asked.case, ..page_of(asked.page_size)? };
    let (scopes, next_page_token) = scan(cx, Listed::Scopes, wanted, &asked.page_token, shown::scope).await?;
    Ok(v1::ListScopesResponse { scopes, next_page_token })
}

pub(super) async fn collections(
    cx: &Cx<'_>,
    _: Target,
    asked: v1::ListCollectionsRequest,
) -> Result<v1::ListCollectionsResponse, Fault> {
    let wanted = wire::ScanKeeping { case: asked.case, ..page_of(asked.page_size)? };
    let (collections, next_page_token) =
        scan(cx, Listed::Collections, wanted, &asked.page_token, shown::collection).await?;
    Ok(v1::ListCollectionsResponse { collections, next_page_token })
}

pub(super) async fn acceptances(
    cx: &Cx<'_>,
    _: Target,
    asked: v1::ListAcceptancesRequest,
) -> Result<v1::ListAcceptancesResponse, Fault> {
    let wanted = page_of(asked.page_size)?;
    let (acceptances, next_page_token) =
        scan(cx, Listed::Acceptances, wanted, &asked.page_token, shown::acceptance).await?;
    Ok(v1::ListAcceptancesResponse { acceptances, next_page_token })
}

pub(super) async fn holds(cx: &Cx<'_>, _: Target, asked: v1::ListHoldsRequest) -> Result<v1::ListHoldsResponse, Fault> {
    let wanted = page_of(asked.page_size)?;
    let (mut holds, next_page_token) = scan(cx, Listed::Holds, wanted, &asked.page_token, shown::hold).await?;
    holds.retain(|hold| asked.lifted || hold.lifted.is_none());
    Ok(v1::ListHoldsResponse { holds, next_page_token })
}

pub(super) async fn deeds(cx: &Cx<'_>, _: Target, asked: v1::ListDeedsRequest) -> Result<v1::ListDeedsResponse, Fault> {
    let RecordFilter { case, person, kind, .. } = audit_fields::deeds(&asked)?;
    let (person, kind) = (person.map(bytes).unwrap_or_default(), kind.map_or(0, |kind| kind.number().into()));
    let wanted = wire::ScanKeeping { case, person, kind, ..page_of(asked.page_size)? };
    let (deeds, next_page_token) = scan(cx, Listed::Deeds, wanted, &asked.page_token, shown::deed).await?;
    Ok(v1::ListDeedsResponse { deeds, next_page_token })
}

pub(super) async fn retention(
    cx: &Cx<'_>,
    _: Target,
    asked: v1::ListRetentionRequest,
) -> Result<v1::ListRetentionResponse, Fault> {
    let wanted = page_of(asked.page_size)?;
    let (retention, next_page_token) = scan(cx, Listed::Retention, wanted, &asked.page_token, shown::retention).await?;
    // These releases have no minimum retention periods.
    Ok(v1::ListRetentionResponse { retention, next_page_token, least: Vec::new() })
}

pub(super) async fn notice(cx: &Cx<'_>, _: Target, _: v1::GetNoticeRequest) -> Result<v1::GetNoticeResponse, Fault> {
    let Some(notice) = scan(cx, Listed::Notices, page_of(1)?, "", shown::notice).await?.0.pop() else {
        return Ok(v1::GetNoticeResponse::default());
    };
    let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(cx.who.person)], ..wire::ReadPeople::default() });
    let Outcome::People(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let accepted = page.people.first().is_some_and(|person| person.notice >= notice.version);
    Ok(v1::GetNoticeResponse { notice: Some(notice), accepted })
}

pub(super) async fn stopped(
    cx: &Cx<'_>,
    target: Target,
    asked: v1::ListStoppedRequest,
) -> Result<v1::ListStoppedResponse, Fault> {
    cx.only_operators()?;
    let after = match asked.page_token.as_str() {
        "" => bytes::Bytes::new(),
        token => bytes(fields::person("page_token", token)?),
    };
    let call = Call::ScanStopped(wire::ScanStopped { after, limit: MAX_PAGE as u32 });
    let Outcome::Stopped(page) = cx.ask(target, call).await? else { return Err(wrong_answer()) };
    let last = page.stopped.last().filter(|_| page.more).map(|view| convert::person_text(&view.person));
    let stop =
        |view: &wire::StoppedView| Some(shown::stopped(convert::person(&view.person)?, &Stop::decode(&view.row).ok()?));
    let stopped = page.stopped.iter().map(stop).collect::<Option<_>>().ok_or_else(wrong_answer)?;
    Ok(v1::ListStoppedResponse { stopped, next_page_token: last.unwrap_or_default() })
}

pub(super) async fn signers(
    cx: &Cx<'_>,
    target: Target,
    asked: v1::ListSignersRequest,
) -> Result<v1::ListSignersResponse, Fault> {
    let call = Call::ReadSigners(wire::ReadSigners { from: index_of_token(&asked.page_token)? });
    let Outcome::RecordEntries(found) = cx.ask(target, call).await? else { return Err(wrong_answer()) };
    Ok(v1::ListSignersResponse { entries: found.entries, next_page_token: token_of_index(found.next) })
}

pub(super) async fn hashes(
    cx: &Cx<'_>,
    target: Target,
    asked: v1::ListRecordHashesRequest,
) -> Result<v1::ListRecordHashesResponse, Fault> {
    fields::items("subtrees", asked.subtrees.len())?;
    let (heights, indexes) = asked.subtrees.iter().map(|at| (at.height, at.index)).unzip();
    let call = Call::ReadHashes(wire::ReadHashes { heights, indexes });
    let Outcome::Hashes(found) = cx.ask(target, call).await? else { return Err(wrong_answer()) };
    Ok(v1::ListRecordHashesResponse { hashes: found.hashes })
}

pub(super) async fn checkpoint(
    cx: &Cx<'_>,
    target: Target,
    asked: v1::GetCheckpointsRequest,
) -> Result<v1::GetCheckpointsResponse, Fault> {
    let known = audit_fields::known_checkpoints(&asked.known)?.into_iter();
    let known = known.map(|(shard, size)| wire::RecordSize { shard: bytes(shard), size }).collect();
    let call = Call::ReadRecordCheckpoint(wire::ReadRecordCheckpoint { known });
    let Outcome::RecordCheckpoint(told) = cx.ask(target, call).await? else { return Err(wrong_answer()) };
    let checkpoint = (!told.note.is_empty()).then(|| v1::RecordCheckpoint {
        shard: ShardId::from_slice(&told.shard).map(text).unwrap_or_default(),
        note: told.note,
        consistency: told.consistency,
        voters: told.voters,
        made: optional_timestamp(told.made_us),
    });
    Ok(v1::GetCheckpointsResponse { checkpoints: checkpoint.into_iter().collect() })
}
