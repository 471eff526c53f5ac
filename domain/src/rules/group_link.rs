//! The rules for rooms whose members follow a group.

use super::room_settings;
use super::rule_id::RuleId;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::model::member::Member;
use crate::model::room::{Role, Room, Visibility};
use crate::proposal::command::Action;

/// Checks whether a current member may link or unlink a group. A link adds any number of users, so the owner must also
/// be an operator.
pub(super) fn change(action: &Action, room: &Room, member: &Member, is_operator: bool) -> Result<RuleId, Refusal> {
    match action {
        _ if room.origin.is_some() => Err(Refusal::BranchRoom),
        _ if member.role != Role::Owner || room.visibility == Visibility::Group => Err(Refusal::NotAllowed),
        Action::UnlinkGroup { .. } => Ok(RuleId::OwnersChangeRoom),
        _ if is_operator => Ok(RuleId::OperatorsOperate),
        _ => Err(Refusal::NotOperator),
    }
}

/// Checks whether the cluster may add or remove a member of the room's group. The policy is not consulted.
pub(super) fn follow(
    actor: PersonId,
    action: &Action,
    room: Option<&Room>,
    subject: Option<&Member>,
) -> Result<RuleId, Refusal> {
    let room = room.filter(|_| actor == PersonId::SYSTEM).ok_or(Refusal::RoomUnknown)?;
    match (action, subject.filter(|member| member.is_current())) {
        _ if room.closed => Err(Refusal::ClosedForGood),
        _ if !room.open => Err(Refusal::RoomClosed),
        (Action::AddByGroup { .. }, Some(_)) => Err(Refusal::AlreadyMember),
        (Action::AddByGroup { .. }, None) if room.settings.archived => Err(Refusal::RoomArchived),
        (Action::AddByGroup { .. }, None) if subject.is_some_and(Member::has_left) => Err(Refusal::NotAllowed),
        (Action::AddByGroup { .. }, None) => room_settings::has_space(room).map(|()| RuleId::GroupsAdmit),
        (_, None) => Err(Refusal::PersonNotMember),
        (_, Some(member)) if member.role == Role::Owner && room.owners == 1 => Err(Refusal::LastOwner),
        (_, Some(_)) => Ok(RuleId::GroupsRemove),
    }
}
