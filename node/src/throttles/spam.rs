//! The spam throttle, which blocks an account from sending the same content to many conversations.
//!
//! Each node tracks which users send to which rooms. Once a user repeats content in a few rooms, the node queries the
//! leader of `meta`, which counts for the whole cluster. A block is committed, so that the next leader knows of it. In
//! an isolated office, the leader of the office's first shard does the counting.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use hansard_domain::level::ACCOUNTS;
use hansard_domain::meta::compliance::throttle::{self, ThrottleAction};
use hansard_domain::meta::identity::Attribute;
use hansard_domain::meta::{MetaAction, MetaOutcome, MetaView, NodeState, person};
use hansard_domain::{Outcome, PersonId, Refusal, RoomId, read};
use hansard_policy::throttle::{
    CountRequest, Counts, Fingerprint, IDLE_RESET_S, LimitReached, SenderTracker, ThrottleDecision, room_limit,
};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;
use hansard_storage::StoreError;
use tokio::sync::Mutex as Turn;
use tokio::time::Instant;

use super::owners::Owners;
use crate::{
    member::ClusterMember,
    meta, office,
    raft::NodeInfo,
    shard::{MetaShard, ProposeError, ProposeRequest, ShardHandle},
    sync::Mutex,
};

/// How long to search for the leader of `meta`. The message is held meanwhile, and the client retries after a timeout.
const LEADER_SEARCH_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for one attempt on one node.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The maximum number of items in one count request to the leader of `meta`.
const MAX_ITEMS: usize = 32;

/// Keeps a user's messages in a room in order while one of them waits for the leader of `meta`.
type Queue = Arc<Turn<()>>;

/// The spam throttle's state: this node's observations, and the cluster-wide counts while this node leads `meta`.
pub(crate) struct SpamThrottle {
    watch: Mutex<SenderTracker>,
    owners: Owners,
    counts: Mutex<Counts>,
    queues: Mutex<HashMap<(PersonId, RoomId), Queue>>,
    /// The number of queues. While it is zero, the map need not be locked.
    waiting: AtomicUsize,
    started: Instant,
}

/// A message that must wait for the throttle's decision, or behind another such message.
pub(crate) struct HeldMessage {
    node: Arc<ClusterMember>,
    throttle: Arc<SpamThrottle>,
    person: PersonId,
    room: RoomId,
    decision: ThrottleDecision,
    queue: Queue,
}

impl Default for SpamThrottle {
    fn default() -> Self {
        let (watch, counts, queues, waiting) = Default::default();
        Self { watch, owners: Owners::default(), counts, queues, waiting, started: Instant::now() }
    }
}

impl SpamThrottle {
    /// Returns the throttle's monotonic time, in seconds.
    pub(crate) fn now_s(&self) -> u32 {
        u32::try_from(self.started.elapsed().as_secs()).unwrap_or(u32::MAX)
    }
}

/// Checks a proposal against the spam throttle. Returns `None` if it passes immediately, as nearly all proposals do.
pub(crate) fn check(
    node: &Arc<ClusterMember>,
    throttle: &Arc<SpamThrottle>,
    view: &MetaView,
    now_s: u32,
    request: &ProposeRequest,
) -> Option<HeldMessage> {
    let room = request.action.place().filter(|_| request.action.checks().throttled)?;
    if view.level() < ACCOUNTS {
        return None;
    }
    let person = throttle.owners.accountable(node, request.actor, now_s);
    let slowed = !view.throttled.is_empty() && view.is_throttled(person, node.seams.clock.now_us());
    let decision = throttle.watch.lock().check(person, room, &request.content, slowed, now_s);
    if decision == ThrottleDecision::Pass && throttle.waiting.load(Ordering::Acquire) == 0 {
        return None;
    }
    let mut queues = throttle.queues.lock();
    let queue = match decision {
        ThrottleDecision::Pass => queues.get(&(person, room))?.clone(),
        _ => queues.entry((person, room)).or_default().clone(),
    };
    throttle.waiting.store(queues.len(), Ordering::Release);
    Some(HeldMessage { node: node.clone(), throttle: throttle.clone(), person, room, decision, queue })
}

impl Drop for HeldMessage {
    /// The last message in a queue removes the queue.
    fn drop(&mut self) {
        let throttle = &self.throttle;
        let mut queues = throttle.queues.lock();
        // One reference is held by the map, and the other by this message.
        if Arc::strong_count(&self.queue) <= 2 {
            queues.remove(&(self.person, self.room));
        }
        throttle.waiting.store(queues.len(), Ordering::Release);
    }
}

