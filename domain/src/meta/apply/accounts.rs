//! Dispatches account actions to the identity and compliance commands.

use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{ACCOUNTS, GUESTS, OPERATOR_AUDIT, SOCIAL};
use crate::limits::MAX_SOCIAL_CHANGES_A_DAY;
use crate::meta::command::MetaCommand;
use crate::meta::command::account::AccountAction;
use crate::meta::command::invitation::InvitationAction;
use crate::meta::command::social::{SocialAction, is_handle};
use crate::meta::compliance;
use crate::meta::compliance::{approvals, imports, profile_erasure};
use crate::meta::context::{Checked, Cx};
use crate::meta::identity::social::usage::usage;
use crate::meta::identity::social::{avatars, emoji};
use crate::meta::identity::{accounts, credentials, groups, invited, links, push, reset_email, social};
use crate::meta::model::attributes::Attribute;
use crate::meta::model::encoding::encode;
use crate::meta::model::social::Usage;
use crate::meta::rows::audit;
use crate::meta::view::MetaView;
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::rows::Table;

/// Applies an account action. A refused action changes nothing.
pub(super) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    action: &AccountAction,
    time_us: i64,
) -> Checked {
    if command.level < ACCOUNTS {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let cx = &mut Cx::new(stage, view, command, time_us);
    match action {
        AccountAction::MakeAccount { person, issuer, subject, attributes }
            if attributes.mentions(Attribute::InvitedBy) =>
        {
            let created = invited::create(cx, *person, (issuer, subject), attributes)?;
            Ok(audited(cx, Kind::AccountCreated, created))
        }
        AccountAction::MakeAccount { person, issuer, subject, attributes } => {
            accounts::make(cx, *person, issuer, subject, attributes)
        }
        AccountAction::ChangeAccount { person, revision, changes } => {
            let done = accounts::change(cx, *person, *revision, changes)?;
            let by_operator = cx.rule == RuleId::OperatorsOperate.number() && cx.level >= OPERATOR_AUDIT;
            let audited = [Attribute::Inactive, Attribute::Cut, Attribute::Zone, Attribute::Ends];
            let is_audited = audited.iter().any(|attribute| changes.mentions(*attribute));
            if done.is_ok() && by_operator && is_audited {
                audit::index_event(cx, Kind::AccountChanged);
            }
            Ok(done)
        }
        AccountAction::LinkSubject { person, issuer, subject } => accounts::link(cx, *person, issuer, subject),
        AccountAction::SaveNotes { person, kind, revision, text } => {
            accounts::save_notes(cx, *person, *kind, *revision, text)
        }
        AccountAction::MakeCredential { id, kind, person, attributes, data } => {
            credentials::make(cx, *id, *kind, *person, attributes, data)
        }
        AccountAction::EndCredential(id) => credentials::end(cx, *id),
        AccountAction::UseCredential(id) => credentials::record_use(cx, *id),
        AccountAction::AcceptInvitation { invitation, person, attributes, data } => {
            match links::find(cx, *invitation)? {
                Some(link) => links::accept(cx, &link, attributes, data),
                None => credentials::accept(cx, *invitation, *person, attributes, data),
            }
        }
        AccountAction::MakeGroup { group, attributes } => groups::make(cx, *group, attributes),
        AccountAction::ChangeGroup { group, revision, changes } => groups::change(cx, *group, *revision, changes),
        AccountAction::ChangeMembers { group, add, remove } => groups::change_members(cx, *group, add, remove),
        AccountAction::EndGroup(group) => groups::end(cx, *group),
        AccountAction::RequestApproval(change) => approvals::request(cx, *change),
        AccountAction::Approve(number) => approvals::decide(cx, *number, true),
        AccountAction::Reject(number) => approvals::decide(cx, *number, false),
        AccountAction::MailReset { approval: number, hash } => reset_email::reset(cx, *number, hash),
        AccountAction::Audit(action) => compliance::audit::apply(cx, action),
        AccountAction::Social(action) => apply_social(cx, action),
        AccountAction::Push(action) => push::apply(cx, action),
        AccountAction::Import(action) => imports::apply(cx, action),
        AccountAction::Invitation(_) if cx.level < GUESTS => Ok(Err(Refusal::LevelTooLow)),
        AccountAction::Invitation(InvitationAction::RequestLink { person }) => links::request(cx, *person),
        AccountAction::Invitation(InvitationAction::CreateLink { person, hash }) => {
            let created = links::create(cx, *person, &hash.0)?;
            Ok(audited(cx, Kind::LinkCreated, created))
        }
        AccountAction::Invitation(InvitationAction::SetGuestEnd { person, ends_us }) => {
            let changed = invited::set_end(cx, *person, *ends_us)?;
            Ok(audited(cx, Kind::GuestEndSet, changed))
        }
    }
}

/// Lists a change among the audit events, unless it was refused.
fn audited(cx: &mut Cx<'_, '_>, kind: Kind, outcome: Result<(), Refusal>) -> Result<(), Refusal> {
    if outcome.is_ok() {
        audit::index_event(cx, kind);
    }
    outcome
}

pub(in crate::meta) const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// Applies a social action. A refused action changes nothing.
fn apply_social(cx: &mut Cx<'_, '_>, action: &SocialAction) -> Checked {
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
        SocialAction::SetAvatar { person, picture } => avatars::set(cx, *person, picture),
        SocialAction::RemoveAvatar { person } => avatars::remove(cx, *person).map(Ok),
        SocialAction::EraseAvatar { person, case, ground } => profile_erasure::erase_avatar(cx, *person, case, ground),
        SocialAction::CreateGroup { group, name, members } => social::groups::create(cx, *group, name, members),
        SocialAction::RenameGroup { group, name } => social::groups::rename(cx, *group, name),
        SocialAction::ChangeMembers { group, add, remove } => social::groups::change_members(cx, *group, add, remove),
        SocialAction::EndGroup { group } => social::groups::end(cx, *group),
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
