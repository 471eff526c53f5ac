//! The driver's state for followed rooms: their cursors, and which follows the server is serving.

use std::{
    collections::HashMap,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use hansard_proto::{
    rpc::Status,
    status,
    v1::{Cursor, Event, Followed, Gap, Unfollow, connect_request::Frame},
};
use tokio::sync::mpsc;

use crate::{
    ClientError, Item, Start, backoff,
    error::is_retryable,
    follow::Shared,
    tracker::{Tracker, Verdict},
};

/// The maximum number of cursors in a hello frame.
const HELLO_CURSORS: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Not requested yet. The follow is requested at once if a session is open, and otherwise in the next session.
    Idle,
    /// Requested. Items that arrive before the `followed` frame belong to an earlier follow.
    Requested,
    /// The server is delivering items.
    Live,
    /// The reader is behind, and the server was asked to stop. Incoming items are dropped, and fetched again on resume.
    Pausing,
    /// The server has stopped.
    Paused,
}

struct Entry {
    id: u64,
    items: mpsc::Sender<Item>,
    shared: Arc<Shared>,
    /// `None` until the server reports the starting seq of a [`Start::Now`] follow.
    tracker: Option<Tracker>,
    phase: Phase,
    failures: u32,
}

impl Entry {
    fn has_room(&self) -> bool {
        self.items.capacity() >= self.items.max_capacity() / 2
    }

    fn request(&mut self, room: &str) -> Frame {
        self.phase = Phase::Requested;
        self.shared.paused.store(false, Ordering::Release);
        Frame::Follow(hansard_proto::v1::Follow {
            room: room.to_owned(),
            after_seq: self.tracker.map_or(0, |tracker| tracker.last()),
            from_now: self.tracker.is_none(),
            skip_joins: false,
        })
    }

    /// Decides how to handle an item that covers `from..=to`. Accepting it advances the cursor and reports any hole
    /// before it. If the buffer has no room for both the item and a hole, the follow pauses.
    fn admit(&mut self, counts: &mut Counts, room: &str, from: u64, to: u64) -> Admission {
        let (Phase::Live, Some(tracker)) = (self.phase, self.tracker.as_mut()) else {
            return Admission::Drop;
        };
        let verdict = tracker.classify(from, to);
        if verdict == Verdict::Duplicate {
            counts.duplicates += 1;
            return Admission::Drop;
        }
        if self.items.capacity() < 2 {
            counts.pauses += 1;
            self.phase = Phase::Pausing;
            return Admission::Pause(Frame::Unfollow(Unfollow { room: room.to_owned() }));
        }
        tracker.advance(to);
        match verdict {
            Verdict::Next { from } => Admission::Take { from_seq: from },
            Verdict::Hole { from: from_seq, to: to_seq } => {
                counts.holes += 1;
                self.push(Item::Hole { room: room.to_owned(), from_seq, to_seq });
                Admission::Take { from_seq: from }
            }
            Verdict::Duplicate => Admission::Drop,
        }
    }

    fn push(&self, item: Item) {
        // A dropped reader ends its own follow, so the error can be ignored.
        let _ = self.items.try_send(item);
    }
}

enum Admission {
    Take { from_seq: u64 },
    Drop,
    Pause(Frame),
}

/// The next step for a follow that the server ended.
pub(crate) enum Ended {
    Settled,
    /// Request the follow again now.
    Request(Frame),
    /// Request the follow again after this delay.
    Later(Duration),
}

/// Counters for all follows over a client's lifetime.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) duplicates: u64,
    pub(crate) holes: u64,
    pub(crate) pauses: u64,
}

#[derive(Default)]
pub(crate) struct Follows {
    by_room: HashMap<String, Entry>,
    last_id: u64,
    pub(crate) counts: Counts,
}

impl Follows {
    /// Adds a follow. [`Self::request`] or the next hello frame requests it from the server.
    pub(crate) fn add(
        &mut self,
        room: &str,
        start: Start,
        buffer: usize,
        max_follows: usize,
    ) -> Result<(u64, mpsc::Receiver<Item>, Arc<Shared>), ClientError> {
        if self.by_room.contains_key(room) {
            return Err(ClientError::Invalid(format!("this client already follows room {room}")));
        }
        if self.by_room.len() >= max_follows {
            return Err(ClientError::Invalid(format!("a client can follow at most {max_follows} rooms")));
        }
        let (items, receiver) = mpsc::channel(buffer);
        let shared = Arc::new(Shared::default());
        let tracker = match start {
            Start::After(seq) => Some(Tracker::new(seq)),
            Start::Now => None,
        };
        self.last_id += 1;
        let entry = Entry { id: self.last_id, items, shared: shared.clone(), tracker, phase: Phase::Idle, failures: 0 };
        self.by_room.insert(room.to_owned(), entry);
        Ok((self.last_id, receiver, shared))
    }

