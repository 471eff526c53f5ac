//! Claims a request id in the user's own request scope, so that the id identifies one request, whichever shard then
//! executes it.

use super::{Allowed, Done, add_withheld};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::level::{ADDED_SHARDS, IMPORTS};
use crate::limits::{MAX_SHARDS, SLOTS};
use crate::proposal::command::Command;
use crate::proposal::outcome::Outcome;
use crate::quota::{self, Quota};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, method: u16) -> Result<Done, ReadFailed> {
    claim(stage, allowed, method, None)
}

/// Claims the request id of a room creation. The outcome's seq is `slot + 1` and never changes, so every retry derives
/// the same room id.
pub(super) fn with_slot(stage: &mut Stage<'_>, allowed: &Allowed<'_>, slot: u16) -> Result<Done, ReadFailed> {
    let added = if allowed.command.level >= ADDED_SHARDS { MAX_SHARDS } else { 0 };
    if usize::from(slot) >= SLOTS + added {
        return Ok(Done::Refused(Refusal::InvalidAction));
    }
    claim(stage, allowed, Kind::RoomCreated.number(), Some(slot))
}

/// Records that a request resolved to an existing room. Only the deduplication row is stored, and it contains the
/// room's id.
pub(super) fn reuse_room(allowed: &Allowed<'_>) -> Done {
    let Command { salt, content, .. } = allowed.command;
    Done::New(allowed.committed(0, false), Fingerprint::Salted(*salt, salt.commit(&content.bytes)))
}

fn claim(stage: &mut Stage<'_>, allowed: &Allowed<'_>, method: u16, slot: Option<u16>) -> Result<Done, ReadFailed> {
    let Command { actor, stamp_us, level, .. } = *allowed.command;
    // The cluster itself claims the ids of imported rooms.
    let is_import = actor == PersonId::SYSTEM && level >= IMPORTS;
    // Every room creation starts here, in the user's home shard, so the quota is counted here.
    if method == Kind::RoomCreated.number()
        && !is_import
        && let Err(refusal) = quota::count(stage, actor, Quota::Room, stamp_us)?
    {
        return Ok(Done::Refused(refusal));
    }
    // The content is withheld, because the shard that executes the request records it again.
    let kind = if slot.is_some() { Kind::SlotClaimed } else { Kind::Claimed };
    let (time_us, commitment) = add_withheld(stage, allowed.command, kind, |header| {
        header.rule = allowed.rule;
        header.target = Some(u64::from(slot.unwrap_or(method)));
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    let seq = slot.map_or(0, |slot| u64::from(slot) + 1);
    Ok(Done::New(Outcome::Committed { seq, time_us, repeated: false }, fingerprint))
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::testkit::{ANN, BOB, World, command, named};

    #[test]
    fn claimed_request_id_cannot_be_reused_by_the_same_user() {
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

    #[test]
    fn first_claim_fixes_the_slot_of_a_room() {
        let mut world = World::empty();
        let (plain, slot) = (Action::Claim { method: 1 }, |slot| Action::ClaimSlot { slot });
        let mut claim = |request, level, action, name| {
            let outcome = world.apply(vec![Command { level, ..command(request, ANN, action, &named(name)) }])[0];
            world.reload();
            match outcome {
                Outcome::Committed { seq, .. } => Ok(seq),
                Outcome::Refused(refusal) => Err(refusal),
            }
        };
        assert_eq!(claim(1, 2, plain, "a"), Ok(0));
        assert_eq!(claim(1, 3, slot(7), "a"), Ok(0), "retried after a feature level upgrade");
        assert_eq!(claim(2, 3, slot(7), "a"), Ok(8));
        assert_eq!(claim(2, 3, slot(9), "a"), Ok(8), "at another office");
        assert_eq!(claim(2, 3, plain, "a"), Ok(8), "at a router without a home office");
        assert_eq!(claim(2, 3, slot(7), "b"), Err(Refusal::RequestReused));
        assert_eq!(claim(3, 3, slot(4_096), "a"), Err(Refusal::InvalidAction));
        assert_eq!(claim(1, 4, slot(4_096), "a"), Ok(0), "retried after the first shard was added");
        assert_eq!(claim(4, 4, slot(4_096), "a"), Ok(4_097));
        assert_eq!(claim(4, 4, slot(4_097), "a"), Ok(4_097), "retried after a change of weights");
        assert_eq!(claim(4, 4, plain, "a"), Ok(4_097), "at a router that knows of no added shard");
        assert_eq!(claim(5, 4, slot(5_120), "a"), Err(Refusal::InvalidAction));
    }
}
