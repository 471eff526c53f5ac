//! Checks that the time index changes no list, and makes the cost of a page independent of the user's number of rooms.

use std::fmt::Debug;

use super::counted_rows::CountedRows;
use super::golden::{golden, rows_of};
use crate::base::ids::{PersonId, RoomId};
use crate::level::TIME_INDEX;
use crate::model::content::Content;
use crate::model::room::{Notify, Visibility};
use crate::model::time_index::Position;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::{self, Listing, RoomFilter, is_time_index_complete};
use crate::shard::Shard;
use crate::store::rows::{MemRows, Table};
use crate::testkit::{ANN, BOB, CID, SHARD, World, command, named};

const EVERYONE: PersonId = PersonId::SYSTEM;
const BUILD: Action = Action::BuildTimeIndex {};
const LISTS: [&str; 7] = ["inbox", "mentions", "followed", "saved", "scheduled", "unacknowledged", "notifications"];

type Page = Listing<(Position, String)>;

fn describe<T: Debug>(page: Result<Listing<T>, !>, position: impl Fn(&T) -> Position) -> Page {
    let Ok(Listing { items, more }) = page;
    Listing { items: items.into_iter().map(|item| (position(&item), format!("{item:?}"))).collect(), more }
}

fn page(rows: &CountedRows<'_>, list: &str, before: Option<Position>, size: usize) -> Page {
    use read::{acknowledgements::unacknowledged, notifications::notifications, saved::saved, scheduled::scheduled};
    match list {
        "followed" => describe(read::followed_threads(rows, BOB, before, size), |it| (it.time_us, it.room)),
        "saved" => describe(saved(rows, BOB, before, size), |it| (it.bookmark.saved_us, it.room)),
        "scheduled" => describe(scheduled(rows, BOB, before, size), |it| (it.schedule.written_us, it.room)),
        "unacknowledged" => describe(unacknowledged(rows, BOB, before, size), |it| (it.request.requested_us, it.room)),
        "notifications" => describe(notifications(rows, BOB, before, size), |it| (it.1.time_us, it.0)),
        _ => describe(read::inbox(rows, BOB, before, size, list == "inbox"), |it| (it.notified_us, it.room)),
    }
}

fn room_id(number: u64) -> RoomId {
    RoomId::from_bytes(u128::from(number + 1).to_le_bytes())
}

struct Fixture {
    world: World,
    level: u64,
    log: Vec<Batch>,
}

impl Fixture {
    /// Bob is in `rooms` rooms. The first `active` of them have an item for each list.
    fn new(level: u64, rooms: u64, active: u64, mentioned: PersonId) -> Self {
        let mut it = Self { world: World::empty(), level, log: Vec::new() };
        for number in 0..rooms {
            let room = it.create(number);
            it.run(BOB, Action::Join { room }, &[]).unwrap();
            if number < active {
                let target = it.run(ANN, Action::SendMessage { room }, &[mentioned]).unwrap();
                it.run(BOB, Action::FollowThread { room, target, stop: false }, &[]).unwrap();
                it.run(ANN, Action::Reply { room, target }, &[]).unwrap();
                it.run(BOB, Action::Save { room, target, remind_us: 0 }, &[]).unwrap();
                it.run(BOB, Action::Schedule { room, target: 0 }, &[]).unwrap();
                it.run(ANN, Action::AskAcknowledgement { room, target }, &[]).unwrap();
            }
        }
        it
    }

    fn create(&mut self, number: u64) -> RoomId {
        let room = room_id(number);
        self.run(ANN, Action::CreateRoom { room, visibility: Visibility::Public, peer: None }, &[]).unwrap();
        room
    }

    /// Commands are an hour apart, so that no daily quota is reached.
    fn run(&mut self, actor: PersonId, action: Action, mentioned: &[PersonId]) -> Option<u64> {
        let content = if matches!(action, Action::CreateRoom { .. }) { named("room") } else { Content::text("text") };
        let base = command((self.log.len() as u64 + 1) * 360_000_000, actor, action, &content);
        let commands = vec![Command { level: self.level, mentioned: mentioned.to_vec(), ..base }];
        self.log.push(Batch { commands: commands.clone() });
        match self.world.apply(commands)[0] {
            Outcome::Committed { seq, .. } => Some(seq),
            Outcome::Refused(_) => None,
        }
    }