    /// Returns the frame that requests a follow, if the follow is idle.
    pub(crate) fn request(&mut self, room: &str) -> Option<Frame> {
        let entry = self.by_room.get_mut(room)?;
        (entry.phase == Phase::Idle).then(|| entry.request(room))
    }

    /// Resets all follows after the session is lost.
    pub(crate) fn offline(&mut self) {
        for entry in self.by_room.values_mut() {
            let behind = matches!(entry.phase, Phase::Pausing | Phase::Paused);
            entry.phase = if behind { Phase::Paused } else { Phase::Idle };
            entry.shared.paused.store(behind, Ordering::Release);
            if behind && entry.has_room() {
                entry.phase = Phase::Idle;
            }
        }
    }

    /// Returns the cursors for a hello frame, and marks their follows as requested.
    pub(crate) fn cursors(&mut self) -> Vec<Cursor> {
        let mut cursors = Vec::new();
        for (room, entry) in &mut self.by_room {
            let (Phase::Idle, Some(tracker)) = (entry.phase, entry.tracker) else {
                continue;
            };
            if cursors.len() == HELLO_CURSORS {
                break;
            }
            entry.phase = Phase::Requested;
            entry.shared.paused.store(false, Ordering::Release);
            cursors.push(Cursor { room: room.clone(), after_seq: tracker.last() });
        }
        cursors
    }

    /// Returns the request frames for the follows that did not fit into the hello frame.
    pub(crate) fn request_remaining(&mut self) -> Vec<Frame> {
        let idle = self.by_room.iter_mut().filter(|(_, entry)| entry.phase == Phase::Idle);
        idle.map(|(room, entry)| entry.request(room)).collect()
    }

    pub(crate) fn followed(&mut self, followed: &Followed) {
        let Some(entry) = self.by_room.get_mut(&followed.room) else {
            return;
        };
        if entry.phase != Phase::Requested {
            return;
        }
        entry.phase = Phase::Live;
        entry.failures = 0;
        let tracker = *entry.tracker.get_or_insert_with(|| Tracker::new(followed.after_seq));
        if entry.items.capacity() >= 2 {
            entry.push(Item::Followed { after_seq: tracker.last(), head_seq: followed.head_seq });
        }
    }

    /// Handles an event. Returns an unfollow frame if the follow must pause.
    pub(crate) fn event(&mut self, event: Event) -> Option<Frame> {
        let entry = self.by_room.get_mut(&event.room)?;
        match entry.admit(&mut self.counts, &event.room, event.seq, event.seq) {
            Admission::Take { .. } => entry.push(Item::Event(event)),
            Admission::Drop => {}
            Admission::Pause(frame) => return Some(frame),
        }
        None
    }

    /// Handles a gap. Returns an unfollow frame if the follow must pause.
    pub(crate) fn gap(&mut self, gap: Gap) -> Option<Frame> {
        let entry = self.by_room.get_mut(&gap.room)?;
        match entry.admit(&mut self.counts, &gap.room, gap.from_seq, gap.to_seq) {
            Admission::Take { from_seq } => entry.push(Item::Gap(Gap { from_seq, ..gap })),
            Admission::Drop => {}
            Admission::Pause(frame) => return Some(frame),
        }
        None
    }

    /// Handles a follow that the server ended or refused.
    pub(crate) fn unfollowed(&mut self, room: &str, error: Option<&Status>) -> Ended {
        let Some(entry) = self.by_room.get_mut(room) else {
            return Ended::Settled;
        };
        match (error, entry.phase) {
            (Some(error), _) if is_retryable(error) => {
                entry.phase = Phase::Idle;
                entry.failures += 1;
                let min_delay = status::retry_after(error).unwrap_or_default();
                Ended::Later(backoff::retry_delay(entry.failures, min_delay))
            }
            // Items were dropped since the reader fell behind, so do not end the follow yet. After it resumes, the
            // server resends those items and ends it again.
            (_, Phase::Pausing) => {
                entry.phase = Phase::Paused;
                // Set the flag before checking the buffer, so that either the driver or the reader resumes the follow.
                entry.shared.paused.store(true, Ordering::SeqCst);
                if entry.has_room() { Ended::Request(entry.request(room)) } else { Ended::Settled }
            }
            (Some(error), _) => {
                entry.shared.end(ClientError::from_status(error, None));
                self.by_room.remove(room);
                Ended::Settled
            }
            (None, Phase::Live) => Ended::Request(entry.request(room)),
            (None, _) => Ended::Settled,
        }
    }

