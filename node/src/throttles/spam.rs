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
use hansard_domain::meta::accounts::Attribute;
use hansard_domain::meta::brake::{self, BrakeAction};
use hansard_domain::meta::{MetaAction, MetaOutcome, MetaView, NodeState, person};
use hansard_domain::{Action, Outcome, PersonId, Refusal, RoomId, read};
use hansard_policy::brake::{BrakeDecision, Carried, CountRequest, Counts, LimitReached, PAUSE_S, Watch, most};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;
use tokio::sync::Mutex as Turn;
use tokio::time::Instant;

use crate::{
    member::ClusterMember,
    meta, office,
    raft::NodeInfo,
    shard::{MetaShard, ProposeError, ProposeRequest, ShardHandle},
    sync::Mutex,
};

/// How long to search for the leader of `meta`. The message is held meanwhile, and the client retries after a timeout.
const PATIENCE: Duration = Duration::from_secs(3);
/// The timeout for one attempt on one node.
const ATTEMPT: Duration = Duration::from_secs(1);
/// The delay between rounds of attempts.
const PAUSE: Duration = Duration::from_millis(50);
/// The maximum number of items in one count request to the leader of `meta`.
const MOST_CARRIED: usize = 32;

/// Keeps a user's messages in a room in order while one of them waits for the leader of `meta`.
type Queue = Arc<Turn<()>>;

/// The spam throttle's state: this node's observations, and the cluster-wide counts while this node leads `meta`.
pub(crate) struct Brake {
    watch: Mutex<Watch>,
    counts: Mutex<Counts>,
    queues: Mutex<HashMap<(PersonId, RoomId), Queue>>,
    /// The number of queues. While it is zero, the map need not be locked.
    waiting: AtomicUsize,
    started: Instant,
}

/// A message that must wait for the throttle's decision, or behind another such message.
pub(crate) struct HeldMessage {
    node: Arc<ClusterMember>,
    brake: Arc<Brake>,
    person: PersonId,
    room: RoomId,
    look: BrakeDecision,
    queue: Queue,
}

impl Default for Brake {
    fn default() -> Self {
        let (watch, counts, queues, waiting) = Default::default();
        Self { watch, counts, queues, waiting, started: Instant::now() }
    }
}

impl Brake {
    /// Returns the throttle's monotonic time, in seconds.
    pub(crate) fn now_s(&self) -> u32 {
        u32::try_from(self.started.elapsed().as_secs()).unwrap_or(u32::MAX)
    }
}

/// Checks a proposal against the spam throttle. Returns `None` if it passes immediately, as nearly all proposals do.
pub(crate) fn check(
    node: &Arc<ClusterMember>,
    brake: &Arc<Brake>,
    view: &MetaView,
    now_s: u32,
    request: &ProposeRequest,
) -> Option<HeldMessage> {
    let (Action::SendMessage { room } | Action::Reply { room, .. } | Action::EditMessage { room, .. }) = request.action
    else {
        return None;
    };
    if view.level() < ACCOUNTS {
        return None;
    }
    let person = request.actor;
    let slowed = !view.stopped.is_empty() && view.is_stopped(person, node.seams.clock.now_us());
    let look = brake.watch.lock().look(person, room, &request.content, slowed, now_s);
    if look == BrakeDecision::Pass && brake.waiting.load(Ordering::Acquire) == 0 {
        return None;
    }
    let mut queues = brake.queues.lock();
    let queue = match look {
        BrakeDecision::Pass => queues.get(&(person, room))?.clone(),
        _ => queues.entry((person, room)).or_default().clone(),
    };
    brake.waiting.store(queues.len(), Ordering::Release);
    Some(HeldMessage { node: node.clone(), brake: brake.clone(), person, room, look, queue })
}

