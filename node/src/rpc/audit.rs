//! Records audited accesses to the audit log, and handles the calls of records officers.

use std::sync::Arc;

use hansard_domain::{
    CollectionId, Kind, Refusal, RequestId,
    meta::{
        MetaAction, MetaCommand, MetaOutcome,
        accounts::{
            AccountAction,
            audit::{self, AuditAction, Grant, Listed, Reach, RecordFilter, RetentionTarget},
        },
    },
    read,
};
use hansard_policy::{MetaPermit, decide_meta};
use hansard_proto::{cluster::v1 as wire, convert::optional_id_of_bytes, rpc::Status, status};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use super::{
    audit_search,
    calls::{Principal, limit},
    people::{read_meta, replica},
    refusals, reply,
};
use crate::{
    error::invalid,
    meta,
    shard::{MetaShard, ReadError, ShardHandle},
    state::Node,
};

/// Reads raw rows for a router that has just written a row, or that iterates over a collection.
pub(super) async fn scan(
    node: &Arc<Node>,
    principal: Principal,
    wanted: &wire::ScanKeeping,
) -> Result<wire::KeepingPage, Status> {
    let listed = u8::try_from(wanted.what).ok().and_then(Listed::from_number);
    let listed = listed.ok_or_else(|| invalid("unknown list type"))?;
    let kind = match wanted.kind {
        0 => None,
        number => u16::try_from(number).ok().and_then(Kind::from_number),
    };
    let (case, person) = (wanted.case.clone(), optional_id_of_bytes("person", &wanted.person)?);
    let filter = RecordFilter { case, person, kind, id: wanted.id.to_vec(), in_force_us: None };
    let (rows, next) = list(node, principal, listed, filter, wanted.after.to_vec(), limit(wanted.limit)).await?;
    let row = |(id, row): (Vec<u8>, Vec<u8>)| wire::KeepingRow { id: id.into(), row: row.into() };
    Ok(wire::KeepingPage { rows: rows.into_iter().map(row).collect(), next: next.into() })
}

/// Lists audit administration rows. Records officers see all of them, auditors see their own cases and scopes, and
/// everyone sees the retention periods and the notice.
pub(super) async fn list(
    node: &Arc<Node>,
    principal: Principal,
    listed: Listed,
    mut filter: RecordFilter,
    after: Vec<u8>,
    limit: usize,
) -> Result<audit::Listing, Status> {
    let now_us = node.member.seams.clock.now_us();
    let look = move |rows: &ShardRows| {
        let officer = principal.operator || audit::is_officer(rows, principal.person)?;
        match listed {
            _ if officer => {}
            Listed::Retention | Listed::LeastTimes | Listed::Notices => {}
            Listed::Cases | Listed::Scopes => filter.person = Some(principal.person),
            Listed::Collections => (filter.person, filter.in_force_us) = (Some(principal.person), Some(now_us)),
            Listed::Collected => {
                let of = match CollectionId::from_slice(&filter.id) {
                    Ok(id) => audit::collection(rows, id)?,
                    Err(_) => None,
                };
                let scopes =
                    of.map(|of| audit::scopes(rows, principal.person, &of.case, now_us, Grant::Reading)).transpose()?;
                if scopes.is_none_or(|scopes| scopes.is_empty()) {
                    return Ok(Err(Refusal::CollectionUnknown));
                }
            }
            Listed::Holds | Listed::Acceptances | Listed::Deeds => return Ok(Err(Refusal::NotOfficer)),
        }
        let (mut found, next) = audit::list(rows, listed, &filter, &after, limit)?;
        // The list must not reveal a private room to a caller who does not already know of it.
        let names_room = |(key, row): &(Vec<u8>, Vec<u8>)| match listed {
            Listed::Retention => matches!(RetentionTarget::read(key, row), Some((RetentionTarget::Room(_), _))),
            Listed::LeastTimes => matches!(audit::read_least(key, row), Some((RetentionTarget::Room(_), _))),
            _ => false,
        };
        found.retain(|row| officer || !names_room(row));
        Ok(Ok((found, next)))
    };
    let found = match listed {
        // These lists are visible to all users.
        Listed::Notices | Listed::Retention | Listed::LeastTimes => read_meta(node, look).await?,
        _ => replica(node)?.read(look).await.map_err(reply::reading)?,
    };
    let (rows, next) = found.map_err(status::from_refusal)?;
    if listed == Listed::Acceptances {
        note_look(node, principal, "users who have accepted the notice".to_owned()).await?;
    }
    Ok((rows, next))
}

