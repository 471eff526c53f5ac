//! The rules of branches. A shard does not have the rows of a branch's origin, so it trusts the proposer about
//! membership there. Clients therefore cannot request these actions directly.

use crate::base::refusal::Refusal;
use crate::limits::MAX_ROOM_MEMBERS;
use crate::model::member::Member;
use crate::model::room::Room;
use crate::proposal::command::Action;
use crate::rules::rule_id::RuleId;

pub(super) fn create(room: Option<&Room>) -> Result<RuleId, Refusal> {
    // Another user created the branch first. The refusal is not final: a retry of the request joins the branch.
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

/// A branch that an operator has closed also rejoins, so that its origin links to it.
pub(super) fn rejoin(room: Option<&Room>) -> Result<RuleId, Refusal> {
    match room.and_then(|room| Some((room.open, room.origin?.rejoined))) {
        None => Err(Refusal::RoomUnknown),
        Some((false, _)) => Err(Refusal::RoomClosed),
        Some((_, true)) => Err(Refusal::InvalidAction),
        Some((_, false)) => Ok(RuleId::BranchFollowsOrigin),
    }
}

/// Authorises the cluster to mirror a change from the origin: a removal, a role change or a closure.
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
