//! A session's followed rooms. A follow replays pages from storage, and then reads live entries from the hub's ring. It
//! delivers each entry exactly once and in order, and misses none at the switch.
//!
//! Each follow has a cursor: the last seq that it has delivered or skipped as a gap. The next delivery always starts
//! right after the cursor, whether it comes from a page or from the ring, so timing cannot reorder or repeat entries.
//!
//! Pages decide access, because a node builds them for the specific user. A follow goes live only after a page reaches
//! the room's head without ending the user's view, which proves that the user was a member there. It then checks every
//! entry in order, and stops after delivering the entry that ends the membership. An edit of a message that the user
//! may not see becomes a gap. Only a follow that has gone live attaches to the room's hub and exchanges typing and
//! presence, since former members also get pages, up to their removal.
//!
//! Each room has at most one page request in flight. A follow that is restarted meanwhile waits for the response before
//! it sends its own request, so following a room repeatedly reads no more pages than following it once.

use std::collections::{BTreeSet, VecDeque};

use hansard_domain::bug::{self, Bug};
use hansard_domain::limits::MAX_FOLLOWS;
use hansard_domain::{GapReason, PersonId, RoomId, VisibleRanges};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{self, Followed, Gap, Refusal, Unfollowed};
use hansard_router_base::limits::{FIRST_PAGES_PER_PAGE, MAX_PAGES, PAGE_ENTRIES, PAGE_RETRY};
use hansard_router_base::reason;
use tokio::time::Instant;
use tonic::Code;

use super::effect::{Effect, PageRequest, Rings, ends_membership};
use super::page::{Item, Page};
use super::room_map::RoomMap;
use crate::hub::{Joins, People, Read};

/// The maximum number of live entries that one room delivers before the next room has its turn.
const ENTRIES_PER_TURN: usize = 64;
/// The number of users whose membership a follow tracks while it replays history. The newest are kept.
const TRACKED_PEOPLE: usize = 64;
/// Additional capacity for the users seen on the current page.
const PEOPLE_PER_PAGE: usize = PAGE_ENTRIES as usize;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// A page of history is needed.
    Replay,
    /// A page is needed, but a request from an earlier follow of this room is still in flight.
    Held,
    /// A page request is in flight.
    Paging,
    /// The page request failed, and is retried at this time.
    Waiting(Instant),
    /// The follow reads from the hub's ring.
    Live,
}

#[derive(Debug)]
struct Follow {
    generation: u64,
    cursor: u64,
    from_now: bool,
    joins: Joins,
    /// The follow has been confirmed to the client.
    is_confirmed: bool,
    attached: bool,
    /// The parts of the room that the user may see, according to the last page.
    sight: VisibleRanges,
    /// The memberships observed in earlier pages. They are kept until the follow is live.
    people: Option<Box<People>>,
    step: Step,
}

#[derive(Debug, Default)]
pub struct Follows {
    rooms: RoomMap<Follow>,
    generation: u64,
    /// The page requests in flight, possibly for follows that have ended.
    pages: Vec<PageRequest>,
    replays: VecDeque<RoomId>,
    live: VecDeque<RoomId>,
    waiting: BTreeSet<(Instant, RoomId)>,
}

