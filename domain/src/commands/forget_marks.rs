//! Deletes the deduplication rows of old read marks, a limited number per command.
//!
//! Below [`LIGHT_MARKS`](crate::level::LIGHT_MARKS), each read mark has such a row, so three readers double a message's
//! size on disk. Marks never move back, so a retry gets a correct response without that row.

use super::{Allowed, Done};
use crate::base::ids::RequestId;
use crate::dedup::DedupRow;
use crate::dedup::request_block::{RequestBlock, items};
use crate::meta::compliance::audit::marks_key;
use crate::proposal::command::MARK_READ;
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Key, MAX_KEY_BYTES, Rows, Table, expect_intact};

/// The maximum number of request blocks that one command scans. Scanning them blocks the shard for a few milliseconds.
const MAX_SCANNED_BLOCKS: usize = 1_000;

/// The length of the user id and request scope with which a block's key starts.
const OWNER_PREFIX_LEN: usize = 32;

struct ScannedBlock {
    key: Key,
    only_marks: bool,
    /// The block without its read marks, or `None` if there are none to drop. The last request always stays, since the
    /// block is keyed by it.
    without_marks: Option<Vec<u8>>,
}

impl ScannedBlock {
    fn new(key: &[u8], block: &[u8]) -> Self {
        let all = expect_intact(items(block), Table::Dedup);
        let is_mark = |(_, row): &(RequestId, &[u8])| {
            let row = expect_intact(DedupRow::decode(&bytes::Bytes::copy_from_slice(row)), Table::Dedup);
            // A refusal is kept, so that a retry is refused again.
            row.action == MARK_READ && matches!(row.outcome, Outcome::Committed { .. })
        };
        let (last, before) = all.split_last().expect("a block has a request");
        let mut kept: Vec<_> = before.iter().filter(|item| !is_mark(item)).copied().collect();
        let only_marks = kept.is_empty() && is_mark(last);
        kept.push(*last);
        let without_marks = (kept.len() < all.len()).then(|| RequestBlock::from_items(&kept)).flatten();
        Self { key: Key::new(key), only_marks, without_marks: without_marks.map(|block| block.bytes().to_vec()) }
    }

