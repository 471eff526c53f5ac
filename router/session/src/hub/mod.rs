//! Fan-out for followed rooms. Each room that a session of this router follows has one hub, fed by the node that leads
//! the room's shard. Sessions are notified of new entries and read them when they can: a hub never waits for a session.

mod budget;
mod coalesce;
mod followers;
mod people;
mod presence_wakes;
mod quick_map;
mod ring;
mod room;
mod rooms;
mod shared;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::{PersonId, RoomId};
use hansard_proto::cluster::v1::RoomFeed;
use hansard_proto::topic::Topic;
use hansard_router_base::conn_id::ConnId;
use hansard_router_base::inbox::{Inbox, SoftEvent};
use hansard_router_base::interest::Interest;
use hansard_router_base::limits::PRESENCE_ROOMS;
use hansard_router_base::upstream::Feeds;
use tokio::sync::Notify;
use tokio::time::Instant;

pub use followers::Joins;
pub use people::People;
pub use ring::Read;
#[cfg(test)]
pub(crate) use ring::Ring;
pub use shared::SharedEvent;

use budget::Budget;
use coalesce::{Arrival, WriteDemand};
use presence_wakes::PresenceWakes;
use quick_map::quick_map;
use room::{Feed, Room};
use rooms::{Hub, Rooms};

/// How often a hub without a feed retries its subscription.
const RESUBSCRIBE_INTERVAL: Duration = Duration::from_millis(100);

/// The side effects of handling a feed message.
#[derive(Debug, Default)]
pub struct FeedOutcome {
    /// Whether entries were missing. The hub then subscribes again to fetch them.
    pub hole: bool,
    /// The users newly known to be members.
    pub members: Vec<PersonId>,
}

#[derive(Debug)]
pub struct Hubs {
    rooms: Rooms,
    /// Rooms that have no confirmed feed.
    wanted: Mutex<HashSet<RoomId>>,
    /// The rooms that each user is known to be a member of, at most [`PRESENCE_ROOMS`] each. Followers of those rooms
    /// receive the user's presence.
    rooms_by_member: Mutex<HashMap<PersonId, Vec<RoomId>>>,
    /// Includes the followed rooms, and the users in `rooms_by_member`.
    interest: Arc<Interest>,
    /// The memory budget of all rings. Lock order: `rooms`, then a room, then `rooms_by_member` or this budget.
    budget: Budget,
    /// Presence is disabled in rooms with more followers than this.
    presence_followers: usize,
    /// Locked after a room.
    presence_wakes: Mutex<PresenceWakes>,
    wake: Notify,
    demand: Mutex<WriteDemand>,
    /// The earliest deadline of each room that has delayed wake-ups. Locked after a room.
    deadlines: Mutex<BTreeSet<(Instant, RoomId)>>,
    /// Signals that `deadlines` is no longer empty. Delays are equally long, so a new deadline never precedes the
    /// first.
    has_deadlines: Notify,
}

impl Hubs {
    /// Creates an empty set of hubs whose rings together use at most `ring_bytes`. Presence is published only in rooms
    /// with at most `presence_followers` followers. The number of worker `threads` determines when the router is busy.
    pub fn new(ring_bytes: usize, presence_followers: usize, threads: usize) -> Self {
        let (rooms, wanted, rooms_by_member) = (Rooms::new(), Mutex::default(), Mutex::default());
        Self {
            rooms,
            wanted,
            rooms_by_member,
            interest: Arc::default(),
            budget: Budget::new(ring_bytes),
            presence_followers,
            presence_wakes: Mutex::new(PresenceWakes::new(Instant::now())),
            wake: Notify::new(),
            demand: Mutex::new(WriteDemand::new(threads, Instant::now())),
            deadlines: Mutex::default(),
            has_deadlines: Notify::new(),
        }
    }

    /// Declares the followed rooms and their known members in `interest`, so that nodes send their presence.
    pub fn with_interest(self, interest: Arc<Interest>) -> Self {
        Self { interest, ..self }
    }

    /// Adds a follower, and creates the room's hub if it has none.
    pub fn attach(&self, id: RoomId, person: PersonId, inbox: Arc<Inbox>, joins: Joins) {
        let mut rooms = self.rooms.write(id);
        let hub = rooms.entry(id).or_insert_with(|| {
            self.want(id);
            self.interest.add(Topic::Room(id));
            let mut room = Room::new(id, self.presence_followers);
            room.ring = self.budget.ring();
            Arc::new(Mutex::new(room))
        });
        lock(hub).attach(person, inbox, joins);
    }

