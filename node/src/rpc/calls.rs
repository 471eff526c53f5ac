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

use super::{
    abuse, accounts, audit, audit_search, branches, claims, coordination, deferrals, erasure, files, follower_reads,
    legacy, looks, operate, ownerless_bots, people, policy, quarantine,
    reads::{self, ReadContext, batch::Confirmed},
    refusals, rehearsal, reply, reviews, status_view, views,
};
use crate::{
    meta,
    office::{self, Waiting},
    shard::{ProposeError, ProposeRequest, RefusalReport, ShardHandle},
    state::Node,
    throttles::brake::{self, HeldMessage},
};

/// The caller, checked against the revocation epochs in `meta`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Principal {
    pub(super) person: PersonId,
    pub(super) operator: bool,
    pub(super) provision: bool,
}

/// Creates the call's tracing span as a child of the router's span.
pub(super) fn span(id: u64, traceparent: &str) -> tracing::Span {
    let span = tracing::debug_span!("call", id);
    if !traceparent.is_empty() {
        hansard_runtime::telemetry::continue_trace(&span, traceparent);
    }
    span
}

/// A proposal from a router, with its routing information.
pub(super) struct RoutedProposal {
    shard: ShardId,
    /// The shard's placement epoch, as known to the router.
    epoch: u64,
    /// The user's revocation epoch when the session was admitted.
    person_epoch: u64,
    pub(super) request: ProposeRequest,
}

impl RoutedProposal {
    /// Builds the proposal for a message. Its content shares the buffer that it arrived in.
    pub(super) fn message(call: &ProposeCall<'_>, from: &Bytes) -> RoutedProposal {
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
    pub(super) fn read(call: &wire::NodeCall, wanted: &wire::Propose) -> Result<RoutedProposal, Status> {
        let principal = call.principal.as_ref().ok_or_else(nobody)?;
        let request = ProposeRequest {
            request: id_of_bytes("request_id", &wanted.request_id)?,
            actor: id_of_bytes("person", &principal.person)?,
            operator: principal.operator,
            action: action_of(wanted)?,
            content: wanted.content.clone(),
        };
        let shard = id_of_bytes("shard", &call.shard)?;
        Ok(RoutedProposal { shard, epoch: call.epoch, person_epoch: principal.epoch, request })
    }
}

/// The cluster state that the calls of one batch are checked against, looked up once for all of them.
pub(super) struct BatchContext {
    node: Arc<Node>,
    view: Option<Arc<MetaView>>,
    deferred: Arc<Waiting>,
    shards: Vec<ShardHandle>,
    /// The current time on the spam throttle's clock, in seconds.
    now_s: u32,
}

impl BatchContext {
    pub(super) fn new(node: &Arc<Node>) -> BatchContext {
        BatchContext {
            node: node.clone(),
            view: node.member.view(),
            deferred: node.deferrals.waiting(),
            shards: Vec::new(),
            now_s: node.throttles.brake.now_s(),
        }
    }

