//! Property tests of the switch between replay and live delivery, under arbitrary interleavings. Each entry must arrive
//! exactly once and in order, and none may arrive after the membership has ended.

use std::cell::RefCell;

use hansard_domain::{PersonId, RoomId, VisibleRanges};
use hansard_proto::status;
use hansard_proto::v1::Event;
use hansard_proto::v1::connect_response::Frame;
use hansard_router_base::limits::PAGE_RETRY;
use proptest::prelude::*;
use tokio::time::Instant;
use tonic::Code;

use super::effect::{Effect, PageRequest, Rings};
use super::follow::Follows;
use super::page::{Item, Page};
use crate::hub::{Joins, Read, Ring, SharedEvent};

const ROOM: RoomId = RoomId::from_bytes([7; 16]);
const ME: PersonId = PersonId::from_bytes([1; 16]);

/// An event in the simulated world.
#[derive(Debug, Clone)]
enum Step {
    Post,
    Remove,
    Invite,
    /// The feed delivers up to this many entries.
    Feed(u8),
    /// The feed breaks, and restarts at the room's head.
    Restart,
    /// The feed breaks, and resumes this many entries before the ring's head.
    Resume(u8),
    /// The ring evicts this many bytes of its oldest entries.
    Shed(u16),
    /// The oldest pending page request is answered from the current log, with at most this many entries.
    Page(u8),
    /// The oldest pending page request fails.
    Fail,
    /// The client follows the room again, from its current cursor.
    Refollow,
    /// The client accepts this many frames.
    Pump(u8),
    Tick,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        6 => Just(Step::Post),
        1 => Just(Step::Remove),
        1 => Just(Step::Invite),
        4 => (1u8..5).prop_map(Step::Feed),
        1 => Just(Step::Restart),
        1 => (0u8..5).prop_map(Step::Resume),
        1 => (1u16..1_000).prop_map(Step::Shed),
        4 => (1u8..6).prop_map(Step::Page),
        1 => Just(Step::Fail),
        1 => Just(Step::Refollow),
        5 => (1u8..6).prop_map(Step::Pump),
        1 => Just(Step::Tick),
    ];
    prop::collection::vec(step, 0..200)
}

struct World {
    /// For each seq, starting at 1: whether the user may see the entry, and whether it ends the user's membership.
    log: Vec<(bool, bool)>,
    member: bool,
    ring: RefCell<Ring>,
    fed: u64,
    follows: Follows,
    /// The client's initial cursor.
    after: u64,
    pages: Vec<PageRequest>,
    now: Instant,
    /// The delivered seqs in order, each with `true` for an event or `false` for a gap.
    delivered: Vec<(u64, bool)>,
    following: bool,
    /// Whether the hub notifies this session of new entries.
    attached: bool,
}

impl Rings for World {
    fn read(&self, _room: RoomId, cursor: u64, max: usize) -> Read {
        self.ring.borrow().read(cursor, max)
    }
}

impl World {
    fn new(after: u64, head: u64) -> Self {
        let mut world = Self {
            log: (0..head).map(|_| (true, false)).collect(),
            member: true,
            ring: RefCell::new(Ring::default()),
            fed: 0,
            follows: Follows::default(),
            after,
            pages: Vec::new(),
            now: Instant::now(),
            delivered: Vec::new(),
            following: true,
            attached: false,
        };
        world.follows.start(ROOM, after, false, Joins::Delivered, &mut Vec::new());
        world
    }

    fn head(&self) -> u64 {
        self.log.len() as u64
    }

    fn step(&mut self, step: &Step) {
        let mut out = Vec::new();
        match step {
            Step::Post => self.log.push((self.member, false)),
            Step::Remove if self.member => {
                self.log.push((true, true));
                self.member = false;
            }
            Step::Invite if !self.member => {
                self.log.push((true, false));
                self.member = true;
            }
            Step::Remove | Step::Invite => {}
            Step::Feed(max_entries) => self.feed(u64::from(*max_entries)),
            Step::Restart => self.subscribe_at(self.head()),
            Step::Resume(back) => {
                let head = self.ring.borrow().head().unwrap_or(0);
                self.subscribe_at(head.saturating_sub(u64::from(*back)));
            }
            Step::Shed(bytes) => drop(self.ring.borrow_mut().shed(usize::from(*bytes))),
            Step::Page(max_entries) if !self.pages.is_empty() => {
                let request = self.pages.remove(0);
                let page = self.page(request.after, usize::from(*max_entries));
                self.follows.page(request, Ok(page), self.now, &mut out);
            }
            Step::Fail if !self.pages.is_empty() => {
                let request = self.pages.remove(0);
                let failed = status::retryable(Code::Unavailable, "NO_LEADER", "x", PAGE_RETRY);
                self.follows.page(request, Err(failed), self.now, &mut out);
            }
            Step::Page(_) | Step::Fail => {}
            Step::Refollow if self.following => {
                let after = self.delivered.last().map_or(self.after, |(seq, _)| *seq);
                assert!(self.follows.start(ROOM, after, false, Joins::Delivered, &mut out));
            }
            Step::Refollow => {}
            Step::Pump(budget) => {
                let mut follows = std::mem::take(&mut self.follows);
                follows.pump(ME, usize::from(*budget), self, &mut out);
                self.follows = follows;
            }
            Step::Tick => {
                self.now += PAGE_RETRY;
                self.follows.tick(self.now);
            }
        }
        self.take(out);
    }

