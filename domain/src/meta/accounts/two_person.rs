//! Safeguards of the two-person rule, since feature level 3: users cannot decide requests that concern themselves, a
//! request lapses when its requester loses their role, and a single operator cannot sign in as another user.

use super::acts::{self, Act, ActState, voice};
use super::attributes::{Attribute, Attributes};
use super::deed::Deed;
use super::people::{self, account};
use super::{Checked, Cx, audit, credentials};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::SECOND_PEOPLE;
use crate::limits::{END_TOKENS_AGAIN_S, MAX_PAGE, RESET_LIFE_US};
use crate::meta::people as revocations;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Checks that the actor may approve or reject a request. The requester may always withdraw it.
pub(super) fn check_decides(cx: &Cx<'_, '_>, act: &Act, yes: bool) -> Checked {
    let by_people = cx.level >= SECOND_PEOPLE && cx.actor != PersonId::SYSTEM;
    if !by_people || voice(cx.stage, cx.actor)? == voice(cx.stage, act.asked_by)? {
        return Ok(Ok(()));
    }
    let own = match act.deed {
        // A user may approve the loss of their own role, but may not reject it.
        Deed::SetOperator { person, operator: false } | Deed::SetOfficer { person, officer: false } if !yes => {
            is_same(cx, person)?
        }
        Deed::EndTokens(person) | Deed::LockOut(person) if !yes => is_same(cx, person)?,
        Deed::GiveScope(scope) => audit::is_about_actor(cx, scope, yes)?,
        Deed::LiftHold(hold) if yes => audit::holds_of_actor(cx, hold)?,
        _ => false,
    };
    Ok(if own { Err(Refusal::AboutYou) } else { Ok(()) })
}

/// Whether `person` and the actor act for the same user, taking bots and merged accounts into account.
pub(super) fn is_same(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(voice(cx.stage, person)? == voice(cx.stage, cx.actor)?)
}

/// Whether the requester is still entitled to make this request.
pub(super) fn still_counts(cx: &Cx<'_, '_>, act: &Act) -> Result<bool, ReadFailed> {
    if cx.level < SECOND_PEOPLE || act.asked_by == PersonId::SYSTEM {
        return Ok(true);
    }
    if act.deed.is_of_directory() {
        // A directory's bot keeps working after its owner has left.
        return Ok(!account(cx.stage, act.asked_by)?.attributes.has(Attribute::Inactive));
    }
    let known = account(cx.stage, voice(cx.stage, act.asked_by)?)?.attributes;
    let officer = act.deed.is_of_record() && known.has(Attribute::Officer);
    Ok(!known.has(Attribute::Inactive) && (officer || is_operator(&known, cx.time_us)))
}

/// Whether a user is an operator, through an approval request or a claim from the identity provider.
pub(super) fn is_operator(known: &Attributes, time_us: i64) -> bool {
    known.has(Attribute::Operator) || people::is_claimed(known, time_us)
}

/// Checks that the actor has approval to create a password reset link, since the link signs its holder in as `guest`.
/// Consumes the approval, which is valid for one link.
pub(super) fn check_reset(cx: &mut Cx<'_, '_>, guest: PersonId) -> Checked {
    if cx.level < SECOND_PEOPLE || cx.actor == PersonId::SYSTEM {
        return Ok(Ok(()));
    }
    let mut last = acts::board(cx.stage)?.last_act;
    for _ in 0..MAX_PAGE {
        let key = last.to_be_bytes();
        let Some(row) = cx.stage.get(Table::Act, &key)? else { break };
        let act = expect_intact(Act::decode(&row), Table::Act);
        let answers = act.deed == Deed::ResetPassword(guest) && act.asked_by == cx.actor;
        if answers && act.state == ActState::Done && cx.time_us - act.ended_us < RESET_LIFE_US {
            cx.stage.put(Table::Act, &key, Some(Act { state: ActState::Used, ..act }.encode()));
            return Ok(Ok(()));
        }
        last -= 1;
    }
    Ok(Err(Refusal::SecondPerson))
}

/// Whether the user is an approver whom the actor cannot lock out without a second approval.
pub(super) fn is_protected(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    if cx.level < SECOND_PEOPLE || cx.actor == PersonId::SYSTEM || is_same(cx, person)? {
        return Ok(false);
    }
    let known = account(cx.stage, person)?.attributes;
    Ok(people::is_second(&known) || people::is_claimed(&known, cx.time_us))
}

/// Whether all of a user's tokens were revoked within the last day.
pub(super) fn were_ended_lately(cx: &Cx<'_, '_>, person: PersonId) -> bool {
    cx.view.epoch_of(person).not_before_s > cx.time_us.div_euclid(1_000_000) - END_TOKENS_AGAIN_S
}

/// Revokes all of a user's tokens. For another approver, this works once a day, and a repeat creates an approval
/// request. Otherwise a single operator could keep the approver locked out.
pub(in crate::meta) fn end_tokens(cx: &mut Cx<'_, '_>, person: PersonId, not_before_s: i64) -> Checked {
    if were_ended_lately(cx, person) && is_protected(cx, person)? {
        return match acts::enter(cx, Deed::EndTokens(person))? {
            // The same request is already pending.
            Err(Refusal::SecondPerson) => Ok(Ok(())),
            entered => Ok(entered),
        };
    }
    revocations::revoke(cx.stage, cx.view, person, not_before_s, cx.time_us)
}

/// Checks that the actor may revoke a single token or session by its id. Another approver's tokens can only be revoked
/// all at once.
pub(in crate::meta) fn check_ends(cx: &Cx<'_, '_>, token: &str) -> Checked {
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
    if !changes.speaks_of(Attribute::Owner) {
        return Ok(Ok(()));
    }
    let (Some(before), Some(next)) = (bot.id(Attribute::Owner), changes.id(Attribute::Owner)) else {
        return Ok(Err(Refusal::InvalidContent));
    };
    let next_is = account(cx.stage, next)?.attributes;
    if next_is.is_empty() && !people::is_known(cx.stage, next)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let refusal = if cx.rule != RuleId::OperatorsOperate.number() {
        Refusal::NotOperator
    } else if !account(cx.stage, before)?.attributes.has(Attribute::Inactive) {
        Refusal::NotAllowed
    } else if is_same(cx, next)? {
        Refusal::AboutYou
    } else if next_is.has(Attribute::Inactive) {
        Refusal::PersonInactive
    } else if next_is.has(Attribute::Bot) {
        Refusal::InvalidContent
    } else {
        return Ok(Ok(()));
    };
    Ok(Err(refusal))
}
