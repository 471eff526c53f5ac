//! A connection's inbox, filled by other tasks: outcomes of proposals, rooms with new entries, soft state, and the
//! router's order to close.

mod outcome;
mod sweep;

use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::Waker;

use hansard_domain::{PersonId, RoomId};
use hansard_proto::rpc::Status;

pub use outcome::{CallResult, Lost, ProposalOutcome};
pub use sweep::Sweep;

use crate::limits::INBOX_SIGNALS;
use crate::own_update::OwnUpdate;

/// An event that is not stored, and may be dropped when the client is slow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SoftEvent {
    Typing {
        room: RoomId,
        person: PersonId,
    },
    Presence {
        person: PersonId,
        /// As `hansard.v1.Availability`.
        availability: i32,
        /// When the user expects to be able to reply, in Unix seconds, or 0 if not given.
        answer_at_s: i64,
    },
    /// A profile that the session has read has changed. `None` means that any profile may have changed.
    Profile(Option<PersonId>),
    /// The session user's own state has changed.
    Own(OwnUpdate),
}

impl SoftEvent {
    /// Whether this event supersedes the earlier event `before`.
    fn replaces(&self, before: &Self) -> bool {
        match (self, before) {
            (Self::Presence { person, .. }, Self::Presence { person: before, .. }) => person == before,
            (Self::Own(OwnUpdate::ReadMark { room, .. }), Self::Own(OwnUpdate::ReadMark { room: before, .. })) => {
                room == before
            }
            _ => self == before,
        }
    }

    fn read_seq(&self) -> Option<u64> {
        match self {
            Self::Own(OwnUpdate::ReadMark { seq, .. }) => Some(*seq),
            _ => None,
        }
    }

    /// Returns the priority for when the inbox overflows; the lowest is dropped first. Typing is short-lived and
    /// presence changes again, but updates of the user's own state are never resent.
    fn rank(&self) -> u8 {
        match self {
            Self::Typing { .. } => 0,
            Self::Presence { .. } | Self::Profile(Some(_)) => 1,
            Self::Profile(None) => 3,
            Self::Own(update) if *update == OwnUpdate::RESYNC => 3,
            Self::Own(_) => 2,
        }
    }
}

/// The router's order to close a session.
#[derive(Debug, Clone, PartialEq)]
pub struct CloseOrder {
    pub status: Status,
    /// How long the client should wait before reconnecting, or `None` if it should not reconnect with this token.
    pub after: Option<std::time::Duration>,
}

/// Everything that has arrived since the connection last emptied its inbox.
#[derive(Debug, Default)]
pub struct InboxContents {
    /// The outcomes of proposals, each with the proposal's number.
    pub outcomes: Vec<(u32, ProposalOutcome)>,
    /// The rooms with new entries. A room is listed at most once until the session reads it.
    pub updated_rooms: Vec<RoomId>,
    /// Soft state, oldest first.
    pub soft: VecDeque<SoftEvent>,
    pub order: Option<Box<CloseOrder>>,
}

/// One connection's inbox. Its size is bounded by the session's in-flight requests, its follows and [`INBOX_SIGNALS`].
#[derive(Debug)]
pub struct Inbox {
    /// The session's number on this router.
    pub session: u64,
    /// Whether presence is not queued, because the session will get that of all its rooms later.
    pub skips_presence: AtomicBool,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    contents: InboxContents,
    /// Taken by the task that wakes the session, so that the session is woken only once however much arrives.
    waker: Option<Waker>,
    /// The session has called `SyncRooms`.
    syncs_rooms: bool,
}

