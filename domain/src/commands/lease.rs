//! Commands with which a shard's leader records the state of its home office: that the office is isolated, that it has
//! reconnected, and when `meta` was last reached. All of them are idempotent.

use super::{Allowed, Done, add_shard_entry};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::outcome::Outcome;
use crate::read::office::{OfficeState, Partition, PartitionEnd};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

pub(super) fn mark_isolated(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    since_us: i64,
    revision: u64,
) -> Result<Done, ReadFailed> {
    let state = load(stage)?;
    if state.is_isolated() {
        return Ok(without_entry(stage, allowed));
    }
    let (index, noted_us) = record(stage, allowed, Kind::OfficeAlone, revision);
    // A partition cannot start before the previous one ended.
    let since_us = since_us.max(state.last_reconnect_us).min(noted_us);
    Ok(store(stage, state, Partition { index, noted_us, since_us, revision, end: None }, noted_us))
}

pub(super) fn mark_reconnected(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    revision: u64,
) -> Result<Done, ReadFailed> {
    let state = load(stage)?;
    let Some(partition) = state.open_partition() else { return Ok(without_entry(stage, allowed)) };
    let (index, time_us) = record(stage, allowed, Kind::OfficeBack, revision);
    let state = OfficeState { last_reconnect_us: time_us, ..state };
    Ok(store(stage, state, Partition { end: Some(PartitionEnd { index, time_us }), ..partition }, time_us))
}

pub(super) fn record_contact(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    last_contact_us: i64,
    lease_s: u64,
    revision: u64,
) -> Result<Done, ReadFailed> {
    let state = OfficeState { last_contact_us, lease_s, revision, ..load(stage)? };
    stage.put(Table::OfficeState, keys::SINGLE, Some(state.encode()));
    Ok(without_entry(stage, allowed))
}

fn load(stage: &Stage<'_>) -> Result<OfficeState, ReadFailed> {
    Ok(OfficeState::of_row(stage.get(Table::OfficeState, keys::SINGLE)?.as_deref()))
}

/// Adds the entry, and returns its index and its time.
fn record(stage: &mut Stage<'_>, allowed: &Allowed<'_>, kind: Kind, revision: u64) -> (u64, i64) {
    let index = stage.warm.head.size;
    let (time_us, _) = add_shard_entry(stage, allowed.command, kind, |header| {
        header.rule = allowed.rule;
        header.epoch = Some(revision);
    });
    (index, time_us)
}

fn store(stage: &mut Stage<'_>, state: OfficeState, partition: Partition, time_us: i64) -> Done {
    stage.put(Table::Cut, &partition.index.to_be_bytes(), Some(partition.encode()));
    stage.put(Table::OfficeState, keys::SINGLE, Some(OfficeState { partition: Some(partition), ..state }.encode()));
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
    use crate::read::office::{partitions, state};
    use crate::testkit::{ANN, SHARD, World};

    const ISOLATED: Action = Action::OfficeIsolated { since_us: 5, revision: 7 };
    const RECONNECTED: Action = Action::OfficeBack { revision: 9 };
    const NOTE_LEASE: Action = Action::NoteLease { contact_us: 4, lease_s: 8, revision: 7 };

    fn run_as(world: &mut World, level: u64, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        let reason = (action == ISOLATED).then(|| "meta does not answer".to_owned());
        world.run_at(level, actor, action, &Content { reason, ..Content::default() })
    }

    #[test]
    fn repeated_isolation_commands_record_a_single_partition() {
        let mut world = World::with_room(Visibility::Private);
        let apply_all = |world: &mut World, actions: &[Action]| {
            actions.iter().for_each(|action| assert_eq!(run_as(world, OFFICES, PersonId::SYSTEM, *action), Ok(0)));
            world.reload();
            let Ok(state) = state(&world.rows);
            state
        };
        assert!(!apply_all(&mut world, &[RECONNECTED, NOTE_LEASE]).is_isolated());
        assert_eq!(world.shard.record_size(), 1, "neither makes an entry");
        assert!(apply_all(&mut world, &[ISOLATED, ISOLATED, NOTE_LEASE]).is_isolated());
        assert_eq!(world.say(ANN, "anybody there?"), Ok(2));
        let now = apply_all(&mut world, &[RECONNECTED, RECONNECTED]);
        assert_eq!((now.is_isolated(), now.last_contact_us, now.lease_s), (false, 4, 8));
        let first = now.partition.expect("the ended partition");
        assert_eq!((first.index, first.since_us, first.end.map(|back| back.index)), (1, 5, Some(3)));
        for (index, kind, revision) in [(1, Kind::OfficeAlone, 7), (3, Kind::OfficeBack, 9)] {
            let Ok(Some(entry)) = leaf(&world.rows, SHARD, index) else { panic!("an entry") };
            assert_eq!((entry.header.kind, entry.header.epoch), (kind, Some(revision)));
        }
        let second = apply_all(&mut world, &[ISOLATED]).partition.expect("the next partition");
        assert_eq!(Some(second.since_us), first.end.map(|back| back.time_us), "partitions do not overlap");
        let (Ok(page), Ok(rest)) = (partitions(&world.rows, None, 1), partitions(&world.rows, Some(first.index), 1));
        assert_eq!((page.items, page.more, rest.items, rest.more), (vec![first], true, vec![second], false));
    }

    #[test]
    fn office_commands_require_system_actor_and_feature_level() {
        for action in [ISOLATED, RECONNECTED, NOTE_LEASE] {
            let mut world = World::with_room(Visibility::Private);
            assert_eq!(run_as(&mut world, OFFICES - 1, PersonId::SYSTEM, action), Err(Refusal::LevelTooLow));
            assert_eq!(run_as(&mut world, OFFICES, ANN, action), Err(Refusal::NotAllowed));
        }
    }
}