    /// Deletes or shrinks the block. The highest request of each user and scope stays, because new requests are
    /// recognised by comparing with it.
    fn forget(self, stage: &mut Stage<'_>, highest: bool) {
        if self.only_marks && !highest {
            stage.forget_requests(self.key, None);
        } else if self.without_marks.is_some() {
            stage.forget_requests(self.key, self.without_marks);
        }
    }
}

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Result<Done, ReadFailed> {
    let time_us = allowed.command.stamp_us.max(stage.warm.head.last_us);
    let done = Done::Already(Outcome::Committed { seq: 0, time_us, repeated: false });
    let from = stage.get(Table::Keeping, &marks_key())?;
    if from.as_ref().is_some_and(|from| from.is_empty()) {
        return Ok(done);
    }
    let mut seen: Vec<ScannedBlock> = Vec::new();
    stage.rows.scan(
        Table::Dedup,
        &from.unwrap_or_default(),
        &[0xff; MAX_KEY_BYTES + 1],
        false,
        &mut |key, block| {
            seen.push(ScannedBlock::new(key, block));
            seen.len() < MAX_SCANNED_BLOCKS
        },
    )?;
    // It is not yet known whether the last block is its owner's highest, so the next command starts with that block.
    let next = if seen.len() == MAX_SCANNED_BLOCKS { seen.pop().map(|last| last.key) } else { None };
    let mut all = seen.into_iter().peekable();
    while let Some(block) = all.next() {
        let after = all.peek().map(|after| after.key).or(next);
        let highest = after.is_none_or(|after| after[..OWNER_PREFIX_LEN] != block.key[..OWNER_PREFIX_LEN]);
        block.forget(stage, highest);
    }
    stage.put(Table::Keeping, &marks_key(), Some(next.map_or_else(Vec::new, |next| next.to_vec())));
    Ok(done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::PersonId;
    use crate::level::LIGHT_MARKS;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::batch::Batch;
    use crate::proposal::command::{Action, Command};
    use crate::read::retention::has_marks_to_forget;
    use crate::read::unread;
    use crate::shard::Shard;
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    fn forget(request_number: u64) -> Command {
        let action = Action::ForgetMarks {};
        Command { level: LIGHT_MARKS, ..command(request_number, PersonId::SYSTEM, action, &Content::default()) }
    }

    fn requests(world: &World) -> usize {
        world.rows.iter().filter(|(table, ..)| *table == Table::Dedup).count()
    }

    /// Returns a world in which Bob has made `marks` requests at feature level 2. Every hundredth is a message, and the
    /// others are read marks.
    fn world_with_marks(marks: u64) -> World {
        let mut world = World::with_bob(Role::Member);
        for request_number in 1_000..1_000 + marks {
            let (action, content) = match request_number % 100 {
                0 => (Action::SendMessage { room: ROOM }, Content::text("x")),
                _ => (Action::MarkRead { room: ROOM, seq: request_number }, Content::default()),
            };
            let outcomes = world.apply(vec![Command { level: 2, ..command(request_number, BOB, action, &content) }]);
            assert!(matches!(outcomes[0], Outcome::Committed { .. }));
        }
        world
    }

    // Promise retries-are-safe.
    #[test]
    fn dedup_rows_of_read_marks_are_deleted_in_steps() {
        let marks = 2 * MAX_SCANNED_BLOCKS as u64 + 200;
        let mut world = world_with_marks(marks);
        assert!(requests(&world) as u64 > marks);
        let mut steps = 0;
        while has_marks_to_forget(&world.rows) == Ok(true) {
            steps += 1;
            world.apply(vec![forget(9_000 + steps)]);
            world.reload();
        }
        assert_eq!(steps, 3);
        // The messages, the two requests that set up the room, and the newest mark remain.
        assert_eq!(requests(&world) as u64, marks / 100 + 3);
        let again = |request_number, action, content| Command {
            level: LIGHT_MARKS,
            ..command(request_number, BOB, action, &content)
        };
        let send = again(1_100, Action::SendMessage { room: ROOM }, Content::text("x"));
        let read = again(1_101, Action::MarkRead { room: ROOM, seq: 1 }, Content::default());
        let outcomes = world.apply(vec![send, read]);
        assert!(matches!(outcomes[0], Outcome::Committed { seq: 4, repeated: true, .. }), "{outcomes:?}");
        let Ok(counts) = unread(&world.rows, BOB, &[ROOM]);
        assert!(matches!(outcomes[1], Outcome::Committed { seq, .. } if seq == counts[0].head), "{outcomes:?}");
        assert_eq!(counts[0].read, counts[0].head, "a retried mark does not move the read position back");
    }

    /// Returns the stored bytes per 100-byte message, when `readers` users mark each message as read.
    fn bytes_per_message(level: u64, readers: u8) -> usize {
        const MESSAGES: u64 = 200;
        let mut world = World::with_room(Visibility::Public);
        let people = (0..readers).map(|number| PersonId::from_bytes([number + 1; 16]));
        people.clone().for_each(|person| assert!(world.act(person, Action::Join { room: ROOM }).is_ok()));
        for request_number in 0..MESSAGES {
            let seq = world.run_at(level, ANN, Action::SendMessage { room: ROOM }, &Content::text("x".repeat(100)));
            let read = Action::MarkRead { room: ROOM, seq: seq.expect("the message is sent") };
            for (person, request_number) in people.clone().zip(10_000 + 100 * request_number..) {
                world.apply(vec![Command { level, ..command(request_number, person, read, &Content::default()) }]);
            }
        }
        world.rows.iter().map(|(_, key, value)| key.len() + value.len()).sum::<usize>() / MESSAGES as usize
    }

    #[test]
    fn read_marks_add_no_storage_per_message() {
        let [unread_size, before, now] =
            [(3, 0), (2, 3), (3, 3)].map(|(level, readers)| bytes_per_message(level, readers));
        println!("an unread message takes {unread_size} bytes; with three readers {now}, and {before} before level 3");
        assert!(before > unread_size * 3 / 2 && now < unread_size + 10, "{unread_size}, {before}, {now}");
    }

    /// Late request ids fall into blocks that are being deleted at the same time.
    #[test]
    fn forgetting_marks_is_independent_of_how_batches_are_grouped() {
        let mut world = World::with_bob(Role::Member);
        let mark =
            |request_number| command(request_number, BOB, Action::MarkRead { room: ROOM, seq: 1 }, &Content::default());
        for at in 10..30 {
            world.apply(vec![mark(10 * at), mark(10 * at + 5)]);
        }
        let say =
            |request_number| command(request_number, BOB, Action::SendMessage { room: ROOM }, &Content::text("late"));
        let batches = [vec![say(103), say(500)], vec![say(113), forget(901), say(123)], vec![say(133), say(501)]]
            .map(|commands| Batch { commands });
        let run = |together: usize| {
            let mut rows = world.rows.clone();
            let Ok(mut shard) = Shard::load(SHARD, &rows);
            let mut events = Vec::new();
            for part in batches.chunks(together) {
                let Ok(applied) = shard.apply(&rows, &part.iter().collect::<Vec<_>>());
                rows.commit(&applied.changes);
                events.extend(applied.updates.events(part));
            }
            assert!(rows.iter().filter(|(table, ..)| *table == Table::Dedup).count() < 12);
            (rows, shard.record_root(), events)
        };
        let one_by_one = run(1);
        assert_eq!(run(2), one_by_one);
        assert_eq!(run(3), one_by_one);
    }
}
