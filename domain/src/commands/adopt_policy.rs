//! Moves the shard to a newer policy version. Any command that was evaluated against a newer version does that too.
//! This command exists for idle shards, and adds an entry that records the time of the change.

use super::{Allowed, Done, add_shard_entry};
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, version: u64) -> Done {
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, Kind::BookTaken, |header| {
        header.rule = allowed.rule;
        header.epoch = Some(version);
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::meta::compliance::policy::version_of_shard;
    use crate::model::content::Content;
    use crate::model::entry::GapReason;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{RoomFilter, list_rooms, room_view, unread_all};
    use crate::rules::rule_id::RuleId;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    /// Applies a command that was evaluated against the given policy version. `rule` is the rule that matched, if
    /// relevant.
    fn run_with_policy(
        world: &mut World,
        request_number: u64,
        policy_version: u64,
        rule: Option<RuleId>,
        actor: PersonId,
        action: Action,
    ) -> Result<u64, Refusal> {
        let content =
            if matches!(action, Action::SendMessage { .. }) { Content::text("x") } else { Content::default() };
        let rule = rule.unwrap_or(RuleId::MembersSpeak).number();
        match world.apply(vec![Command {
            level: 2,
            policy: policy_version,
            rule,
            ..command(request_number, actor, action, &content)
        }])[0]
        {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(refusal) => Err(refusal),
        }
    }

    const SEND: Action = Action::SendMessage { room: ROOM };

    // Promise barriers-hold.
    #[test]
    fn command_evaluated_against_older_policy_is_refused() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(run_with_policy(&mut world, 90, 3, None, ANN, SEND), Ok(3));
        assert_eq!(run_with_policy(&mut world, 91, 2, None, BOB, SEND), Err(Refusal::PolicyChanged));
        world.reload();
        assert_eq!(
            run_with_policy(&mut world, 91, 3, None, BOB, SEND),
            Ok(4),
            "a retry with the same request id succeeds"
        );
        assert_eq!(run_with_policy(&mut world, 92, 5, None, PersonId::SYSTEM, Action::SetPolicy { version: 5 }), Ok(0));
        assert_eq!(run_with_policy(&mut world, 93, 3, None, ANN, SEND), Err(Refusal::PolicyChanged));
        assert_eq!(version_of_shard(&world.rows), Ok(5));
        let gone = Content { gone: Some("3".into()), reason: Some("GDPR 17".into()), ..Content::default() };
        let erase = Action::Erase { room: ROOM, holds: 0, changed: 0 };
        assert_eq!(world.run_at(2, CID, erase, &gone), Ok(5), "the policy does not apply to erasure");
    }

    #[test]
    fn denied_command_that_became_possible_must_be_reevaluated() {
        let mut world = World::with_bob(Role::Member);
        let invite = Action::Invite { room: ROOM, person: CID, role: Role::Member };
        let refused = Command { level: 2, policy: 1, rule: 0, ..command(90, ANN, invite, &Content::default()) };
        assert_eq!(world.apply(vec![refused])[0], Outcome::Refused(Refusal::PolicyChanged));
        assert_eq!(
            run_with_policy(&mut world, 90, 1, Some(RuleId::OwnersInvite), ANN, invite),
            Ok(3),
            "the same request"
        );
    }

    #[test]
    fn system_removes_members_only_under_a_separation_rule() {
        let mut world = World::with_bob(Role::Member);
        let remove = Action::Remove { room: ROOM, person: BOB };
        assert_eq!(run_with_policy(&mut world, 90, 1, None, PersonId::SYSTEM, remove), Err(Refusal::NotAllowed));
        assert_eq!(run_with_policy(&mut world, 91, 1, Some(RuleId::PolicySeparates), PersonId::SYSTEM, remove), Ok(3));
        assert_eq!(run_with_policy(&mut world, 92, 1, None, ANN, SEND), Ok(4));
        assert_eq!((world.seqs(BOB), world.seqs(ANN)), (vec![2, 3], vec![1, 2, 3, 4]));
        let invite = Action::Invite { room: ROOM, person: BOB, role: Role::Member };
        for (request_number, rule, refusal) in
            [(93, RuleId::PolicySeparates, Refusal::KeptApart), (94, RuleId::ContactRequired, Refusal::ContactNeeded)]
        {
            assert_eq!(run_with_policy(&mut world, request_number, 1, Some(rule), ANN, invite), Err(refusal));
        }
        assert_eq!(run_with_policy(&mut world, 95, 1, Some(RuleId::ContactsTalk), ANN, invite), Ok(5));
        assert_eq!(world.page(BOB, 3).map(|page| page.gaps[0].reason), Ok(GapReason::BeforeMembership));
    }

    // Promise barriers-hold: A DM that the policy closes stays readable, and resumes when the policy allows it again.
    #[test]
    fn dm_closed_by_policy_stays_readable_and_can_reopen() {
        let mut world = World::empty();
        let open = |peer| Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(peer) };
        assert_eq!(run_with_policy(&mut world, 90, 1, None, ANN, open(BOB)), Ok(1));
        assert_eq!(run_with_policy(&mut world, 91, 1, None, ANN, SEND), Ok(2));
        for (request_number, person) in [(92, ANN), (93, BOB)] {
            let remove = Action::Remove { room: ROOM, person };
            assert!(
                run_with_policy(&mut world, request_number, 2, Some(RuleId::PolicySeparates), PersonId::SYSTEM, remove)
                    .is_ok()
            );
        }
        world.reload();
        assert_eq!(run_with_policy(&mut world, 94, 2, None, BOB, SEND), Err(Refusal::KeptApart));
        assert_eq!(run_with_policy(&mut world, 95, 2, None, CID, SEND), Err(Refusal::RoomUnknown));
        assert_eq!(
            run_with_policy(&mut world, 96, 2, Some(RuleId::PolicySeparates), BOB, open(ANN)),
            Err(Refusal::KeptApart)
        );
        let listed = |world: &World| {
            let Ok(rooms) = list_rooms(&world.rows, BOB, RoomFilter::Joined, None, 10);
            let Ok(unread) = unread_all(&world.rows, BOB, None, 10);
            let closed: Vec<bool> = rooms.items.into_iter().map(|room| room.closed).collect();
            (closed, unread.items.len(), world.seqs(BOB))
        };
        assert_eq!(listed(&world), (vec![true], 0, vec![1, 2, 3, 4]));
        let Ok(stranger) = room_view(&world.rows, CID, ROOM);
        assert_eq!(stranger, Err(Refusal::RoomUnknown));
        assert_eq!(run_with_policy(&mut world, 97, 3, None, BOB, open(ANN)), Ok(5));
        assert_eq!(run_with_policy(&mut world, 98, 3, None, ANN, SEND), Ok(6));
        world.reload();
        assert_eq!(listed(&world), (vec![false], 1, vec![1, 2, 3, 4, 5, 6]));
        let mut presence = crate::read::audit::Presence::default();
        let Ok(()) = presence.replay(&world.rows, ROOM, 6);
        assert_eq!(Vec::from_iter(presence.members().map(|(person, _)| person)), [ANN, BOB], "auditors see both");
    }
}