    /// Removes a follower, and drops the room's hub if no followers remain.
    pub fn detach(&self, id: RoomId, session: u64, feeds: &dyn Feeds) {
        let mut rooms = self.rooms.write(id);
        let Some(hub) = rooms.get(&id) else { return };
        let conn = {
            let mut room = lock(hub);
            if !room.detach(session) {
                return;
            }
            room.feed_connection()
        };
        if let Some(hub) = rooms.remove(&id) {
            self.forget(id, &lock(&hub));
        }
        lock(&self.wanted).remove(&id);
        if let Some(conn) = conn {
            feeds.unsubscribe(conn, id);
        }
    }

    /// Reads at most `max` entries after a follower's cursor.
    pub fn read(&self, id: RoomId, session: u64, cursor: u64, max: usize) -> Read {
        self.rooms.read(id).get(&id).map_or(Read::NotReady, |hub| lock(hub).read(session, cursor, max))
    }

    pub fn used_bytes(&self) -> usize {
        self.budget.bytes()
    }

    pub fn count(&self) -> usize {
        self.rooms.count()
    }

    pub fn on_feed(&self, conn: ConnId, id: RoomId, feed: RoomFeed, feeds: &dyn Feeds) -> FeedOutcome {
        let hub = {
            let rooms = self.rooms.read(id);
            match rooms.get(&id) {
                Some(hub) => hub.clone(),
                None => {
                    // Unsubscribe while holding the lock, so that this cannot cancel the subscription of a new
                    // follower.
                    if feed.ended.is_none() {
                        feeds.unsubscribe(conn, id);
                    }
                    return FeedOutcome::default();
                }
            }
        };
        let (mut room, mut changed) = (lock(&hub), Vec::new());
        if let Some(at) = &feed.subscribed
            && room.on_subscribed(conn, at.after_seq, &mut changed)
        {
            lock(&self.wanted).remove(&id);
        }
        // Removals and erasures take effect without delay.
        let mut is_urgent = feed.subscribed.is_some() || feed.entries.is_empty();
        let entries = feed.entries.iter().map(|entry| SharedEvent::from_entry(id, entry));
        let entries = entries.inspect(|entry| is_urgent |= entry.ends.is_some() || entry.erases);
        let is_contiguous = room.feed(conn, entries, &mut changed);
        let ended = feed.ended.is_some() && room.on_feed_ended(conn, Instant::now());
        if !feed.entries.is_empty() {
            self.budget.touch(id, &mut room.ring);
        }
        let woken = self.coalesce(id, &mut room, feed.entries.len(), is_urgent);
        drop(room);
        // Notify the followers after releasing the room's lock, which each of them needs for reading.
        woken.into_iter().for_each(|inbox| inbox.push_room_update(id));
        self.enforce_budget();
        if !is_contiguous || ended {
            self.want(id);
        }
        let members = if changed.is_empty() { changed } else { self.learn(id, changed, |_, _| {}) };
        FeedOutcome { hole: !is_contiguous, members }
    }

    /// Returns the followers to wake now for new entries, and schedules the wake-ups of the others.
    fn coalesce(&self, id: RoomId, room: &mut Room, entries: usize, is_urgent: bool) -> Vec<Arc<Inbox>> {
        let (at, followers) = (Instant::now(), room.follower_count());
        let is_busy = lock(&self.demand).add(followers, at);
        let arrival = Arrival { at, entries: entries as u64, may_delay: is_busy && !is_urgent };
        let (waiting, before) = (room.take_woken(), room.coalescer.deadline());
        let woken = room.coalescer.on_arrival(arrival, waiting, followers);
        self.move_deadline(id, before, room.coalescer.deadline());
        woken
    }

    fn move_deadline(&self, id: RoomId, from: Option<Instant>, to: Option<Instant>) {
        if from == to {
            return;
        }
        let mut deadlines = lock(&self.deadlines);
        if deadlines.is_empty() {
            self.has_deadlines.notify_one();
        }
        if let Some(from) = from {
            deadlines.remove(&(from, id));
        }
        deadlines.extend(to.map(|to| (to, id)));
    }

    /// Wakes delayed followers whose room has received no further entry by their deadline. Never returns.
    pub async fn flush_delayed(&self) {
        loop {
            let first = lock(&self.deadlines).first().copied();
            let Some((deadline, id)) = first else {
                self.has_deadlines.notified().await;
                continue;
            };
            tokio::time::sleep_until(deadline).await;
            lock(&self.deadlines).remove(&(deadline, id));
            self.flush_room(id, deadline);
        }
    }

    fn flush_room(&self, id: RoomId, now: Instant) {
        let Some(hub) = self.rooms.get(id) else { return };
        let mut room = lock(&hub);
        let woken = room.coalescer.take_due(now);
        self.move_deadline(id, None, room.coalescer.deadline());
        drop(room);
        woken.into_iter().for_each(|inbox| inbox.push_room_update(id));
    }