impl Drop for HeldMessage {
    /// The last message in a queue removes the queue.
    fn drop(&mut self) {
        let brake = &self.brake;
        let mut queues = brake.queues.lock();
        // One reference is held by the map, and the other by this message.
        if Arc::strong_count(&self.queue) <= 2 {
            queues.remove(&(self.person, self.room));
        }
        brake.waiting.store(queues.len(), Ordering::Release);
    }
}

impl HeldMessage {
    /// Submits the message, or refuses it if the throttle blocks it. The user's next message in the room waits until
    /// this message is proposed.
    ///
    /// # Errors
    /// Fails if there is no outcome. See [`ProposeError`] for what the caller may conclude.
    pub(crate) async fn submit(self, shard: &ShardHandle, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        let turn = self.queue.clone().lock_owned().await;
        let refusal = self.judge(shard).await?;
        let mut work = Box::pin(async {
            match refusal {
                None => shard.submit(request).await,
                Some(refusal) => shard.hold_back(request, refusal).await,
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
    async fn judge(&self, shard: &ShardHandle) -> Result<Option<Refusal>, ProposeError> {
        let HeldMessage { node, brake, person, room, look, .. } = self;
        let mut asks = match look {
            BrakeDecision::Pass => return Ok(None),
            BrakeDecision::Refused(number) => return Ok(Refusal::from_number(*number)),
            BrakeDecision::Ask(asks) => asks.clone(),
        };
        // Sending the same reply to many users is not worm behaviour, unless the reply contains a link or a file.
        if asks.iter().any(|asks| asks.carried.is_text) {
            let since_us = node.seams.clock.now_us() - i64::from(PAUSE_S) * 1_000_000;
            let answers = read::answers(&shard.rows(), *room, *person, since_us);
            if answers.map_err(|_| ProposeError::Unknown { reason: "cannot read from storage" })? {
                asks.retain(|asks| !asks.carried.is_text);
            }
        }
        if asks.is_empty() {
            return Ok(None);
        }
        let whats: Vec<u64> = asks.iter().map(|asks| asks.carried.what).collect();
        let refusal = ask(node, brake, *person, *room, asks).await?;

        brake.watch.lock().learn(*person, *room, &whats, refusal.map(Refusal::number), brake.now_s());
        Ok(refusal)
    }
}

/// Sends a count request to the node that keeps the counts, and returns the refusal, if any.
async fn ask(
    node: &ClusterMember,
    brake: &Brake,
    person: PersonId,
    room: RoomId,
    asks: Vec<CountRequest>,
) -> Result<Option<Refusal>, ProposeError> {
    let carried = asks.into_iter().map(|CountRequest { carried, rooms }| wire::Carried {
        what: carried.what,
        host: carried.host,
        rooms: rooms.iter().flat_map(|room| room.as_bytes()).copied().collect(),
    });
    let request = wire::CountSendingRequest {
        cluster: node.binding.to_wire(),
        person: bytes(person),
        room: bytes(room),
        carried: carried.collect(),
    };
    let until = Instant::now() + PATIENCE;
    let mut hint = None;
    loop {
        if let Some(meta) = node.host.meta().filter(|meta| counts_here(node, meta)) {
            return count(node, brake, &meta, &request).await.map_err(|()| later());
        }
        for target in counters(node, hint.take()) {
            let Ok(mut client) = node.peer_clients.client(&target.address) else { continue };
            match tokio::time::timeout(ATTEMPT, client.count_sending(request.clone())).await {
                Ok(Ok(answer)) => {
                    let wire::CountSendingResponse { done, leader, refusal } = answer.into_inner();
                    if done {
                        return Ok(u16::try_from(refusal).ok().and_then(Refusal::from_number));
                    }
                    hint = Some(leader).filter(|leader| *leader != 0);
                }
                Ok(Err(error)) => tracing::debug!(%error, node = %target, "spam throttle count request failed"),
                Err(_) => {}
            }
            if hint.is_some() && !meta::is_alone(node) {
                break;
            }
        }
        if Instant::now() > until {
            return Err(later());
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Whether this node keeps the throttle's counts.
pub(crate) fn counts_here(node: &ClusterMember, meta: &MetaShard) -> bool {
    let leads = meta.leadership().borrow().serving;
    leads || office::standing_in(node).is_some()
}

/// Returns the nodes that may keep the throttle's counts.
fn counters(node: &ClusterMember, hint: Option<u64>) -> Vec<NodeInfo> {
    let mut nodes = meta::leaders_of_meta(node, hint);
    if meta::is_alone(node) {
        nodes.retain(|other| other.site == node.local.site);
    }
    nodes
}

fn later() -> ProposeError {
    ProposeError::Overloaded { retry_after: PAUSE * 10 }
}

/// Updates the cluster-wide counts, as the leader of `meta`. Returns the refusal if the message must be blocked.
///
/// # Errors
/// Fails if the request is invalid, or if the rows of `meta` are unreadable.
pub(crate) async fn count(
    node: &ClusterMember,
    brake: &Brake,
    meta: &MetaShard,
    asked: &wire::CountSendingRequest,
) -> Result<Option<Refusal>, ()> {
    let (who, room) = (PersonId::from_slice(&asked.person), RoomId::from_slice(&asked.room));
    let (Ok(who), Ok(room), false) = (who, room, asked.carried.len() > MOST_CARRIED) else { return Err(()) };
    let (view, now_us) = (meta.view().borrow().clone(), node.seams.clock.now_us());
    let rows = meta.rows();
    let known = brake::stop(&rows, who).and_then(|stop| Ok((stop, person(&rows, who)?)));
    let (stop, known) = known.map_err(|error| tracing::error!(%error, "failed to read meta"))?;
    let reach = known.and_then(|known| known.account.attributes.number(Attribute::Reach));
    let reach = reach.and_then(|reach| u64::try_from(reach).ok());
    let nodes = view.nodes.values().filter(|node| node.state == NodeState::Active).count();
    let is = |what: u64| stop.as_ref().filter(|stop| stop.what == what);
    let slowed = stop.as_ref().is_some_and(|stop| stop.holds(now_us));
    for carried in &asked.carried {
        let what = carried.what;
        if is(what).is_some_and(|stop| stop.holds(now_us)) {
            return Ok(Some(Refusal::SendingStopped));
        }
        if is(what).is_some_and(|stop| stop.is_released(now_us)) || (what == Carried::ANYTHING && !slowed) {
            continue;
        }
        let rooms: Vec<RoomId> = carried.rooms.chunks_exact(16).filter_map(|id| RoomId::from_slice(id).ok()).collect();
        let most = most(what, reach, nodes);
        let counted = brake.counts.lock().add(who, what, &rooms, room, most, brake.now_s());
        match counted {
            Ok(()) => {}
            Err(_) if what == Carried::ANYTHING => return Ok(Some(Refusal::SendingSlowed)),
            Err(LimitReached { talks, news }) => {
                if news {
                    commit_stop(node, brake, meta, who, carried, talks).await;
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
    brake: &Brake,
    meta: &MetaShard,
    person: PersonId,
    carried: &wire::Carried,
    talks: usize,
) {
    let (what, host) = (carried.what, carried.host.clone());
    let stop = BrakeAction::Stop { person, what, host, talks: talks as u64 };
    match meta.propose(meta::by_system(node, MetaAction::Brake(stop))).await {
        Ok(MetaOutcome::Refused(refusal)) => {
            tracing::warn!(%refusal, "spam throttle blocked a message, but operators could not be notified")
        }
        Ok(_) => {
            tracing::warn!(talks, "spam throttle blocked an account's bulk messages: see `hansard operator stopped`")
        }
        Err(error) => {
            tracing::debug!(%error, "failed to record a spam throttle block; retrying with the next message");
            brake.counts.lock().untold(person, what);
        }
    }
}
