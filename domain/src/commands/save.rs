//! Adds a message to a user's saved messages, or removes it. Both are replicated, but add no entry to the audit log,
//! because saved messages are private.

use super::{Allowed, Done, time_index};
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::limits::MAX_SAVED;
use crate::read::saved::{Bookmark, decode, encode, reminder_key};
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// How long a worker's claim on a reminder lasts, in microseconds. If the worker has not finished by then, the reminder
/// is sent again.
const CLAIM_US: i64 = 10 * 60 * 1_000_000;

pub(super) fn add(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
    remind_us: i64,
) -> Result<Done, ReadFailed> {
    let (list, remind_us) = (SavedList::load(stage, allowed.command.actor, room)?, remind_us.max(0));
    let bookmark = match list.get(seq) {
        // A reminder whose time is unchanged is not sent again.
        Some(before) if before.remind_us == remind_us => before,
        Some(before) => Bookmark { remind_us, send_us: remind_us, ..before },
        None if list.bookmarks.len() >= MAX_SAVED => return Ok(Done::Refused(Refusal::TooManySaved)),
        None => list.new_bookmark(seq, allowed.command.stamp_us, remind_us),
    };
    list.set(stage, seq, Some(bookmark));
    Ok(Done::New(allowed.committed(seq, false), Fingerprint::Nothing))
}

pub(super) fn remove(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    SavedList::load(stage, allowed.command.actor, room)?.set(stage, seq, None);
    Ok(Done::New(allowed.committed(seq, false), Fingerprint::Nothing))
}

/// Claims a due reminder for a worker or, with `end`, marks it as sent. The outcome is `repeated` if another worker was
/// first, or if the user has changed the reminder meanwhile.
pub(super) fn claim(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (person, room): (PersonId, RoomAt),
    seq: u64,
    end: bool,
) -> Result<Done, ReadFailed> {
    let (list, now_us) = (SavedList::load(stage, person, room)?, allowed.command.stamp_us);
    let applies = |of: &Bookmark| if end { of.send_us > of.remind_us } else { (1..=now_us).contains(&of.send_us) };
    let Some(bookmark) = list.get(seq).filter(applies) else { return Ok(Done::Already(allowed.committed(seq, true))) };
    let send_us = if end { 0 } else { now_us.saturating_add(CLAIM_US) };
    list.set(stage, seq, Some(Bookmark { send_us, ..bookmark }));
    Ok(Done::Already(allowed.committed(seq, false)))
}

/// A user's saved messages in one room.
pub(super) struct SavedList {
    person: PersonId,
    room: RoomId,
    bookmarks: Vec<Bookmark>,
}

impl SavedList {
    pub(super) fn load(stage: &Stage<'_>, person: PersonId, room: RoomAt) -> Result<Self, ReadFailed> {
        let row = stage.get(Table::Saved, &keys::person_room(person, room.id()))?;
        let bookmarks = row.map(|row| expect_intact(decode(&row), Table::Saved)).unwrap_or_default();
        Ok(Self { person, room: room.id(), bookmarks })
    }

    pub(super) fn get(&self, seq: u64) -> Option<Bookmark> {
        self.bookmarks.iter().copied().find(|bookmark| bookmark.seq == seq)
    }

    /// Returns whether other users' reminders may be added. Half of the list is reserved for the user's own bookmarks.
    pub(super) fn takes_reminders(&self) -> bool {
        self.bookmarks.len() < MAX_SAVED / 2
    }

    pub(super) fn new_bookmark(&self, seq: u64, now_us: i64, remind_us: i64) -> Bookmark {
        // `saved_us` is the pagination cursor, so it must be unique within a room.
        let after_last_us = self.bookmarks.last().map_or(0, |last| last.saved_us.saturating_add(1));
        Bookmark { seq, saved_us: now_us.max(after_last_us), remind_us, send_us: remind_us }
    }

