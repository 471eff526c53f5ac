//! Grants the operator and records officer roles, and safeguards the two-person rule since feature level 3: a request
//! lapses when its requester loses their role, and a single operator cannot sign in as another user.

use super::revocation;
use super::withdrawal;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::level::WITHDRAWN_ACCESS;
use crate::limits::{MAX_PAGE, RESET_LIFE_US};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::{ApprovalAction, ApprovalRequest, ApprovalState};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::rows::account_index::put;
use crate::meta::rows::approvals::{board, list_operator, put_board};
use crate::meta::rows::users::{account, is_actor, is_operator, principal};
use crate::meta::rows::{approvals, audit, users};
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Records a sign-in with an operator claim from the identity provider, at most once a day.
pub(super) fn record_operator_claim(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let (before, now_s) = (account(cx.stage, person)?, cx.time_us.div_euclid(1_000_000));
    let today_s = now_s - now_s.rem_euclid(24 * 3_600);
    if before.attributes.number(Attribute::Claimed).is_some_and(|at_s| at_s < 0 || at_s >= today_s) {
        return Ok(());
    }
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Claimed, Some(today_s));
    put(cx, person, &before, &before.attributes.changed(&changes))?;
    approvals::list_claimed(cx, person)
}

/// Records the operator claim of a user whose command has just created an approval request, if none was ever recorded.
/// Routers record claims at sign-in, which fails below feature level 2. The request could then never be approved.
pub(in crate::meta) fn record_requester(cx: &mut Cx<'_, '_>) -> Result<(), ReadFailed> {
    let actor = cx.actor;
    let row = cx.stage.get(Table::Act, &board(cx.stage)?.last_request.to_be_bytes())?;
    let last = row.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act));
    if last.is_none_or(|last| (last.requested_by, last.requested_us) != (actor, cx.time_us)) {
        return Ok(());
    }
    let attributes = account(cx.stage, actor)?.attributes;
    let is_recorded = attributes.has(Attribute::Operator) || attributes.number(Attribute::Claimed).is_some();
    // A bot's request depends on its owner's role, which the bot's token does not prove.
    if is_recorded || !users::is_known(cx.stage, actor)? || principal(cx.stage, actor)? != actor {
        return Ok(());
    }
    record_operator_claim(cx, actor)
}

