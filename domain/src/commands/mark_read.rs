//! Moves a read mark forward. Marks are replicated, but add no entry to the audit log.

use super::{Allowed, Done};
use crate::dedup::Fingerprint;
use crate::level::LIGHT_MARKS;
use crate::lookup::mark::Mark;
use crate::model::row::{Row, SeqRow};
use crate::proposal::outcome::Outcome;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    let key = keys::person_room(allowed.command.actor, room.id());
    let before =
        stage.get(Table::ReadMark, &key)?.map_or(0, |row| expect_intact(Mark::decode(&row), Table::ReadMark).seq);
    let wanted = seq.min(stage.room(room).expect("authorisation found the room").head);
    // A mark adds no entry, so it does not advance the audit log's time.
    let time_us = allowed.command.stamp_us.max(stage.warm.head.last_us);
    if wanted > before {
        let mark = Mark::at(allowed.command.level, wanted, time_us);
        stage.put(Table::ReadMark, &key, Some(mark.encode()));
    }
    let outcome = Outcome::Committed { seq: wanted.max(before), time_us, repeated: false };
    // A mark never moves back, so from `LIGHT_MARKS` on a retry needs no deduplication row.
    let needs_dedup_row = allowed.command.level < LIGHT_MARKS;
    Ok(if needs_dedup_row { Done::New(outcome, Fingerprint::Nothing) } else { Done::Already(outcome) })
}

/// Sets or clears the mark "unread from here". It is a row of its own, since the read mark never moves back.
pub(super) fn unread(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Done {
    let seq = seq.min(stage.room(room).expect("authorisation found the room").head);
    let key = keys::person_room(allowed.command.actor, room.id());
    stage.put(Table::UnreadMark, &key, (seq > 0).then(|| SeqRow { seq }.encode()));
    Done::New(allowed.committed(seq, false), Fingerprint::Nothing)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::level::LIGHT_MARKS;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{unread, unread_all};
    use crate::store::rows::Table;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    fn mark(seq: u64) -> Action {
        Action::MarkRead { room: ROOM, seq }
    }

    fn counts(world: &World, person: PersonId) -> Vec<(u64, u64, u64)> {
        let Ok(counts) = unread(&world.rows, person, &[ROOM]);
        let Ok(all) = unread_all(&world.rows, person, None, 10);
        assert_eq!(all.items, counts);
        counts.iter().map(|u| (u.read, u.head, u.messages)).collect()
    }

    #[test]
    fn read_mark_lowers_unread_count_and_never_moves_back() {
        let mut world = World::with_bob(Role::Member);
        for seq in 3..=6 {
            assert_eq!(world.say(ANN, "x"), Ok(seq));
        }
        assert_eq!(counts(&world, BOB), [(0, 6, 4)]);
        let size = world.shard.record_size();
        assert_eq!(world.act(BOB, mark(4)), Ok(4));
        assert_eq!(world.act(BOB, mark(3)), Ok(4));
        assert_eq!(counts(&world, BOB), [(4, 6, 2)]);
        assert_eq!(world.act(BOB, mark(99)), Ok(6));
        assert_eq!(counts(&world, BOB), [(6, 6, 0)]);
        assert_eq!(world.shard.record_size(), size, "no audit log entries");
        assert_eq!(world.act(CID, mark(1)), Err(Refusal::RoomUnknown));
    }

    // Promise retries-are-safe: A retried read mark or setting does not undo a later one, and stores no deduplication
    // row.
    #[test]
    fn level_3_marks_are_idempotent_without_dedup_rows() {
        let mut world = World::with_bob(Role::Member);
        for seq in 3..=6 {
            assert_eq!(world.say(ANN, "x"), Ok(seq));
        }
        let requests = |world: &World| world.rows.iter().filter(|(table, ..)| *table == Table::Dedup).count();
        let before = requests(&world);
        let again = |request_number, seq| Command {
            level: LIGHT_MARKS,
            ..command(request_number, BOB, mark(seq), &Content::default())
        };
        let marked = |outcome: &Outcome| matches!(outcome, Outcome::Committed { seq, .. } if *seq >= 4);
        for request_number in [500, 501, 500] {
            let seq = if request_number == 500 { 4 } else { 6 };
            assert!(world.apply(vec![again(request_number, seq)]).iter().all(marked));
        }
        assert_eq!(counts(&world, BOB), [(6, 6, 0)], "a late retry does not move the mark back");
        assert_eq!(requests(&world), before);
    }

    #[test]
    fn messages_before_joining_do_not_count_as_unread() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "x"), Ok(3));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Guest }), Ok(4));
        assert_eq!(world.say(ANN, "y"), Ok(5));
        assert_eq!(counts(&world, CID), [(0, 5, 1)]);
    }
}
