//! A user joins a public room and sees all of its history, or returns to any room by invitation.

use super::{Allowed, Done, Draft, add_entry, hide, invite, list};
use crate::base::kind::Kind;
use crate::level::{IMPORT_REPAIRS, TWO_PERSON_RULE};
use crate::model::import::ImportKey;
use crate::model::member::Member;
use crate::model::room::{Role, Visibility};
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    actor: MemberAt,
) -> Result<Done, ReadFailed> {
    if stage.member(actor).is_some_and(Member::is_current) {
        return Ok(hide::undo(stage, allowed, room, actor));
    }
    let role = role_on_entry(stage, room, actor)?;
    let draft = Draft { role: Some(role), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Joined, room, draft);
    admit(stage, allowed, room, actor, role);
    Ok(done)
}

/// Returns the role of a user who joins a room, or whom its group adds.
pub(super) fn role_on_entry(stage: &Stage<'_>, room: RoomAt, user: MemberAt) -> Result<Role, ReadFailed> {
    let is_empty = stage.room(room).is_some_and(|room| room.members == 0);
    let is_imported = is_empty
        && stage.warm.head.level >= IMPORT_REPAIRS
        && stage.get(Table::Imported, &ImportKey::Room.of(room.id()))?.is_some();
    Ok(match stage.member(user) {
        // A room needs an owner, so the first user to join an empty room becomes one. An import gives no user such
        // power over the history of others.
        _ if is_empty && !is_imported => Role::Owner,
        Some(Member { invited: Some(role), .. }) => *role,
        // A guest who leaves and rejoins is still a guest.
        Some(member) if member.role == Role::Guest => Role::Guest,
        _ => Role::Member,
    })
}

/// Adds a member as of the room's newest entry. The member can read the history of a public room, or the shared history
/// of a private room, unless the policy forbids it.
pub(super) fn admit(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, member: MemberAt, role: Role) {
    let history_forbidden =
        [RuleId::ContactsTalk, RuleId::SeenFromNow].iter().any(|rule| rule.number() == allowed.rule);
    let from_now = history_forbidden && stage.warm.head.level >= TWO_PERSON_RULE;
    let is_public = stage.room(at).is_some_and(|room| room.visibility == Visibility::Public);
    let shared = stage.room(at).and_then(|room| room.settings.shared_from);
    let shared = shared.filter(|_| allowed.rule == RuleId::ReadsSharedHistory.number());
    add_member(stage, at, member, role, if is_public && !from_now { Some(1) } else { shared });
}

/// Adds a member as of the room's newest entry. The member sees the room from the seq `from`, which defaults to that
/// entry.
pub(super) fn add_member(stage: &mut Stage<'_>, at: RoomAt, member: MemberAt, role: Role, from: Option<u64>) {
    let room = stage.room_mut(at);
    room.members += 1;
    room.owners += u64::from(role == Role::Owner);
    let since = room.head;
    let from = from.unwrap_or(since);
    match stage.member(member) {
        Some(before) => {
            if before.invited.is_some() {
                invite::offer(stage, at, member, None);
            }
            stage.member_mut(member).rejoin(role, since, from);
        }
        None => stage.put_member(member, Member::new(role, since, from)),
    }
    list(stage, member, at, true);
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::rules::meeting::Meeting;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const JOIN: Action = Action::Join { room: ROOM };

    #[test]
    fn joining_a_public_room_reveals_its_history() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(ANN, "before"), Ok(2));
        assert_eq!(world.page(BOB, 0), Err(Refusal::NotMember));
        assert_eq!(world.act(BOB, JOIN), Ok(3));
        assert_eq!(world.seqs(BOB), [1, 2, 3]);
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::AlreadyMember));
    }

    /// Applies an action for which the proposer's policy check returned `meeting`.
    fn run_with_policy(
        world: &mut World,
        actor: PersonId,
        action: Action,
        meeting: Meeting,
    ) -> Result<Outcome, Refusal> {
        let request_number = 1_000 + 10 * world.events.len() as u64 + meeting as u64;
        let rule = meeting.rule().expect("the policy result has a rule").number();
        let command =
            Command { level: 3, rule, policy: 1, ..command(request_number, actor, action, &Content::default()) };
        match world.apply(vec![command])[0] {
            Outcome::Refused(refusal) => Err(refusal),
            done => Ok(done),
        }
    }

    // Promise barriers-hold.
    #[test]
    fn policy_can_hide_history_from_new_members() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(ANN, "before"), Ok(2));
        assert!(run_with_policy(&mut world, BOB, JOIN, Meeting::FromNow).is_ok());
        assert_eq!(world.seqs(BOB), [3]);
        let invite = Action::Invite { room: ROOM, person: CID, role: Role::Guest };
        assert!(run_with_policy(&mut world, ANN, invite, Meeting::Contact).is_ok());
        assert_eq!(world.seqs(CID), [4]);
    }

    #[test]
    fn join_denied_by_policy_returns_the_matching_refusal() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(run_with_policy(&mut world, BOB, JOIN, Meeting::Ask), Err(Refusal::ContactNeeded));
        assert_eq!(run_with_policy(&mut world, BOB, JOIN, Meeting::Never), Err(Refusal::RoomUnknown));
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, JOIN), Ok(2));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(3));
        assert_eq!(
            run_with_policy(&mut world, BOB, JOIN, Meeting::Never),
            Err(Refusal::KeptApart),
            "no owner can invite him"
        );
    }

    #[test]
    fn joining_a_private_room_is_refused_as_unknown() {
        let mut world = World::with_room(Visibility::Private);
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::RoomUnknown));
    }

    #[test]
    fn removed_member_needs_an_invitation_to_rejoin() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, JOIN), Ok(2));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(3));
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::Removed));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(4));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(5));
        assert_eq!(world.act(BOB, JOIN), Ok(6));
    }

    #[test]
    fn user_who_joins_an_empty_room_becomes_owner() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(ANN, Action::Leave { room: ROOM }), Ok(2));
        assert_eq!(world.act(BOB, JOIN), Ok(3));
        assert_eq!(world.entry(BOB, 3).role, Some(Role::Owner));
    }

    #[test]
    fn rejoining_guest_keeps_the_guest_role() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Guest }), Ok(2));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(3));
        assert_eq!(world.act(BOB, JOIN), Ok(4));
        assert_eq!(world.entry(ANN, 4).role, Some(Role::Guest));
    }
}
