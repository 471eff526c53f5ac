//! The rules for managing a room's webhooks.

use crate::base::refusal::Refusal;
use crate::model::member::Member;
use crate::model::room::{Role, Room, Visibility};
use crate::proposal::command::Action;
use crate::rules::rule_id::RuleId;

/// Checks whether a current member of a room other than a DM may manage its webhooks. The bot's membership is checked
/// last, so that a new webhook can be checked before its bot exists.
pub(super) fn manage(action: &Action, room: &Room, member: &Member, bot: Option<&Member>) -> Result<RuleId, Refusal> {
    match action {
        _ if room.origin.is_some() => Err(Refusal::BranchRoom),
        _ if member.role != Role::Owner || room.visibility == Visibility::Group => Err(Refusal::NotAllowed),
        Action::AddHook { .. } if !bot.is_some_and(Member::is_current) => Err(Refusal::PersonNotMember),
        _ => Ok(RuleId::OwnersManageHooks),
    }
}
