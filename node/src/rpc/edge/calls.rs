//! Dispatches a router's call: checks the principal and the placement epoch, then passes the call to its handler.

use std::{convert::identity, future::ready, sync::Arc, time::Duration};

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
    confirmation::Confirmed,
    handler::{Handler, handler},
    identity::{accounts, deferrals, people, restricted_bots},
    legacy,
    reads::{self, ReadContext},
    rooms::{branches, claims, history, hooks, imports, lookups},
};
use crate::{
    meta, office,
    rpc::{
        caller::{self, Principal, no_principal},
        follower_reads, refusals,
        replicas::{self, addressed_shard},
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
            Box::pin(is_provisional(node, shard)).await.map(|provisional| (outcome, provisional))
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
        return handler(report_refusals(node, &addressed_shard(node, &view, &call)?, person, report), identity).await;
    }
    let mut principal = call.principal.as_ref().map(|principal| caller::check(node, principal, &view)).transpose()?;
    let body = call.call.as_ref().ok_or_else(|| crate::error::invalid("the call is empty"))?;
    if let Some((bot, caller)) = principal.as_mut().zip(call.principal.as_ref().filter(|it| !it.owner.is_empty())) {
        restricted_bots::require_current_accounts(node, &view, caller, body)?;
        let delegation = Box::pin(restricted_bots::delegation(node, *bot)).await?;
        if delegation != Delegation::Full {
            *bot = Principal { is_restricted: true, operator: false, ..*bot };
            if let Some(response) = restricted_bots::response(&call, *bot, delegation) {
                return response;
            }
        }
    }
    let addressed = || addressed_shard(node, &view, &call);
    if let Some(handler) = before_sign_in(node, &call, body, principal, addressed)? {
        return handler.await;
    }
    let caller = principal.ok_or_else(no_principal)?;
    let cx = ReadContext { node, view: &view, call: &call, caller, as_of_us: None, inline: None };
    match body {
        _ if call.as_of => handler(as_of(cx, body), Outcome::AsOf).await,
        Call::Read(read) => reads::handle(&cx, read).await.map(Outcome::Response),
        Call::ReadShards(read) => handler(reads::batch::handle(&cx, read, confirmed), Outcome::ShardResponses).await,
        Call::ReadHistories(batch) => handler(history::read_batch(caller, batch, confirmed), Outcome::Histories).await,
        Call::ReadHistory(params) => {
            handler(history::read(node, &addressed()?, caller, params, confirmed), Outcome::History).await
        }
        _ => {
            if let Some(handler) = legacy::handle(&cx, body).or_else(|| on_node(&cx, body)) {
                return handler.await;
            }
            in_shard(node, &addressed()?, caller, body).await
        }
    }
}

/// Replies once the reads that are already queued have started. Routers limit their reads by the delay of pings. If a
/// ping passed the queue, they would send more reads than the node can serve before they time out (ADR 60).
async fn ping(node: &Node) -> Result<wire::Done, Status> {
    replicas::replica(node)?.read_applied(|_| Ok(wire::Done::default())).await.map_err(reply::reading)
}

/// Returns the handler of a call that needs no principal, or `None` for any other call.
fn before_sign_in<'a>(
    node: &'a Arc<Node>,
    call: &wire::NodeCall,
    body: &'a Call,
    principal: Option<Principal>,
    addressed: impl FnOnce() -> Result<ShardHandle, Status>,
) -> Result<Option<Handler<'a>>, Status> {
    Ok(Some(match body {
        Call::ResolvePerson(params) => handler(people::resolve(node, principal, params), Outcome::Person),
        Call::Ping(_) => handler(ping(node), Outcome::Done),
        Call::ChangeMeta(params) => handler(accounts::change(node, principal, params), Outcome::MetaChanged),
        Call::FindAccounts(params) => handler(accounts::find(node, principal, params), Outcome::People),
        Call::TakeTurn(params) => handler(coordination::take_turn(node, params), Outcome::Turn),
        Call::ShareKeys(keys) => handler(ready(coordination::share_keys(node, keys)), Outcome::ProviderKeys),
        Call::CountGuess(attempt) => handler(coordination::count_password_attempt(node, attempt), Outcome::Guess),
        Call::CopyGuess(attempt) => handler(ready(coordination::copy_password_attempt(node, attempt)), Outcome::Guess),
        Call::CountLeavers(params) => {
            handler(coordination::count_deprovisioned(node, principal, params), Outcome::Leavers)
        }
        Call::ResolveHook(params) => {
            let shard = addressed()?;
            handler(async move { hooks::resolve(node, &shard, params).await }, Outcome::ResolvedHook)
        }
        Call::ReadCredentials(params) if ShardId::from_slice(&call.shard).is_ok_and(|shard| shard != ShardId::META) => {
            let shard = addressed()?;
            handler(async move { deferrals::session(node, &shard, params).await }, Outcome::Credentials)
        }
        Call::ReadCredentials(params) => handler(accounts::credentials(node, principal, params), Outcome::Credentials),
        _ => return Ok(None),
    }))
}

