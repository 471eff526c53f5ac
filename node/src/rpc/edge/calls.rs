//! Dispatches a router's call: checks the principal and the placement epoch, then passes the call to its handler.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use hansard_domain::{
    Action, PersonId, Refusal, RequestId, RoomId, ShardId,
    limits::{DEFAULT_PAGE, MAX_PAGE, MAX_PAGE_BYTES, MAX_STALENESS_MS},
    meta::{MetaView, deferred::LOCKED_OUT},
    read::{self, HistoryRequest},
};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::{self, action_of, id_of_bytes, optional_id_of_bytes},
    hot::ProposeCall,
    reason,
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};
use tonic::Code;

use super::cluster::{coordination, operate, status_view};
use super::compliance::{abuse, audit, audit_search, audited_access, dry_run, erasure, policy, quarantine, reviews};
use super::identity::{accounts, deferrals, ownerless_bots, people};
use super::reads::ReadContext;
use super::reads::batch::Confirmed;
use super::rooms::{branches, claims};
use super::{legacy, reads};
use crate::rpc::audit_log::files;
use crate::rpc::{follower_reads, refusals, reply, views};
use crate::{
    meta,
    office::{self, DeferredCommands},
    shard::{ProposeError, ProposeRequest, RefusalReport, ShardHandle},
    state::Node,
    throttles::spam::{self, HeldMessage},
};

/// The caller, checked against the revocation epochs in `meta`.
#[derive(Clone, Copy, Debug)]
pub(in crate::rpc) struct Principal {
    pub(in crate::rpc) person: PersonId,
    pub(in crate::rpc) operator: bool,
    pub(in crate::rpc) provision: bool,
}

/// Creates the call's tracing span as a child of the router's span.
pub(in crate::rpc) fn span(id: u64, traceparent: &str) -> tracing::Span {
    let span = tracing::debug_span!("call", id);
    if !traceparent.is_empty() {
        hansard_runtime::telemetry::continue_trace(&span, traceparent);
    }
    span
}

/// A proposal from a router, with its routing information.
pub(in crate::rpc) struct RoutedProposal {
    shard: ShardId,
    /// The shard's placement epoch, as known to the router.
    epoch: u64,
    /// The user's revocation epoch when the session was admitted.
    person_epoch: u64,
    pub(in crate::rpc) request: ProposeRequest,
}

impl RoutedProposal {
    /// Builds the proposal for a message. Its content shares the buffer that it arrived in.
    pub(in crate::rpc) fn message(call: &ProposeCall<'_>, from: &Bytes) -> RoutedProposal {
        let request = ProposeRequest {
            request: call.request,
            actor: call.person,
            operator: false,
            action: Action::SendMessage { room: call.room },
            content: from.slice_ref(call.content),
        };
        RoutedProposal { shard: call.shard, epoch: call.epoch, person_epoch: call.person_epoch, request }
    }

    /// Decodes the proposal for any action in a room.
    pub(in crate::rpc) fn read(call: &wire::NodeCall, params: &wire::Propose) -> Result<RoutedProposal, Status> {
        let principal = call.principal.as_ref().ok_or_else(no_principal)?;
        let request = ProposeRequest {
            request: id_of_bytes("request_id", &params.request_id)?,
            actor: id_of_bytes("person", &principal.person)?,
            operator: principal.operator,
            action: action_of(params)?,
            content: params.content.clone(),
        };
        let shard = id_of_bytes("shard", &call.shard)?;
        Ok(RoutedProposal { shard, epoch: call.epoch, person_epoch: principal.epoch, request })
    }
}

/// The cluster state that the calls of one batch are checked against, looked up once for all of them.
pub(in crate::rpc) struct BatchContext {
    node: Arc<Node>,
    view: Option<Arc<MetaView>>,
    deferred: Arc<DeferredCommands>,
    shards: Vec<ShardHandle>,
    /// The current time on the spam throttle's clock, in seconds.
    now_s: u32,
}

