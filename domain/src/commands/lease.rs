//! Commands with which a shard's leader records the state of its home office: that the office is isolated, that it has
//! reconnected, and when `meta` was last reached. All of them are idempotent.

use super::{Allowed, Done, add_whole};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::outcome::Outcome;
use crate::read::office::{Cut, CutEnd, OfficeState};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

pub(super) fn alone(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    since_us: i64,
    revision: u64,
) -> Result<Done, ReadFailed> {
    let state = load(stage)?;
    if state.is_alone() {
        return Ok(without_entry(stage, allowed));
    }
    let (index, noted_us) = record(stage, allowed, Kind::OfficeAlone, revision);
    // A partition cannot start before the previous one ended.
    let since_us = since_us.max(state.last_back_us).min(noted_us);
    Ok(store(stage, state, Cut { index, noted_us, since_us, revision, back: None }, noted_us))
}

pub(super) fn back(stage: &mut Stage<'_>, allowed: &Allowed<'_>, revision: u64) -> Result<Done, ReadFailed> {
    let state = load(stage)?;
    let Some(cut) = state.open_cut() else { return Ok(without_entry(stage, allowed)) };
    let (index, time_us) = record(stage, allowed, Kind::OfficeBack, revision);
    let state = OfficeState { last_back_us: time_us, ..state };
    Ok(store(stage, state, Cut { back: Some(CutEnd { index, time_us }), ..cut }, time_us))
}

pub(super) fn note(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    heard_us: i64,
    alone_s: u64,
    revision: u64,
) -> Result<Done, ReadFailed> {
    let state = OfficeState { heard_us, alone_s, revision, ..load(stage)? };
    stage.put(Table::OfficeState, keys::SINGLE, Some(state.encode()));
    Ok(without_entry(stage, allowed))
}

fn load(stage: &Stage<'_>) -> Result<OfficeState, ReadFailed> {
    Ok(OfficeState::of_row(stage.get(Table::OfficeState, keys::SINGLE)?.as_deref()))
}

/// Adds the entry, and returns its index and its time.
fn record(stage: &mut Stage<'_>, allowed: &Allowed<'_>, kind: Kind, revision: u64) -> (u64, i64) {
    let index = stage.warm.head.size;
    let (time_us, _) = add_whole(stage, allowed.command, kind, |header| {
        header.rule = allowed.rule;
        header.epoch = Some(revision);
    });
    (index, time_us)
}

fn store(stage: &mut Stage<'_>, state: OfficeState, cut: Cut, time_us: i64) -> Done {
    stage.put(Table::Cut, &cut.index.to_be_bytes(), Some(cut.encode()));
    stage.put(Table::OfficeState, keys::SINGLE, Some(OfficeState { cut: Some(cut), ..state }.encode()));
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, Fingerprint::Nothing)
}

fn without_entry(stage: &Stage<'_>, allowed: &Allowed<'_>) -> Done {
    let time_us = allowed.command.stamp_us.max(stage.warm.head.last_us);
    Done::Already(Outcome::Committed { seq: 0, time_us, repeated: false })
}

#[cfg(test)]
mod tests {
    use super::Kind;
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::level::OFFICES;
    use crate::lookup::leaf::leaf;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::command::Action;
    use crate::read::office::{cuts, state};
    use crate::testkit::{ANN, SHARD, World};

    const ALONE: Action = Action::OfficeAlone { since_us: 5, revision: 7 };
    const BACK: Action = Action::OfficeBack { revision: 9 };
    const NOTE: Action = Action::NoteLease { heard_us: 4, alone_s: 8, revision: 7 };

    fn by(world: &mut World, level: u64, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        let reason = (action == ALONE).then(|| "meta does not answer".to_owned());
        world.run_at(level, actor, action, &Content { reason, ..Content::default() })
    }

    #[test]
    fn repeated_isolation_commands_record_a_single_partition() {
        let mut world = World::with_room(Visibility::Private);
        let say = |world: &mut World, actions: &[Action]| {
            actions.iter().for_each(|action| assert_eq!(by(world, OFFICES, PersonId::SYSTEM, *action), Ok(0)));
            world.reload();
            let Ok(state) = state(&world.rows);
            state
        };
        assert!(!say(&mut world, &[BACK, NOTE]).is_alone());
        assert_eq!(world.shard.record_size(), 1, "neither makes an entry");
        assert!(say(&mut world, &[ALONE, ALONE, NOTE]).is_alone());
        assert_eq!(world.say(ANN, "anybody there?"), Ok(2));
        let now = say(&mut world, &[BACK, BACK]);
        assert_eq!((now.is_alone(), now.heard_us, now.alone_s), (false, 4, 8));
        let first = now.cut.expect("the ended partition");
        assert_eq!((first.index, first.since_us, first.back.map(|back| back.index)), (1, 5, Some(3)));
        for (index, kind, revision) in [(1, Kind::OfficeAlone, 7), (3, Kind::OfficeBack, 9)] {
            let Ok(Some(entry)) = leaf(&world.rows, SHARD, index) else { panic!("an entry") };
            assert_eq!((entry.header.kind, entry.header.epoch), (kind, Some(revision)));
        }
        let second = say(&mut world, &[ALONE]).cut.expect("the next partition");
        assert_eq!(Some(second.since_us), first.back.map(|back| back.time_us), "partitions do not overlap");
        let (Ok(page), Ok(rest)) = (cuts(&world.rows, None, 1), cuts(&world.rows, Some(first.index), 1));
        assert_eq!((page.items, page.more, rest.items, rest.more), (vec![first], true, vec![second], false));
    }

    #[test]
    fn office_commands_require_system_actor_and_feature_level() {
        for action in [ALONE, BACK, NOTE] {
            let mut world = World::with_room(Visibility::Private);
            assert_eq!(by(&mut world, OFFICES - 1, PersonId::SYSTEM, action), Err(Refusal::LevelTooLow));
            assert_eq!(by(&mut world, OFFICES, ANN, action), Err(Refusal::NotAllowed));
        }
    }
}
