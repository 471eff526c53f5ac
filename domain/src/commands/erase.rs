//! Erases contents permanently, on a legal ground or because their retention has ended. Each entry keeps its position,
//! header and commitment, so the audit log's Merkle tree does not change.
//!
//! The proposer, which can read all contents, decides what legal holds protect. Apply checks only which holds and which
//! edits that decision was based on: a hold is in force in a shard as soon as the shard has learned of it.

use super::{Allowed, Done, Draft, add_entry, add_shard_entry, review};
use crate::audit_log::event::ContentState;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::level::GOVERNED_CONTENT;
use crate::meta::compliance::audit::{count_erasure, holds_row, put_expired, put_holds_row};
use crate::model::content::{Content, seqs};
use crate::proposal::outcome::Outcome;
use crate::read::{first_level, labels};
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

/// Erases entries of a room. `checked_at` is what the proposer's decision was based on: the revision of the legal
/// holds, and the seq of the last change to the messages.
pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    checked_at: (u64, u64),
) -> Result<Done, ReadFailed> {
    let (holds, changed) = checked_at;
    if holds_row(stage)?.0 != holds {
        return Ok(Done::Refused(Refusal::PolicyChanged));
    }
    let (kind, state) = match allowed.command.action.kind() {
        Some(Kind::Expired) => (Kind::Expired, ContentState::Expired),
        _ => (Kind::Erased, ContentState::Erased),
    };
    let content = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    let Some(seqs) = seqs(content.gone.as_deref().unwrap_or_default()) else {
        return Ok(Done::Refused(Refusal::InvalidContent));
    };
    let erases_labels = stage.warm.head.level >= GOVERNED_CONTENT;
    for seq in &seqs {
        match stage.event(room, *seq)?.filter(|row| row.kind.is_erasable() && (erases_labels || !row.kind.is_label())) {
            None => return Ok(Done::Refused(Refusal::TargetUnknown)),
            Some(row) if row.changed_by > changed => return Ok(Done::Refused(Refusal::PolicyChanged)),
            Some(_) => {}
        }
    }
    // Retention may have copied the room's first name or topic since the proposer read it.
    if kind == Kind::Erased
        && seqs.contains(&1)
        && labels::find_copy(stage.room(room), |seq| stage.event(room, seq))?
            .is_some_and(|(seq, _)| !seqs.contains(&seq))
    {
        return Ok(Done::Refused(Refusal::PolicyChanged));
    }
    let done = add_entry(stage, allowed, kind, room, Draft::default());
    let by = stage.room(room).expect("authorisation found the room").head;
    super::erase_contents::entries(stage, room, &seqs, by, state)?;
    if let Some(through) = content.through.and_then(|through| through.parse().ok()) {
        put_expired(stage, room.id(), through, allowed.command.level >= GOVERNED_CONTENT);
    }
    count_erasure(stage)?;
    Ok(done)
}

/// Erases the texts of messages that were held for review and never sent. They are in no room, so no room gets an
/// event.
pub(super) fn unsent(stage: &mut Stage<'_>, allowed: &Allowed<'_>, holds: u64) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    if holds_row(stage)?.0 != holds {
        return Ok(Done::Refused(Refusal::PolicyChanged));
    }
    let content = Content::decode(&command.content.open()).unwrap_or_default();
    let Some(items) = seqs(content.gone.as_deref().unwrap_or_default()) else {
        return Ok(Done::Refused(Refusal::InvalidContent));
    };
    for item in items {
        review::erase_held_text(stage, item)?;
    }
    count_erasure(stage)?;
    let (time_us, commitment) =
        add_shard_entry(stage, command, Kind::UnsaidErased, |header| header.rule = allowed.rule);
    let fingerprint = Fingerprint::Salted(command.salt, commitment);
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint))
}

/// Erases the text of the refusal or claim at `index`. Only feature level 1 stored such texts.
pub(super) fn entry(stage: &mut Stage<'_>, allowed: &Allowed<'_>, index: u64, holds: u64) -> Result<Done, ReadFailed> {
    if holds_row(stage)?.0 != holds {
        return Ok(Done::Refused(Refusal::PolicyChanged));
    }
    if stage.inline_entry(index)?.is_none_or(|(header, body)| first_level::text_of(&header, &body).is_none()) {
        return Ok(Done::Refused(Refusal::TargetUnknown));
    }
    stage.withhold(index)?;
    count_erasure(stage)?;
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, Kind::EntryErased, |header| {
        (header.rule, header.target) = (allowed.rule, Some(index));
    });
    Ok(Done::New(
        Outcome::Committed { seq: 0, time_us, repeated: false },
        Fingerprint::Salted(allowed.command.salt, commitment),
    ))
}