impl State {
    fn push_soft(&mut self, soft: SoftEvent) {
        let queue = &mut self.contents.soft;
        queue.push_back(soft);
        if queue.len() <= INBOX_SIGNALS {
            return;
        }
        let lowest = queue.iter().enumerate().min_by_key(|(_, soft)| soft.rank()).map(|(at, _)| at);
        let dropped = lowest.and_then(|at| queue.remove(at));
        let resync = SoftEvent::Own(OwnUpdate::RESYNC);
        if self.syncs_rooms && matches!(dropped, Some(SoftEvent::Own(_))) && !queue.contains(&resync) {
            queue[0] = resync;
        }
        let all_profiles = SoftEvent::Profile(None);
        if matches!(dropped, Some(SoftEvent::Profile(_))) && !queue.contains(&all_profiles) {
            // This exceeds the limit by at most one event.
            queue.push_back(all_profiles);
        }
    }
}

impl Inbox {
    pub fn new(session: u64) -> Self {
        Self { session, skips_presence: AtomicBool::new(false), state: Mutex::default() }
    }

    /// Queues an outcome. Returns true if it is the first since the inbox was emptied: the caller must then wake the
    /// session after delivering the rest of the batch.
    pub fn push_outcome(&self, number: u32, outcome: ProposalOutcome) -> bool {
        let contents = &mut self.lock().contents;
        contents.outcomes.push((number, outcome));
        contents.outcomes.len() == 1
    }

    pub fn wake(&self) {
        wake(self.lock());
    }

    /// Reports that a room has new entries. The hub does not call this again until the session has read the room.
    pub fn push_room_update(&self, room: RoomId) {
        let mut state = self.lock();
        state.contents.updated_rooms.push(room);
        wake(state);
    }

    /// Subscribes the session to changes of the user's room list.
    pub fn start_room_sync(&self) {
        self.lock().syncs_rooms = true;
    }

    pub fn syncs_rooms(&self) -> bool {
        self.lock().syncs_rooms
    }

    /// Queues a soft event, replacing one that it supersedes. On overflow, drops the oldest event of the lowest rank.
    pub fn soft(&self, soft: SoftEvent) {
        let mut state = self.lock();
        if let Some(before) = state.contents.soft.iter_mut().rfind(|before| soft.replaces(before)) {
            // Read marks arrive both from routers and from nodes, so they may be out of order.
            if soft.read_seq() >= before.read_seq() {
                *before = soft;
            }
        } else {
            state.push_soft(soft);
        }
        wake(state);
    }

    /// Queues a presence event during a burst. It skips the search for an event to replace, and wakes the session only
    /// if the queue is half full. Returns true for the first event in the queue: the caller must then wake the session
    /// soon.
    pub fn soft_later(&self, soft: SoftEvent) -> bool {
        let mut state = self.lock();
        state.push_soft(soft);
        let queued = state.contents.soft.len();
        if queued >= INBOX_SIGNALS / 2 {
            wake(state);
        }
        queued == 1
    }

    /// Orders the session to close; the first order wins.
    pub fn order(&self, order: CloseOrder) {
        let mut state = self.lock();
        state.contents.order.get_or_insert_with(|| Box::new(order));
        wake(state);
    }

    pub fn take(&self) -> InboxContents {
        std::mem::take(&mut self.lock().contents)
    }

    /// Takes the inbox's contents, and registers `waker` to be woken when more arrives.
    ///
    /// While the client's outbound queue is full, soft events stay in the inbox, where they are bounded and newer
    /// events replace older ones. Typing events are dropped instead, since they would be stale on delivery.
    pub fn poll(&self, waker: &Waker, has_capacity: bool) -> InboxContents {
        let mut state = self.lock();
        if !state.waker.as_ref().is_some_and(|registered| registered.will_wake(waker)) {
            state.waker = Some(waker.clone());
        }
        let mut contents = std::mem::take(&mut state.contents);
        if !has_capacity {
            contents.soft.retain(|soft| !matches!(soft, SoftEvent::Typing { .. }));
            state.contents.soft = std::mem::take(&mut contents.soft);
        }
        contents
    }