impl Follows {
    pub fn rooms(&self) -> impl Iterator<Item = RoomId> + '_ {
        self.rooms.rooms()
    }

    /// Whether the follow is live: the user was a member at the room's head, and no entry has ended the membership
    /// since.
    pub(crate) fn is_live(&self, room: RoomId) -> bool {
        self.rooms.get(room).is_some_and(|follow| follow.step == Step::Live)
    }

    /// Starts a follow, replacing any existing one of the room. Returns false if the session has too many follows.
    pub fn start(&mut self, room: RoomId, after: u64, from_now: bool, joins: Joins, out: &mut Vec<Effect>) -> bool {
        if self.rooms.get(room).is_none() && self.rooms.len() >= MAX_FOLLOWS {
            return false;
        }
        self.forget(room, out);
        self.generation += 1;
        let follow = Follow {
            generation: self.generation,
            cursor: after,
            from_now,
            joins,
            is_confirmed: false,
            attached: false,
            sight: VisibleRanges::default(),
            people: None,
            step: Step::Replay,
        };
        self.rooms.insert(room, follow);
        self.replays.push_back(room);
        true
    }

    /// Ends a follow at the client's request.
    pub fn stop(&mut self, room: RoomId, out: &mut Vec<Effect>) {
        self.forget(room, out);
        send(out, Frame::Unfollowed(Unfollowed { room: room.to_string(), status: None }));
    }

    /// Ends the follow of a room that the user has left but may still read.
    pub fn left(&mut self, room: RoomId, out: &mut Vec<Effect>) {
        if self.rooms.get(room).is_some() {
            let text = "you have left this room but can still read it: follow it again to receive its events";
            self.end(room, status::new(Code::PermissionDenied, reason::MEMBERSHIP_ENDED, text), out);
        }
    }

    /// Handles the hub's notification that the room has new entries.
    pub fn on_update(&mut self, room: RoomId) {
        if self.rooms.get(room).is_some_and(|follow| follow.step == Step::Live) {
            self.live.push_back(room);
        }
    }

    /// Handles the result of a request for a page of history: delivers it, retries later, or ends the follow.
    pub fn page(&mut self, request: PageRequest, response: Result<Page, Status>, now: Instant, out: &mut Vec<Effect>) {
        let room = request.room;
        self.pages.retain(|paging| paging.room != room);
        let Some(follow) = self.rooms.get_mut(room) else { return };
        if follow.generation != request.generation {
            // This page belongs to an earlier follow. The follow that replaced it may now request its own.
            if follow.step == Step::Held {
                self.set_step(room, Step::Replay);
            }
            return;
        }
        match response {
            Err(status) if status::is_unknown_outcome(&status) || status::retry_after(&status).is_some() => {
                self.wait(room, now);
            }
            Err(status) => self.end(room, status, out),
            Ok(page) => {
                if !follow.is_confirmed && !follow.from_now && follow.cursor > page.head {
                    let ahead = cursor_ahead(follow.cursor, page.head);
                    return self.end(room, ahead, out);
                }
                confirm(follow, room, &page, out);
                record_members(follow.people.get_or_insert_with(|| Box::new(no_people())), &page);
                follow.sight = page.sight;
                let before = follow.cursor;
                let delivered = deliver(follow, room, page.items, out);
                let progress = follow.cursor > before;
                let cursor = follow.cursor;
                match delivered {
                    Delivered::Hole => self.end(room, hole(cursor), out),
                    _ if page.ended => self.end(room, ended(), out),
                    _ if cursor >= page.head => self.go_live(room, out),
                    _ if progress => self.set_step(room, Step::Replay),
                    // The page is empty although more entries exist, so retry later.
                    _ => self.wait(room, now),
                }
            }
        }
    }

    /// Delivers up to about `budget` live entries, and requests the pages that are needed.
    pub fn pump(&mut self, person: PersonId, mut budget: usize, rings: &dyn Rings, out: &mut Vec<Effect>) {
        while budget > 0 {
            let Some(room) = self.live.pop_front() else { break };
            let Some(follow) = self.rooms.get_mut(room).filter(|follow| follow.step == Step::Live) else { continue };
            match rings.read(room, follow.cursor, budget.min(ENTRIES_PER_TURN)) {
                Read::NotReady => {}
                Read::Behind if bug::is(Bug::ResubscribeSkips) => {
                    follow.cursor += 1;
                    self.live.push_back(room);
                }
                Read::Behind => self.set_step(room, Step::Replay),
                Read::Joins { to } => {
                    budget -= 1;
                    let from_seq = std::mem::replace(&mut follow.cursor, to) + 1;
                    let reason = v1::GapReason::Joins.into();
                    send(out, Frame::Gap(Gap { room: room.to_string(), from_seq, to_seq: to, reason }));
                    self.live.push_back(room);
                }
                Read::Entries { entries, more } => {
                    budget -= entries.len().min(budget);
                    let mut last = false;
                    for entry in entries {
                        assert_eq!(entry.seq, follow.cursor + 1, "a ring is contiguous");
                        follow.cursor = entry.seq;
                        last = ends_membership(&entry, person);
                        out.push(match entry.target_seq.and_then(|of| follow.sight.withholds(entry.seq, Some(of))) {
                            None => Effect::Event(entry),
                            Some(reason) => withheld(room, entry.seq, reason),
                        });
                        if last {
                            break;
                        }
                    }
                    if last {
                        self.end(room, ended(), out);
                    } else if more {
                        self.live.push_back(room);
                    }
                }
            }
        }
        while budget > 0 && self.can_request_page() {
            let Some(room) = self.replays.pop_front() else { break };
            let Some(follow) = self.rooms.get_mut(room).filter(|follow| follow.step == Step::Replay) else { continue };
            if self.pages.iter().any(|paging| paging.room == room) {
                follow.step = Step::Held;
                continue;
            }
            follow.step = Step::Paging;
            let (generation, after, from_now) = (follow.generation, follow.cursor, follow.from_now);
            let request = PageRequest { room, generation, after, from_now, is_first: !follow.is_confirmed };
            self.pages.push(request);
            out.push(Effect::Page(request));
        }
        if self.live.is_empty() && self.replays.is_empty() && self.pages.is_empty() {
            // Idle sessions hold no buffers.
            (self.live, self.replays, self.pages) = Default::default();
        }
    }

    pub(super) fn can_pump(&self) -> bool {
        !self.live.is_empty() || self.can_request_page()
    }

    /// Whether a follow needs a page, and the next one fits within [`MAX_PAGES`].
    fn can_request_page(&self) -> bool {
        let Some(next) = self.replays.front() else { return false };
        let weight = |is_first| if is_first { 1 } else { FIRST_PAGES_PER_PAGE };
        let in_flight: usize = self.pages.iter().map(|page| weight(page.is_first)).sum();
        let is_first = self.rooms.get(*next).is_none_or(|follow| !follow.is_confirmed);
        in_flight + weight(is_first) <= MAX_PAGES * FIRST_PAGES_PER_PAGE
    }

    /// Resumes the follows whose retry delay has elapsed.
    pub fn tick(&mut self, now: Instant) {
        while let Some(&(at, room)) = self.waiting.first().filter(|(at, _)| *at <= now) {
            self.waiting.pop_first();
            if self.rooms.get(room).is_some_and(|follow| follow.step == Step::Waiting(at)) {
                self.set_step(room, Step::Replay);
            }
        }
    }

    pub fn next_tick(&self) -> Option<Instant> {
        self.waiting.first().map(|(at, _)| *at)
    }

    fn set_step(&mut self, room: RoomId, step: Step) {
        let Some(follow) = self.rooms.get_mut(room) else { return };
        follow.step = step;
        match step {
            Step::Replay => self.replays.push_back(room),
            Step::Live => self.live.push_back(room),
            Step::Held | Step::Paging | Step::Waiting(_) => {}
        }
    }

    /// Switches a follow to live entries. The hub notifies the session as soon as it attaches, so entries that arrived
    /// after the last read are not lost.
    fn go_live(&mut self, room: RoomId, out: &mut Vec<Effect>) {
        let Some(follow) = self.rooms.get_mut(room) else { return };
        if !follow.attached {
            follow.attached = true;
            out.push(Effect::Attach(room, follow.joins));
        }
        let people = follow.people.take().map_or_else(no_people, |people| *people);
        // This must come after the attach: before it, the room may have no hub to record these users.
        out.push(Effect::ObservedMembers(room, follow.cursor, people));
        self.set_step(room, Step::Live);
    }

    fn wait(&mut self, room: RoomId, now: Instant) {
        self.waiting.insert((now + PAGE_RETRY, room));
        self.set_step(room, Step::Waiting(now + PAGE_RETRY));
    }

    fn end(&mut self, room: RoomId, status: Status, out: &mut Vec<Effect>) {
        let is_confirmed = self.rooms.get(room).is_some_and(|follow| follow.is_confirmed);
        self.forget(room, out);
        let (room, status) = (room.to_string(), Some(status));
        send(
            out,
            match is_confirmed {
                true => Frame::Unfollowed(Unfollowed { room, status }),
                false => Frame::Refusal(Refusal { room, status, ..Refusal::default() }),
            },
        );
    }

    fn forget(&mut self, room: RoomId, out: &mut Vec<Effect>) {
        let Some(follow) = self.rooms.remove(room) else { return };
        if let Step::Waiting(at) = follow.step {
            self.waiting.remove(&(at, room));
        }
        if follow.step == Step::Replay {
            self.replays.retain(|waiting| *waiting != room);
        }
        if follow.attached {
            out.push(Effect::Detach(room));
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Delivered {
    All,
    Hole,
}

fn confirm(follow: &mut Follow, room: RoomId, page: &Page, out: &mut Vec<Effect>) {
    if follow.from_now {
        follow.from_now = false;
        follow.cursor = page.head;
    }
    if !follow.is_confirmed {
        follow.is_confirmed = true;
        let (after_seq, head_seq) = (follow.cursor, page.head);
        send(out, Frame::Followed(Followed { room: room.to_string(), after_seq, head_seq }));
    }
}

fn no_people() -> People {
    People::new(TRACKED_PEOPLE + PEOPLE_PER_PAGE)
}

/// Records the memberships that a page shows: its senders, and the users who left or were removed.
fn record_members(people: &mut People, page: &Page) {
    people.keep_newest(TRACKED_PEOPLE);
    for item in &page.items {
        match item {
            Item::Event(event) => {
                let actor = event.sender.parse().ok();
                let ends = match event.kind.as_str() {
                    "left" => actor,
                    "removed" => event.person.parse().ok(),
                    _ => None,
                };
                people.observe_entry(event.seq, actor, ends, &mut Vec::new());
            }
            Item::Gap { to, .. } => people.skip_to(to + 1, &mut Vec::new()),
        }
    }
}

fn deliver(follow: &mut Follow, room: RoomId, items: Vec<Item>, out: &mut Vec<Effect>) -> Delivered {
    for item in items {
        let (from, to) = match &item {
            Item::Event(event) => (event.seq, event.seq),
            Item::Gap { from, to, .. } => (*from, *to),
        };
        if to <= follow.cursor {
            continue;
        }
        if from.max(follow.cursor + 1) != follow.cursor + 1 {
            return Delivered::Hole;
        }
        let from_seq = follow.cursor + 1;
        follow.cursor = to;
        send(
            out,
            match item {
                Item::Event(event) => Frame::Event(event),
                Item::Gap { reason, .. } => Frame::Gap(Gap { room: room.to_string(), from_seq, to_seq: to, reason }),
            },
        );
    }
    Delivered::All
}

fn withheld(room: RoomId, seq: u64, reason: GapReason) -> Effect {
    let gap = Gap { room: room.to_string(), from_seq: seq, to_seq: seq, reason: reason as i32 };
    Effect::Send(Box::new(Frame::Gap(gap)))
}

fn send(out: &mut Vec<Effect>, frame: Frame) {
    out.push(Effect::Send(Box::new(frame)));
}

fn ended() -> Status {
    let text = "your membership ended with the last event; later events are not delivered";
    status::new(Code::PermissionDenied, reason::MEMBERSHIP_ENDED, text)
}

fn hole(cursor: u64) -> Status {
    let text = "the history has a gap; follow the room again, and report this as a bug";
    status::with_metadata(Code::DataLoss, reason::HISTORY_HOLE, text, [("after_seq", cursor.to_string())])
}

fn cursor_ahead(cursor: u64, head: u64) -> Status {
    let text = "the cursor is ahead of the room's newest seq; it belongs to another room or cluster";
    let metadata = [("after_seq", cursor.to_string()), ("head_seq", head.to_string())];
    status::with_metadata(Code::OutOfRange, reason::CURSOR_AHEAD, text, metadata)
}