/// Records a new revision of the legal holds, and ignores older ones. The shard then refuses erasures that were checked
/// against an earlier revision.
pub(super) fn adopt_holds(stage: &mut Stage<'_>, allowed: &Allowed<'_>, revision: u64) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    if holds_row(stage)?.0 >= revision {
        let time_us = command.stamp_us.max(stage.warm.head.last_us);
        return Ok(Done::Already(Outcome::Committed { seq: 0, time_us, repeated: false }));
    }
    put_holds_row(stage, revision, 0);
    let (time_us, _) = add_shard_entry(stage, command, Kind::HoldsFollowed, |header| {
        header.rule = allowed.rule;
        header.epoch = Some(revision);
    });
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, Fingerprint::Nothing))
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::kind::Kind;
    use crate::base::refusal::Refusal;
    use crate::lookup::leaf::leaf;
    use crate::lookup::record::{RecordEntry, record};
    use crate::model::content::Content;
    use crate::model::entry::{Gap, GapReason};
    use crate::model::room::Role;
    use crate::proposal::batch::Batch;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{retention, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command};

    fn erasure_content(seqs: &str, ground: Option<&str>) -> Content {
        Content { gone: Some(seqs.into()), reason: ground.map(Into::into), ..Content::default() }
    }

    fn erase(world: &mut World, holds: u64, seqs: &str) -> Result<u64, Refusal> {
        world.run_at(
            2,
            CID,
            Action::Erase { room: ROOM, holds, changed: u64::MAX },
            &erasure_content(seqs, Some("GDPR 17")),
        )
    }

    fn all_entries(world: &World) -> Vec<RecordEntry> {
        let Ok(all) = record(&world.rows, SHARD, 0, 1_000, 1 << 20);
        all
    }

    // Promise erased-is-gone.
    #[test]
    fn erasure_removes_text_and_keeps_commitments() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!((world.say(BOB, "my illness"), world.say(ANN, "get well")), (Ok(3), Ok(4)));
        assert_eq!(world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("my flu")), Ok(5));
        let before: Vec<_> = all_entries(&world).iter().map(|entry| entry.body.commitment()).collect();
        assert_eq!(erase(&mut world, 0, "3,5"), Ok(6));
        world.reload();
        let after = all_entries(&world);
        assert_eq!(after.iter().map(|entry| entry.body.commitment()).collect::<Vec<_>>()[..before.len()], before);
        for (table, key, value) in world.rows.iter() {
            for word in ["my illness", "my flu"] {
                let found = value.windows(word.len()).any(|part| part == word.as_bytes());
                assert!(!found, "{word} is in {table:?} {key:?}");
            }
        }
        let page = world.page(ANN, 2).expect("a page");
        let gap = |seq| Gap { from: seq, to: seq, reason: GapReason::Erased };
        assert_eq!((page.gaps, page.entries.len()), (vec![gap(3), gap(5)], 2));
        assert_eq!(
            world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("x")),
            Err(Refusal::TargetRedacted)
        );
        let Ok(counts) = unread(&world.rows, ANN, &[ROOM]);
        assert_eq!(counts[0].messages, 0);
        let Ok(erasures) = crate::read::retention::erasures(&world.rows);
        assert_eq!(erase(&mut world, 0, "3"), Ok(7), "a second erasure succeeds");
        assert_ne!(crate::read::retention::erasures(&world.rows), Ok(erasures));
        assert_eq!(erase(&mut world, 0, "1"), Err(Refusal::TargetUnknown), "names cannot be erased before level 4");
    }

    #[test]
    fn retried_erasure_by_author_reports_the_original_count() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!((world.say(BOB, "one"), world.say(ANN, "two"), world.say(BOB, "three")), (Ok(3), Ok(4), Ok(5)));
        let erase = Action::Erase { room: ROOM, holds: 0, changed: u64::MAX };
        let command = |request_number, seqs| Command {
            level: 2,
            ..command(request_number, CID, erase, &erasure_content(seqs, Some("GDPR 17")))
        };
        let (first, other) = (command(90, "3,5"), command(91, "3"));
        let count = |world: &World, by: &Command| {
            let min_retention = |_, _| retention::MinRetentionState::Ended;
            let Ok(found) = retention::erasable_by_author(&world.rows, ROOM, &[], min_retention, (BOB, 0), by.request);
            (found.gone, found.seqs)
        };
        assert_eq!(count(&world, &first), (2, vec![3, 5]));
        assert!(matches!(world.apply(vec![first.clone()])[0], Outcome::Committed { seq: 6, .. }));
        assert_eq!((count(&world, &first), count(&world, &other)), ((2, vec![]), (0, vec![])));
    }

    // Promise erased-is-gone.
    #[test]
    fn last_moment_edit_is_erased_with_its_message() {
        let edit = command(90, BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("my flu"));
        let seen = erasure_content("3", Some("GDPR 17"));
        let erase = Action::Erase { room: ROOM, holds: 0, changed: u64::MAX };
        let erase = Command { level: 2, ..command(91, CID, erase, &seen) };
        // Apply the commands in one batch, and then in two batches that are committed together.
        for batches in [vec![vec![edit.clone(), erase.clone()]], vec![vec![edit], vec![erase]]] {
            let mut world = World::with_bob(Role::Member);
            assert_eq!(world.say(BOB, "my illness"), Ok(3));
            let batches: Vec<Batch> = batches.into_iter().map(|commands| Batch { commands }).collect();
            let Ok(applied) = world.shard.apply(&world.rows, &batches.iter().collect::<Vec<_>>());
            world.rows.commit(&applied.changes);
            let seqs = applied.outcomes.iter().map(|outcome| match outcome {
                Outcome::Committed { seq, .. } => *seq,
                Outcome::Refused(refusal) => panic!("{refusal}"),
            });
            assert_eq!(seqs.collect::<Vec<_>>(), [4, 5]);
            for word in ["my illness", "my flu"] {
                let mut rows = world.rows.iter().map(|(_, _, row)| row);
                assert!(!rows.any(|row| row.windows(word.len()).any(|part| part == word.as_bytes())), "{word}");
            }
            world.reload();
        }
    }

    // Promise holds-preserve.
    #[test]
    fn erasure_is_refused_if_message_was_edited_after_the_check() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!((world.say(BOB, "lunch"), world.say(BOB, "hm")), (Ok(3), Ok(4)));
        let check = |world: &World| {
            let Ok(found) =
                retention::erasable(&world.rows, ROOM, &[], |_, _| retention::MinRetentionState::Ended, &[3, 4]);
            let Ok(due) = retention::due(&world.rows, ROOM, &[], (2, u64::MAX), i64::MAX, 0, |_, _| 0);
            assert_eq!((&found.seqs, found.changed), (&due.seqs, due.changed));
            found.changed
        };
        let changed = check(&world);
        let edit = Action::EditMessage { room: ROOM, target: 3 };
        assert_eq!(world.run(BOB, edit, &Content::text("the merger")), Ok(5));
        let (erase, expire) = (erasure_content("3-4", Some("GDPR 17")), erasure_content("3-4", None));
        let late = Err(Refusal::PolicyChanged);
        assert_eq!(world.run_at(2, CID, Action::Erase { room: ROOM, holds: 0, changed }, &erase), late);
        let system = PersonId::SYSTEM;
        assert_eq!(world.run_at(2, system, Action::Expire { room: ROOM, holds: 0, changed }, &expire), late);
        assert_eq!(world.text(ANN, 5).as_deref(), Some("the merger"));
        let changed = check(&world);
        assert_eq!(world.run_at(2, CID, Action::Erase { room: ROOM, holds: 0, changed }, &erase), Ok(6));
    }

    // Promise holds-preserve.
    #[test]
    fn erasure_checked_against_stale_holds_is_refused() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "evidence"), Ok(3));
        let follow = |world: &mut World, revision| {
            let size = world.shard.record_size();
            let done = world.run_at(2, PersonId::SYSTEM, Action::FollowHolds { revision }, &Content::default());
            (done, world.shard.record_size() - size)
        };
        assert_eq!((follow(&mut world, 2), follow(&mut world, 1)), ((Ok(0), 1), (Ok(0), 0)));
        world.reload();
        assert_eq!(erase(&mut world, 1, "3"), Err(Refusal::PolicyChanged));
        assert_eq!(world.text(ANN, 3).as_deref(), Some("evidence"));
        let expire = Action::Expire { room: ROOM, holds: 2, changed: 0 };
        assert_eq!(world.run_at(2, PersonId::SYSTEM, expire, &erasure_content("3", None)), Ok(4));
        assert_eq!(world.page(ANN, 2).expect("a page").gaps[0].reason, GapReason::Retention);
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, world.shard.record_size() - 1) else { panic!("an entry") };
        assert_eq!((entry.header.kind, entry.header.seq), (Kind::Expired, Some(4)));
    }
}