impl HeldMessage {
    /// Submits the message, or refuses it if the throttle blocks it. The user's next message in the room waits until
    /// this message is proposed.
    pub(crate) async fn submit(self, shard: &ShardHandle, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        let turn = self.queue.clone().lock_owned().await;
        let refusal = self.decide(shard).await?;
        let mut work = Box::pin(async {
            match refusal {
                None => shard.submit(request).await,
                Some(refusal) => shard.refuse_throttled(request, refusal).await,
            }
        });
        // Once the message is proposed its order is fixed, so the next message may proceed.
        let early = work.as_mut().now_or_never();
        drop((turn, self));
        match early {
            Some(done) => done,
            None => work.await,
        }
    }

    /// Returns the refusal if the throttle blocks the message.
    async fn decide(&self, shard: &ShardHandle) -> Result<Option<Refusal>, ProposeError> {
        let HeldMessage { node, throttle, person, room, decision, .. } = self;
        let mut requests = match decision {
            ThrottleDecision::Pass => return Ok(None),
            ThrottleDecision::Refused(number) => return Ok(Refusal::from_number(*number)),
            ThrottleDecision::Count(requests) => requests.clone(),
        };
        // Sending the same reply to many users is not worm behaviour, unless the reply contains a link or a file.
        if requests.iter().any(|requests| requests.fingerprint.is_text) {
            let since_us = node.seams.clock.now_us() - i64::from(IDLE_RESET_S) * 1_000_000;
            let is_reply = match read::is_responding(&shard.rows(), *room, *person, since_us) {
                // A send must not depend on a history store, and archived messages are not recent.
                Err(StoreError::NeedsPage(_)) => Ok(false),
                is_reply => is_reply,
            };
            if is_reply.map_err(|_| ProposeError::Unknown { reason: "cannot read from storage" })? {
                requests.retain(|requests| !requests.fingerprint.is_text);
            }
        }
        if requests.is_empty() {
            return Ok(None);
        }
        let fingerprints: Vec<u64> = requests.iter().map(|requests| requests.fingerprint.hash).collect();
        let refusal = request_count(node, throttle, *person, *room, requests).await?;

        throttle.watch.lock().record_response(
            *person,
            *room,
            &fingerprints,
            refusal.map(Refusal::number),
            throttle.now_s(),
        );
        Ok(refusal)
    }
}

