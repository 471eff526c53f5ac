//! Content that users add themselves: avatars, custom groups and custom emoji.
//!
//! This content has its own tables, which the policy, scopes, retention and the company's directory never read. So a
//! custom group grants no permissions, and never blocks a name for the company's groups. Information barriers and
//! content rules are checked before a command is proposed, as they are for messages.

mod action;
mod avatars;
mod emoji;
mod groups;
mod profile;
mod profile_erasure;
#[cfg(test)]
mod profile_tests;
mod read;
mod rows;
#[cfg(test)]
mod tests;

pub use action::{SocialAction, is_handle};
pub use profile::{ProfileField, ProfileItem, emoji_in, history_request, profile_items, replaced_picture};
pub use profile_erasure::{ProfileEntry, has_outcome, has_sent_command, is_profile_kind};
pub use read::{avatar, emoji, emoji_picture, group, is_name_allowed, is_reserved, list_emoji, list_groups};
pub use rows::{CustomEmoji, CustomGroup, Digest, Picture, Usage};

pub(super) use avatars::remove as remove_face;
pub(super) use profile::{is_own_change, name_origin};
pub(super) use rows::row;

use super::audit::{encode, get};
use super::{Checked, Cx};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::SOCIAL;
use crate::limits::MAX_SOCIAL_CHANGES_A_DAY;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// Applies a social action. A refused action changes nothing.
pub(super) fn apply(cx: &mut Cx<'_, '_>, action: &SocialAction) -> Checked {
    if cx.level < SOCIAL {
        return Ok(Err(Refusal::LevelTooLow));
    }
    if action.new_name().is_some_and(|name| !is_handle(name)) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let (before, day) = (usage(cx, cx.actor)?, cx.time_us.div_euclid(DAY_US));
    let changes = if before.day == day { before.changes } else { 0 };
    if action.is_rate_limited() && changes >= MAX_SOCIAL_CHANGES_A_DAY {
        return Ok(Err(Refusal::TooManyChanges));
    }
    let done = match action {
        SocialAction::SetFace { person, picture } => avatars::set(cx, *person, picture),
        SocialAction::RemoveFace { person } => avatars::remove(cx, *person).map(Ok),
        SocialAction::EraseFace { person, case, ground } => avatars::erase(cx, *person, case, ground),
        SocialAction::CreateGroup { group, name, members } => groups::create(cx, *group, name, members),
        SocialAction::RenameGroup { group, name } => groups::rename(cx, *group, name),
        SocialAction::ChangeMembers { group, add, remove } => groups::change_members(cx, *group, add, remove),
        SocialAction::EndGroup { group } => groups::end(cx, *group),
        SocialAction::AddEmoji { name, picture } => emoji::add(cx, name, picture),
        SocialAction::RemoveEmoji { name } => emoji::remove(cx, name),
        SocialAction::EraseProfile { index, holds, ground, .. } => profile_erasure::erase(cx, *index, *holds, ground),
    }?;
    if done.is_ok() && action.is_rate_limited() {
        let after = Usage { day, changes: changes + 1, ..usage(cx, cx.actor)? };
        cx.stage.put(Table::Usage, cx.actor.as_bytes(), Some(encode(&after)));
    }
    Ok(done)
}

fn usage(cx: &Cx<'_, '_>, person: PersonId) -> Result<Usage, ReadFailed> {
    Ok(get(cx.stage, Table::Usage, person.as_bytes())?.unwrap_or_default())
}

/// Updates the usage counters of a creator and of the whole cluster.
fn update_usage(cx: &mut Cx<'_, '_>, creator: PersonId, change: fn(&mut Usage)) -> Result<(), ReadFailed> {
    for person in [creator, PersonId::SYSTEM] {
        let mut counts = usage(cx, person)?;
        change(&mut counts);
        cx.stage.put(Table::Usage, person.as_bytes(), Some(encode(&counts)));
    }
    Ok(())
}

/// Whether the actor is this creator, or an operator.
fn may_manage(cx: &Cx<'_, '_>, creator: PersonId) -> bool {
    cx.actor == creator || cx.rule == RuleId::OperatorsOperate.number()
}
