//! The rules of branches. A shard does not have the rows of a branch's origin, so who is a member there is the
//! proposer's word, and nobody can ask for these actions as for others.

use crate::base::refusal::Refusal;
use crate::limits::MAX_ROOM_MEMBERS;
use crate::model::member::Member;
use crate::model::room::Room;
use crate::proposal::command::Action;
use crate::rules::rule_id::RuleId;

pub(super) fn create(room: Option<&Room>) -> Result<RuleId, Refusal> {
    // A colleague was first. That is not final: the same request joins the branch when it comes again.
    if room.is_some() { Err(Refusal::PolicyChanged) } else { Ok(RuleId::MembersBranch) }
}

pub(super) fn join(room: Option<&Room>, actor: Option<&Member>) -> Result<RuleId, Refusal> {
    let room = writable(room.filter(|room| room.origin.is_some()))?;
    match actor {
        Some(member) if member.is_current() => Ok(RuleId::MembersBranch),
        Some(member) if member.removed => Err(Refusal::Removed),
        _ if room.members >= MAX_ROOM_MEMBERS => Err(Refusal::TooManyMembers),
        _ => Ok(RuleId::MembersBranch),
    }
}

pub(super) fn link(origin: Option<&Room>) -> Result<RuleId, Refusal> {
    writable(origin).map(|_| RuleId::BranchFollowsOrigin)
}

/// A branch that an operator has closed rejoins too, so that its origin tells of it.
pub(super) fn rejoin(room: Option<&Room>) -> Result<RuleId, Refusal> {
    match room.and_then(|room| Some((room.open, room.origin?.rejoined))) {
        None => Err(Refusal::RoomUnknown),
        Some((false, _)) => Err(Refusal::RoomClosed),
        Some((_, true)) => Err(Refusal::InvalidAction),
        Some((_, false)) => Ok(RuleId::BranchFollowsOrigin),
    }
}

/// The cluster removes a member, changes a role or closes the branch, as it was done in the origin.
pub(super) fn follow(action: &Action, room: Option<&Room>, subject: Option<&Member>) -> Result<RuleId, Refusal> {
    writable(room)?;
    match action.person() {
        Some(_) if !subject.is_some_and(Member::is_current) => Err(Refusal::PersonNotMember),
        _ => Ok(RuleId::BranchFollowsOrigin),
    }
}

fn writable(room: Option<&Room>) -> Result<&Room, Refusal> {
    match room {
        None => Err(Refusal::RoomUnknown),
        Some(room) if room.closed => Err(Refusal::ClosedForGood),
        Some(room) if !room.open => Err(Refusal::RoomClosed),
        Some(room) => Ok(room),
    }
}
