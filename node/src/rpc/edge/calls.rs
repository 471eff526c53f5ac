//! Dispatches a router's call: checks the principal and the placement epoch, then passes the call to its handler.

use std::{sync::Arc, time::Duration};

use hansard_domain::meta::identity::delegation::Delegation;
use hansard_domain::{PersonId, RequestId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::{self, optional_id_of_bytes},
    reason,
    rpc::Status,
    status,
};

use super::{
    cluster::{coordination, operate, status_view},
    compliance::{abuse, audit, audit_search, audited_access, dry_run, erasure, policy, quarantine, reviews},
    identity::{accounts, deferrals, people, restricted_bots},
    legacy,
    reads::{self, ReadContext, batch::Confirmed},
    rooms::{branches, claims, history, hooks, imports, lookups},
};
use crate::{
    meta, office,
    rpc::{
        caller::{self, Principal, no_principal},
        follower_reads, refusals,
        replicas::addressed_shard,
        reply,
    },
    shard::{RefusalReport, ShardHandle},
    state::Node,
};

/// Creates the call's tracing span as a child of the router's span.
pub(super) fn span(id: u64, traceparent: &str) -> tracing::Span {
    let span = tracing::debug_span!("call", id);
    if !traceparent.is_empty() {
        hansard_runtime::telemetry::continue_trace(&span, traceparent);
    }
    span
}

/// Handles any call that is not a proposal. The reply says whether a change is provisional, and whether a refusal has
/// yet to be recorded, so that no handler has to.
pub(super) async fn answer(node: &Arc<Node>, call: wire::NodeCall, confirmed: Confirmed) -> wire::NodeReply {
    let (id, shard) = (call.id, ShardId::from_slice(&call.shard).unwrap_or(ShardId::META));
    let is_change = call.call.as_ref().is_some_and(Call::is_change);
    let (result, is_recorded) = refusals::track(outcome(node, call, confirmed)).await;
    let result = match result {
        // A claim's outcome has its own mark.
        Ok(outcome) if is_change && !matches!(outcome, Outcome::Proposed(_)) => {
            is_provisional(node, shard).await.map(|provisional| (outcome, provisional))
        }
        result => result.map(|outcome| (outcome, false)),
    };
    let unrecorded = result.is_err() && !is_recorded;
    let (outcome, provisional) = result.unwrap_or_else(|status| (Outcome::Status(status), false));
    wire::NodeReply { id, outcome: Some(outcome), provisional, unrecorded }
}

/// Whether the change that a call has just made is stored at only one site.
async fn is_provisional(node: &Node, shard: ShardId) -> Result<bool, Status> {
    if shard == ShardId::META {
        return Ok(serves_isolated(node, shard) || node.member.host.meta().is_none_or(|meta| meta.is_provisional()));
    }
    let Some(shard) = node.member.host.get(shard) else { return Ok(true) };
    // A retry may have found its outcome in the rows, without waiting for a second site.
    shard.wait_for_offsite().await.map_err(reply::proposing)?;
    Ok(shard.provisional_index().is_provisional())
}

async fn outcome(node: &Arc<Node>, call: wire::NodeCall, confirmed: Confirmed) -> Result<Outcome, Status> {
    let shard = ShardId::from_slice(&call.shard).unwrap_or(ShardId::META);
    match dispatch(node, call, confirmed).await {
        // The router reached the right node, so the unreachable leader is the leader of `meta`.
        Err(error) if status::has_reason(&error, reason::NOT_LEADER) && serves_isolated(node, shard) => {
            Err(status::office_isolated(&node.member.local.site))
        }
        answer => answer,
    }
}

/// Returns whether this node serves `shard` in an isolated office.
fn serves_isolated(node: &Node, shard: ShardId) -> bool {
    match shard {
        ShardId::META => office::acting_for_meta(&node.member).is_some(),
        _ => meta::is_isolated(&node.member) && node.member.host.get(shard).is_some_and(|shard| shard.is_leader()),
    }
}