/// Sends a count request to the node that keeps the counts, and returns the refusal, if any.
async fn request_count(
    node: &ClusterMember,
    throttle: &SpamThrottle,
    person: PersonId,
    room: RoomId,
    requests: Vec<CountRequest>,
) -> Result<Option<Refusal>, ProposeError> {
    // A block stores the link's host in `meta`, where no part of a confined room's message may go.
    let may_name_host = node.view().is_some_and(|view| view.shard_of(room).is_some_and(|place| !place.is_confined()));
    let carried = requests.into_iter().map(|CountRequest { fingerprint: carried, rooms }| wire::Carried {
        what: carried.hash,
        host: if may_name_host { carried.host } else { String::new() },
        rooms: rooms.iter().flat_map(|room| room.as_bytes()).copied().collect(),
    });
    let request = wire::CountSendingRequest {
        cluster: node.binding.to_wire(),
        person: bytes(person),
        room: bytes(room),
        carried: carried.collect(),
    };
    let until = Instant::now() + LEADER_SEARCH_TIMEOUT;
    let mut hint = None;
    loop {
        if let Some(meta) = node.host.meta().filter(|meta| counts_here(node, meta)) {
            return count(node, throttle, &meta, &request).await.map_err(|()| retry_later());
        }
        for target in counting_nodes(node, hint.take()) {
            let Ok(mut client) = node.peer_clients.client(&target.address) else { continue };
            match tokio::time::timeout(ATTEMPT_TIMEOUT, client.count_sending(request.clone())).await {
                Ok(Ok(response)) => {
                    let wire::CountSendingResponse { done, leader, refusal } = response.into_inner();
                    if done {
                        return Ok(u16::try_from(refusal).ok().and_then(Refusal::from_number));
                    }
                    hint = Some(leader).filter(|leader| *leader != 0);
                }
                Ok(Err(error)) => tracing::debug!(%error, node = %target, "spam throttle count request failed"),
                Err(_) => {}
            }
            if hint.is_some() && !meta::is_isolated(node) {
                break;
            }
        }
        if Instant::now() > until {
            return Err(retry_later());
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Whether this node keeps the throttle's counts.
pub(crate) fn counts_here(node: &ClusterMember, meta: &MetaShard) -> bool {
    let leads = meta.leadership().borrow().serving;
    leads || office::acting_for_meta(node).is_some()
}

/// Returns the nodes that may keep the throttle's counts.
fn counting_nodes(node: &ClusterMember, hint: Option<u64>) -> Vec<NodeInfo> {
    let mut nodes = meta::leaders_of_meta(node, hint);
    if meta::is_isolated(node) {
        nodes.retain(|other| other.site == node.local.site);
    }
    nodes
}

fn retry_later() -> ProposeError {
    ProposeError::Overloaded { retry_after: RETRY_DELAY * 10 }
}

/// Updates the cluster-wide counts, as the leader of `meta`. Returns the refusal if the message must be blocked.
///
/// # Errors
/// Fails if the request is invalid, or if the rows of `meta` are unreadable.
pub(crate) async fn count(
    node: &ClusterMember,
    throttle: &SpamThrottle,
    meta: &MetaShard,
    request: &wire::CountSendingRequest,
) -> Result<Option<Refusal>, ()> {
    let (sender, room) = (PersonId::from_slice(&request.person), RoomId::from_slice(&request.room));
    let (Ok(sender), Ok(room), false) = (sender, room, request.carried.len() > MAX_ITEMS) else { return Err(()) };
    let (view, now_us) = (meta.view().borrow().clone(), node.seams.clock.now_us());
    let rows = meta.rows();
    let known = throttle::send_block(&rows, sender).and_then(|stop| Ok((stop, person(&rows, sender)?)));
    let (stop, known) = known.map_err(|error| tracing::error!(%error, "failed to read meta"))?;
    let reach = known.and_then(|known| known.account.attributes.number(Attribute::Reach));
    let reach = reach.and_then(|reach| u64::try_from(reach).ok());
    let nodes = view.nodes.values().filter(|node| node.state == NodeState::Active).count();
    let stop_for = |what: u64| stop.as_ref().filter(|stop| stop.fingerprint == what);
    let slowed = stop.as_ref().is_some_and(|stop| stop.is_active(now_us));
    for carried in &request.carried {
        let what = carried.what;
        if stop_for(what).is_some_and(|stop| stop.is_active(now_us)) {
            return Ok(Some(Refusal::SendingStopped));
        }
        if stop_for(what).is_some_and(|stop| stop.is_released(now_us)) || (what == Fingerprint::ANYTHING && !slowed) {
            continue;
        }
        let rooms: Vec<RoomId> = carried.rooms.as_chunks().0.iter().copied().map(RoomId::from_bytes).collect();
        let limit = room_limit(what, reach, nodes);
        let counted = throttle.counts.lock().add(sender, what, &rooms, room, limit, throttle.now_s());
        match counted {
            Ok(()) => {}
            Err(_) if what == Fingerprint::ANYTHING => return Ok(Some(Refusal::SendingSlowed)),
            Err(LimitReached { rooms: conversations, is_first_report: is_new }) => {
                if is_new {
                    commit_stop(node, throttle, meta, sender, carried, conversations).await;
                }
                return Ok(Some(Refusal::SendingStopped));
            }
        }
    }
    Ok(None)
}

/// Commits a block, so that operators see it and every node knows of it.
async fn commit_stop(
    node: &ClusterMember,
    throttle: &SpamThrottle,
    meta: &MetaShard,
    person: PersonId,
    carried: &wire::Carried,
    conversations: usize,
) {
    let (what, host) = (carried.what, carried.host.clone());
    let stop = ThrottleAction::Stop { person, fingerprint: what, host, conversations: conversations as u64 };
    match meta.propose(meta::by_system(node, MetaAction::Throttle(stop))).await {
        Ok(MetaOutcome::Refused(refusal)) => {
            tracing::warn!(%refusal, "spam throttle blocked a message, but operators could not be notified")
        }
        Ok(_) => {
            tracing::warn!(
                talks = conversations,
                "spam throttle blocked an account's bulk messages: see `hansard operator stopped`"
            )
        }
        Err(error) => {
            tracing::debug!(%error, "failed to record a spam throttle block; retrying with the next message");
            throttle.counts.lock().mark_unreported(person, what);
        }
    }
}
