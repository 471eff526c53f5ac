//! Tests that an added shard opens only with the current legal holds.

use super::*;
use crate::meta::command::MetaAction;
use crate::meta::command::shards::ShardAction;
use crate::meta::outcome::MetaOutcome;

// Promise holds-preserve.
#[test]
fn shard_that_missed_a_hold_does_not_open() {
    let mut world = world_with_case();
    world.level = 4;
    world.run(PersonId::SYSTEM, 0, MetaAction::RaiseLevel(4));
    let run = |world: &mut World, action| world.run(PersonId::SYSTEM, 0, MetaAction::Shards(action));
    let forming = |world: &World| *world.meta.view().forming.keys().next().expect("a forming shard");
    run(&mut world, ShardAction::Add { count: 1, office: None, confined: Vec::new() });
    let place = ShardAction::Place { shard: forming(&world), voters: vec![1] };
    run(&mut world, place);
    let (case, reason) = ("2026-17".into(), "court order".into());
    world.ok(ANN, OFFICER, audit(AuditAction::PlaceHold { hold: HOLD, case, reason, extent: of_room() }));
    let shard = forming(&world);
    let open =
        |holds_revision| ShardAction::Open { shard, ordinal: 1, voters: vec![1], holds_revision, policy_version: 0 };
    assert_eq!(run(&mut world, open(0)), MetaOutcome::Refused(Refusal::PolicyChanged));
    assert!(matches!(run(&mut world, open(1)), MetaOutcome::Committed { .. }));
}