/// Returns the handler of a call that addresses `meta` or the node itself, or `None` for any other call.
fn on_node<'a>(cx: &ReadContext<'a>, body: &'a Call) -> Option<Handler<'a>> {
    let ReadContext { node, view, call, caller: principal, .. } = *cx;
    let timeout = Duration::from_millis(call.deadline_ms.into());
    Some(match body {
        Call::ReadStatus(params) => handler(status_view::status(node, params), move |status| {
            Outcome::StatusView(if principal.operator { status } else { status.for_non_operators() })
        }),
        Call::EnterBranch(params) => {
            let enter = async move {
                branches::enter(node, view, &addressed_shard(node, view, call)?, principal.person, params).await
            };
            handler(enter, Outcome::Branch)
        }
        Call::ReadPeople(params) => handler(people::read(node, principal, params), Outcome::People),
        Call::ScanPeople(params) => handler(people::scan(node, principal, params), Outcome::People),
        Call::ReadGroups(params) => handler(accounts::groups(node, principal, params), Outcome::Groups),
        Call::ScanMemberships(params) => handler(accounts::memberships(node, principal, params), Outcome::Memberships),
        Call::ReadPolicy(params) => handler(policy::read_policy(node, principal, params), Outcome::Policy),
        Call::ScanKeeping(params) => handler(audit::scan(node, principal, params), Outcome::Keeping),
        Call::ReadNotes(params) => handler(accounts::notes(node, principal, params), Outcome::Notes),
        Call::RecordOffboarding(params) => {
            let record = async move {
                principal.require_operator(node).await?;
                audit::record_list_access(node, principal, params.summary.clone()).await
            };
            handler(record, |_| Outcome::Done(wire::Done::default()))
        }
        Call::Search(params) => {
            let (site, person) = (&node.member.config.site, convert::bytes(principal.person));
            let search = async move { node.search_workers.search(view, site, &person, params, None, timeout).await };
            handler(search, Outcome::Found)
        }
        Call::SearchRecord(params) => handler(audit_search::search(node, principal, params, timeout), Outcome::Found),
        Call::Operate(command) => handler(operate::operate(node, principal, command), Outcome::Done),
        _ => return None,
    })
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

fn in_shard<'a>(node: &'a Arc<Node>, shard: &'a ShardHandle, principal: Principal, call: &'a Call) -> Handler<'a> {
    match call {
        Call::Claim(params) => handler(claims::claim(node, shard, principal, params), identity),
        Call::ReuseRoom(params) => handler(claims::reuse_room(node, shard, principal, params), identity),
        Call::LeaseGroupDm(params) => handler(ready(coordination::lease_group_dm(node, params)), Outcome::Turn),
        Call::FindOutcome(params) => handler(claims::find_outcome(shard, principal, params), identity),
        Call::CheckHook(params) => handler(hooks::check(node, shard, principal, params), Outcome::Done),
        Call::ClaimConversation(params) => {
            handler(imports::claim(node, shard, principal, params), Outcome::ClaimedConversation)
        }
        Call::FindImportedRooms(params) => {
            handler(imports::find_rooms(node, shard, principal, params), Outcome::ImportedRooms)
        }
        Call::ImportRoom(params) => handler(imports::room(node, shard, principal, params), Outcome::Response),
        Call::ImportItems(params) => handler(imports::items(node, shard, principal, params), Outcome::Response),
        Call::PreviewImportRoom(params) => handler(imports::preview(node, shard, principal, params), Outcome::Response),
        Call::WithdrawImport(params) => handler(imports::withdraw(node, shard, principal, params), Outcome::Response),

        Call::ReadFile(params) => handler(history::read_file(node, shard, principal, params), Outcome::File),
        Call::CheckRooms(params) => handler(policy::check_rooms(node, shard, principal, params), Outcome::SplitRooms),
        Call::AskReview(params) => handler(reviews::decide(node, shard, principal, params), Outcome::Reviews),
        Call::LookAtShard(params) => handler(audited_access::messages(node, shard, principal, params), Outcome::Look),
        Call::ExportMessages(params) => {
            handler(audit_search::export(node, shard, principal, params), Outcome::RecordEntries)
        }
        Call::LookAtSent(params) => handler(abuse::list_or_redact_sent(node, shard, principal, params), Outcome::Sent),
        Call::FollowHolds(params) => handler(audit::follow_holds(node, shard, params), Outcome::Done),
        Call::Quarantine(wire::Quarantine { release: Some(params), .. }) => {
            handler(quarantine::release(node, shard, principal, params), Outcome::Quarantine)
        }
        Call::EraseContents(params) => handler(erasure::erase(node, shard, principal, params), Outcome::Erased),
        Call::FindNextRoom(params) => handler(erasure::next_room(node, shard, principal, params), Outcome::NextRoom),
        Call::FindMembership(_) => handler(lookups::find_membership(shard, principal.person), Outcome::NextRoom),
        Call::FindRoom(params) => handler(lookups::find_room(shard, params), Outcome::NextRoom),
        Call::RehearseRooms(params) => handler(dry_run::run(node, shard, principal, params), Outcome::Rehearsal),
        _ => Box::pin(ready(Err(crate::error::invalid("a room shard cannot serve this call")))),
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