    /// Runs a repeatable mix of commands in the first 30 rooms. Some are refused.
    fn run_mix(&mut self, commands: usize) {
        let mut state = self.log.len() as u64;
        let mut random = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % below
        };
        for _ in 0..commands {
            let (room, target) = (room_id(random(30)), 3 + random(8));
            let author = [ANN, ANN, BOB][random(3) as usize];
            let mentioned = [&[][..], &[BOB], &[EVERYONE], &[BOB, EVERYONE]][random(4) as usize];
            match random(18) {
                0..=2 => self.run(author, Action::SendMessage { room }, mentioned),
                3 | 4 => self.run(author, Action::Reply { room, target }, mentioned),
                5 => self.run(author, Action::EditMessage { room, target }, mentioned),
                6 => self.run(author, Action::RedactMessage { room, target }, &[]),
                7 => self.run(BOB, Action::Leave { room }, &[]),
                8 | 9 => self.run(BOB, Action::Join { room }, &[]),
                10 => self.run(BOB, Action::FollowThread { room, target, stop: author == BOB }, &[]),
                11 => self.run(BOB, Action::Save { room, target, remind_us: 0 }, &[]),
                12 => self.run(BOB, Action::Unsave { room, seq: target }, &[]),
                13 => self.run(BOB, Action::CancelScheduled { room, seq: target }, &[]),
                14 => self.run(author, Action::AskAcknowledgement { room, target }, &[]),
                15 => self.run(BOB, Action::Acknowledge { room, target }, &[]),
                16 => self.run(BOB, Action::MarkRead { room, seq: target }, &[]),
                _ => self.run(BOB, Action::SetNotify { room, notify: Some(Notify::ALL[random(3) as usize]) }, &[]),
            };
        }
    }

    fn rows(&self, use_index: bool) -> CountedRows<'_> {
        CountedRows::new(&self.world.rows, (!use_index).then_some(Table::TimeIndex))
    }

    /// Checks that a page is the same with and without the index. Returns the page and both read counts.
    fn checked_page(&self, list: &str, before: Option<Position>, size: usize) -> (Page, usize, usize) {
        let (indexed, scanned) = (self.rows(true), self.rows(false));
        let found = page(&indexed, list, before, size);
        assert_eq!(found, page(&scanned, list, before, size), "{list}");
        (found, indexed.reads.get(), scanned.reads.get())
    }

    fn check_pages(&self) {
        for list in LISTS {
            let mut before = None;
            for size in [1, 7, 40] {
                before = self.checked_page(list, before, size).0.items.last().map(|item| item.0);
            }
        }
    }

    fn index(&self) -> Vec<Vec<u8>> {
        self.world.rows.iter().filter(|row| row.0 == Table::TimeIndex).map(|row| row.1.to_vec()).collect()
    }

    fn build(&mut self) {
        self.level = TIME_INDEX;
        while !is_time_index_complete(&self.world.rows).unwrap() {
            self.run(PersonId::SYSTEM, BUILD, &[]).unwrap();
        }
    }
}

#[test]
fn list_page_reads_no_more_rows_with_ten_times_the_rooms() {
    for (level, active, mentioned) in [(3, 20, EVERYONE), (4, 20, BOB), (3, u64::MAX, BOB), (4, u64::MAX, EVERYONE)] {
        let [small, large] = [100, 1_000].map(|rooms| {
            let mut it = Fixture::new(level, rooms, active, mentioned);
            if level < TIME_INDEX {
                it.build();
            }
            LISTS.map(|list| {
                let rows = it.rows(true);
                let first = page(&rows, list, None, 10);
                assert_eq!(page(&rows, list, Some(first.items[9].0), 10).items.len(), 10, "{list}");
                (list, rows.reads.get())
            })
        });
        assert_eq!(small, large, "level {level}, {active} active rooms");
    }
}

#[test]
fn room_lists_and_unread_counts_are_linear_in_the_page_size() {
    let [small, large] = [30, 300].map(|rooms| Fixture::new(TIME_INDEX, rooms, rooms, BOB));
    let reads = |it: &Fixture, size| {
        let rows = it.rows(true);
        assert_eq!(read::list_rooms(&rows, BOB, RoomFilter::Joined, None, size).unwrap().items.len(), size);
        assert_eq!(read::unread_all(&rows, BOB, None, size).unwrap().items.len(), size);
        rows.reads.get()
    };
    assert_eq!(reads(&small, 20), reads(&large, 20));
    assert!(reads(&large, 200) <= 10 * reads(&large, 20));
}

