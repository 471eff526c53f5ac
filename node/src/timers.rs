//! Runs the due timers of the shards that this node leads: sends scheduled messages and read confirmation reminders.
//!
//! A timer stays in the rows until its work is committed, so any failure is retried in the next round.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use futures_util::stream::{self, FuturesUnordered, StreamExt, TryStreamExt};
use hansard_domain::meta::deferred::LOCKED_OUT;
use hansard_domain::meta::was_revoked;
use hansard_domain::read::scheduled::{SendRequest, due_timers, send_request};
use hansard_domain::{Outcome, PersonId, Refusal, RoomId, ShardId, Task, Timer, TokenHash};
use hansard_proto::cluster::v1::{OwnNews, own_news::What};
use hansard_proto::{convert::bytes, v1::OwnState};

use crate::shard::{ProposeError, ProposeRequest, ShardHandle, unreadable};
use crate::state::Node;
use crate::throttles::spam;

pub(crate) const PERIOD: Duration = Duration::from_secs(1);
/// The maximum number of timers per shard and round.
const MAX_PER_ROUND: usize = 512;
/// The maximum number of rooms per shard whose timers run concurrently. The timers of one room run in order.
const ROOM_CONCURRENCY: usize = 64;

/// Runs due timers until the node stops. A shard that cannot commit does not delay the other shards.
pub(crate) async fn run(node: &Node) {
    let (mut rounds, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
    let mut timer = std::pin::pin!(node.member.host.tick(PERIOD));
    loop {
        tokio::select! {
            biased;
            Some(shard) = rounds.next() => {
                busy.remove(&shard);
                continue;
            }
            () = &mut timer => timer.set(node.member.host.tick(PERIOD)),
        }
        let Some(view) = node.member.view() else { continue };
        let led = view.shards.iter().filter_map(|place| node.member.host.get(place.shard)).filter(|it| it.is_leader());
        rounds.extend(led.filter(|shard| busy.insert(shard.id())).map(|shard| round(node, shard)));
    }
}

async fn round(node: &Node, shard: ShardHandle) -> ShardId {
    let mut rooms: BTreeMap<RoomId, Vec<Timer>> = BTreeMap::new();
    for timer in due_timers(&shard.rows(), node.member.seams.clock.now_us(), MAX_PER_ROUND).unwrap_or_default() {
        rooms.entry(timer.room).or_default().push(timer);
    }
    let work = stream::iter(rooms.into_values())
        .map(Ok)
        .try_for_each_concurrent(ROOM_CONCURRENCY, |timers| fire_all(node, &shard, timers));
    if let Err(error) = work.await {
        tracing::debug!(shard = %shard.id(), %error, "failed to run timers; retrying");
    }
    shard.id()
}

/// Runs the due timers of one room.
async fn fire_all(node: &Node, shard: &ShardHandle, timers: Vec<Timer>) -> Result<(), ProposeError> {
    for timer in timers {
        match fire(node, shard, timer).await {
            // Only this timer waits for the history stores.
            Ok(ControlFlow::Continue(())) | Err(ProposeError::HistoryUnavailable { .. }) => {}
            Ok(ControlFlow::Break(())) => break,
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Runs a timer, and returns whether the room's later timers may run.
async fn fire(node: &Node, shard: &ShardHandle, timer: Timer) -> Result<ControlFlow<()>, ProposeError> {
    if timer.task == Task::Remind {
        shard.remind_to_acknowledge(timer, |person| notify(node, person, timer.room, OwnState::Saved)).await?;
    } else if let Some(message) = send_request(&shard.rows(), timer.room, timer.seq).map_err(unreadable)? {
        let author = message.author;
        let refusal = match send(node, shard, message).await {
            Ok(Outcome::Committed { .. }) => None,
            Ok(Outcome::Refused(Refusal::PolicyChanged | Refusal::RoomClosed)) => return Ok(ControlFlow::Break(())),
            Ok(Outcome::Refused(refusal)) | Err(ProposeError::RefusedWithNote { refusal, .. }) => Some(refusal),
            Err(error) => return Err(error),
        };
        shard.settle_scheduled(timer, author, refusal).await?;
        notify(node, author, timer.room, OwnState::Scheduled);
    }
    Ok(ControlFlow::Continue(()))
}

/// Sends a scheduled message as if its author sent it now, so that revocations, the spam throttle and the policy apply.
async fn send(node: &Node, shard: &ShardHandle, message: SendRequest) -> Result<Outcome, ProposeError> {
    let SendRequest { author, written_us, token, request, action, content } = message;
    let view = node.member.view().ok_or(ProposeError::NotLeader { leader: None })?;
    let (revoked, deferred) = (view.epoch_of(author), node.deferrals.waiting().epoch_of(author));
    if deferred == LOCKED_OUT || shard.people().is_deactivated(author).map_err(unreadable)? {
        return Ok(Outcome::Refused(Refusal::PersonInactive));
    }
    if deferred > revoked.epoch || written_us / 1_000_000 < revoked.not_before_s {
        return Ok(Outcome::Refused(Refusal::ScheduleRevoked));
    }
    if let Some(token) = token
        && is_revoked(node, token)?
    {
        return Ok(Outcome::Refused(Refusal::ScheduleRevoked));
    }
    let Some(content) = content else { return Ok(Outcome::Refused(Refusal::ScheduleErased)) };
    let request = ProposeRequest { actor: author, operator: false, request, action, content: content.encode() };
    let throttle = &node.throttles.spam;
    match spam::check(&node.member, throttle, &view, throttle.now_s(), &request) {
        Some(held) => held.submit(shard, request).await,
        None => shard.submit(request).await,
    }
}

/// Whether a token was revoked in `meta`, or in this office while it is isolated.
fn is_revoked(node: &Node, token: TokenHash) -> Result<bool, ProposeError> {
    if node.deferrals.waiting().cancels_schedules_of(token) {
        return Ok(true);
    }
    let meta = node.member.host.meta().ok_or(ProposeError::NotLeader { leader: None })?;
    was_revoked(&meta.rows(), token).map_err(unreadable)
}

/// Notifies a user's devices that they should reload their saved or scheduled messages, as `state` says.
fn notify(node: &Node, person: PersonId, room: RoomId, state: OwnState) {
    let own = OwnNews { person: bytes(person), room: bytes(room), what: Some(What::Changed(state.into())) };
    node.routers.links.notify(own);
}
