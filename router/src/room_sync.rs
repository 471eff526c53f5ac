//! Watches every shard for changes to room lists, and pushes them to the sessions that have called `SyncRooms`. If
//! changes may have been missed, it asks those sessions to call it again, at a limited rate (ADR 40).

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_proto::cluster::v1::{ShardChanges, WatchChanges};
use hansard_proto::convert::bytes;
use hansard_router_base::conn_id::ConnId;
use hansard_router_base::directory::Target;
use hansard_router_base::inbox::{Inbox, SoftEvent};
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use tokio::time::Instant;

/// A shard counts as unreachable after this long without a link to its leader. An ordinary election is shorter.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(5);
/// The delay of a resync, which merges related causes and lets all nodes learn of them.
const RESYNC_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of sessions asked to resync per tick, which makes 500 a second.
const RESYNCS_PER_TICK: usize = 125;

/// The router's position in each shard's changes, and the pending resyncs.
#[derive(Default)]
pub(crate) struct RoomSync(Mutex<State>);

#[derive(Default)]
struct State {
    shards: BTreeMap<ShardId, Watch>,
    needs_resync: bool,
    resyncs: Resyncs,
}

#[derive(Default)]
struct Watch {
    /// The term and index up to which changes were received.
    position: (u64, u64),
    /// The link on which a watch request is awaiting its response.
    pending: Option<ConnId>,
    unlinked_since: Option<Instant>,
    condition: Condition,
}

/// The state that affects all rooms of a shard, but is not reported in the shard's changes.
#[derive(Default, PartialEq)]
struct Condition {
    failovers: u64,
    home: Option<String>,
    is_unreachable: bool,
    is_isolated: bool,
}

/// The sessions waiting to be asked to resync. Each is queued at most once.
#[derive(Default)]
struct Resyncs {
    queue: VecDeque<(Instant, Arc<Inbox>)>,
}

impl RoomSync {
    /// Renews the watches that were answered or whose leader or link has changed, and sends due resyncs. Renewing only
    /// here batches a busy shard's changes. It sends nothing while the cluster is idle.
    pub(crate) fn tick(&self, upstream: &Upstream, sessions: &Sessions, now: Instant) {
        let directory = upstream.directory();
        let (has_homes, is_isolated) = (directory.has_homes(), directory.isolation().is_some());
        let mut state = self.lock();
        let mut needs_resync = std::mem::take(&mut state.needs_resync);
        for target in (0..directory.shards()).map(Target::Ordinal) {
            let Some(route) = directory.route(target) else { continue };
            let link = route.leader.and_then(|node| upstream.link_to(node));
            let watch = state.shards.entry(route.shard).or_default();
            if watch.pending != link {
                let request =
                    WatchChanges { shard: bytes(route.shard), term: watch.position.0, index: watch.position.1 };
                watch.pending = link.filter(|link| upstream.watch_changes(*link, request));
            }
            watch.unlinked_since = link.is_none().then_some(watch.unlinked_since.unwrap_or(now));
            let condition = Condition {
                failovers: directory.failover_count(target),
                home: directory.home_site(target),
                // Clients show rooms as unreachable only in clusters with home offices.
                is_unreachable: has_homes && watch.unlinked_since.is_some_and(|since| now >= since + UNREACHABLE_AFTER),
                is_isolated,
            };
            needs_resync |= watch.condition != condition;
            watch.condition = condition;
        }
        if needs_resync {
            state.resyncs.add(sessions.inboxes(), now);
        }
        state.resyncs.send_due(now);
    }

    /// Handles the response to a watch. A former leader's response is valid too, because it has only applied entries.
    pub(crate) fn receive(&self, sessions: &Sessions, link: ConnId, response: &ShardChanges) {
        let mut state = self.lock();
        let Ok(shard) = ShardId::from_slice(&response.shard) else { return };
        let Some(watch) = state.shards.get_mut(&shard) else { return };
        watch.pending = watch.pending.filter(|pending| *pending != link);
        if (response.term, response.index) <= watch.position {
            return;
        }
        watch.position = (response.term, response.index);
        state.needs_resync |= response.lost;
        drop(state);
        for (person, update) in response.changes.iter().filter_map(OwnUpdate::from_wire) {
            sessions.notify_syncing(person, &SoftEvent::Own(update));
        }
    }

    /// Schedules a resync of all subscribed sessions.
    pub(crate) fn resync(&self) {
        self.lock().needs_resync = true;
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Resyncs {
    /// Queues a resync for the subscribed sessions in `open`, which must hold all open sessions. Closed sessions are
    /// removed from the queue, which keeps it bounded.
    fn add(&mut self, open: Vec<Arc<Inbox>>, now: Instant) {
        let syncing = open.into_iter().filter(|inbox| inbox.syncs_rooms());
        let mut syncing: BTreeMap<u64, Arc<Inbox>> = syncing.map(|inbox| (inbox.session, inbox)).collect();
        self.queue.retain(|(_, inbox)| syncing.remove(&inbox.session).is_some());
        self.queue.extend(syncing.into_values().map(|inbox| (now + RESYNC_DELAY, inbox)));
    }

    fn send_due(&mut self, now: Instant) {
        let due = self.queue.iter().take(RESYNCS_PER_TICK).take_while(|(due, _)| *due <= now).count();
        for (_, inbox) in self.queue.drain(..due) {
            inbox.soft(SoftEvent::Own(OwnUpdate::RESYNC));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resyncs_are_paced_and_reach_each_subscribed_session_once() {
        let inboxes: Vec<_> = (0..RESYNCS_PER_TICK as u64 + 3).map(|session| Arc::new(Inbox::new(session))).collect();
        inboxes[1..].iter().for_each(|inbox| inbox.start_room_sync());
        let (mut resyncs, now) = (Resyncs::default(), Instant::now());
        resyncs.add(inboxes.clone(), now);
        resyncs.add(inboxes.clone(), now);
        let sent = [0, 1, 2, 3].map(|step: u32| {
            resyncs.send_due(now + RESYNC_DELAY * step);
            inboxes.iter().map(|inbox| inbox.take().soft.len()).sum::<usize>()
        });
        assert_eq!(sent, [0, RESYNCS_PER_TICK, 2, 0]);
    }
}
