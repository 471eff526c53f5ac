//! Saves a worker's position in a shard's audit log. Creating or removing a cursor adds an entry. Advancing it does
//! not, since each such entry would be more work for the worker.

use super::{Allowed, Done, add_shard_entry};
use crate::base::ids::ShardId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::model::content::Content;
use crate::model::cursor::{Cursor, key};
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

pub(super) fn advance(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    shard: ShardId,
    index: u64,
) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    let Some(name) = Content::decode(&command.content.open()).ok().and_then(|content| content.name) else {
        return Ok(Done::Refused(Refusal::InvalidContent));
    };
    let key = key(command.actor, shard);
    let before = stage.get(Table::Cursor, &key)?.map(|row| expect_intact(Cursor::decode(&key, &row), Table::Cursor));
    // A cursor beyond the end of the audit log would skip future entries.
    let index = if shard == stage.shard { index.min(stage.warm.head.size) } else { index };
    let time_us = command.stamp_us.max(stage.warm.head.last_us);
    let Some(before) = before else {
        stage.put(Table::Cursor, &key, Some(Cursor { name, of: shard, index, moved_us: time_us }.encode()));
        let (time_us, _) = add_shard_entry(stage, command, Kind::CursorBegun, |header| {
            header.rule = allowed.rule;
            header.target = Some(index);
            header.subject_shard = Some(shard);
        });
        return Ok(Done::New(Outcome::Committed { seq: index, time_us, repeated: false }, Fingerprint::Nothing));
    };
    let index = index.max(before.index);
    if index > before.index {
        stage.put(Table::Cursor, &key, Some(Cursor { index, moved_us: time_us, ..before }.encode()));
    }
    Ok(Done::Already(Outcome::Committed { seq: index, time_us, repeated: false }))
}

pub(super) fn end(stage: &mut Stage<'_>, allowed: &Allowed<'_>, shard: ShardId) -> Result<Done, ReadFailed> {
    let key = key(allowed.command.actor, shard);
    if stage.get(Table::Cursor, &key)?.is_none() {
        let time_us = allowed.command.stamp_us.max(stage.warm.head.last_us);
        return Ok(Done::Already(Outcome::Committed { seq: 0, time_us, repeated: false }));
    }
    stage.put(Table::Cursor, &key, None);
    let (time_us, _) = add_shard_entry(stage, allowed.command, Kind::CursorEnded, |header| {
        header.rule = allowed.rule;
        header.subject_shard = Some(shard);
    });
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, Fingerprint::Nothing))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::PersonId;
    use crate::proposal::command::{Action, Command};
    use crate::read;
    use crate::testkit::{ANN, SHARD, World, command, named};

    /// Applies a worker's action. Returns the outcome's seq and the number of entries added.
    fn run_as_worker(world: &mut World, request_number: u64, action: Action) -> (u64, u64) {
        let size = world.shard.record_size();
        let command = command(request_number, PersonId::of_worker("export"), action, &named("export"));
        let outcome = world.apply(vec![Command { level: 2, ..command }])[0];
        let Outcome::Committed { seq, .. } = outcome else { panic!("{outcome:?}") };
        (seq, world.shard.record_size() - size)
    }

    // Promise exports-are-complete: The cluster stores each worker's position, and advancing it adds no entries.
    #[test]
    fn cursor_only_advances_and_logs_only_creation_and_removal() {
        let mut world = World::with_room(crate::model::room::Visibility::Private);
        for _ in 0..5 {
            assert!(world.say(ANN, "x").is_ok());
        }
        let to = |index| Action::MoveCursor { of: SHARD, index };
        assert_eq!(run_as_worker(&mut world, 200, to(2)), (2, 1));
        assert_eq!(run_as_worker(&mut world, 200, to(2)), (2, 0), "a retry");
        assert_eq!(run_as_worker(&mut world, 201, to(4)), (4, 0));
        assert_eq!(run_as_worker(&mut world, 202, to(3)), (4, 0), "never back");
        assert_eq!(run_as_worker(&mut world, 203, to(99)).0, world.shard.record_size(), "not beyond the end");
        assert_eq!(run_as_worker(&mut world, 204, Action::MoveCursor { of: ShardId::META, index: 70 }), (70, 1));
        let Ok(cursors) = read::cursors(&world.rows);
        let positions: Vec<_> = cursors.iter().map(|cursor| (&*cursor.name, cursor.of, cursor.index)).collect();
        assert_eq!(positions, [("export", ShardId::META, 70), ("export", SHARD, world.shard.record_size() - 1)]);
        world.reload();
        assert_eq!(run_as_worker(&mut world, 205, Action::EndCursor { of: SHARD }), (0, 1));
        assert_eq!(run_as_worker(&mut world, 206, Action::EndCursor { of: SHARD }), (0, 0));
        let Ok(cursors) = read::cursors(&world.rows);
        assert_eq!(cursors.len(), 1);
    }
}