impl BatchContext {
    pub(in crate::rpc) fn new(node: &Arc<Node>) -> BatchContext {
        BatchContext {
            node: node.clone(),
            view: node.member.view(),
            deferred: node.deferrals.waiting(),
            shards: Vec::new(),
            now_s: node.throttles.spam.now_s(),
        }
    }

    /// Runs the checks that the shard does not make itself. Returns the proposal's shard, and the held message if the
    /// spam throttle holds it.
    pub(in crate::rpc) fn shard_for(
        &mut self,
        params: &RoutedProposal,
    ) -> Result<(&ShardHandle, Option<HeldMessage>), Status> {
        let view = self.view.as_ref().ok_or_else(|| reply::not_leader(None))?;
        check_person(params.request.actor, params.person_epoch, view, &self.deferred)?;
        check_epoch(view, params.shard, params.epoch)?;
        let room = params.request.action.room().unwrap_or_default();
        if view.shard_of(room).map(|place| place.shard) != Some(params.shard) {
            return Err(reply::stale_epoch(0));
        }
        let at = match self.shards.iter().position(|shard| shard.id() == params.shard) {
            Some(at) => at,
            None => {
                self.shards.push(self.node.member.host.get(params.shard).ok_or_else(|| reply::not_leader(None))?);
                self.shards.len() - 1
            }
        };
        Ok((
            &self.shards[at],
            spam::check(&self.node.member, &self.node.throttles.spam, view, self.now_s, &params.request),
        ))
    }
}

/// Converts a proposal's outcome to its response.
pub(in crate::rpc) fn proposed(
    node: &Node,
    outcome: Result<hansard_domain::Outcome, ProposeError>,
    provisional: bool,
) -> Result<Outcome, Status> {
    let proposed = convert::proposed(outcome.map_err(reply::proposing)?)?;
    node.counters.committed();
    Ok(Outcome::Proposed(wire::Proposed { provisional, ..proposed }))
}