#[test]
fn room_wide_mentions_in_other_rooms_have_a_bounded_cost() {
    let [small, large] = [64, 640].map(|others| {
        let mut it = Fixture::new(TIME_INDEX, 30, 5, EVERYONE);
        for number in 30..30 + others {
            let room = it.create(number);
            it.run(ANN, Action::SendMessage { room }, &[EVERYONE]).unwrap();
        }
        let (_, indexed, scanned) = it.checked_page("inbox", None, 20);
        assert!(indexed < 2 * scanned, "{indexed} reads, and {scanned} without the index");
        indexed
    });
    assert_eq!(small, large);
}

#[test]
fn a_plain_message_writes_no_index_row_and_a_room_wide_mention_writes_one() {
    let (mut it, room) = (Fixture::new(TIME_INDEX, 1, 0, BOB), room_id(0));
    it.run(CID, Action::Join { room }, &[]).unwrap();
    let before = it.index();
    it.run(ANN, Action::SendMessage { room }, &[]).unwrap();
    assert_eq!(it.index(), before);
    let target = it.run(ANN, Action::SendMessage { room }, &[EVERYONE]).unwrap();
    assert_eq!(it.index().len(), before.len() + 1);
    let Ok(erased) = it.world.shard.erase_for_tests(&it.world.rows, room, target);
    it.world.rows.commit(&erased.changes);
    assert_eq!(it.index(), before);
}

#[test]
fn a_direct_message_is_listed_unless_its_room_is_hidden() {
    let (mut it, room) = (Fixture::new(TIME_INDEX, 30, 0, BOB), room_id(30));
    it.run(ANN, Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(BOB) }, &[]).unwrap();
    it.run(ANN, Action::SendMessage { room }, &[]).unwrap();
    assert_eq!(it.checked_page("notifications", None, 9).0.items.len(), 1);
    it.run(ANN, Action::SendMessage { room }, &[BOB]).unwrap();
    it.run(BOB, Action::Leave { room }, &[]).unwrap();
    assert_eq!(it.checked_page("inbox", None, 9).0.items, []);
}

// Promise replicas-agree.
#[test]
fn index_built_during_writes_is_correct_and_deterministic() {
    let [mut upgraded, mut new] = [3, TIME_INDEX].map(|level| Fixture::new(level, 300, 200, BOB));
    upgraded.run_mix(300);
    new.run_mix(300);
    assert!(upgraded.index().is_empty(), "earlier levels must not write to the table");
    upgraded.level = TIME_INDEX;
    for is_complete in [false, false, true] {
        for it in [&mut upgraded, &mut new] {
            it.run(PersonId::SYSTEM, BUILD, &[]).unwrap();
            it.world.reload();
            it.run_mix(400);
        }
        assert_eq!(is_time_index_complete(&upgraded.world.rows), Ok(is_complete));
        upgraded.check_pages();
    }
    assert_eq!(upgraded.index(), new.index());

    // This replica commits many batches at once. The first range ends in the middle of the build.
    let middle = upgraded.log.len() - 500;
    let [one, many] = [1, 700].map(|together| {
        let mut rows = MemRows::default();
        let Ok(mut shard) = Shard::load(SHARD, &rows);
        [&upgraded.log[..middle], &upgraded.log[middle..]].map(|part| {
            for batches in part.chunks(together) {
                let Ok(applied) = shard.apply(&rows, &batches.iter().collect::<Vec<_>>());
                rows.commit(&applied.changes);
            }
            rows.clone()
        })
    });
    assert_eq!(one, many);
}

#[test]
fn time_index_format_is_stable() {
    let mut it = Fixture::new(3, 1, 1, BOB);
    it.run(BOB, Action::SetNotify { room: room_id(0), notify: Some(Notify::All) }, &[]).unwrap();
    it.build();
    let mut lines = rows_of(&it.world.rows);
    lines.retain(|(name, _)| name.starts_with("TimeIndex"));
    lines.push(("BuildTimeIndex".into(), it.log.last().unwrap().encode().to_vec()));
    golden("level4_time_index.hex", &lines);
}