    /// Handles a lost node connection: every hub that it fed subscribes again.
    pub fn on_disconnect(&self, conn: ConnId) {
        for (id, hub) in self.rooms.all() {
            if lock(&hub).on_feed_ended(conn, Instant::now()) {
                self.want(id);
            }
        }
    }

    /// Handles a change of leaders: hubs fed by a former leader subscribe again at the new leader.
    pub fn on_leaders(&self, feeds: &dyn Feeds) {
        for (id, hub) in self.rooms.all() {
            let mut room = lock(&hub);
            let Some(conn) = room.feed_connection() else { continue };
            if feeds.leader(id).is_some_and(|leader| leader != conn.node) {
                room.feed = Feed::Wanted;
                feeds.unsubscribe(conn, id);
                drop(room);
                self.want(id);
            }
        }
    }

    /// Forwards a typing signal to a room's followers. Returns whether it was forwarded.
    pub fn typing(&self, id: RoomId, person: PersonId, now: Instant) -> bool {
        let Some(recipients) = self.rooms.get(id).and_then(|hub| lock(&hub).typing(person, now)) else { return false };
        recipients.into_iter().for_each(|inbox| inbox.soft(SoftEvent::Typing { room: id, person }));
        true
    }

    /// Records the current and former members of a followed room. Returns the users newly known to be members.
    pub fn observe_members(&self, id: RoomId, people: &People) -> Vec<PersonId> {
        self.learn(id, Vec::new(), |known, changed| known.merge(people, changed))
    }

    /// Records that a user was a member at `seq`. Returns whether the user is newly known to be a member.
    pub fn observe_member(&self, id: RoomId, person: PersonId, seq: u64) -> bool {
        let learn = |known: &mut People, changed: &mut Vec<_>| {
            changed.extend(known.record_member(person, seq).then_some(person))
        };
        !self.learn(id, Vec::new(), learn).is_empty()
    }

    /// Sends a presence to a room's followers, unless presence is disabled in the room.
    pub fn broadcast(&self, id: RoomId, presence: &SoftEvent) {
        let Some(hub) = self.rooms.get(id) else { return };
        let (room, mut wakes, now) = (lock(&hub), lock(&self.presence_wakes), Instant::now());
        room.audience().for_each(|inbox| wakes.send(inbox, presence, now));
    }

    /// Sends a user's presence to the followers of all that user's rooms, once per session.
    pub fn broadcast_about(&self, person: PersonId, presence: &SoftEvent) {
        let (mut notified, now) = (quick_map(), Instant::now());
        for (_, hub) in self.rooms_with(person) {
            let (room, mut wakes) = (lock(&hub), lock(&self.presence_wakes));
            if room.people.is_member(person) {
                let is_new = |inbox: &&Arc<Inbox>| notified.insert(inbox.session, ()).is_none();
                room.audience().filter(is_new).for_each(|inbox| wakes.send(inbox, presence, now));
            }
        }
    }

    /// Wakes the sessions whose presence events were delayed. Call it several times a second.
    pub fn flush_presence(&self) {
        let delayed = lock(&self.presence_wakes).take_delayed();
        delayed.for_each(|inbox| inbox.wake());
    }

    /// Returns the known members of a room, or an empty list if presence is disabled there.
    pub fn members(&self, id: RoomId) -> Vec<PersonId> {
        let Some(hub) = self.rooms.get(id) else { return Vec::new() };
        let room = lock(&hub);
        if room.is_presence_enabled() { room.people.members().collect() } else { Vec::new() }
    }

    /// Whether a user is known to have left a room. Their follow may not have reached that entry yet.
    pub fn has_left(&self, id: RoomId, person: PersonId) -> bool {
        self.rooms.get(id).is_some_and(|hub| lock(&hub).people.is_former_member(person))
    }

    /// Returns the rooms that receive a user's presence, each with a seq at which the user was a member.
    pub fn presence_rooms(&self, person: PersonId) -> Vec<(RoomId, u64)> {
        let rooms = self.rooms_with(person).into_iter().filter_map(|(id, hub)| {
            let room = lock(&hub);
            Some((id, room.people.member_at(person).filter(|_| room.is_presence_enabled())?))
        });
        rooms.collect()
    }

    /// Keeps subscribing for hubs that have no feed. Never returns.
    pub async fn keep_subscribed(&self, feeds: &dyn Feeds) {
        loop {
            if lock(&self.wanted).is_empty() {
                self.wake.notified().await;
            }
            self.subscribe_wanted(feeds, Instant::now());
            // Wake early only when a room newly needs a feed, so that a failing subscription does not spin.
            let _ = tokio::time::timeout(RESUBSCRIBE_INTERVAL, self.wake.notified()).await;
        }
    }