    /// Drops the waker once the session's task has ended, because the inbox may outlive the task.
    pub fn abandon(&self) {
        self.lock().waker = None;
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Wakes the session after releasing the lock, since the session takes the lock as soon as it runs.
fn wake(mut state: MutexGuard<'_, State>) {
    let waker = state.waker.take();
    drop(state);
    if let Some(waker) = waker {
        waker.wake();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOM: RoomId = RoomId::from_bytes([7; 16]);

    fn presence(person: u8, answer_at_s: i64) -> SoftEvent {
        SoftEvent::Presence { person: PersonId::from_bytes([person; 16]), availability: 1, answer_at_s }
    }

    // Promise presence-is-current.
    #[test]
    fn slow_client_gets_latest_soft_events_except_typing() {
        let inbox = Inbox::new(1);
        for n in 1..=1_000 {
            inbox.soft(presence(1, n));
            inbox.soft(presence(2, n));
            inbox.soft(SoftEvent::Typing { room: ROOM, person: PersonId::from_bytes([1; 16]) });
            inbox.soft(SoftEvent::Own(OwnUpdate::ReadMark { room: ROOM, seq: n as u64 }));
            inbox.push_room_update(ROOM);
            let contents = inbox.poll(Waker::noop(), false);
            assert!(contents.soft.is_empty() && contents.updated_rooms == [ROOM], "only soft events are held back");
        }
        let last =
            [presence(1, 1_000), presence(2, 1_000), SoftEvent::Own(OwnUpdate::ReadMark { room: ROOM, seq: 1_000 })];
        assert_eq!(inbox.take().soft, last);
        assert!(inbox.take().soft.is_empty());
    }

    #[test]
    fn dropped_updates_collapse_into_one_resync() {
        let inbox = Inbox::new(1);
        inbox.start_room_sync();
        for room in 0..=u8::MAX {
            inbox.soft(SoftEvent::Own(OwnUpdate::ReadMark { room: RoomId::from_bytes([room; 16]), seq: 2 }));
        }
        let soft = inbox.take().soft;
        let resyncs = soft.iter().filter(|event| **event == SoftEvent::Own(OwnUpdate::RESYNC)).count();
        assert_eq!((soft.len(), resyncs), (INBOX_SIGNALS, 1));
    }

    #[test]
    fn late_read_mark_does_not_replace_a_newer_mark() {
        let inbox = Inbox::new(1);
        let mark = |seq| SoftEvent::Own(OwnUpdate::ReadMark { room: ROOM, seq });
        inbox.soft(mark(9));
        inbox.soft(mark(8));
        assert_eq!(inbox.take().soft, [mark(9)]);
    }

    #[test]
    fn soft_event_queue_is_bounded() {
        let inbox = Inbox::new(1);
        for person in 0..=u8::MAX {
            inbox.soft(presence(person, 0));
        }
        let soft = inbox.take().soft;
        assert_eq!((soft.len(), soft.back()), (INBOX_SIGNALS, Some(&presence(u8::MAX, 0))));
    }

    #[test]
    fn typing_and_presence_do_not_evict_read_marks() {
        let inbox = Inbox::new(1);
        let mark = |room: u8| SoftEvent::Own(OwnUpdate::ReadMark { room: RoomId::from_bytes([room; 16]), seq: 1 });
        let bound = u8::try_from(INBOX_SIGNALS).unwrap();
        (0..bound - 1).for_each(|room| inbox.soft(mark(room)));
        (0..=u8::MAX).for_each(|person| inbox.soft(presence(person, 0)));
        inbox.soft(SoftEvent::Typing { room: ROOM, person: PersonId::from_bytes([1; 16]) });
        let marks = (0..bound - 1).map(mark);
        assert_eq!(inbox.take().soft, marks.chain([presence(u8::MAX, 0)]).collect::<Vec<_>>());
        (0..=bound).for_each(|room| inbox.soft(mark(room)));
        assert_eq!(inbox.take().soft, (1..=bound).map(mark).collect::<Vec<_>>(), "the oldest read mark is evicted");
    }
}
