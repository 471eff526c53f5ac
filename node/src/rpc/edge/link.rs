//! Serves one router's link: runs its calls concurrently within limits, and forwards its subscriptions and signals.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::FutureExt;
use hansard_domain::{PersonId, Refusal, RoomId, ShardId, meta::MetaView};
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    hot, reason,
    rpc::Status,
    status,
};
use hansard_runtime::telemetry;
use prost::{DecodeError, Message};
use tonic::{Code, Streaming};
use tracing::Instrument;

use super::{
    calls, confirmation,
    rooms::proposals::{self, BatchContext, RoutedProposal},
};
use crate::bots;
use crate::{
    fanout::{self, StoredRooms},
    links::Link,
    outbox::{Outbox, Permit},
    placement::failover,
    rpc::bounds::{Bounds, Page, kib},
    shard::ProposeError,
    state::Node,
};

/// The newest link protocol version that this node supports.
const PROTOCOL: u32 = hansard_proto::methods::BATCHED_HISTORY;

/// The deadline of a call if the router does not set one.
const DEFAULT_DEADLINE: Duration = Duration::from_secs(10);

const MAX_DEADLINE: Duration = Duration::from_secs(60);

struct Reader<'a> {
    node: &'a Arc<Node>,
    link: Arc<Link>,
    bounds: Bounds,
}

/// How long a new link waits for a node that has just joined to learn the cluster id, which is needed to locate rooms.
const CLUSTER_ID_TIMEOUT: Duration = Duration::from_secs(2);

/// Waits until the local replica of `meta` has applied the cluster's bootstrap, and returns its state. The bootstrap
/// provides the cluster id that is needed to locate rooms. On `None`, the node reports no cluster and the router
/// reconnects.
async fn wait_for_cluster_id(node: &Node) -> Option<Arc<MetaView>> {
    let (cluster, meta) = (node.member.binding.cluster()?, node.member.host.meta()?);
    let mut views = meta.view().clone();
    let known = tokio::time::timeout(CLUSTER_ID_TIMEOUT, views.wait_for(|view| view.cluster == Some(cluster))).await;
    known.ok()?.ok().map(|view| view.clone())
}

/// Serves a link until either side closes it.
#[expect(clippy::disallowed_methods, reason = "ends with the link")]
pub(super) async fn serve(
    node: &Arc<Node>,
    hello: wire::LinkHello,
    mut requests: Streaming<Bytes>,
    outbox: &Arc<Outbox>,
) {
    let view = wait_for_cluster_id(node).await;
    if view.as_ref().is_some_and(|view| view.is_site_fenced(&hello.site)) {
        return tracing::debug!(router = hello.router, site = hello.site, "refused a router from a failed-over office");
    }
    let before = view.iter().flat_map(|view| &view.previous_ids);
    let welcome = wire::LinkWelcome {
        node: Some(node.member.local.clone().into()),
        cluster: view.as_ref().map(|_| node.member.binding.to_wire()).unwrap_or_default(),
        protocol: PROTOCOL,
        rooms_of: before.flat_map(|cluster| cluster.as_bytes()).copied().collect(),
    };
    outbox.welcome(welcome, hello.protocol);
    let Some(link) = node.routers.directory.open(&hello, outbox.clone()) else {
        tracing::warn!("refused a router: too many router links");
        return;
    };
    tracing::info!(router = link.router, site = hello.site, "router connected");
    let rooms = Arc::new(StoredRooms(node.member.host.clone()));
    let pump = tokio::spawn(fanout::pump(node.routers.fanout.clone(), link.feed.clone(), rooms));
    let mut reader = Reader { node, link: link.clone(), bounds: Bounds::new() };
    let (closed, fenced) = (outbox.closed(), failover::until_fenced(&node.member, &hello.site));
    tokio::pin!(closed, fenced);
    loop {
        let request = tokio::select! {
            request = requests.message() => request,
            () = &mut closed => break,
            () = &mut fenced => break,
        };
        let handled = match request {
            Ok(Some(request)) => {
                reader.handle_request(request).await.map_err(|error| tonic::Status::invalid_argument(error.to_string()))
            }
            Ok(None) => break,
            Err(error) => Err(error),
        };
        if let Err(error) = handled {
            tracing::debug!(%error, "router link failed");
            break;
        }
    }
    node.routers.directory.close(&link);
    node.routers.fanout.drop_link(&link.feed);
    pump.abort();
    tracing::info!(router = link.router, "router disconnected");
}

