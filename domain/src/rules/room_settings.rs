//! The rules for changing a room's settings, and the restrictions that the settings impose.

use crate::base::refusal::Refusal;
use crate::limits::{MAX_GROUP_DM_MEMBERS, MAX_ROOM_MEMBERS};
use crate::model::member::Member;
use crate::model::room::{Role, Room, RoomSettings, Visibility};
use crate::proposal::command::Action;
use crate::rules::rule_id::RuleId;

/// Checks whether a current member may change the settings of a room other than a DM.
pub(super) fn change(action: &Action, room: &Room, member: &Member) -> Result<RuleId, Refusal> {
    let RoomSettings { archived, posting_restricted, shared_from, .. } = room.settings;
    let changes = match action {
        _ if room.origin.is_some() => return Err(Refusal::BranchRoom),
        Action::Rename { .. } if room.visibility == Visibility::Group && member.role != Role::Guest => {
            return Ok(RuleId::MembersNameTalk);
        }
        _ if member.role != Role::Owner => return Err(Refusal::NotAllowed),
        Action::Rename { .. } => true,
        Action::Archive { .. } => !archived,
        Action::Unarchive { .. } => archived,
        Action::RestrictPosting { .. } => !posting_restricted,
        Action::OpenPosting { .. } => posting_restricted,
        Action::MakePrivate { .. } => room.visibility == Visibility::Public,
        Action::ShareHistory { .. } => room.visibility != Visibility::Public && shared_from.is_none(),
        Action::UnshareHistory { .. } if room.visibility == Visibility::Public => return Err(Refusal::InvalidAction),
        Action::UnshareHistory { .. } => shared_from.is_some(),
        _ => unreachable!("{action:?} changes no setting"),
    };
    if changes { Ok(RuleId::OwnersChangeRoom) } else { Err(Refusal::NothingToChange) }
}

/// Whether a member's action is allowed in an archived room. Nothing can be added there, but owners can still manage
/// the room, and messages can be deleted.
pub(super) fn allowed_in_archive(action: &Action) -> bool {
    matches!(
        action,
        Action::Archive { .. }
            | Action::Unarchive { .. }
            | Action::MakePrivate { .. }
            | Action::UnlinkGroup { .. }
            | Action::RedactMessage { .. }
            | Action::Remove { .. }
            | Action::SetRole { .. }
            | Action::RotateHook { .. }
            | Action::ResumeHook { .. }
            | Action::RevokeHook { .. }
    )
}

/// Checks whether a member may post outside threads.
pub(super) fn post(room: &Room, member: &Member) -> Result<RuleId, Refusal> {
    let is_barred = room.settings.posting_restricted && member.role != Role::Owner;
    if is_barred { Err(Refusal::OnlyOwnersPost) } else { Ok(RuleId::MembersSpeak) }
}

pub(super) fn has_space(room: &Room) -> Result<(), Refusal> {
    match room.visibility {
        Visibility::Group if room.members >= MAX_GROUP_DM_MEMBERS => Err(Refusal::GroupTalkFull),
        _ if room.members >= MAX_ROOM_MEMBERS => Err(Refusal::TooManyMembers),
        _ => Ok(()),
    }
}
