//! Keeps a message for later, or takes it off that list. Both are replicated, but make no entry in the record: nobody
//! else learns what a person has saved.

use super::{Allowed, Done};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::limits::MAX_SAVED;
use crate::proposal::outcome::Outcome;
use crate::read::saved::{Bookmark, Reminder, decode, encode};
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

pub(super) fn add(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
    remind_us: i64,
) -> Result<Done, ReadFailed> {
    let (mut bookmarks, remind_us) = (load(stage, allowed.command.actor, room)?, remind_us.max(0));
    let before_us = match bookmarks.iter().position(|bookmark| bookmark.seq == seq) {
        Some(at) => std::mem::replace(&mut bookmarks[at].remind_us, remind_us),
        None if bookmarks.len() >= MAX_SAVED => return Ok(Done::Refused(Refusal::TooManySaved)),
        None => {
            // Pages go on by this time, so no two of a room may share it.
            let after_last_us = bookmarks.last().map_or(0, |last| last.saved_us.saturating_add(1));
            bookmarks.push(Bookmark { seq, saved_us: allowed.command.stamp_us.max(after_last_us), remind_us });
            0
        }
    };
    Ok(store(stage, allowed, room, &bookmarks, seq, [before_us, remind_us]))
}

pub(super) fn remove(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    let mut bookmarks = load(stage, allowed.command.actor, room)?;
    let at = bookmarks.iter().position(|bookmark| bookmark.seq == seq);
    let before_us = at.map_or(0, |at| bookmarks.remove(at).remind_us);
    Ok(store(stage, allowed, room, &bookmarks, seq, [before_us, 0]))
}

/// The outcome counts as repeated if another worker was first, or the person has put the reminder off or ended it.
pub(super) fn claim(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    person: PersonId,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let time_us = allowed.command.stamp_us;
    let bookmark = load(stage, person, room)?.into_iter().find(|bookmark| bookmark.seq == seq);
    let remind_us = bookmark.map_or(0, |bookmark| bookmark.remind_us);
    let key = Reminder { remind_us, person, room: room.id(), seq }.key();
    let is_won = remind_us <= time_us && stage.get(Table::Reminder, &key)?.is_some();
    if is_won {
        stage.put(Table::Reminder, &key, None);
    }
    Ok(Done::Already(Outcome::Committed { seq, time_us, repeated: !is_won }))
}

fn load(stage: &Stage<'_>, person: PersonId, room: RoomAt) -> Result<Vec<Bookmark>, ReadFailed> {
    let row = stage.get(Table::Saved, &keys::person_room(person, room.id()))?;
    Ok(row.map(|row| expect_intact(decode(&row), Table::Saved)).unwrap_or_default())
}

