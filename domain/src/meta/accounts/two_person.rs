//! Safeguards of the two-person rule, since the third feature level: people cannot decide acts that are about
//! themselves, a request lapses when its author loses the role, and one operator alone cannot sign in as another
//! person.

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

/// Whether the actor may say yes or no to an act. Who asked for it may always take it back.
pub(super) fn check_decides(cx: &Cx<'_, '_>, act: &Act, yes: bool) -> Checked {
    let by_people = cx.level >= SECOND_PEOPLE && cx.actor != PersonId::SYSTEM;
    if !by_people || voice(cx.stage, cx.actor)? == voice(cx.stage, act.asked_by)? {
        return Ok(Ok(()));
    }
    let own = match act.deed {
        // Whoever is to lose a role may agree.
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

/// Whether somebody is the actor, or a bot of theirs.
pub(super) fn is_same(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(voice(cx.stage, person)? == voice(cx.stage, cx.actor)?)
}

/// Whether who asked for an act could ask for it now.
pub(super) fn still_counts(cx: &Cx<'_, '_>, act: &Act) -> Result<bool, ReadFailed> {
    if cx.level < SECOND_PEOPLE || act.asked_by == PersonId::SYSTEM {
        return Ok(true);
    }
    if act.deed.is_of_directory() {
        // A directory's bot works on when its owner has left.
        return Ok(!account(cx.stage, act.asked_by)?.attributes.has(Attribute::Inactive));
    }
    let known = account(cx.stage, voice(cx.stage, act.asked_by)?)?.attributes;
    let officer = act.deed.is_of_record() && known.has(Attribute::Officer);
    Ok(!known.has(Attribute::Inactive) && (officer || is_operator(&known, cx.time_us)))
}

/// Whether somebody is an operator, by an act or by the company's word.
pub(super) fn is_operator(known: &Attributes, time_us: i64) -> bool {
    known.has(Attribute::Operator) || people::is_claimed(known, time_us)
}

/// Whether the actor alone may make a link by which somebody chooses another password: whoever opens it comes in as
/// that person. A second person's yes is good for one link.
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

/// Whether one operator alone can't keep somebody out: who says yes and no to what others ask for.
pub(super) fn is_protected(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    if cx.level < SECOND_PEOPLE || cx.actor == PersonId::SYSTEM || is_same(cx, person)? {
        return Ok(false);
    }
    let known = account(cx.stage, person)?.attributes;
    Ok(people::is_second(&known) || people::is_claimed(&known, cx.time_us))
}

/// Whether all tokens of a person were ended within the last day.
pub(super) fn were_ended_lately(cx: &Cx<'_, '_>, person: PersonId) -> bool {
    cx.view.epoch_of(person).not_before_s > cx.time_us.div_euclid(1_000_000) - END_TOKENS_AGAIN_S
}

/// Ends all tokens of a person. Of another operator one does it once a day: again it waits for a second person, or one
/// could keep them out.
pub(in crate::meta) fn end_tokens(cx: &mut Cx<'_, '_>, person: PersonId, not_before_s: i64) -> Checked {
    if were_ended_lately(cx, person) && is_protected(cx, person)? {
        return match acts::enter(cx, Deed::EndTokens(person))? {
            // It waits already.
            Err(Refusal::SecondPerson) => Ok(Ok(())),
            entered => Ok(entered),
        };
    }
    revocations::revoke(cx.stage, cx.view, person, not_before_s, cx.time_us)
}

/// Whether one operator may end a token or a session by its id: of another operator they end all at once.
pub(in crate::meta) fn check_ends(cx: &Cx<'_, '_>, token: &str) -> Checked {
    let holder = match token.parse() {
        Ok(id) => credentials::credential(cx.stage, id)?.map(|found| found.person),
        Err(_) => None,
    };
    let protected = holder.map(|holder| is_protected(cx, holder)).transpose()?.unwrap_or(false);
    Ok(if protected { Err(Refusal::IsOperator) } else { Ok(()) })
}

/// Whether a bot gets another owner: from an operator, once its own has left. Whoever owns a bot reads what it reads,
/// so the operator gives it to somebody else.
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
