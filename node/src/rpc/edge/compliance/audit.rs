//! Records audited accesses to the audit log, and handles the calls of records officers.

use std::sync::Arc;

use hansard_domain::meta::compliance::audit::{
    self, AuditAction, Grant, ListKind, RecordFilter, ResolvedExtent, RetentionTarget,
};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::{MetaAction, MetaCommand, MetaOutcome};
use hansard_domain::{CollectionId, Kind, Refusal, RequestId};
use hansard_policy::{MetaPermit, decide_meta};
use hansard_proto::{cluster::v1 as wire, convert::optional_id_of_bytes, rpc::Status, status};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use crate::{
    error::invalid,
    meta,
    rpc::{
        caller::Principal,
        params::limit,
        refusals,
        replicas::{read_meta, replica},
        reply, scopes,
    },
    shard::ShardHandle,
    state::Node,
};

/// Returns the encoded rows of a compliance list, for a router that has just written a row or that iterates over a
/// collection.
pub(crate) async fn scan(
    node: &Arc<Node>,
    principal: Principal,
    params: &wire::ScanKeeping,
) -> Result<wire::KeepingPage, Status> {
    let listed = u8::try_from(params.what).ok().and_then(ListKind::from_number);
    let listed = listed.ok_or_else(|| invalid("unknown list type"))?;
    let kind = match params.kind {
        0 => None,
        number => u16::try_from(number).ok().and_then(Kind::from_number),
    };
    let (case, person) = (params.case.clone(), optional_id_of_bytes("person", &params.person)?);
    let filter = RecordFilter { case, person, kind, id: params.id.to_vec(), in_force_us: None };
    let (rows, next) = list(node, principal, listed, filter, params.after.to_vec(), limit(params.limit)).await?;
    let row = |(id, row): (Vec<u8>, Vec<u8>)| wire::KeepingRow { id: id.into(), row: row.into() };
    Ok(wire::KeepingPage { rows: rows.into_iter().map(row).collect(), next: next.into() })
}