impl Reader<'_> {
    /// Handles a `LinkRequest`. Chat messages make up nearly all traffic, so they are encoded first and take a fast
    /// path.
    async fn handle_request(&mut self, request: Bytes) -> Result<(), DecodeError> {
        let (mut batch, mut rest) = (BatchContext::new(self.node), &request[..]);
        while let Some(call) = hot::take_message(&mut rest) {
            self.wait_for_capacity(&mut batch).await;
            if let Some((pending, _)) = self.admit(call.id, call.shard, call.person, 0, call.traceparent).await {
                pending.propose(Ok(RoutedProposal::message(&call, &request)), call.deadline_ms, &mut batch);
            }
        }
        if rest.is_empty() {
            return Ok(());
        }
        let request = wire::LinkRequest::decode(request.slice_ref(rest))?;
        if let Some(revision) = request.revocations_after {
            self.link.outbox.send_revocations_after(revision);
        }
        self.node.routers.declare(&self.link, &request.declarations, request.declared_all);
        for call in request.calls {
            self.wait_for_capacity(&mut batch).await;
            self.call(call, &mut batch).await;
        }
        if !request.subscribe.is_empty() {
            self.link.feed.wait_for_capacity().await;
        }
        let feed = &self.link.feed;
        for subscription in request.subscribe {
            if let (Ok(room), Ok(shard)) =
                (RoomId::from_slice(&subscription.room), ShardId::from_slice(&subscription.shard))
            {
                let after = (!subscription.from_now).then_some(subscription.after_seq);
                self.node.routers.fanout.subscribe(feed, shard, room, after);
            }
        }
        for room in request.unsubscribe {
            if let Ok(room) = RoomId::from_slice(&room) {
                self.node.routers.fanout.unsubscribe(feed, &room);
            }
        }
        for watch in request.watches {
            // The router may have a newer placement than this node, so the shard need not be hosted yet.
            if let Ok(shard) = ShardId::from_slice(&watch.shard) {
                self.node.routers.fanout.changes.watch(feed, shard, (watch.term, watch.index));
            }
        }
        for signal in request.signals {
            self.node.routers.links.signal(&self.link, signal);
        }
        Ok(())
    }

    /// Waits until the link has capacity for a call. Reloads the batch context after waiting, because the cluster state
    /// may have changed.
    async fn wait_for_capacity(&mut self, batch: &mut BatchContext) {
        if self.bounds.is_full() {
            self.bounds.wait_for_capacity().await;
            *batch = BatchContext::new(self.node);
        }
    }

    /// Starts a call as soon as the link's limits allow, or refuses it if its shard has too many calls in flight.
    async fn call(&mut self, call: wire::NodeCall, batch: &mut BatchContext) {
        let shard = ShardId::from_slice(&call.shard).unwrap_or(ShardId::META);
        let person = call.principal.as_ref().and_then(|principal| PersonId::from_slice(&principal.person).ok());
        let person = person.unwrap_or(PersonId::SYSTEM);
        let entered = self.admit(call.id, shard, person, kib(&call), &call.traceparent).await;
        let Some((pending, page)) = entered else { return };
        match &call.call {
            Some(Call::Propose(params)) => {
                pending.propose(RoutedProposal::read(&call, params), call.deadline_ms, batch)
            }
            _ => poll_or_spawn(pending.span.clone(), pending.answer(call, page)),
        }
    }

    /// Admits a call. Returns `None` if it was refused, because its shard has too many calls in flight or the router is
    /// too old.
    async fn admit(
        &mut self,
        id: u64,
        shard: ShardId,
        person: PersonId,
        kib: u32,
        traceparent: &str,
    ) -> Option<(PendingCall, Option<Page>)> {
        let outbox = self.link.outbox.clone();
        match self.bounds.acquire(shard, person, kib).await {
            Ok((permit, _)) if self.is_router_too_old() => {
                self.node.counters.refused(Refusal::RouterTooOld.reason());
                telemetry::fail(&calls::span(id, traceparent), Refusal::RouterTooOld.reason());
                outbox.reply(refuse(id, router_too_old()), Some(permit));
                None
            }
            Ok((permit, page)) => {
                self.node.counters.called();
                let span = calls::span(id, traceparent);
                Some((PendingCall { node: self.node.clone(), outbox, id, permit, span }, page))
            }
            Err(permit) => {
                self.node.counters.refused(reason::OVERLOADED);
                telemetry::fail(&calls::span(id, traceparent), reason::OVERLOADED);
                outbox.reply(refuse(id, overloaded()), Some(permit));
                None
            }
        }
    }

    /// Whether the router would send the rooms and users of added shards to the wrong shard.
    fn is_router_too_old(&self) -> bool {
        !self.link.knows_added_shards && self.node.member.view().is_some_and(|view| view.has_added_shards())
    }
}

/// Polls the future once inline, so that proposals reach their shard in arrival order. Spawns a task if the future is
/// still pending.
#[expect(clippy::disallowed_methods, reason = "ends with the call")]
fn poll_or_spawn(span: tracing::Span, work: impl Future<Output = ()> + Send + 'static) {
    let mut work = Box::pin(work.instrument(span));
    if work.as_mut().now_or_never().is_none() {
        tokio::spawn(work);
    }
}