async fn dispatch(node: &Arc<Node>, call: wire::NodeCall, confirmed: Confirmed) -> Result<Outcome, Status> {
    let view = node.member.view().ok_or_else(|| reply::not_leader(None))?;
    // A report is about the user, not on their behalf, so it is recorded even if their access has ended meanwhile.
    if let Some(Call::ReportRefusals(report)) = &call.call {
        let person = caller::person(call.principal.as_ref().ok_or_else(no_principal)?)?;
        return report_refusals(node, &addressed_shard(node, &view, &call)?, person, report).await;
    }
    let mut principal = call.principal.as_ref().map(|principal| caller::check(node, principal, &view)).transpose()?;
    let body = call.call.as_ref().ok_or_else(|| crate::error::invalid("the call is empty"))?;
    if let Some(bot) = &mut principal
        && call.principal.as_ref().is_some_and(|caller| !caller.owner.is_empty())
        && let delegation = restricted_bots::delegation(node, *bot).await?
        && delegation != Delegation::Full
    {
        *bot = Principal { is_restricted: true, operator: false, ..*bot };
        if let Some(response) = restricted_bots::response(&call, *bot, delegation) {
            return response;
        }
    }
    if let Call::ResolvePerson(params) = body {
        return people::resolve(node, principal, params).await.map(Outcome::Person);
    }
    match body {
        Call::Ping(_) => return Ok(Outcome::Done(wire::Done::default())),
        Call::ChangeMeta(params) => return accounts::change(node, principal, params).await.map(Outcome::MetaChanged),
        Call::FindAccounts(params) => return accounts::find(node, principal, params).await.map(Outcome::People),
        Call::TakeTurn(params) => return coordination::take_turn(node, params).await.map(Outcome::Turn),
        Call::ShareKeys(keys) => return coordination::share_keys(node, keys).map(Outcome::ProviderKeys),
        Call::CountGuess(attempt) => {
            return coordination::count_password_attempt(node, attempt).await.map(Outcome::Guess);
        }
        Call::CopyGuess(attempt) => return coordination::copy_password_attempt(node, attempt).map(Outcome::Guess),
        Call::CountLeavers(params) => {
            return coordination::count_deprovisioned(node, principal, params).await.map(Outcome::Leavers);
        }
        Call::ResolveHook(params) => {
            let shard = addressed_shard(node, &view, &call)?;
            return Box::pin(hooks::resolve(node, &shard, params)).await.map(Outcome::ResolvedHook);
        }
        Call::ReadCredentials(params) if ShardId::from_slice(&call.shard).is_ok_and(|shard| shard != ShardId::META) => {
            return deferrals::session(node, &addressed_shard(node, &view, &call)?, params)
                .await
                .map(Outcome::Credentials);
        }
        Call::ReadCredentials(params) => {
            return accounts::credentials(node, principal, params).await.map(Outcome::Credentials);
        }
        _ => {}
    }
    let principal = principal.ok_or_else(no_principal)?;

    let cx = ReadContext { node, view: &view, call: &call, caller: principal, as_of_us: None, inline: None };
    if call.as_of {
        return Box::pin(as_of(cx, body)).await.map(Outcome::AsOf);
    }
    if let Call::Read(read) = body {
        return reads::handle(&cx, read).await.map(Outcome::Response);
    }
    if let Call::ReadShards(read) = body {
        return Box::pin(reads::batch::handle(&cx, read, confirmed)).await.map(Outcome::ShardResponses);
    }

    if let Some(response) = Box::pin(legacy::handle(&cx, body)).await? {
        return Ok(response);
    }
    match body {
        Call::ReadStatus(params) => {
            let status = status_view::status(node, params).await?;
            return Ok(Outcome::StatusView(if principal.operator { status } else { status.for_non_operators() }));
        }
        Call::EnterBranch(params) => {
            let shard = addressed_shard(node, &view, &call)?;
            return Box::pin(branches::enter(node, &view, &shard, principal.person, params)).await.map(Outcome::Branch);
        }
        Call::ReadPeople(params) => return people::read(node, principal, params).await.map(Outcome::People),
        Call::ScanPeople(params) => return people::scan(node, principal, params).await.map(Outcome::People),
        Call::ReadGroups(params) => return accounts::groups(node, principal, params).await.map(Outcome::Groups),
        Call::ScanMemberships(params) => {
            return accounts::memberships(node, principal, params).await.map(Outcome::Memberships);
        }
        Call::ReadPolicy(params) => return policy::read_policy(node, principal, params).await.map(Outcome::Policy),
        Call::ScanKeeping(params) => return audit::scan(node, principal, params).await.map(Outcome::Keeping),
        Call::ReadNotes(params) => return accounts::notes(node, principal, params).await.map(Outcome::Notes),
        Call::RecordOffboarding(params) => {
            principal.require_operator(node).await?;
            audit::record_list_access(node, principal, params.summary.clone()).await?;
            return Ok(Outcome::Done(wire::Done::default()));
        }
        Call::Search(params) => {
            let (site, timeout) = (&node.member.config.site, Duration::from_millis(call.deadline_ms.into()));
            let person = convert::bytes(principal.person);
            let found = node.search_workers.search(&view, site, &person, params, None, timeout);
            return Box::pin(found).await.map(Outcome::Found);
        }
        Call::SearchRecord(params) => {
            let timeout = Duration::from_millis(call.deadline_ms.into());
            return audit_search::search(node, principal, params, timeout).await.map(Outcome::Found);
        }
        _ => {}
    }
    if let Call::Operate(command) = body {
        return operate::operate(node, principal, command).await.map(Outcome::Done);
    }
    in_shard(node, &addressed_shard(node, &view, &call)?, principal, body).await
}