/// Handles any call that is not a proposal.
pub(in crate::rpc) async fn answer(
    node: &Arc<Node>,
    call: wire::NodeCall,
    confirmed: Confirmed,
) -> Result<Outcome, Status> {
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
    let principal = call.principal.as_ref().map(|principal| check(node, principal, &view)).transpose()?;
    let body = call.call.as_ref().ok_or_else(|| crate::error::invalid("the call is empty"))?;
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
        Call::CountLeavers(params) => {
            return coordination::count_deprovisioned(node, principal, params).await.map(Outcome::Leavers);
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
    let is_ownerless = ownerless_bots::is_ownerless(node, call.principal.as_ref()).await?;
    let cx =
        ReadContext { node, view: &view, call: &call, caller: principal, is_ownerless, as_of_us: None, inline: None };
    if call.as_of {
        return Box::pin(as_of(cx, body)).await.map(Outcome::AsOf);
    }
    if let Call::Read(read) = body {
        return reads::answer(&cx, read).await.map(Outcome::Response);
    }
    if let Call::ReadShards(read) = body {
        return Box::pin(reads::batch::handle(&cx, read, confirmed)).await.map(Outcome::ShardResponses);
    }
    if is_ownerless && let Some(response) = ownerless_bots::restricted_response(body) {
        return response;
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
        Call::Search(params) => {
            let (site, timeout) = (&node.member.config.site, Duration::from_millis(call.deadline_ms.into()));
            let person = convert::bytes(principal.person);
            return node.search_workers.search(site, &person, params, None, timeout).await.map(Outcome::Found);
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
        Call::Read(read) => Ok(wire::AsOf { response: reads::answer(&cx, read).await?, ..response }),
        Call::ReadHistory(_) if cx.is_ownerless => Err(status::from_refusal(Refusal::OwnerGone)),
        Call::ReadHistory(params) => {
            let page = follower_reads::read_as_of(&shard, history_query(&shard, cx.caller, params)?).await?;
            Ok(wire::AsOf { history: Some(history_page(page, Duration::ZERO)), ..response })
        }
        _ => Err(crate::error::invalid("only room reads can be served as of an earlier time")),
    }
}

/// Returns the local replica of the call's shard. Fails if there is none, or if the router's placement is stale.
pub(in crate::rpc) fn addressed_shard(
    node: &Node,
    view: &MetaView,
    call: &wire::NodeCall,
) -> Result<ShardHandle, Status> {
    let shard: ShardId = id_of_bytes("shard", &call.shard)?;
    check_epoch(view, shard, call.epoch)?;
    node.member.host.get(shard).ok_or_else(|| reply::not_leader(None))
}

/// Refuses a call if the router's placement epoch for the shard is older than this node's.
fn check_epoch(view: &MetaView, shard: ShardId, known: u64) -> Result<(), Status> {
    let epoch = view.place(shard).map_or(0, |place| place.epoch);
    if known < epoch { Err(reply::stale_epoch(epoch)) } else { Ok(()) }
}

pub(in crate::rpc) fn no_principal() -> Status {
    crate::error::invalid("the call has no principal")
}

fn check(node: &Node, principal: &wire::Principal, view: &MetaView) -> Result<Principal, Status> {
    let person: PersonId = id_of_bytes("person", &principal.person)?;
    check_person(person, principal.epoch, view, &node.deferrals.waiting())?;
    Ok(Principal { person, operator: principal.operator, provision: principal.provision })
}

fn check_person(person: PersonId, epoch: u64, view: &MetaView, deferred: &DeferredCommands) -> Result<(), Status> {
    if person == PersonId::SYSTEM {
        return Err(crate::error::invalid("the system user cannot be a principal"));
    }
    // A router may have adopted the `LOCKED_OUT` epoch of a user who was suspended in this office.
    if epoch < view.epoch_of(person).epoch.max(deferred.epoch_of(person)) || epoch == LOCKED_OUT {
        let message = "the user's sessions were revoked after this session started";
        return Err(status::new(Code::Unauthenticated, reason::PERSON_EPOCH_STALE, message));
    }
    Ok(())
}

async fn in_shard(node: &Arc<Node>, shard: &ShardHandle, principal: Principal, call: &Call) -> Result<Outcome, Status> {
    check_room_visible(node, shard, principal, call).await?;
    match call {
        Call::Claim(params) => claims::claim(node, shard, principal, params).await,
        Call::ReuseRoom(params) => claims::reuse_room(node, shard, principal, params).await,
        Call::FindOutcome(params) => claims::find_outcome(shard, principal, params).await,
        Call::ReportRefusals(report) => report_refusals(node, shard, principal, report).await,
        Call::ReadHistory(params) => history(node, shard, principal, params).await.map(Outcome::History),
        Call::ReadFile(params) => files::read(shard, principal, params).await.map(Outcome::File),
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
        Call::FindMembership(_) => people::find_membership(shard, principal.person).await.map(Outcome::NextRoom),
        Call::FindRoom(params) => find_room(shard, params).await.map(Outcome::NextRoom),
        Call::RehearseRooms(params) => dry_run::run(node, shard, principal, params).await.map(Outcome::Rehearsal),
        _ => Err(crate::error::invalid("a room shard cannot serve this call")),
    }
}

async fn find_room(shard: &ShardHandle, params: &wire::ReadRoom) -> Result<wire::NextRoom, Status> {
    let id = id_of_bytes("room", &params.room)?;
    let found = shard.read(move |rows: &ShardRows| read::is_approvable(rows, id)).await.map_err(reply::reading)?;
    Ok(wire::NextRoom { room: if found { params.room.clone() } else { Bytes::new() }, bot: Bytes::new() })
}

/// Refuses a file read with `RoomUnknown` if the policy hides the public room from the caller.
async fn check_room_visible(node: &Node, shard: &ShardHandle, principal: Principal, call: &Call) -> Result<(), Status> {
    let room = match call {
        _ if node.member.host.rules().version() == 0 => return Ok(()),
        Call::ReadFile(params) => &params.room,
        _ => return Ok(()),
    };
    let (room, rules): (RoomId, _) = (id_of_bytes("room", room)?, shard.clone());
    let query = move |rows: &ShardRows| {
        Ok(if rules.is_visible_to(rows, principal.person, room, false)? { Ok(()) } else { Err(Refusal::RoomUnknown) })
    };
    read(shard, query).await
}

async fn report_refusals(
    node: &Node,
    shard: &ShardHandle,
    principal: Principal,
    report: &wire::ReportRefusals,
) -> Result<Outcome, Status> {
    let request = optional_id_of_bytes("request_id", &report.request_id)?;
    let request = request.unwrap_or_else(|| RequestId::from_bytes(node.member.random_bytes()));
    let counted = RefusalReport {
        person: principal.person,
        room: None,
        reason: refusals::of_reason(&report.reason),
        count: report.count,
        first_us: report.first_us,
        last_us: report.last_us,
    };
    shard.report_refusals(request, counted).await.map_err(reply::proposing)?;
    Ok(Outcome::Done(wire::Done::default()))
}

/// Runs a linearizable read, and converts a refusal to a status.
pub(in crate::rpc) async fn read<T: Send + 'static>(
    shard: &ShardHandle,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<T, Status> {
    shard.read(read).await.map_err(reply::reading)?.map_err(status::from_refusal)
}

pub(in crate::rpc) fn limit(requested: u32) -> usize {
    match requested as usize {
        0 => DEFAULT_PAGE,
        requested => requested.min(MAX_PAGE),
    }
}

async fn history(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReadHistory,
) -> Result<wire::HistoryPage, Status> {
    let max_staleness = Duration::from_millis(params.max_staleness_ms.min(MAX_STALENESS_MS).into());
    let query = history_query(shard, principal, params)?;
    let (page, age) = match max_staleness.is_zero() {
        true => (read(shard, query).await?, Duration::ZERO),
        false => follower_reads::read(node, shard, max_staleness, query).await?,
    };
    Ok(history_page(page, age))
}

/// Returns a closure that reads a history page. The closure checks the policy itself, so any replica can run it.
fn history_query(
    shard: &ShardHandle,
    Principal { person, .. }: Principal,
    params: &wire::ReadHistory,
) -> Result<impl FnOnce(&ShardRows) -> Result<Result<read::Page, Refusal>, StoreError> + use<>, Status> {
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let request = HistoryRequest {
        after: params.after_seq,
        before: params.before_seq,
        limit: limit(params.limit),
        limit_bytes: if params.limit_bytes == 0 { MAX_PAGE_BYTES } else { params.limit_bytes as usize },
        from_now: params.from_now,
    };
    let shard = shard.clone();
    Ok(move |rows: &ShardRows| match shard.is_visible_to(rows, person, room, false)? {
        true => read::history(rows, person, room, &request),
        false => Ok(Err(Refusal::RoomUnknown)),
    })
}

fn history_page(page: read::Page, age: Duration) -> wire::HistoryPage {
    wire::HistoryPage {
        entries: page.entries.iter().map(Into::into).collect(),
        gaps: page.gaps.into_iter().map(Into::into).collect(),
        from_seq: page.from,
        to_seq: page.to,
        head_seq: page.head,
        ended: page.ended,
        visible: page.sight.intervals().iter().map(views::range).collect(),
        // Round up, because the staleness is an upper bound.
        staleness_ms: u32::try_from(age.as_micros().div_ceil(1_000)).unwrap_or(u32::MAX),
        reactions: page.reactions.into_iter().map(views::reactions).collect(),
        threads: page.threads.into_iter().map(views::thread).collect(),
    }
}