/// Grants or revokes a role, which commands cannot set as an attribute. Tokens and sessions are updated immediately.
fn set_role(cx: &mut Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Result<(), ReadFailed> {
    let before = account(cx.stage, person)?;
    let mut changes = Attributes::default();
    changes.set_flag(role, holds);
    if role == Attribute::Operator {
        changes.set_number(Attribute::Claimed, (!holds).then_some(-1));
    }
    put(cx, person, &before, &before.attributes.changed(&changes))?;
    if role == Attribute::Operator && !holds && cx.level >= WITHDRAWN_ACCESS {
        withdrawal::demote(cx, person)?;
    }
    revocation::restart_sessions(cx.stage, cx.view, person);
    Ok(())
}

/// Checks that a role can be granted to this user, or revoked.
pub(in crate::meta) fn check_change(cx: &Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Checked {
    if !users::is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let attributes = account(cx.stage, person)?.attributes;
    // A user can also be an operator through a claim from the company's identity provider.
    let is_held =
        attributes.has(role) || role == Attribute::Operator && users::has_operator_claim(&attributes, cx.time_us);
    if is_held == holds && attributes.has(role) == holds {
        return Ok(Err(Refusal::InvalidAction));
    }
    if holds && attributes.has(Attribute::Inactive) {
        return Ok(Err(Refusal::PersonInactive));
    }
    Ok(Ok(()))
}

pub(in crate::meta) fn apply_role(cx: &mut Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Checked {
    if role == Attribute::Operator {
        let mut board = board(cx.stage)?;
        if let Err(refusal) = list_operator(&mut board, person, holds) {
            return Ok(Err(refusal));
        }
        put_board(cx.stage, &board);
    }
    set_role(cx, person, role, holds)?;
    Ok(Ok(()))
}

/// Handles the acceptance of an operator invitation. An invitation created on a node's machine grants the role
/// directly. Any other invitation creates an approval request on behalf of the inviter.
pub(super) fn invited_operator(cx: &mut Cx<'_, '_>, by: PersonId, person: PersonId) -> Checked {
    if by == PersonId::SYSTEM {
        return apply_role(cx, person, Attribute::Operator, true);
    }
    if let Err(refusal) = check_change(cx, person, Attribute::Operator, true)? {
        return Ok(Err(refusal));
    }
    let actor = std::mem::replace(&mut cx.actor, by);
    let submitted = approvals::submit(cx, ApprovalAction::SetOperator { person, operator: true });
    cx.actor = actor;
    submitted
}

/// Whether the user has privileges that need a second approval. A single operator who could reset the user's password
/// would gain those privileges.
pub(super) fn is_privileged(cx: &Cx<'_, '_>, person: PersonId, attributes: &Attributes) -> Result<bool, ReadFailed> {
    Ok(users::is_approver(attributes) || audit::is_auditor(cx, person)?)
}

/// Checks that `guest` has an account, and that the actor may reset its password.
pub(in crate::meta) fn check_can_reset(cx: &Cx<'_, '_>, guest: PersonId) -> Checked {
    let attributes = account(cx.stage, guest)?.attributes;
    if attributes.is_empty() {
        return Ok(Err(Refusal::PersonUnknown));
    }
    if attributes.has(Attribute::Imported) {
        return Ok(Err(Refusal::ImportedAccount));
    }
    let privileged = cx.actor != PersonId::SYSTEM && is_privileged(cx, guest, &attributes)?;
    Ok(if privileged { Err(Refusal::IsOperator) } else { Ok(()) })
}

/// Whether the requester of an approval request is still active and has the role that the request needs.
pub(in crate::meta) fn requester_is_entitled(cx: &Cx<'_, '_>, request: &ApprovalRequest) -> Result<bool, ReadFailed> {
    if cx.level < TWO_PERSON_RULE || request.requested_by == PersonId::SYSTEM {
        return Ok(true);
    }
    if request.action.is_from_directory() {
        // A directory's bot keeps working after its owner has left.
        return Ok(!account(cx.stage, request.requested_by)?.attributes.has(Attribute::Inactive));
    }
    let attributes = account(cx.stage, principal(cx.stage, request.requested_by)?)?.attributes;
    let officer = request.action.is_compliance() && attributes.has(Attribute::Officer);
    Ok(!attributes.has(Attribute::Inactive) && (officer || is_operator(&attributes, cx.time_us)))
}

/// Checks that the actor has approval to create a password reset link, since the link signs its holder in as `guest`.
/// Consumes the approval, which is valid for one link.
pub(super) fn check_reset(cx: &mut Cx<'_, '_>, guest: PersonId) -> Checked {
    if cx.level < TWO_PERSON_RULE || cx.actor == PersonId::SYSTEM {
        return Ok(Ok(()));
    }
    let mut last = approvals::board(cx.stage)?.last_request;
    for _ in 0..MAX_PAGE {
        let key = last.to_be_bytes();
        let Some(row) = cx.stage.get(Table::Act, &key)? else { break };
        let request = expect_intact(ApprovalRequest::decode(&row), Table::Act);
        let is_match = request.action == ApprovalAction::ResetPassword(guest) && request.requested_by == cx.actor;
        if is_match && request.state == ApprovalState::Done && cx.time_us - request.decided_us < RESET_LIFE_US {
            cx.stage.put(Table::Act, &key, Some(ApprovalRequest { state: ApprovalState::Used, ..request }.encode()));
            return Ok(Ok(()));
        }
        last -= 1;
    }
    Ok(Err(Refusal::SecondPerson))
}

/// Checks a change of a bot's owner. Only an operator may transfer a bot, and only after its owner is deactivated. An
/// owner can read everything that the bot reads, so the operator cannot be the new owner.
pub(super) fn check_owner(cx: &Cx<'_, '_>, bot: &Attributes, changes: &Attributes) -> Checked {
    if !changes.mentions(Attribute::Owner) {
        return Ok(Ok(()));
    }
    let (Some(before), Some(next)) = (bot.id(Attribute::Owner), changes.id(Attribute::Owner)) else {
        return Ok(Err(Refusal::InvalidContent));
    };
    let new_owner = account(cx.stage, next)?.attributes;
    if new_owner.is_empty() && !users::is_known(cx.stage, next)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let refusal = if cx.rule != RuleId::OperatorsOperate.number() {
        Refusal::NotOperator
    } else if !account(cx.stage, before)?.attributes.has(Attribute::Inactive) {
        Refusal::NotAllowed
    } else if is_actor(cx, next)? {
        Refusal::AboutYou
    } else if new_owner.has(Attribute::Inactive) {
        Refusal::PersonInactive
    } else if new_owner.has(Attribute::Bot) {
        Refusal::InvalidContent
    } else {
        return Ok(Ok(()));
    };
    Ok(Err(refusal))
}
