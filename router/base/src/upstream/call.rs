//! Retries a call until it gets a response or its deadline passes. Every call is safe to retry: reads change nothing,
//! and changes carry a request id.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::bug::{self, Bug};
use hansard_domain::level::FIRST;
use hansard_domain::{NodeId, Refusal, RequestId, ShardId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{NodeCall, Proposed};
use hansard_proto::convert::{action_of, bytes};
use hansard_proto::hot::ProposeCall;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_runtime::telemetry::{self, Parents, Phase};
use tokio::sync::Notify;
use tokio::time::Instant;
use tonic::Code;
use tracing::{Instrument, Span};

use super::caller::Caller;
use super::{Conn, Upstream};
use crate::directory::{Route, Target};
use crate::inbox::{CallResult, Lost};
use crate::limits::{CALL_TIMEOUT, LINK_CALLS, RETRY_PAUSE};
use crate::principal::Principal;
use crate::requests::proposal::{Committed, Proposal};
use crate::{reason, refuse, trace};

pub(super) const UNKNOWN_OUTCOME_TEXT: &str =
    "timed out waiting for the shard's leader; the outcome is unknown: retry with the same request id";

/// How a failed attempt ended, which decides whether to retry.
#[derive(Debug)]
enum AttemptError {
    /// Nothing was done, because the call did not reach the shard's leader. It is retried.
    Misrouted(Status),
    /// The call may have taken effect. It is retried.
    Unknown,
    /// The call was refused, and is not retried.
    Refused(Status),
}

impl AttemptError {
    fn mark(&self, attempt: &mut Phase) {
        match self {
            _ if !attempt.is_recording() => {}
            Self::Misrouted(status) | Self::Refused(status) => attempt.fail(&trace::reason(status)),
            Self::Unknown => attempt.fail(&hansard_proto::reason::OUTCOME_UNKNOWN),
        }
    }
}

/// A proposal whose first attempt is in flight.
#[derive(Debug)]
pub struct Ticket {
    /// The link on which the proposal was queued. It is sent at the next [`Conn::kick`].
    pub conn: Arc<Conn>,
    /// The call's id on that link.
    pub call: u64,
    /// When the proposal was submitted. Its deadline and its latency count from this time.
    pub started: Instant,
    /// The shard's leader when the proposal was queued.
    leader: Option<NodeId>,
    attempt: Phase,
}

#[derive(Debug)]
pub struct FailedAttempt {
    started: Instant,
    leader: Option<NodeId>,
    error: AttemptError,
}

impl FailedAttempt {
    /// Whether the proposal was refused because a queue is full.
    pub fn is_overloaded(&self) -> bool {
        matches!(&self.error, AttemptError::Refused(status) if status::has_reason(status, reason::OVERLOADED))
    }
}

impl Upstream {
    /// Returns the caller of a call that starts now.
    pub(super) fn on_behalf_of(&self, who: &Principal) -> hansard_proto::cluster::v1::Principal {
        who.to_wire(|person| self.directory.person_revoked(person).1)
    }

    /// Makes a call to the leader of the target's shard.
    ///
    /// # Errors
    /// Returns the node's refusal, `UNAVAILABLE` with `RetryInfo` if the outcome is unknown after [`CALL_TIMEOUT`], or
    /// `OVERLOADED` for a paged read by a user who has too many in flight.
    pub async fn call(&self, who: Option<&Principal>, target: Target, call: Call) -> Result<Outcome, Status> {
        let _held = self.page_permit(who, target, &call).await?;
        self.call_permitted(who, target, call, None).await
    }

    /// Like [`Upstream::call`], for a caller that already holds the permit for a paged read, or needs none. If `first`
    /// is given, the call continues from that attempt.
    pub(super) async fn call_permitted(
        &self,
        who: Option<&Principal>,
        target: Target,
        call: Call,
        first: Option<FailedAttempt>,
    ) -> Result<Outcome, Status> {
        let started = first.as_ref().map_or_else(Instant::now, |first| first.started);
        if let Some(who) = who.filter(|_| self.directory.lacks_shard_of(target)) {
            Box::pin(self.check_shard_exists(who, target)).await?;
        }
        let is_timed = !may_linger(&call);
        let traceparent = telemetry::traceparent(&tracing::Span::current());
        let template = NodeCall {
            principal: who.map(|who| self.on_behalf_of(who)),
            traceparent: traceparent.unwrap_or_default(),
            call: Some(call),
            ..NodeCall::default()
        };
        let mut response = self.retry_until(started + CALL_TIMEOUT, target, template, first).await;
        self.metrics.upstream(&response, is_timed.then(|| started.elapsed()));
        if let Ok(Outcome::Person(person)) = &mut response {
            self.directory.record_login(person);
        }
        response
    }

    /// Tries the linked nodes in turn, starting with those at this router's site, until one accepts. Use it for calls
    /// that any node can forward.
    ///
    /// # Errors
    /// Fails if no node accepts. `SEARCH_UNAVAILABLE` takes precedence over other refusals, such as a node not
    /// supporting the call.
    pub async fn call_any(&self, who: &Principal, call: Call) -> Result<Outcome, Status> {
        let _held = self.page_permit(Some(who), Target::Meta, &call).await?;
        let (started, near) = (Instant::now(), self.directory.nodes_at(&self.hello.site));
        let traceparent = telemetry::traceparent(&tracing::Span::current());
        let mut call = NodeCall {
            shard: bytes(ShardId::META),
            principal: Some(self.on_behalf_of(who)),
            traceparent: traceparent.unwrap_or_default(),
            call: Some(call),
            ..NodeCall::default()
        };
        let mut conns = self.conns();
        conns.sort_by_key(|conn| !near.contains(&conn.id.node));
        let mut refused = refuse::timed_out();
        for conn in conns {
            let deadline = started + CALL_TIMEOUT;
            let left = deadline.saturating_duration_since(Instant::now());
            call.deadline_ms = u32::try_from(left.as_millis()).unwrap_or(u32::MAX).max(1);
            match conn.call(ShardId::META, call.clone(), deadline).await {
                Ok(Outcome::Status(why)) if status::has_reason(&refused, reason::SEARCH_UNAVAILABLE) => drop(why),
                Ok(Outcome::Status(why)) => refused = why,
                Ok(outcome) => {
                    self.metrics.upstream_seconds.observe(started.elapsed().as_secs_f64());
                    return Ok(outcome);
                }
                Err(_) => {}
            }
        }
        Err(refused)
    }

    /// Calls all linked nodes concurrently, without retries, and returns the responses that are not refusals. `who` is
    /// `None` when the router calls on its own behalf.
    pub async fn call_all(&self, who: Option<&Principal>, call: Call, within: Duration) -> Vec<Outcome> {
        let (shard, deadline) = (ShardId::META, Instant::now() + within);
        let call = NodeCall {
            shard: bytes(shard),
            principal: who.map(|who| self.on_behalf_of(who)),
            deadline_ms: u32::try_from(within.as_millis()).unwrap_or(u32::MAX),
            call: Some(call),
            ..NodeCall::default()
        };
        let conns = self.conns();
        let calls = conns.iter().map(|conn| conn.call(shard, call.clone(), deadline));
        let responses = join_all(calls).await.into_iter().flatten();
        responses.filter(|response| !matches!(response, Outcome::Status(_))).collect()
    }

    /// Proposes a change and waits until it is committed. `first` is the failed attempt of [`Upstream::submit`], if the
    /// caller made one. The proposal's span must then be entered.
    ///
    /// # Errors
    /// See [`Upstream::call`].
    pub async fn propose(
        &self,
        who: &Principal,
        mut proposal: Proposal,
        first: Option<FailedAttempt>,
    ) -> Result<Committed, Status> {
        let target = Target::Room(proposal.room);
        let span = if first.is_some() { Span::current() } else { trace::proposal(Some(&proposal.request)) };
        proposal.request = self.request_as_sent(proposal.request);
        let response = self.call_permitted(Some(who), target, Call::Propose(proposal.into_wire()), first);
        let response = response.instrument(span.clone()).await;
        failpoint::pass(Point::RouterAck);
        response.and_then(committed).inspect_err(|error| trace::fail(&span, error))
    }

    /// Returns a request id as it is sent to nodes: unchanged, unless the planted bug `DedupPerRouter` is active.
    fn request_as_sent(&self, request: RequestId) -> RequestId {
        if !bug::is(Bug::DedupPerRouter) {
            return request;
        }
        let mut id = *request.as_bytes();
        id.iter_mut().zip(self.hello.router.bytes()).for_each(|(byte, name)| *byte ^= name);
        RequestId::from_bytes(id)
    }

    /// Queues the first attempt of a session's proposal, without a task or timer of its own.
    ///
    /// The response goes to `caller`, at the latest soon after [`CALL_TIMEOUT`]. If it is not a commit, continue with
    /// [`Upstream::propose`].
    ///
    /// # Errors
    /// If the proposal cannot be queued, returns the failed attempt from which to retry.
    pub fn submit(
        &self,
        who: &Principal,
        proposal: &Proposal,
        traceparent: Option<&str>,
        started: Instant,
        caller: Caller,
    ) -> Result<Ticket, FailedAttempt> {
        let target = Target::Room(proposal.room);
        let mut attempt = traceparent.map(|parent| Parents::named(parent).start("attempt")).unwrap_or_default();
        let (route, conn) = self
            .resolve_route(target, None)
            .map_err(|error| FailedAttempt::new(started, self.current_leader(target), error, &mut attempt))?;
        if proposal.action.level() > FIRST && !conn.knows_later_actions() {
            let error = AttemptError::Refused(status::from_refusal(Refusal::LevelTooLow));
            return Err(FailedAttempt::new(started, route.leader, error, &mut attempt));
        }
        attempt.set("node", || conn.id.node.to_string());
        let own_traceparent = attempt.traceparent();
        let call = ProposeCall {
            id: 0,
            shard: route.shard,
            epoch: route.epoch,
            person: who.person,
            person_epoch: who.epoch,
            operator: who.operator,
            traceparent: own_traceparent.as_deref().or(traceparent).unwrap_or_default(),
            deadline_ms: CALL_TIMEOUT.as_millis() as u32,
            room: proposal.room,
            request: self.request_as_sent(proposal.request),
            action: proposal.action.number(),
            target_seq: proposal.target_seq(),
            content: &proposal.content,
        };
        match conn.propose(call, started + CALL_TIMEOUT, caller) {
            Ok(call) => Ok(Ticket { conn, call, started, leader: route.leader, attempt }),
            Err(lost) => Err(FailedAttempt::new(started, route.leader, classify_lost(lost), &mut attempt)),
        }
    }

    pub fn record_first_attempt_commit(&self, proposal: &Proposal, took: Duration) {
        if !proposal.action.checks().may_linger {
            self.metrics.upstream_seconds.observe(took.as_secs_f64());
        }
        failpoint::pass(Point::RouterAck);
    }

    pub(super) async fn retry_until(
        &self,
        deadline: Instant,
        target: Target,
        template: NodeCall,
        mut first: Option<FailedAttempt>,
    ) -> Result<Outcome, Status> {
        let (mut pause, mut unknown, mut hint, mut hinted) = (RETRY_PAUSE.0, false, None, false);
        loop {
            let (tried, attempt) = match first.take() {
                Some(FailedAttempt { leader, error, .. }) => (leader, Err(error)),
                None => {
                    let (leader, mut span) = (self.current_leader(target), Parents::current().start("attempt"));
                    let attempt = self.attempt(deadline, target, hint.take(), template.clone(), &mut span).await;
                    (leader, attempt.inspect_err(|error| error.mark(&mut span)))
                }
            };
            let not_done = match attempt {
                Ok(outcome) => return Ok(outcome),
                Err(AttemptError::Refused(status)) if unknown && !is_final_refusal(&status, &template) => {
                    return Err(status::unknown_outcome(UNKNOWN_OUTCOME_TEXT));
                }
                Err(AttemptError::Refused(status)) => return Err(status),
                Err(AttemptError::Misrouted(status)) => {
                    hint = leader_hint(&status);
                    Some(status)
                }
                Err(AttemptError::Unknown) => None,
            };
            unknown |= not_done.is_none();
            // Follow a leader hint at once, but not twice in a row: two nodes may name each other.
            hinted = hint.is_some() && !hinted;
            let wait = if hinted { Duration::ZERO } else { self.jittered(pause) };
            if Instant::now() + wait >= deadline {
                let not_done = not_done.filter(|_| !unknown);
                let error = not_done.map_or_else(|| status::unknown_outcome(UNKNOWN_OUTCOME_TEXT), no_leader);
                return Err(self.with_office_name(target, error));
            }
            self.metrics.upstream_retries.inc();
            let _span = Parents::current().start("retry_wait");
            pause_for(wait, &self.leader_changes, || self.current_leader(target) != tried).await;
            pause = (pause * 2).min(RETRY_PAUSE.1);
        }
    }

    /// Adds the name of the target's office to an error, if that office is unreachable.
    pub(super) fn with_office_name(&self, target: Target, mut error: Status) -> Status {
        if let Some(office) = self.directory.home_site(target).filter(|_| self.is_home_unreachable(target)) {
            error.message = format!("the office {office} is unreachable: {}", error.message);
        }
        error
    }

    fn current_leader(&self, target: Target) -> Option<NodeId> {
        self.directory.route_now(target).ok()??.leader
    }

    /// Returns the route of a call, and the link to the shard's leader (or to `hint`).
    fn resolve_route(&self, target: Target, hint: Option<NodeId>) -> Result<(Route, Arc<Conn>), AttemptError> {
        let out_of_reach = |_| match bug::is(Bug::IsolatedRouterRefuses) {
            true => AttemptError::Refused(status::from_refusal(Refusal::NotAllowed)),
            false => AttemptError::Refused(self.with_office_name(target, status::office_isolated(self.site()))),
        };
        let route = self.directory.route_now(target).map_err(out_of_reach)?;
        let route = route.ok_or_else(|| misrouted("the shard placement is not known yet"))?;
        let leader = hint.or(route.leader).ok_or_else(|| misrouted("the shard's leader is not known"))?;
        let conn = self.conn(leader).ok_or_else(|| misrouted("the shard's leader cannot be reached"))?;
        Ok((route, conn))
    }

    async fn attempt(
        &self,
        deadline: Instant,
        target: Target,
        hint: Option<NodeId>,
        mut call: NodeCall,
        span: &mut Phase,
    ) -> Result<Outcome, AttemptError> {
        let (Route { shard, epoch, .. }, conn) = self.resolve_route(target, hint)?;
        (call.shard, call.epoch) = (bytes(shard), epoch);
        span.set("node", || conn.id.node.to_string());
        if let Some(traceparent) = span.traceparent() {
            call.traceparent = traceparent;
        }
        let left = deadline.saturating_duration_since(Instant::now());
        call.deadline_ms = u32::try_from(left.as_millis()).unwrap_or(u32::MAX).max(1);
        classify(conn.call(shard, call, deadline).await)
    }
}

impl Ticket {
    /// Turns a response that is not a commit into the state from which to retry.
    pub fn into_failed_attempt(mut self, response: CallResult) -> FailedAttempt {
        let error = match classify(response) {
            Ok(_) => AttemptError::Refused(refuse::unexpected_response().into_status()),
            Err(error) => error,
        };
        FailedAttempt::new(self.started, self.leader, error, &mut self.attempt)
    }
}

impl FailedAttempt {
    fn new(started: Instant, leader: Option<NodeId>, error: AttemptError, span: &mut Phase) -> Self {
        error.mark(span);
        Self { started, leader, error }
    }
}

/// Whether a node may delay the call on purpose. The latency of such a call says nothing about the node or the network.
fn may_linger(call: &Call) -> bool {
    matches!(call, Call::Propose(propose) if action_of(propose).is_ok_and(|action| action.checks().may_linger))
}

/// Sleeps for `wait`, or until `should_retry` returns true. The condition is checked whenever `notify` is notified.
async fn pause_for(wait: Duration, notify: &Notify, should_retry: impl Fn() -> bool) {
    let deadline = Instant::now() + wait;
    loop {
        let mut notify = std::pin::pin!(notify.notified());
        // Register before checking, so that no notification is missed.
        notify.as_mut().enable();
        if should_retry() || tokio::time::timeout_at(deadline, notify).await.is_err() {
            return;
        }
    }
}

fn misrouted(text: &str) -> AttemptError {
    AttemptError::Misrouted(status::new(Code::Unavailable, reason::NO_LEADER, text))
}

fn committed(outcome: Outcome) -> Result<Committed, Status> {
    match outcome {
        Outcome::Proposed(Proposed { seq, time_us, provisional, .. }) => Ok(Committed { seq, time_us, provisional }),
        _ => Err(refuse::unexpected_response().into_status()),
    }
}

fn classify(response: CallResult) -> Result<Outcome, AttemptError> {
    match response {
        Ok(Outcome::Status(status)) => Err(classify_status(status)),
        Ok(outcome) => Ok(outcome),
        Err(lost) => Err(classify_lost(lost)),
    }
}

fn classify_lost(lost: Lost) -> AttemptError {
    match lost {
        Lost::Down => misrouted("the link to the shard's leader is down"),
        Lost::Full => AttemptError::Refused(refuse::overloaded("calls to a node", LINK_CALLS)),
        Lost::Unknown | Lost::Late => AttemptError::Unknown,
    }
}

fn classify_status(status: Status) -> AttemptError {
    let reason = status::reason_of(&status).unwrap_or_default();
    match reason.as_str() {
        reason::NOT_LEADER | reason::NO_LEADER | reason::STALE_EPOCH => AttemptError::Misrouted(status),
        reason::OFFICE_ALONE => AttemptError::Refused(status),
        _ if matches!(status::code_of(&status), Code::Unavailable | Code::Aborted) => AttemptError::Unknown,
        _ => AttemptError::Refused(status),
    }
}

/// Returns whether a refusal is the call's final outcome. A retryable refusal, a revoked session or a change's unstored
/// refusal rejects only this attempt, and says nothing about earlier attempts.
fn is_final_refusal(status: &Status, call: &NodeCall) -> bool {
    status::retry_after(status).is_none()
        && status::code_of(status) != Code::Unauthenticated
        && !(call.call.as_ref().is_some_and(Call::is_change) && status::is_unstored_refusal(status))
}

/// Returns the leader that a `NOT_LEADER` status names.
fn leader_hint(status: &Status) -> Option<NodeId> {
    let info = status::info_of(status)?;
    info.metadata.get("leader")?.parse().ok().filter(|node| *node != 0)
}

/// Builds the status for clients when nothing was done for lack of a leader. Internal reason codes are not exposed.
fn no_leader(status: Status) -> Status {
    let text = format!("nothing was done, try again: {}", status.message);
    status::retryable(Code::Unavailable, reason::NO_LEADER, text, Duration::from_millis(500))
}

#[cfg(test)]
#[path = "call_tests.rs"]
mod tests;
