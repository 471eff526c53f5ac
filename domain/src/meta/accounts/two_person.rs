//! Safeguards of the two-person rule, since feature level 3: users cannot decide requests that concern themselves, a
//! request lapses when its requester loses their role, and a single operator cannot sign in as another user.

use super::acts::{self, ApprovalRequest, ApprovalState, principal};
use super::attributes::{Attribute, Attributes};
use super::change::ApprovalAction;
use super::people::{self, account};
use super::{Checked, Cx, audit, credentials};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::limits::{MAX_PAGE, RESET_LIFE_US, REVOKE_COOLDOWN_S};
use crate::meta::people as revocations;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Checks that the actor may approve or reject a request. The requester may always withdraw it.
pub(super) fn check_can_decide(cx: &Cx<'_, '_>, request: &ApprovalRequest, approve: bool) -> Checked {
    let applies = cx.level >= TWO_PERSON_RULE && cx.actor != PersonId::SYSTEM;
    if !applies || principal(cx.stage, cx.actor)? == principal(cx.stage, request.requested_by)? {
        return Ok(Ok(()));
    }
    let concerns_actor = match request.action {
        // A user may approve the loss of their own role, but may not reject it.
        ApprovalAction::SetOperator { person, operator: false }
        | ApprovalAction::SetOfficer { person, officer: false }
            if !approve =>
        {
            is_actor(cx, person)?
        }
        ApprovalAction::EndTokens(person) | ApprovalAction::LockOut(person) if !approve => is_actor(cx, person)?,
        ApprovalAction::GrantScope(scope) => audit::scope_covers_actor(cx, scope, approve)?,
        ApprovalAction::LiftHold(hold) if approve => audit::hold_covers_actor(cx, hold)?,
        _ => false,
    };
    Ok(if concerns_actor { Err(Refusal::AboutYou) } else { Ok(()) })
}

/// Whether `person` and the actor act for the same user, taking bots and merged accounts into account.
pub(super) fn is_actor(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(principal(cx.stage, person)? == principal(cx.stage, cx.actor)?)
}

/// Whether the requester is still entitled to make this request.
pub(super) fn requester_is_entitled(cx: &Cx<'_, '_>, request: &ApprovalRequest) -> Result<bool, ReadFailed> {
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

/// Whether a user is an operator, through an approval request or a claim from the identity provider.
pub(super) fn is_operator(attributes: &Attributes, time_us: i64) -> bool {
    attributes.has(Attribute::Operator) || people::has_operator_claim(attributes, time_us)
}

/// Checks that the actor has approval to create a password reset link, since the link signs its holder in as `guest`.
/// Consumes the approval, which is valid for one link.
pub(super) fn check_reset(cx: &mut Cx<'_, '_>, guest: PersonId) -> Checked {
    if cx.level < TWO_PERSON_RULE || cx.actor == PersonId::SYSTEM {
        return Ok(Ok(()));
    }
    let mut last = acts::board(cx.stage)?.last_request;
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

/// Whether the user is an approver whom the actor cannot lock out without a second approval.
pub(super) fn is_protected(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    if cx.level < TWO_PERSON_RULE || cx.actor == PersonId::SYSTEM || is_actor(cx, person)? {
        return Ok(false);
    }
    let attributes = account(cx.stage, person)?.attributes;
    Ok(people::is_approver(&attributes) || people::has_operator_claim(&attributes, cx.time_us))
}

/// Whether all of a user's tokens were revoked within the last day.
pub(super) fn was_revoked_recently(cx: &Cx<'_, '_>, person: PersonId) -> bool {
    cx.view.epoch_of(person).not_before_s > cx.time_us.div_euclid(1_000_000) - REVOKE_COOLDOWN_S
}

/// Revokes all of a user's tokens. For another approver, this works once a day, and a repeat creates an approval
/// request. Otherwise a single operator could keep the approver locked out.
pub(in crate::meta) fn revoke_all_tokens(cx: &mut Cx<'_, '_>, person: PersonId, not_before_s: i64) -> Checked {
    if was_revoked_recently(cx, person) && is_protected(cx, person)? {
        return match acts::submit(cx, ApprovalAction::EndTokens(person))? {
            // The same request is already pending.
            Err(Refusal::SecondPerson) => Ok(Ok(())),
            result => Ok(result),
        };
    }
    revocations::revoke(cx.stage, cx.view, person, not_before_s, cx.time_us)
}

/// Checks that the actor may revoke a single token or session by its id. Another approver's tokens can only be revoked
/// all at once.
pub(in crate::meta) fn check_can_revoke(cx: &Cx<'_, '_>, token: &str) -> Checked {
    let holder = match token.parse() {
        Ok(id) => credentials::credential(cx.stage, id)?.map(|found| found.person),
        Err(_) => None,
    };
    let protected = holder.map(|holder| is_protected(cx, holder)).transpose()?.unwrap_or(false);
    Ok(if protected { Err(Refusal::IsOperator) } else { Ok(()) })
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
    if new_owner.is_empty() && !people::is_known(cx.stage, next)? {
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