/// Serves a read from the local rows of a replica that cannot reach its leader.
async fn as_of(cx: ReadContext<'_>, body: &Call) -> Result<wire::AsOf, Status> {
    let shard = cx.shard()?;
    let time_us = follower_reads::as_of_us(cx.node, cx.view, &shard)?;
    let (cx, response) = (ReadContext { as_of_us: Some(time_us), ..cx }, wire::AsOf { time_us, ..Default::default() });
    match body {
        Call::Read(read) => Ok(wire::AsOf { response: reads::handle(&cx, read).await?, ..response }),

        Call::ReadHistory(params) => {
            let page = follower_reads::read_as_of(&shard, history::query(&shard, cx.caller, params)?).await?;
            Ok(wire::AsOf { history: Some(history::page_to_wire(page, Duration::ZERO)), ..response })
        }
        _ => Err(crate::error::invalid("only room reads can be served as of an earlier time")),
    }
}

async fn in_shard(node: &Arc<Node>, shard: &ShardHandle, principal: Principal, call: &Call) -> Result<Outcome, Status> {
    history::check_room_visible(node, shard, principal, call).await?;
    match call {
        Call::Claim(params) => claims::claim(node, shard, principal, params).await,
        Call::ReuseRoom(params) => claims::reuse_room(node, shard, principal, params).await,
        Call::FindOutcome(params) => claims::find_outcome(shard, principal, params).await,
        Call::CheckHook(params) => Box::pin(hooks::check(node, shard, principal, params)).await.map(Outcome::Done),
        Call::ClaimConversation(params) => {
            Box::pin(imports::claim(node, shard, principal, params)).await.map(Outcome::ClaimedConversation)
        }
        Call::ImportRoom(params) => {
            Box::pin(imports::room(node, shard, principal, params)).await.map(Outcome::Response)
        }
        Call::ImportItems(params) => {
            Box::pin(imports::items(node, shard, principal, params)).await.map(Outcome::Response)
        }

        Call::ReadHistory(params) => history::read(node, shard, principal, params).await.map(Outcome::History),
        Call::ReadFile(params) => history::read_file(shard, principal, params).await.map(Outcome::File),
        Call::CheckRooms(params) => policy::check_rooms(node, shard, principal, params).await.map(Outcome::SplitRooms),
        Call::AskReview(params) => reviews::decide(node, shard, principal, params).await.map(Outcome::Reviews),
        Call::LookAtShard(params) => audited_access::messages(node, shard, principal, params).await.map(Outcome::Look),
        Call::ExportMessages(params) => {
            audit_search::export(node, shard, principal, params).await.map(Outcome::RecordEntries)
        }
        Call::LookAtSent(params) => abuse::list_or_redact_sent(node, shard, principal, params).await.map(Outcome::Sent),
        Call::FollowHolds(params) => audit::follow_holds(node, shard, params).await.map(Outcome::Done),
        Call::Quarantine(wire::Quarantine { release: Some(params), .. }) => {
            quarantine::release(node, shard, principal, params).await.map(Outcome::Quarantine)
        }
        Call::EraseContents(params) => erasure::erase(node, shard, principal, params).await.map(Outcome::Erased),
        Call::FindNextRoom(params) => erasure::next_room(node, shard, principal, params).await.map(Outcome::NextRoom),
        Call::FindMembership(_) => lookups::find_membership(shard, principal.person).await.map(Outcome::NextRoom),
        Call::FindRoom(params) => lookups::find_room(shard, params).await.map(Outcome::NextRoom),
        Call::RehearseRooms(params) => dry_run::run(node, shard, principal, params).await.map(Outcome::Rehearsal),
        _ => Err(crate::error::invalid("a room shard cannot serve this call")),
    }
}

async fn report_refusals(
    node: &Node,
    shard: &ShardHandle,
    person: PersonId,
    report: &wire::ReportRefusals,
) -> Result<Outcome, Status> {
    let request = optional_id_of_bytes("request_id", &report.request_id)?;
    let request = request.unwrap_or_else(|| RequestId::from_bytes(node.member.random_bytes()));
    let counted = RefusalReport {
        person,
        room: None,
        reason: refusals::of_reason(&report.reason),
        count: report.count,
        first_us: report.first_us,
        last_us: report.last_us,
    };
    shard.report_refusals(request, counted).await.map_err(reply::proposing)?;
    Ok(Outcome::Done(wire::Done::default()))
}