/// Authorises and commits an auditor's access, then returns what the auditor's scopes in that case cover. Only scopes
/// that include `grant` count.
pub(super) async fn reaches(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    look: AuditAction,
    wanted: Grant,
) -> Result<Vec<Reach>, Status> {
    let case = look.case().to_owned();
    let time_us = commit(node, principal, request, look).await?;
    audit_search::reaches(node, principal.person, &case, time_us, wanted).await
}

/// Commits an audit action through the leader of `meta`, which may be another node, and returns the commit time.
pub(super) async fn commit(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    action: AuditAction,
) -> Result<i64, Status> {
    let action = MetaAction::Account(AccountAction::Audit(action));
    check_readable(node, &action)?;
    match decide_meta(Some(&asks(principal)), action) {
        Ok(permit) => propose(node, request, permit).await,
        Err(refusal) => {
            refusals::note(node, principal.person, refusal).await;
            Err(status::from_refusal(refusal))
        }
    }
}

/// Records an access that the caller's role permits. Identical calls within a minute, such as one call to each shard,
/// share one audit event.
pub(super) async fn look_by_role(
    node: &Arc<Node>,
    principal: Principal,
    reason: &str,
    what: String,
) -> Result<(), Status> {
    let permit = hansard_policy::look_by_role(&asks(principal), reason.to_owned(), what);
    check_readable(node, permit.action())?;
    let request = RequestId::derive_minute(node.member.seams.clock.now_us(), &permit.action().content());
    propose(node, request, permit).await.map(drop)
}

/// Like `look_by_role`, for a list that exists at every feature level. At levels that cannot record the access the list
/// is still empty, so nothing is recorded.
pub(super) async fn note_look(node: &Arc<Node>, principal: Principal, what: String) -> Result<(), Status> {
    match node.member.view().is_none_or(|view| view.level() < hansard_domain::level::ACCOUNTS) {
        true => Ok(()),
        false => look_by_role(node, principal, "", what).await,
    }
}

fn asks(Principal { person, operator, provision }: Principal) -> hansard_policy::Principal {
    hansard_policy::Principal { person, operator, provision }
}

/// Refuses an action above the cluster's feature level: replicas of earlier releases could not decode it, so it must
/// never reach the log.
fn check_readable(node: &Node, action: &MetaAction) -> Result<(), Status> {
    if node.member.view().is_none_or(|view| view.level() < action.since()) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    MetaAction::of_people(action.kind(), &action.content()).map(drop).map_err(|error| invalid(error.to_string()))
}

async fn propose(node: &Arc<Node>, request: RequestId, permit: MetaPermit) -> Result<i64, Status> {
    if meta::is_alone(&node.member) {
        return Err(status::office_alone(&node.member.local.site));
    }
    let (person, rule) = (permit.actor(), permit.rule().number());
    let command = MetaCommand { rule, ..meta::command(&node.member, permit.actor(), request, permit.into_action()) };
    match meta::propose(&node.member, command).await {
        Ok(MetaOutcome::Committed { time_us, .. }) => Ok(time_us),
        Ok(MetaOutcome::Refused(refusal)) => {
            node.throttles.refused_looks.note(person, Instant::now());
            Err(status::from_refusal(refusal))
        }
        Ok(MetaOutcome::Enrolled { .. }) => Err(status::unknown_outcome("unexpected response type from meta")),
        Err(error) => Err(status::unknown_outcome(error.to_string())),
    }
}

/// Waits until the local replica of `meta` has applied its audit log up to `time_us`.
pub(super) async fn catch_up(meta: &MetaShard, time_us: i64) -> Result<(), Status> {
    let mut applied = meta.progress().applied();
    loop {
        applied.borrow_and_update();
        if meta.read_applied(read::last_us).await.map_err(reply::reading)? >= time_us {
            return Ok(());
        }
        applied.changed().await.map_err(|_| reply::reading(ReadError::Stopped))?;
    }
}

/// Applies to this shard the legal holds that were placed or lifted up to the requested time.
pub(super) async fn follow_holds(
    node: &Arc<Node>,
    shard: &ShardHandle,
    wanted: &wire::FollowHolds,
) -> Result<wire::Done, Status> {
    catch_up(&replica(node)?, wanted.time_us).await?;
    shard.follow_holds().await.map_err(reply::proposing)?;
    Ok(wire::Done::default())
}

pub(super) async fn check_officer(node: &Arc<Node>, principal: Principal) -> Result<(), Status> {
    let who = principal.person;
    let officer = replica(node)?.read_applied(move |rows| audit::is_officer(rows, who)).await;
    if !principal.operator && !officer.map_err(reply::reading)? {
        refusals::note(node, who, Refusal::NotOfficer).await;
        return Err(status::from_refusal(Refusal::NotOfficer));
    }
    Ok(())
}