    /// Runs the checks that the shard does not make itself. Returns the proposal's shard, and the held message if the
    /// spam throttle holds it.
    pub(super) fn shard_for(&mut self, wanted: &RoutedProposal) -> Result<(&ShardHandle, Option<HeldMessage>), Status> {
        let view = self.view.as_ref().ok_or_else(|| reply::not_leader(None))?;
        check_person(wanted.request.actor, wanted.person_epoch, view, &self.deferred)?;
        check_epoch(view, wanted.shard, wanted.epoch)?;
        let room = wanted.request.action.room().unwrap_or_default();
        if view.shard_of(room).map(|place| place.shard) != Some(wanted.shard) {
            return Err(reply::stale_epoch(0));
        }
        let at = match self.shards.iter().position(|shard| shard.id() == wanted.shard) {
            Some(at) => at,
            None => {
                self.shards.push(self.node.member.host.get(wanted.shard).ok_or_else(|| reply::not_leader(None))?);
                self.shards.len() - 1
            }
        };
        Ok((
            &self.shards[at],
            brake::check(&self.node.member, &self.node.throttles.brake, view, self.now_s, &wanted.request),
        ))
    }
}

/// Converts a proposal's outcome to its response.
pub(super) fn proposed(
    node: &Node,
    outcome: Result<hansard_domain::Outcome, ProposeError>,
    provisional: bool,
) -> Result<Outcome, Status> {
    let proposed = convert::proposed(outcome.map_err(reply::proposing)?)?;
    node.counters.committed();
    Ok(Outcome::Proposed(wire::Proposed { provisional, ..proposed }))
}

/// Handles any call that is not a proposal.
pub(super) async fn answer(node: &Arc<Node>, call: wire::NodeCall, confirmed: Confirmed) -> Result<Outcome, Status> {
    let shard = ShardId::from_slice(&call.shard).unwrap_or(ShardId::META);
    match dispatch(node, call, confirmed).await {
        // The router reached the right node, so the unreachable leader is the leader of `meta`.
        Err(why) if status::has_reason(&why, reason::NOT_LEADER) && serves_alone(node, shard) => {
            Err(status::office_alone(&node.member.local.site))
        }
        answer => answer,
    }
}

/// Returns whether this node serves `shard` in an isolated office.
fn serves_alone(node: &Node, shard: ShardId) -> bool {
    match shard {
        ShardId::META => office::standing_in(&node.member).is_some(),
        _ => meta::is_alone(&node.member) && node.member.host.get(shard).is_some_and(|shard| shard.is_leader()),
    }
}

async fn dispatch(node: &Arc<Node>, call: wire::NodeCall, confirmed: Confirmed) -> Result<Outcome, Status> {
    let view = node.member.view().ok_or_else(|| reply::not_leader(None))?;
    let principal = call.principal.as_ref().map(|principal| check(node, principal, &view)).transpose()?;
    let asked = call.call.as_ref().ok_or_else(|| crate::error::invalid("the call is empty"))?;
    if let Call::ResolvePerson(wanted) = asked {
        return people::resolve(node, principal, wanted).await.map(Outcome::Person);
    }
    match asked {
        Call::Ping(_) => return Ok(Outcome::Done(wire::Done::default())),
        Call::ChangeMeta(wanted) => return accounts::change(node, principal, wanted).await.map(Outcome::MetaChanged),
        Call::FindAccounts(wanted) => return accounts::find(node, principal, wanted).await.map(Outcome::People),
        Call::TakeTurn(wanted) => return coordination::take_turn(node, wanted).await.map(Outcome::Turn),
        Call::ShareKeys(told) => return coordination::share_keys(node, told).map(Outcome::ProviderKeys),
        Call::CountGuess(tried) => return coordination::count_guess(node, tried).await.map(Outcome::Guess),
        Call::CountLeavers(wanted) => {
            return coordination::count_leavers(node, principal, wanted).await.map(Outcome::Leavers);
        }
        Call::ReadCredentials(wanted) if ShardId::from_slice(&call.shard).is_ok_and(|shard| shard != ShardId::META) => {
            return deferrals::session(node, &addressed(node, &view, &call)?, wanted).await.map(Outcome::Credentials);
        }
        Call::ReadCredentials(wanted) => {
            return accounts::credentials(node, principal, wanted).await.map(Outcome::Credentials);
        }
        _ => {}
    }
    let principal = principal.ok_or_else(nobody)?;
    let is_ownerless = ownerless_bots::is_ownerless(node, call.principal.as_ref()).await?;
    let cx = ReadContext { node, view: &view, call: &call, who: principal, is_ownerless, as_of_us: None, inline: None };
    if call.as_of {
        return Box::pin(as_of(cx, asked)).await.map(Outcome::AsOf);
    }
    if let Call::Read(read) = asked {
        return reads::answer(&cx, read).await.map(Outcome::Response);
    }
    if let Call::ReadShards(read) = asked {
        return Box::pin(reads::batch::answer(&cx, read, confirmed)).await.map(Outcome::ShardResponses);
    }
    if is_ownerless && let Some(answer) = ownerless_bots::answer(asked) {
        return answer;
    }
    if let Some(answer) = Box::pin(legacy::answer(&cx, asked)).await? {
        return Ok(answer);
    }
    match asked {
        Call::ReadStatus(wanted) => {
            let status = status_view::status(node, wanted).await?;
            return Ok(Outcome::StatusView(if principal.operator { status } else { status.for_everybody() }));
        }
        Call::EnterBranch(wanted) => {
            let shard = addressed(node, &view, &call)?;
            return Box::pin(branches::enter(node, &view, &shard, principal.person, wanted)).await.map(Outcome::Branch);
        }
        Call::ReadPeople(wanted) => return people::read(node, principal, wanted).await.map(Outcome::People),
        Call::ScanPeople(wanted) => return people::scan(node, principal, wanted).await.map(Outcome::People),
        Call::ReadGroups(wanted) => return accounts::groups(node, principal, wanted).await.map(Outcome::Groups),
        Call::ScanMemberships(wanted) => {
            return accounts::memberships(node, principal, wanted).await.map(Outcome::Memberships);
        }
        Call::ReadPolicy(wanted) => return policy::read_policy(node, principal, wanted).await.map(Outcome::Policy),
        Call::ScanKeeping(wanted) => return audit::scan(node, principal, wanted).await.map(Outcome::Keeping),
        Call::ReadNotes(wanted) => return accounts::notes(node, principal, wanted).await.map(Outcome::Notes),
        Call::Search(wanted) => {
            let (site, within) = (&node.member.config.site, Duration::from_millis(call.deadline_ms.into()));
            let person = convert::bytes(principal.person);
            return node.search_workers.ask(site, &person, wanted, None, within).await.map(Outcome::Found);
        }
        Call::SearchRecord(wanted) => {
            let within = Duration::from_millis(call.deadline_ms.into());
            return audit_search::search(node, principal, wanted, within).await.map(Outcome::Found);
        }
        _ => {}
    }
    if let Call::Operate(command) = asked {
        return operate::operate(node, principal, command).await.map(Outcome::Done);
    }
    in_shard(node, &addressed(node, &view, &call)?, principal, asked).await
}

/// Serves a read from the local rows of a replica that cannot reach its leader.
async fn as_of(cx: ReadContext<'_>, asked: &Call) -> Result<wire::AsOf, Status> {
    let shard = cx.shard()?;
    let time_us = follower_reads::as_of_us(cx.node, cx.view, &shard)?;
    let (cx, answer) = (ReadContext { as_of_us: Some(time_us), ..cx }, wire::AsOf { time_us, ..Default::default() });
    match asked {
        Call::Read(read) => Ok(wire::AsOf { response: reads::answer(&cx, read).await?, ..answer }),
        Call::ReadHistory(_) if cx.is_ownerless => Err(status::from_refusal(Refusal::OwnerGone)),
        Call::ReadHistory(wanted) => {
            let page = follower_reads::read_as_of(&shard, history_of(&shard, cx.who, wanted)?).await?;
            Ok(wire::AsOf { history: Some(history_page(page, Duration::ZERO)), ..answer })
        }
        _ => Err(crate::error::invalid("only room reads can be served as of an earlier time")),
    }
}

/// Returns the local replica of the call's shard. Fails if there is none, or if the router's placement is stale.
pub(super) fn addressed(node: &Node, view: &MetaView, call: &wire::NodeCall) -> Result<ShardHandle, Status> {
    let shard: ShardId = id_of_bytes("shard", &call.shard)?;
    check_epoch(view, shard, call.epoch)?;
    node.member.host.get(shard).ok_or_else(|| reply::not_leader(None))
}

/// Refuses a call if the router's placement epoch for the shard is older than this node's.
fn check_epoch(view: &MetaView, shard: ShardId, known: u64) -> Result<(), Status> {
    let epoch = view.place(shard).map_or(0, |place| place.epoch);
    if known < epoch { Err(reply::stale_epoch(epoch)) } else { Ok(()) }
}

pub(super) fn nobody() -> Status {
    crate::error::invalid("the call has no principal")
}

fn check(node: &Node, principal: &wire::Principal, view: &MetaView) -> Result<Principal, Status> {
    let person: PersonId = id_of_bytes("person", &principal.person)?;
    check_person(person, principal.epoch, view, &node.deferrals.waiting())?;
    Ok(Principal { person, operator: principal.operator, provision: principal.provision })
}

fn check_person(person: PersonId, epoch: u64, view: &MetaView, deferred: &Waiting) -> Result<(), Status> {
    if person == PersonId::SYSTEM {
        return Err(crate::error::invalid("the system user cannot be a principal"));
    }
    // A router may have adopted the `LOCKED_OUT` epoch of a user who was suspended in this office.
    if epoch < view.epoch_of(person).epoch.max(deferred.epoch_of(person)) || epoch == LOCKED_OUT {
        let why = "the user's sessions were revoked after this session started";
        return Err(status::new(Code::Unauthenticated, reason::PERSON_EPOCH_STALE, why));
    }
    Ok(())
}

async fn in_shard(node: &Arc<Node>, shard: &ShardHandle, principal: Principal, call: &Call) -> Result<Outcome, Status> {
    check_shown(node, shard, principal, call).await?;
    match call {
        Call::Claim(wanted) => claims::claim(node, shard, principal, wanted).await,
        Call::ReuseRoom(wanted) => claims::reuse_room(node, shard, principal, wanted).await,
        Call::FindOutcome(wanted) => claims::find_outcome(shard, principal, wanted).await,
        Call::ReportRefusals(report) => report_refusals(node, shard, principal, report).await,
        Call::ReadHistory(wanted) => history(node, shard, principal, wanted).await.map(Outcome::History),
        Call::ReadFile(wanted) => files::read(shard, principal, wanted).await.map(Outcome::File),
        Call::CheckRooms(wanted) => policy::check_rooms(node, shard, principal, wanted).await.map(Outcome::SplitRooms),
        Call::AskReview(wanted) => reviews::decide(node, shard, principal, wanted).await.map(Outcome::Reviews),
        Call::LookAtShard(wanted) => looks::messages(node, shard, principal, wanted).await.map(Outcome::Look),
        Call::ExportMessages(wanted) => {
            audit_search::export(node, shard, principal, wanted).await.map(Outcome::RecordEntries)
        }
        Call::LookAtSent(wanted) => abuse::look_at_sent(node, shard, principal, wanted).await.map(Outcome::Sent),
        Call::FollowHolds(wanted) => audit::follow_holds(node, shard, wanted).await.map(Outcome::Done),
        Call::Quarantine(wire::Quarantine { release: Some(wanted), .. }) => {
            quarantine::release(node, shard, principal, wanted).await.map(Outcome::Quarantine)
        }
        Call::EraseContents(wanted) => erasure::erase(node, shard, principal, wanted).await.map(Outcome::Erased),
        Call::FindNextRoom(wanted) => erasure::next_room(node, shard, principal, wanted).await.map(Outcome::NextRoom),
        Call::FindMembership(_) => people::find_membership(shard, principal.person).await.map(Outcome::NextRoom),
        Call::FindRoom(wanted) => find_room(shard, wanted).await.map(Outcome::NextRoom),
        Call::RehearseRooms(wanted) => rehearsal::run(node, shard, principal, wanted).await.map(Outcome::Rehearsal),
        _ => Err(crate::error::invalid("a room shard cannot serve this call")),
    }
}

async fn find_room(shard: &ShardHandle, wanted: &wire::ReadRoom) -> Result<wire::NextRoom, Status> {
    let id = id_of_bytes("room", &wanted.room)?;
    let found = shard.read(move |rows: &ShardRows| read::is_approvable(rows, id)).await.map_err(reply::reading)?;
    Ok(wire::NextRoom { room: if found { wanted.room.clone() } else { Bytes::new() }, bot: Bytes::new() })
}

/// Refuses a file read with `RoomUnknown` if the policy hides the public room from the caller.
async fn check_shown(node: &Node, shard: &ShardHandle, principal: Principal, call: &Call) -> Result<(), Status> {
    let room = match call {
        _ if node.member.host.rules().version() == 0 => return Ok(()),
        Call::ReadFile(wanted) => &wanted.room,
        _ => return Ok(()),
    };
    let (room, rules): (RoomId, _) = (id_of_bytes("room", room)?, shard.clone());
    let look = move |rows: &ShardRows| {
        Ok(if rules.shows(rows, principal.person, room, false)? { Ok(()) } else { Err(Refusal::RoomUnknown) })
    };
    read(shard, look).await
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
pub(super) async fn read<T: Send + 'static>(
    shard: &ShardHandle,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<T, Status> {
    shard.read(read).await.map_err(reply::reading)?.map_err(status::from_refusal)
}

pub(super) fn limit(asked: u32) -> usize {
    match asked as usize {
        0 => DEFAULT_PAGE,
        asked => asked.min(MAX_PAGE),
    }
}

async fn history(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::ReadHistory,
) -> Result<wire::HistoryPage, Status> {
    let max = Duration::from_millis(wanted.max_staleness_ms.min(MAX_STALENESS_MS).into());
    let look = history_of(shard, principal, wanted)?;
    let (page, age) = match max.is_zero() {
        true => (read(shard, look).await?, Duration::ZERO),
        false => follower_reads::read(node, shard, max, look).await?,
    };
    Ok(history_page(page, age))
}

/// Returns a closure that reads a history page. The closure checks the policy itself, so any replica can run it.
fn history_of(
    shard: &ShardHandle,
    Principal { person, .. }: Principal,
    wanted: &wire::ReadHistory,
) -> Result<impl FnOnce(&ShardRows) -> Result<Result<read::Page, Refusal>, StoreError> + use<>, Status> {
    let room: RoomId = id_of_bytes("room", &wanted.room)?;
    let request = HistoryRequest {
        after: wanted.after_seq,
        before: wanted.before_seq,
        limit: limit(wanted.limit),
        limit_bytes: if wanted.limit_bytes == 0 { MAX_PAGE_BYTES } else { wanted.limit_bytes as usize },
        from_now: wanted.from_now,
    };
    let shard = shard.clone();
    Ok(move |rows: &ShardRows| match shard.shows(rows, person, room, false)? {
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