    pub(crate) fn subscribe_wanted(&self, feeds: &dyn Feeds, now: Instant) {
        let wanted: Vec<RoomId> = lock(&self.wanted).iter().copied().collect();
        for id in wanted {
            let hub = {
                let rooms = self.rooms.read(id);
                let Some(hub) = rooms.get(&id) else {
                    // Remove the room while holding the lock, so that a hub re-created concurrently stays in `wanted`.
                    lock(&self.wanted).remove(&id);
                    continue;
                };
                hub.clone()
            };
            let mut room = lock(&hub);
            let Some(start) = room.subscription_due(now) else {
                if matches!(room.feed, Feed::Confirmed(_)) {
                    lock(&self.wanted).remove(&id);
                }
                continue;
            };
            if let Some(conn) = feeds.subscribe(id, start) {
                room.feed = Feed::Requested(conn, now);
            }
        }
    }

    fn rooms_with(&self, person: PersonId) -> Vec<(RoomId, Hub)> {
        let rooms = lock(&self.rooms_by_member).get(&person).cloned().unwrap_or_default();
        rooms.into_iter().filter_map(|id| Some((id, self.rooms.get(id)?))).collect()
    }

    /// Updates a room's known members and keeps `rooms_by_member` consistent, also for the users already in `changed`.
    /// Returns the changed users that are members now.
    fn learn(
        &self,
        id: RoomId,
        mut changed: Vec<PersonId>,
        learn: impl FnOnce(&mut People, &mut Vec<PersonId>),
    ) -> Vec<PersonId> {
        // Hold the lock throughout. Otherwise the hub could be dropped, leaving stale entries in `rooms_by_member`.
        let rooms = self.rooms.read(id);
        let Some(hub) = rooms.get(&id) else { return Vec::new() };
        let mut room = lock(hub);
        learn(&mut room.people, &mut changed);
        if changed.is_empty() {
            return changed;
        }
        let mut rooms_by_member = lock(&self.rooms_by_member);
        changed.retain(|person| {
            let member = room.people.is_member(*person);
            match member {
                true => add(&mut rooms_by_member, &self.interest, *person, id),
                false => remove(&mut rooms_by_member, &self.interest, *person, id),
            }
            member
        });
        changed
    }

    /// Evicts entries from the least recently active rooms until the rings fit the budget. The excess is only what was
    /// pushed since the last call, so this is cheap.
    fn enforce_budget(&self) {
        let mut excess = self.budget.excess();
        while excess > 0 {
            let Some((place, id)) = self.budget.least_recently_active() else { return };
            let hub = self.rooms.get(id);
            let mut room = hub.as_deref().map(lock);
            // Skip the ring if it got new entries meanwhile, or if its hub was dropped and recreated.
            let ring = room.as_mut().map(|room| &mut room.ring).filter(|ring| ring.place == Some(place));
            excess -= ring.map_or(0, |ring| ring.shed(excess)).min(excess);
            if excess > 0 {
                self.budget.forget(place);
            }
        }
    }

    fn forget(&self, id: RoomId, room: &Room) {
        room.ring.place.into_iter().for_each(|place| self.budget.forget(place));
        let mut rooms_by_member = lock(&self.rooms_by_member);
        room.people.members().for_each(|person| remove(&mut rooms_by_member, &self.interest, person, id));
        self.interest.release(Topic::Room(id));
    }

    fn want(&self, id: RoomId) {
        lock(&self.wanted).insert(id);
        self.wake.notify_one();
    }
}

fn add(rooms_by_member: &mut HashMap<PersonId, Vec<RoomId>>, interest: &Interest, person: PersonId, id: RoomId) {
    let rooms = rooms_by_member.entry(person).or_default();
    if rooms.is_empty() {
        interest.add(Topic::Member(person));
    }
    if rooms.len() < PRESENCE_ROOMS && !rooms.contains(&id) {
        // Most users are seen in one or two rooms, and a plain `push` would allocate space for four.
        rooms.reserve_exact(1);
        rooms.push(id);
    }
}

fn remove(rooms_by_member: &mut HashMap<PersonId, Vec<RoomId>>, interest: &Interest, person: PersonId, id: RoomId) {
    let Some(rooms) = rooms_by_member.get_mut(&person) else { return };
    rooms.retain(|known| *known != id);
    if rooms.is_empty() {
        rooms_by_member.remove(&person);
        interest.release(Topic::Member(person));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