    /// Replaces, adds or removes a message's bookmark, and updates the index of reminders.
    pub(super) fn set(mut self, stage: &mut Stage<'_>, seq: u64, after: Option<Bookmark>) {
        let key = |bookmark: &Bookmark| reminder_key(self.person, self.room, bookmark);
        if let Some(before) = self.get(seq).filter(|before| before.send_us > 0) {
            stage.put(Table::Reminder, &key(&before), None);
        }
        if let Some(after) = after.filter(|after| after.send_us > 0) {
            stage.put(Table::Reminder, &key(&after), Some(after.remind_us.to_be_bytes().to_vec()));
        }
        let times = |bookmark: Option<Bookmark>| bookmark.iter().map(|bookmark| bookmark.saved_us).collect();
        time_index::update(stage, (Table::Saved, self.person, self.room), times(self.get(seq)), times(after));
        self.bookmarks.retain(|bookmark| bookmark.seq != seq);
        self.bookmarks.extend(after);
        self.bookmarks.sort_by_key(|bookmark| bookmark.saved_us);
        let row = (!self.bookmarks.is_empty()).then(|| encode(&self.bookmarks));
        stage.put(Table::Saved, &keys::person_room(self.person, self.room), row);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::saved::{due_reminders, saved};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const LEVEL: u64 = 3;

    /// Returns a room with Bob as a guest, and with messages 3 and 4 from Ann.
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

    /// Returns a user's saved messages as `(seq, remind_us, is_visible)`.
    fn listed(world: &World, person: PersonId) -> Vec<(u64, i64, bool)> {
        let Ok(page) = saved(&world.rows, person, None, 10);
        page.items.iter().map(|item| (item.bookmark.seq, item.bookmark.remind_us, item.entry.is_some())).collect()
    }

    fn due(world: &World, now_us: i64) -> Vec<u64> {
        let Ok(due) = due_reminders(&world.rows, now_us);
        due.iter().map(|reminder| reminder.seq).collect()
    }

    #[test]
    fn saved_messages_are_private_and_not_in_the_audit_log() {
        let mut world = world();
        let size = world.shard.record_size();
        assert_eq!((run(&mut world, BOB, save(4, 0)), run(&mut world, BOB, save(3, 50))), (Ok(4), Ok(3)));
        assert_eq!(listed(&world, BOB), [(3, 50, true), (4, 0, true)]);
        assert_eq!((listed(&world, ANN), world.shard.record_size()), (vec![], size));
        assert_eq!(run(&mut world, CID, save(3, 0)), Err(Refusal::RoomUnknown));
        assert_eq!(run(&mut world, BOB, save(2, 0)), Err(Refusal::TargetUnknown));
        let Ok(refusals) = crate::read::record(&world.rows, world.shard.id(), size, 10, usize::MAX);
        assert_eq!(refusals.iter().map(|entry| entry.header.target).collect::<Vec<_>>(), [None, None]);
    }

    #[test]
    fn removed_member_can_clear_but_not_read_saved_messages() {
        let mut world = world();
        run(&mut world, BOB, save(3, 50)).unwrap();
        run(&mut world, ANN, Action::Remove { room: ROOM, person: BOB }).unwrap();
        assert_eq!(listed(&world, BOB), [(3, 50, false)]);
        run(&mut world, BOB, Action::Unsave { room: ROOM, seq: 3 }).unwrap();
        assert!(world.rows.iter().all(|(table, ..)| ![Table::Saved, Table::Reminder].contains(&table)));
    }

    #[test]
    fn reminder_is_claimed_by_one_worker_at_a_time() {
        let (mut world, mut request_numbers) = (world(), 500..);
        let mut claim = |world: &mut World, stamp_us, end| {
            let action = Action::ClaimReminder { room: ROOM, person: BOB, seq: 3, end };
            let claim = command(request_numbers.next().unwrap(), PersonId::SYSTEM, action, &Content::default());
            let outcome = world.apply(vec![Command { level: LEVEL, stamp_us, ..claim }])[0];
            matches!(outcome, Outcome::Committed { repeated: false, .. })
        };
        run(&mut world, BOB, save(3, 50)).unwrap();
        run(&mut world, BOB, save(3, 255)).unwrap();
        assert_eq!((due(&world, 254), due(&world, 255)), (vec![], vec![3]));
        assert_eq!([50, 255, 256].map(|at| claim(&mut world, at, false)), [false, true, false]);
        // The claim expires, as it would if the worker crashed or the mail server deferred the e-mail.
        assert_eq!((due(&world, 254 + CLAIM_US), due(&world, 255 + CLAIM_US)), (vec![], vec![3]));
        assert!(claim(&mut world, 255 + CLAIM_US, false) && claim(&mut world, 256 + CLAIM_US, true));
        run(&mut world, BOB, save(3, 255)).unwrap();
        assert_eq!((due(&world, i64::MAX), listed(&world, BOB)), (vec![], vec![(3, 255, true)]));
        // Finishing one reminder does not cancel a new one that was set meanwhile.
        run(&mut world, BOB, save(3, 300)).unwrap();
        assert!(claim(&mut world, 300, false));
        run(&mut world, BOB, save(3, 400)).unwrap();
        assert!(!claim(&mut world, 301, true));
        assert_eq!(due(&world, i64::MAX), [3]);
    }

    // Promise retries-are-safe.
    #[test]
    fn late_retry_of_save_does_not_undo_unsave() {
        let mut world = world();
        let first = Command { level: LEVEL, ..command(500, BOB, save(3, 50), &Content::default()) };
        world.apply(vec![first.clone()]);
        run(&mut world, BOB, Action::Unsave { room: ROOM, seq: 3 }).unwrap();
        assert!(matches!(world.apply(vec![first])[0], Outcome::Committed { seq: 3, repeated: true, .. }));
        assert_eq!(listed(&world, BOB), []);
    }

    // Promise resources-are-bounded.
    #[test]
    fn full_saved_list_refuses_additions_and_pages_completely() {
        let mut world = world();
        let seqs: Vec<u64> = (0..MAX_SAVED).map(|_| world.say(ANN, "more").unwrap()).collect();
        // All commands have the same timestamp, as in one batch.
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
    fn bookmark_and_reminder_key_formats_are_stable() {
        let bookmark = Bookmark { seq: 3, saved_us: 1, remind_us: 2, send_us: 4 };
        assert_eq!(encode(&[bookmark]), [&[1, 3][..], &[1, 2, 4].map(i64::to_be_bytes).concat()].concat());
        let key = [&4_i64.to_be_bytes()[..], BOB.as_bytes(), ROOM.as_bytes(), &3_u64.to_be_bytes()].concat();
        assert_eq!(reminder_key(BOB, ROOM, &bookmark), key);
    }
}
