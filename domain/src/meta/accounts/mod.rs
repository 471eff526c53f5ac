//! Accounts, credentials, groups and approval requests.
//!
//! Rows are looked up, never held in memory as lists. Changes that every router must learn immediately, such as a
//! revoked credential or a locked account, are published as revocations.

mod action;
mod acts;
mod attributes;
pub mod audit;
mod change;
mod credentials;
mod digest;
mod directory;
#[cfg(test)]
mod directory_tests;
mod expiry;
mod groups;
#[cfg(test)]
mod joined_tests;
mod mailed_reset;
mod names;
mod people;
pub mod push;
mod read;
mod roster;
mod rows;
pub mod social;
#[cfg(test)]
mod tests;
mod two_person;
#[cfg(test)]
mod two_person_tests;

pub use action::{AccountAction, NotesKind};
pub use acts::{ApprovalRequest, ApprovalState, principal_of};
pub use attributes::{Attribute, Attributes};
pub use change::ApprovalAction;
pub use credentials::{Credential, CredentialKind, DIRECTORY_SUBJECT, OWN_ISSUER, id_of_hash, passkey_id, password_id};
pub use digest::{DigestSettings, MAX_AFTER_HOURS};
pub use directory::first_sign_in_change;
pub use expiry::overdue_accounts;
pub use read::{
    Group, SearchPage, approval_request, approval_requested_at, approval_requests, count_users, credential,
    credential_by_session, credentials_of, find_group, find_groups, find_people, group, groups, groups_of, members_of,
    notes, open_approval_requests, owned_bots, person_by_external_id, person_by_user_name,
};
pub use roster::{Roster, RosterQuery, roster};
pub use rows::Account;

pub(super) use acts::{principal, submit as submit_request};
pub(super) use people::{account, is_known};
pub(super) use rows::row;
pub(super) use two_person::{check_can_revoke, revoke_all_tokens};

use super::command::MetaCommand;
use super::view::MetaView;
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{ACCOUNTS, OPERATOR_AUDIT};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;

/// The result of a change: done, refused (the inner error), or a failed read (the outer one).
pub(super) type Checked = Result<Result<(), Refusal>, ReadFailed>;

/// The context of the command that is being applied.
pub(super) struct Cx<'a, 'b> {
    pub(super) stage: &'a mut Stage<'b>,
    pub(super) view: &'a mut MetaView,
    pub(super) actor: PersonId,
    pub(super) rule: u16,
    pub(super) stamp_us: i64,
    pub(super) time_us: i64,
    /// The feature level at which the command was proposed.
    pub(super) level: u64,
}

impl<'a, 'b> Cx<'a, 'b> {
    /// `time_us` is the timestamp of the command's entry.
    pub(super) fn new(stage: &'a mut Stage<'b>, view: &'a mut MetaView, command: &MetaCommand, time_us: i64) -> Self {
        let &MetaCommand { actor, rule, stamp_us, level, .. } = command;
        Self { stage, view, actor, rule, stamp_us, time_us, level }
    }
}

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
    let (actor, cx) = (command.actor, &mut Cx::new(stage, view, command, time_us));
    match action {
        AccountAction::MakeAccount { person, issuer, subject, attributes } => {
            people::make(cx, *person, issuer, subject, attributes)
        }
        AccountAction::ChangeAccount { person, revision, changes } => {
            let done = people::change(cx, *person, *revision, changes)?;
            let by_operator = cx.rule == RuleId::OperatorsOperate.number() && cx.level >= OPERATOR_AUDIT;
            let audited = [Attribute::Inactive, Attribute::Cut, Attribute::Zone, Attribute::Ends];
            let is_audited = audited.iter().any(|attribute| changes.mentions(*attribute));
            if done.is_ok() && by_operator && is_audited {
                audit::index_event(cx, Kind::AccountChanged);
            }
            Ok(done)
        }
        AccountAction::LinkSubject { person, issuer, subject } => people::link(cx, *person, issuer, subject),
        AccountAction::SaveNotes { person, kind, revision, text } => {
            people::save_notes(cx, *person, *kind, *revision, text)
        }
        AccountAction::MakeCredential { id, kind, person, attributes, data } => {
            credentials::make(cx, *id, *kind, *person, attributes, data)
        }
        AccountAction::EndCredential(id) => credentials::end(cx, *id),
        AccountAction::UseCredential(id) => credentials::record_use(cx, *id),
        AccountAction::AcceptInvitation { invitation, person, attributes, data } => {
            credentials::accept(cx, *invitation, *person, attributes, data)
        }
        AccountAction::MakeGroup { group, attributes } => groups::make(cx, *group, attributes),
        AccountAction::ChangeGroup { group, revision, changes } => groups::change(cx, *group, *revision, changes),
        AccountAction::ChangeMembers { group, add, remove } => groups::change_members(cx, *group, add, remove),
        AccountAction::EndGroup(group) => groups::end(cx, *group),
        AccountAction::RequestApproval(change) => acts::request(cx, actor, *change),
        AccountAction::Approve(number) => acts::decide(cx, *number, true),
        AccountAction::Reject(number) => acts::decide(cx, *number, false),
        AccountAction::MailReset { approval: number, hash } => mailed_reset::reset(cx, *number, hash),
        AccountAction::Audit(action) => audit::apply(cx, action),
        AccountAction::Social(action) => social::apply(cx, action),
        AccountAction::Push(action) => push::apply(cx, action),
    }
}
