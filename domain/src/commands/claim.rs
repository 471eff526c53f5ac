//! Claims a request id in a person's own scope, so that it means one thing in whichever shard the work is then done.

use super::{Allowed, Done, add_withheld};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::command::Command;
use crate::proposal::outcome::Outcome;
use crate::quota::{self, Quota};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, method: u16) -> Result<Done, ReadFailed> {
    let Command { actor, stamp_us, .. } = *allowed.command;
    // Each creation of a room begins here, in the one shard that all ids of the person are taken in.
    if method == Kind::RoomCreated.number()
        && let Err(refusal) = quota::count(stage, actor, Quota::Room, stamp_us)?
    {
        return Ok(Done::Refused(refusal));
    }
    // What it says is said again where its work is done.
    let (time_us, commitment) = add_withheld(stage, allowed.command, Kind::Claimed, |header| {
        header.rule = allowed.rule;
        header.target = Some(u64::from(method));
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint))
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::testkit::{ANN, BOB, World, command, named};

    #[test]
    fn a_claim_is_for_one_thing_and_one_person() {
        for level in [1, 2] {
            let mut world = World::empty();
            let claim =
                |actor, method, name| Command { level, ..command(5, actor, Action::Claim { method }, &named(name)) };
            let outcomes = world.apply(vec![
                claim(ANN, 1, "a"),
                claim(ANN, 1, "a"),
                claim(ANN, 2, "a"),
                claim(ANN, 1, "b"),
                claim(BOB, 2, "b"),
            ]);
            let repeated = outcomes.iter().map(|o| match o {
                Outcome::Committed { seq: 0, repeated, .. } => Some(*repeated),
                other => {
                    assert_eq!(*other, Outcome::Refused(Refusal::RequestReused));
                    None
                }
            });
            assert_eq!(repeated.collect::<Vec<_>>(), [Some(false), Some(true), None, None, Some(false)]);
            assert_eq!(world.shard.record_size(), 4, "two claims, two refusals, nothing for the repetition");
            world.reload();
        }
    }
}