/// An admitted call that has not been replied to yet.
struct PendingCall {
    node: Arc<Node>,
    outbox: Arc<Outbox>,
    id: u64,
    permit: Permit,
    /// The tracing span, which lives as long as the call.
    span: tracing::Span,
}

impl PendingCall {
    /// Proposes the command, or replies with the error from decoding it.
    fn propose(self, routed: Result<RoutedProposal, Status>, deadline_ms: u32, batch: &mut BatchContext) {
        let span = self.span.clone();
        let entered = span.enter();
        let ((shard, held), request) = match routed.and_then(|routed| Ok((batch.shard_for(&routed)?, routed.request))) {
            Ok(proposal) => proposal,
            Err(status) => return self.reply(Err(status)),
        };
        let provisional_index = shard.provisional_index();
        let checking_node = (!request.action.checks().open_to_restricted_bots).then(|| self.node.clone());
        let answer = move |outcome| {
            let answer = proposals::proposed(&self.node, outcome, provisional_index.is_provisional());
            self.reply(answer);
        };
        // Fast path: submit from the cache. If the shard must read its rows first, continue asynchronously.
        let (request, answer) = match held {
            Some(_) => (request, answer),
            None => match shard.submit_cached(request, answer) {
                Err(cache_miss) => cache_miss,
                Ok(()) => return,
            },
        };
        let (shard, deadline) = (shard.clone(), deadline(deadline_ms));
        drop(entered);
        poll_or_spawn(span, async move {
            let work = async {
                match (held, checking_node) {
                    (Some(held), _) => held.submit(&shard, request).await,
                    (None, Some(node)) => Box::pin(bots::submit(&node, &shard, request)).await,
                    (None, None) => shard.submit(request).await,
                }
            };
            let outcome = tokio::time::timeout(deadline, work).await;
            answer(outcome.unwrap_or(Err(ProposeError::Unknown { reason: "the commit timed out" })));
        });
    }

    /// Handles any call that is not a proposal.
    async fn answer(mut self, call: wire::NodeCall, page: Option<Page>) {
        let deadline = deadline(call.deadline_ms);
        let answer = async {
            let confirmed = confirmation::confirm(&self.node, &call).await;
            if let Some(page) = page {
                self.permit._page = Some(page.wait().await);
            }
            calls::answer(&self.node, call, confirmed).await
        };
        let answer = tokio::time::timeout(deadline, answer).await;
        let id = self.id;
        self.send(answer.unwrap_or_else(|_| refuse(id, timed_out())));
    }

    fn reply(self, result: Result<Outcome, Status>) {
        let id = self.id;
        match result {
            Ok(Outcome::Proposed(proposed)) => {
                // A span ends when it was last exited, which was before the commit.
                drop(self.span.enter());
                failpoint::pass(Point::LinkReply);
                self.outbox.proposed(id, proposed, self.permit);
            }
            result => self.send(wire::NodeReply {
                id,
                outcome: Some(result.unwrap_or_else(Outcome::Status)),
                ..Default::default()
            }),
        }
    }

    fn send(self, reply: wire::NodeReply) {
        match &reply.outcome {
            Some(Outcome::Proposed(proposed)) => return self.reply(Ok(Outcome::Proposed(*proposed))),
            Some(Outcome::Status(status)) => {
                let reason = status::reason_of(status).unwrap_or_default();
                self.node.counters.refused(&reason);
                telemetry::fail(&self.span, &reason);
            }
            _ => {}
        }
        failpoint::pass(Point::LinkReply);
        self.outbox.reply(reply, Some(self.permit));
    }
}

fn deadline(ms: u32) -> Duration {
    match ms {
        0 => DEFAULT_DEADLINE,
        ms => Duration::from_millis(u64::from(ms)).min(MAX_DEADLINE),
    }
}

fn refuse(id: u64, status: Status) -> wire::NodeReply {
    wire::NodeReply { id, outcome: Some(Outcome::Status(status)), ..Default::default() }
}

fn overloaded() -> Status {
    let message = "too many requests in flight for this shard; nothing was done";
    status::retryable(Code::ResourceExhausted, reason::OVERLOADED, message, status::DEFAULT_RETRY)
}

/// The refusal is retryable, because it says nothing about an earlier attempt through another router.
fn router_too_old() -> Status {
    let message = "this router's release does not support the cluster's added shards: use another router, and ask an \
                   operator to upgrade this one";
    status::retryable(Code::FailedPrecondition, Refusal::RouterTooOld.reason(), message, Duration::from_secs(1))
}

fn timed_out() -> Status {
    let message = "the request timed out; the outcome is unknown: retry with the same request id";
    status::retryable(Code::DeadlineExceeded, reason::DEADLINE_EXCEEDED, message, status::DEFAULT_RETRY)
}