/// Lists compliance rows, such as cases and legal holds. Records officers see all of them. Auditors see their own
/// cases, scopes and collections. Everyone sees the notice, and the retention periods that name no room.
pub(crate) async fn list(
    node: &Arc<Node>,
    principal: Principal,
    listed: ListKind,
    mut filter: RecordFilter,
    after: Vec<u8>,
    limit: usize,
) -> Result<audit::Listing, Status> {
    let now_us = node.member.seams.clock.now_us();
    let query = move |rows: &ShardRows| {
        let officer = principal.operator || audit::is_officer(rows, principal.person)?;
        match listed {
            _ if officer => {}
            ListKind::Retention | ListKind::MinRetention | ListKind::Notices => {}
            ListKind::Cases | ListKind::Scopes => filter.person = Some(principal.person),
            ListKind::Collections => (filter.person, filter.in_force_us) = (Some(principal.person), Some(now_us)),
            ListKind::Collected => {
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
            ListKind::Holds | ListKind::Acceptances | ListKind::AuditEvents => return Ok(Err(Refusal::NotOfficer)),
        }
        let (mut found, next) = audit::list(rows, listed, &filter, &after, limit)?;
        // The list must not reveal a private room to a caller who does not already know of it.
        let names_room = |(key, row): &(Vec<u8>, Vec<u8>)| match listed {
            ListKind::Retention => matches!(RetentionTarget::read(key, row), Some((RetentionTarget::Room(_), _))),
            ListKind::MinRetention => {
                matches!(audit::decode_min_retention(key, row), Some((RetentionTarget::Room(_), _)))
            }
            _ => false,
        };
        found.retain(|row| officer || !names_room(row));
        Ok(Ok((found, next)))
    };
    let found = match listed {
        // These lists are visible to all users.
        ListKind::Notices | ListKind::Retention | ListKind::MinRetention => read_meta(node, query).await?,
        _ => replica(node)?.read(query).await.map_err(reply::reading)?,
    };
    let (rows, next) = found.map_err(status::from_refusal)?;
    if listed == ListKind::Acceptances {
        record_list_access(node, principal, "users who have accepted the notice".to_owned()).await?;
    }
    Ok((rows, next))
}

/// Authorises and commits an auditor's access, then returns what the auditor's scopes in that case cover. Only scopes
/// that include `grant` count.
pub(super) async fn commit_access(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    action: AuditAction,
    grant: Grant,
) -> Result<Vec<ResolvedExtent>, Status> {
    let case = action.case().to_owned();
    let time_us = commit(node, principal, request, action).await?;
    scopes::reaches(node, principal.person, &case, time_us, grant).await
}

/// Commits an audit action through the leader of `meta`, which may be another node, and returns the commit time.
pub(super) async fn commit(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    action: AuditAction,
) -> Result<i64, Status> {
    let action = MetaAction::Account(AccountAction::Audit(action));
    check_decodable(node, &action)?;
    match decide_meta(Some(&principal.into()), action) {
        Ok(permit) => propose(node, request, permit).await,
        Err(refusal) => Err(refusals::refuse(node, principal.person, refusal).await),
    }
}

/// Records an access that the caller's role permits. Identical calls within a minute, such as one call to each shard,
/// share one audit event.
pub(super) async fn record_access_by_role(
    node: &Arc<Node>,
    principal: Principal,
    reason: &str,
    description: String,
) -> Result<(), Status> {
    let permit = hansard_policy::permit_access_by_role(&principal.into(), reason.to_owned(), description);
    check_decodable(node, permit.action())?;
    let request = RequestId::derive_minute(node.member.seams.clock.now_us(), &permit.action().content());
    propose(node, request, permit).await.map(drop)
}

/// Like `record_access_by_role`, for a list that exists at every feature level. At levels that cannot record the
/// access the list is still empty, so nothing is recorded.
pub(crate) async fn record_list_access(
    node: &Arc<Node>,
    principal: Principal,
    description: String,
) -> Result<(), Status> {
    match node.member.has_level(hansard_domain::level::ACCOUNTS) {
        true => record_access_by_role(node, principal, "", description).await,
        false => Ok(()),
    }
}

/// Refuses an action above the cluster's feature level: replicas of earlier releases could not decode it, so it must
/// never reach the log.
fn check_decodable(node: &Node, action: &MetaAction) -> Result<(), Status> {
    if !node.member.has_level(action.min_level()) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    MetaAction::decode_user_action(action.kind(), &action.content())
        .map(drop)
        .map_err(|error| invalid(error.to_string()))
}

async fn propose(node: &Arc<Node>, request: RequestId, permit: MetaPermit) -> Result<i64, Status> {
    if meta::is_isolated(&node.member) {
        return Err(status::office_isolated(&node.member.local.site));
    }
    let (person, rule) = (permit.actor(), permit.rule().number());
    let command = MetaCommand { rule, ..meta::command(&node.member, permit.actor(), request, permit.into_action()) };
    match meta::propose(&node.member, command).await {
        Ok(MetaOutcome::Committed { time_us, .. }) => Ok(time_us),
        Ok(MetaOutcome::Refused(refusal)) => {
            node.throttles.refused_accesses.record(person, Instant::now());
            Err(refusals::recorded(refusal))
        }
        Ok(MetaOutcome::Enrolled { .. }) => Err(status::unknown_outcome("unexpected response type from meta")),
        Err(error) => Err(status::unknown_outcome(error.to_string())),
    }
}

/// Applies to this shard the legal holds that were placed or lifted up to the requested time.
pub(crate) async fn follow_holds(
    node: &Arc<Node>,
    shard: &ShardHandle,
    params: &wire::FollowHolds,
) -> Result<wire::Done, Status> {
    scopes::catch_up(&replica(node)?, params.time_us).await?;
    shard.follow_holds().await.map_err(reply::proposing)?;
    Ok(wire::Done::default())
}

pub(crate) async fn check_officer(node: &Arc<Node>, principal: Principal) -> Result<(), Status> {
    let who = principal.person;
    let officer = replica(node)?.read_applied(move |rows| audit::is_officer(rows, who)).await;
    if !principal.operator && !officer.map_err(reply::reading)? {
        return Err(refusals::refuse(node, who, Refusal::NotOfficer).await);
    }
    Ok(())
}
