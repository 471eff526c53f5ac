//! Raises the shard's feature level. Any command of a higher level does that too. This command exists for idle shards,
//! and adds an entry that records the time of the change.

use super::{Allowed, Done, add_shard_entry};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, level: u64) -> Done {
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, Kind::LevelRaised, |header| {
        header.rule = allowed.rule;
        header.epoch = Some(level);
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::kind::Kind;
    use crate::base::refusal::Refusal;
    use crate::level;
    use crate::lookup::leaf::leaf;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::testkit::{ANN, ROOM, SHARD, World, command};

    fn at_level(level: u64, request_number: u64, actor: PersonId, action: Action) -> Command {
        Command { level, ..command(request_number, actor, action, &Content::text("x")) }
    }

    #[test]
    fn raised_level_is_recorded_and_survives_reload() {
        let mut world = World::with_room(Visibility::Private);
        assert_eq!(world.shard.level(), level::FIRST);
        let raise = at_level(2, 70, PersonId::SYSTEM, Action::RaiseLevel { level: 2 });
        assert!(matches!(world.apply(vec![raise])[0], Outcome::Committed { seq: 0, .. }));
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 1) else { panic!("an entry") };
        assert_eq!((entry.header.kind, entry.header.epoch), (Kind::LevelRaised, Some(2)));
        world.reload();
        assert_eq!(world.shard.level(), 2);
    }

    #[test]
    fn command_of_a_lower_level_is_accepted_after_the_raise() {
        let mut world = World::with_room(Visibility::Private);
        let send = |level, request_number| at_level(level, request_number, ANN, Action::SendMessage { room: ROOM });
        let outcomes = world.apply(vec![send(1, 71), send(2, 72), send(1, 73)]);
        assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed { .. })), "{outcomes:?}");
        assert_eq!(world.shard.level(), 2);
    }

    #[test]
    fn level_too_low_refusal_can_be_retried_at_higher_level() {
        let mut world = World::with_room(Visibility::Private);
        let raise = |level| at_level(level, 74, ANN, Action::RaiseLevel { level: 2 });
        assert_eq!(world.apply(vec![raise(1)]), [Outcome::Refused(Refusal::LevelTooLow)]);
        assert!(matches!(world.apply(vec![raise(2)])[0], Outcome::Committed { .. }));
    }
}
