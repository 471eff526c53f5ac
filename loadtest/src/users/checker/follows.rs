//! Tracks the events that each of a worker's users has received in each room, across all their sessions.

use std::{
    collections::{BTreeMap, HashMap},
    ops::Range,
    time::Duration,
};

use hansard_client::{
    v1::{Gap, ListHistoryResponse},
    wire::EventView,
};

use super::{MESSAGE, RoomState, add_to_digest};
use crate::{
    results::{Recorder, Violation},
    users::plan::{Rooms, subject},
};

/// The maximum number of skipped ranges that are remembered in case they arrive late. Further ranges count as holes
/// immediately.
const MAX_SKIPS: usize = 100_000;

/// One user's state in one room.
#[derive(Clone, Copy, Debug, Default)]
struct Follow {
    room: u32,
    /// The highest seq received.
    cursor: u64,
    digest: u64,
    /// Whether a hole was already counted, in which case the digest cannot match.
    has_hole: bool,
}

/// The follows of a range of users, numbered from 0. Each takes 24 bytes, regardless of the number of messages.
#[derive(Debug, Default)]
pub(crate) struct Follows {
    people: Range<u32>,
    /// The index of each user's first follow, and finally the total number of follows.
    starts: Vec<u32>,
    follows: Vec<Follow>,
    /// The last seq of each skipped range, keyed by follow index and first seq.
    skips: BTreeMap<(usize, u64), u64>,
    rooms: Vec<RoomState>,
    room_numbers: HashMap<String, u32>,
}

impl Follows {
    pub(crate) fn new(rooms: &Rooms, people: Range<u32>) -> Self {
        let (mut starts, mut follows) = (vec![0], Vec::new());
        for person in people.clone() {
            follows.extend(rooms.of(person).map(|room| Follow { room, ..Follow::default() }));
            starts.push(follows.len() as u32);
        }
        let rooms = vec![RoomState::default(); rooms.count() as usize];
        Self { people, starts, follows, rooms, ..Self::default() }
    }

    /// Updates the states of the rooms, starting at room number `first`.
    pub(crate) fn update_rooms(&mut self, first: u32, states: Vec<RoomState>) {
        for ((number, room), state) in (0..).zip(&mut self.rooms).skip(first as usize).zip(states) {
            if room.id.is_empty() {
                self.room_numbers.insert(state.id.clone(), number);
            }
            *room = state;
        }
    }

    /// Starts checking: every user must receive all events after the rooms' current heads.
    pub(crate) fn begin(&mut self) {
        self.follows.iter_mut().for_each(|follow| follow.cursor = self.rooms[follow.room as usize].head);
    }

    pub(crate) fn count(&self) -> usize {
        self.follows.len()
    }

    pub(crate) fn of(&self, person: u32) -> Range<usize> {
        let index = (person - self.people.start) as usize;
        self.starts[index] as usize..self.starts[index + 1] as usize
    }

    pub(crate) fn room(&self, follow: usize) -> u32 {
        self.follows[follow].room
    }

    pub(crate) fn cursor(&self, follow: usize) -> u64 {
        self.follows[follow].cursor
    }

    pub(crate) fn room_id(&self, room: u32) -> &str {
        &self.rooms[room as usize].id
    }

    /// Returns the index of a user's follow of a room, or `None` if the user is not a member.
    pub(crate) fn find(&self, person: u32, room_id: &str) -> Option<usize> {
        let (room, own) = (self.room_numbers.get(room_id)?, self.of(person));
        Some(own.start + self.follows[own].binary_search_by_key(room, |follow| follow.room).ok()?)
    }

    /// Like [`Self::find`], for a room of which the user received `what`. Records a violation if the user is not a
    /// member.
    pub(crate) fn require_member(
        &self,
        person: u32,
        room_id: &str,
        what: &str,
        recorder: &mut Recorder,
    ) -> Option<usize> {
        let follow = self.find(person, room_id);
        if follow.is_none() {
            let example = || format!("{} received {what} of room {room_id} without being a member", subject(person));
            recorder.violation(Violation::Forbidden, 1, example);
        }
        follow
    }

    /// Checks a search hit. Hits in unknown rooms are ignored, because users may belong to rooms of earlier runs.
    pub(crate) fn on_search_hit(&self, person: u32, room_id: &str, recorder: &mut Recorder) {
        if self.room_numbers.contains_key(room_id) {
            self.require_member(person, room_id, "a search result", recorder);
        }
    }

    /// Checks that the user is a member of the room, and that the history page's events and gaps cover its whole seq
    /// range.
    pub(crate) fn on_page(&self, person: u32, room: u32, page: &ListHistoryResponse, recorder: &mut Recorder) {
        let room_id = self.room_id(room);
        if self.require_member(person, room_id, "the history", recorder).is_none() || page.from_seq == 0 {
            return;
        }
        let hidden: u64 = page.gaps.iter().map(|gap| (gap.to_seq + 1).saturating_sub(gap.from_seq)).sum();
        let absent = (page.to_seq + 1).saturating_sub(page.from_seq + hidden + page.events.len() as u64);
        let example =
            || format!("the page with seqs {} to {} of room {room_id} is missing events", page.from_seq, page.to_seq);
        recorder.violation(Violation::Hole, absent, example);
    }