    fn subscribe_at(&mut self, at: u64) {
        self.ring.borrow_mut().on_subscribed(at);
        self.fed = at;
        self.notify();
    }

    fn notify(&mut self) {
        if self.attached {
            self.follows.on_update(ROOM);
        }
    }

    fn feed(&mut self, max_entries: u64) {
        if self.ring.borrow().head().is_none() {
            return;
        }
        for seq in self.fed + 1..=self.head().min(self.fed + max_entries) {
            let ends = self.log[seq as usize - 1].1.then_some(ME);
            self.ring.borrow_mut().push(SharedEvent::new(&Event { seq, ..Event::default() }, None, ends));
            self.fed = seq;
        }
        self.notify();
    }

    /// Builds a page as the domain crate does: with gaps where the user was not a member, up to the end of the user's
    /// view.
    fn page(&self, after: u64, max_entries: usize) -> Page {
        let visible_to = match self.member {
            true => self.head(),
            false => self.log.iter().rposition(|(_, ends)| *ends).map_or(0, |at| at as u64 + 1),
        };
        let mut items = Vec::new();
        for seq in (after + 1..=visible_to).take(max_entries) {
            items.push(match self.log[seq as usize - 1].0 {
                true => Item::Event(Event { seq, ..Event::default() }),
                false => Item::Gap { from: seq, to: seq, reason: 2 },
            });
        }
        let to = after + items.len() as u64;
        Page { items, head: visible_to, ended: !self.member && to >= visible_to, sight: VisibleRanges::all() }
    }

    fn take(&mut self, out: Vec<Effect>) {
        for effect in out {
            match effect {
                Effect::Page(request) => {
                    self.pages.push(request);
                    assert_eq!(self.pages.len(), 1, "one page of a room at a time");
                }
                Effect::Event(event) => self.delivered.push((event.seq, true)),
                Effect::Send(frame) => match *frame {
                    Frame::Event(event) => self.delivered.push((event.seq, true)),
                    Frame::Gap(gap) => self.delivered.extend((gap.from_seq..=gap.to_seq).map(|seq| (seq, false))),
                    Frame::Unfollowed(_) => self.following = false,
                    Frame::Followed(_) => {}
                    other => panic!("{other:?}"),
                },
                Effect::Attach(..) => {
                    assert!(self.member, "a former member is not attached");
                    self.attached = true;
                    self.notify();
                    if self.ring.borrow().head().is_none() {
                        self.subscribe_at(self.head());
                    }
                }
                Effect::Detach(_) => self.attached = false,
                Effect::ObservedMembers(..) => {}
                other => panic!("{other:?}"),
            }
        }
    }

    fn settle(&mut self) {
        for _ in 0..2_000 {
            for step in [Step::Feed(100), Step::Page(3), Step::Pump(50), Step::Tick] {
                self.step(&step);
            }
        }
    }

    fn check(&self, after: u64) {
        for (at, (seq, event)) in self.delivered.iter().enumerate() {
            assert_eq!(*seq, after + 1 + at as u64, "exactly once and in order: {:?}", self.delivered);
            assert_eq!(self.log[*seq as usize - 1].0, *event, "an entry that the user may not see is a gap: {seq}");
        }
    }
}

proptest! {
    // Promise delivered-once.
    #[test]
    fn entries_arrive_exactly_once_in_order_across_replay_and_live(after in 0u64..4, head in 4u64..20, steps in steps()) {
        let mut world = World::new(after, head);
        for step in &steps {
            world.step(step);
            world.check(after);
        }
        world.settle();
        world.check(after);
        let last = world.delivered.last().map_or(after, |(seq, _)| *seq);
        if world.following {
            prop_assert!(world.member, "a former member's follow has ended");
            prop_assert_eq!(last, world.head(), "nothing is missing at the end");
        } else {
            prop_assert!(world.log[last as usize - 1].1, "a follow ends with the entry that ends the membership");
        }
    }
}