/// Writes the row, and moves the message's reminder from one time to the other. One that keeps its time is left alone,
/// so that it is not sent twice.
fn store(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    bookmarks: &[Bookmark],
    seq: u64,
    [from_us, to_us]: [i64; 2],
) -> Done {
    let (person, room) = (allowed.command.actor, room.id());
    stage.put(Table::Saved, &keys::person_room(person, room), (!bookmarks.is_empty()).then(|| encode(bookmarks)));
    for (remind_us, row) in [(from_us, None), (to_us, Some(vec![1]))] {
        if remind_us > 0 && from_us != to_us {
            stage.put(Table::Reminder, &Reminder { remind_us, person, room, seq }.key(), row);
        }
    }
    Done::New(Outcome::Committed { seq, time_us: allowed.command.stamp_us, repeated: false }, Fingerprint::Nothing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::read::saved::{due_reminders, saved};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const LEVEL: u64 = 3;

    /// Ann has said 3 and 4 to Bob.
    fn world() -> World {
        let mut world = World::with_bob(Role::Guest);
        assert_eq!((world.say(ANN, "one"), world.say(ANN, "two")), (Ok(3), Ok(4)));
        world
    }

    fn run(world: &mut World, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        world.run_at(LEVEL, actor, action, &Content::default())
    }

    fn save(target: u64, remind_us: i64) -> Action {
        Action::Save { room: ROOM, target, remind_us }
    }

    /// Seq, reminder, and whether the message is shown.
    fn listed(world: &World, person: PersonId) -> Vec<(u64, i64, bool)> {
        let Ok(page) = saved(&world.rows, person, None, 10);
        page.items.iter().map(|item| (item.bookmark.seq, item.bookmark.remind_us, item.entry.is_some())).collect()
    }

    fn due(world: &World, now_us: i64) -> Vec<u64> {
        let Ok(due) = due_reminders(&world.rows, now_us);
        due.iter().map(|reminder| reminder.seq).collect()
    }

    #[test]
    fn what_is_saved_is_the_persons_alone_and_in_no_record() {
        let mut world = world();
        let size = world.shard.record_size();
        assert_eq!((run(&mut world, BOB, save(4, 0)), run(&mut world, BOB, save(3, 50))), (Ok(4), Ok(3)));
        assert_eq!(listed(&world, BOB), [(3, 50, true), (4, 0, true)]);
        assert_eq!((listed(&world, ANN), world.shard.record_size()), (vec![], size));
        assert_eq!(run(&mut world, CID, save(3, 0)), Err(Refusal::RoomUnknown));
        assert_eq!(run(&mut world, BOB, save(2, 0)), Err(Refusal::TargetUnknown));
    }

    #[test]
    fn who_has_left_reads_nothing_by_the_list_and_can_clear_it() {
        let mut world = world();
        run(&mut world, BOB, save(3, 50)).unwrap();
        run(&mut world, ANN, Action::Remove { room: ROOM, person: BOB }).unwrap();
        assert_eq!(listed(&world, BOB), [(3, 50, false)]);
        run(&mut world, BOB, Action::Unsave { room: ROOM, seq: 3 }).unwrap();
        assert!(world.rows.iter().all(|(table, ..)| ![Table::Saved, Table::Reminder].contains(&table)));
    }

    #[test]
    fn a_reminder_is_claimed_once_for_each_time_that_is_chosen() {
        let mut world = world();
        let claim = |world: &mut World, drawn, stamp_us| {
            let action = Action::ClaimReminder { room: ROOM, person: BOB, seq: 3 };
            let claim =
                Command { level: LEVEL, stamp_us, ..command(drawn, PersonId::SYSTEM, action, &Content::default()) };
            matches!(world.apply(vec![claim])[0], Outcome::Committed { repeated: false, .. })
        };
        run(&mut world, BOB, save(3, 50)).unwrap();
        run(&mut world, BOB, save(3, 255)).unwrap();
        assert_eq!((due(&world, 254), due(&world, 255)), (vec![], vec![3]));
        assert_eq!([(500, 50), (501, 255), (502, 255)].map(|(id, at)| claim(&mut world, id, at)), [false, true, false]);
        run(&mut world, BOB, save(3, 255)).unwrap();
        assert_eq!((due(&world, 300), listed(&world, BOB)), (vec![], vec![(3, 255, true)]));
        run(&mut world, BOB, save(3, 300)).unwrap();
        assert_eq!(due(&world, 300), [3]);
    }

    // Promise retries-are-safe.
    #[test]
    fn a_save_that_comes_again_late_undoes_no_removal() {
        let mut world = world();
        let first = Command { level: LEVEL, ..command(500, BOB, save(3, 50), &Content::default()) };
        world.apply(vec![first.clone()]);
        run(&mut world, BOB, Action::Unsave { room: ROOM, seq: 3 }).unwrap();
        assert!(matches!(world.apply(vec![first])[0], Outcome::Committed { seq: 3, repeated: true, .. }));
        assert_eq!(listed(&world, BOB), []);
    }

    // Promise resources-are-bounded.
    #[test]
    fn a_full_list_refuses_more_and_comes_whole_by_pages() {
        let mut world = world();
        let seqs: Vec<u64> = (0..MAX_SAVED).map(|_| world.say(ANN, "more").unwrap()).collect();
        // One batch gives them all one stamp.
        let at_once = |seq: &u64| Command {
            level: LEVEL,
            stamp_us: 1,
            ..command(1_000 + seq, BOB, save(*seq, 0), &Content::default())
        };
        world.apply(seqs.iter().map(at_once).collect());
        assert_eq!(run(&mut world, BOB, save(3, 0)), Err(Refusal::TooManySaved));
        assert_eq!(run(&mut world, BOB, save(5, 9)), Ok(5));
        let (mut all, mut before) = (Vec::new(), None);
        loop {
            let Ok(page) = saved(&world.rows, BOB, before, 7);
            all.extend(page.items.iter().map(|item| item.bookmark.seq));
            before = page.items.last().map(|last| (last.bookmark.saved_us, last.room));
            if !page.more {
                break;
            }
        }
        assert!(all.into_iter().rev().eq(seqs));
    }

    // Promise rolling-upgrades.
    #[test]
    fn the_formats_stay() {
        let row = encode(&[Bookmark { seq: 3, saved_us: 1, remind_us: 2 }]);
        assert_eq!(row, [&[1, 3][..], &1_i64.to_be_bytes(), &2_i64.to_be_bytes()].concat());
        let key = Reminder { remind_us: 2, person: BOB, room: ROOM, seq: 3 }.key();
        assert_eq!(key, [&2_i64.to_be_bytes()[..], BOB.as_bytes(), ROOM.as_bytes(), &3_u64.to_be_bytes()].concat());
    }
}