    /// Checks an event. Returns its follow if the event is new and the user may see it.
    pub(crate) fn on_event(
        &mut self,
        person: u32,
        event: &EventView,
        thread_seq: u64,
        recorder: &mut Recorder,
    ) -> Option<usize> {
        let index = self.require_member(person, event.room, "an event", recorder)?;
        let (seq, cursor) = (event.seq, self.follows[index].cursor);
        if seq > cursor {
            self.skip_until(person, index, seq, recorder);
            self.follows[index].cursor = seq;
        } else {
            let kind = if self.unskip(index, seq) { Violation::Reordered } else { Violation::Doubled };
            let example =
                || format!("{} received seq {seq} of room {} after seq {cursor}", subject(person), event.room);
            recorder.violation(kind, 1, example);
            if kind == Violation::Doubled {
                return None;
            }
        }
        if event.kind == MESSAGE {
            add_to_digest(&mut self.follows[index].digest, seq, thread_seq, event.sender, event.text);
        }
        Some(index)
    }

    /// Handles a gap. It counts as a hole, because nothing may be hidden from users who were members all along.
    pub(crate) fn on_gap(&mut self, person: u32, gap: &Gap, recorder: &mut Recorder) {
        if let Some(index) = self.require_member(person, &gap.room, "a gap", recorder) {
            self.skip_until(person, index, gap.to_seq.saturating_add(1), recorder);
            self.follows[index].cursor = self.follows[index].cursor.max(gap.to_seq);
        }
    }

    /// Returns the number of events that a user has yet to receive.
    pub(crate) fn backlog(&self, person: u32) -> u64 {
        let own = self.follows[self.of(person)].iter();
        own.map(|follow| self.rooms[follow.room as usize].head.saturating_sub(follow.cursor)).sum()
    }

    /// For each room that a user has not received to its end: the number of missing events, and its `last_send`.
    pub(crate) fn undelivered(&self, user: u32) -> impl Iterator<Item = (u64, u64)> {
        self.follows[self.of(user)].iter().filter_map(move |follow| {
            let room = &self.rooms[follow.room as usize];
            (follow.cursor < room.head).then(|| (room.head - follow.cursor, room.last_send))
        })
    }

    /// At the end of the run, compares the events that each user received with the rooms as they were read back.
    pub(crate) fn finish(&self, recorder: &mut Recorder) {
        for person in self.people.clone() {
            for index in self.of(person) {
                let Follow { room, cursor, digest, mut has_hole } = self.follows[index];
                for (&(_, from), &to) in self.skips.range((index, 0)..(index + 1, 0)) {
                    self.count_hole(person, index, from..to + 1, recorder);
                    has_hole = true;
                }
                let RoomState { id, head, digest: stored, .. } = &self.rooms[room as usize];
                if cursor < *head {
                    let example =
                        || format!("{} received room {id} only up to seq {cursor} of {head}", subject(person));
                    recorder.violation(Violation::Lost, head - cursor, example);
                } else if digest != *stored && !has_hole {
                    let example = || {
                        format!(
                            "{} received messages in room {id} that differ from the stored messages",
                            subject(person)
                        )
                    };
                    recorder.violation(Violation::Lost, 1, example);
                }
            }
        }
    }

    /// Records the seqs between the cursor and `seq` as skipped.
    fn skip_until(&mut self, person: u32, index: usize, seq: u64, recorder: &mut Recorder) {
        let skipped = self.follows[index].cursor.saturating_add(1)..seq;
        if skipped.is_empty() {
            return;
        }
        if self.skips.len() < MAX_SKIPS {
            self.skips.insert((index, skipped.start), skipped.end - 1);
        } else {
            self.follows[index].has_hole = true;
            self.count_hole(person, index, skipped, recorder);
        }
    }

    /// Removes `seq` from the skipped ranges. Returns whether it was skipped.
    fn unskip(&mut self, index: usize, seq: u64) -> bool {
        let before = self.skips.range((index, 0)..=(index, seq)).next_back();
        let Some((&(_, from), &to)) = before.filter(|(_, to)| seq <= **to) else { return false };
        self.skips.remove(&(index, from));
        self.skips.extend((from < seq).then(|| ((index, from), seq - 1)));
        self.skips.extend((seq < to).then(|| ((index, seq + 1), to)));
        true
    }

    fn count_hole(&self, person: u32, index: usize, seqs: Range<u64>, recorder: &mut Recorder) {
        let (id, from, to) = (self.room_id(self.room(index)), seqs.start, seqs.end - 1);
        let example =
            || format!("{} missed seqs {from} to {to} of room {id}, but received later ones", subject(person));
        recorder.violation(Violation::Hole, seqs.end - from, example);
        recorder.missing_deliveries(seqs.end - from, Duration::ZERO);
    }
}