    /// Handles a reader that has caught up. Returns the frame that resumes the follow.
    pub(crate) fn caught_up(&mut self, room: &str, id: u64, online: bool) -> Option<Frame> {
        let entry = self.by_room.get_mut(room)?;
        if entry.id != id || entry.phase != Phase::Paused {
            return None;
        }
        entry.shared.paused.store(false, Ordering::Release);
        entry.phase = Phase::Idle;
        online.then(|| entry.request(room))
    }

    /// Removes the follow of a dropped reader. Returns the unfollow frame for the server.
    pub(crate) fn remove(&mut self, room: &str, id: u64) -> Option<Frame> {
        if self.by_room.get(room)?.id != id {
            return None;
        }
        let entry = self.by_room.remove(room)?;
        let served = matches!(entry.phase, Phase::Requested | Phase::Live);
        served.then(|| Frame::Unfollow(Unfollow { room: room.to_owned() }))
    }

    /// Ends all follows because the client has ended.
    pub(crate) fn end(&mut self, cause: &ClientError) {
        for (_, entry) in self.by_room.drain() {
            entry.shared.end(cause.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;

    const ROOM: &str = "00000000000000000000000000000001";
    const BUFFER: usize = 4;

    fn event(seq: u64) -> Event {
        Event { room: ROOM.into(), seq, ..Event::default() }
    }

    fn followed(after_seq: u64) -> Followed {
        Followed { room: ROOM.into(), after_seq, head_seq: 6 }
    }

    fn read(items: &mut mpsc::Receiver<Item>) -> Vec<u64> {
        let items = std::iter::from_fn(|| items.try_recv().ok());
        items.filter_map(|item| if let Item::Event(event) = item { Some(event.seq) } else { None }).collect()
    }

    fn requested_after(frame: &Frame) -> u64 {
        let Frame::Follow(follow) = frame else { panic!("{frame:?}") };
        follow.after_seq
    }

    // Promise delivered-once: A slow reader receives every item, even if the server ends the follow.
    #[test]
    fn slow_reader_gets_all_events_when_pausing_follow_ends() {
        let removed = status::new(Code::PermissionDenied, "MEMBERSHIP_ENDED", "removed");
        let mut follows = Follows::default();
        let (id, mut items, shared) = follows.add(ROOM, Start::After(0), BUFFER, 1).expect("the follow is new");
        assert!(follows.request(ROOM).is_some());
        follows.followed(&followed(0));
        // The buffer holds `Followed` and the first two events, and always reserves a slot for a hole.
        let pauses: Vec<_> = (1..=6).map(|seq| follows.event(event(seq)).is_some()).collect();
        assert_eq!(pauses, [false, false, true, false, false, false]);
        // Event 6 was the removal, so the server ended the follow before it read the unfollow frame.
        assert!(matches!(follows.unfollowed(ROOM, Some(&removed)), Ended::Settled));
        assert!(shared.paused.load(Ordering::SeqCst), "the reader must resume the follow");
        assert!(matches!(follows.unfollowed(ROOM, None), Ended::Settled));
        assert_eq!(read(&mut items), [1, 2]);
        let request_frame = follows.caught_up(ROOM, id, true).expect("the follow resumes");
        assert_eq!(requested_after(&request_frame), 2);
        follows.followed(&followed(2));
        assert!((3..=4).all(|seq| follows.event(event(seq)).is_none()));
        assert_eq!(read(&mut items), [3, 4]);
        assert!((5..=6).all(|seq| follows.event(event(seq)).is_none()));
        assert!(matches!(follows.unfollowed(ROOM, Some(&removed)), Ended::Settled));
        assert_eq!(read(&mut items), [5, 6]);
        assert!(matches!(items.try_recv(), Err(mpsc::error::TryRecvError::Disconnected)), "the follow has ended");
        assert_eq!((follows.counts.holes, follows.counts.pauses), (0, 1));
    }

    #[test]
    fn follow_resumes_immediately_if_reader_caught_up_while_pausing() {
        let removed = status::new(Code::PermissionDenied, "MEMBERSHIP_ENDED", "removed");
        let mut follows = Follows::default();
        let (_, mut items, _) = follows.add(ROOM, Start::After(0), BUFFER, 1).expect("the follow is new");
        assert!(follows.request(ROOM).is_some());
        follows.followed(&followed(0));
        assert!((1..=3).any(|seq| follows.event(event(seq)).is_some()));
        assert_eq!(read(&mut items), [1, 2]);
        let Ended::Request(request_frame) = follows.unfollowed(ROOM, Some(&removed)) else {
            panic!("the follow resumes")
        };
        assert_eq!(requested_after(&request_frame), 2);
        // The response to the unfollow frame, which the server reads before the new follow frame.
        assert!(matches!(follows.unfollowed(ROOM, None), Ended::Settled));
        follows.followed(&followed(2));
        assert!(follows.event(event(3)).is_none());
        assert_eq!(read(&mut items), [3]);
    }
}
