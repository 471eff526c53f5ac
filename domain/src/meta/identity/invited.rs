//! Accounts that are created when their user is invited, so that they can be added to rooms before they first sign in.
//! An operator invites employees. A sponsor invites guests, and decides when their accounts expire (ADR 62).

use super::{accounts, delegation, directory_token, enrolment, invitees, revocation, withdrawal};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::GUESTS;
use crate::limits::MAX_SPONSORED_GUESTS;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::OWN_ISSUER;
use crate::meta::model::policy::segments::Zone;
use crate::meta::rows::account_index;
use crate::meta::rows::users::{self, account, account_of, is_known};
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Rows;

const EMPLOYEE: &[Attribute] = &[Attribute::Name, Attribute::Email, Attribute::InvitedBy];
/// The attributes that a guest has in addition. All are required.
const GUEST: &[Attribute] = &[Attribute::Zone, Attribute::Ends, Attribute::Organisation, Attribute::Sponsor];

/// Creates an account that cannot sign in until its invitation is accepted.
pub(in crate::meta) fn create(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    (issuer, subject): (&str, &str),
    attributes: &Attributes,
) -> Checked {
    if cx.level < GUESTS {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let is_guest = cx.rule == RuleId::SponsorsInvite.number();
    let required = if is_guest { [EMPLOYEE, GUEST].concat() } else { EMPLOYEE.to_vec() };
    let is_complete = attributes.is_valid(&required) && required.iter().all(|attribute| attributes.has(*attribute));
    let can_enrol = issuer == OWN_ISSUER && !subject.is_empty() && person != PersonId::SYSTEM;
    if !is_complete || !can_enrol || attributes.id(Attribute::InvitedBy) != Some(cx.actor) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if let Err(refusal) = if is_guest { check_new_guest(cx, attributes)? } else { check_operator(cx)? } {
        return Ok(Err(refusal));
    }
    if is_known(cx.stage, person)? || enrolment::enrolled(cx.stage, issuer, subject)?.is_some() {
        return Ok(Err(Refusal::AccountExists));
    }
    if let Err(refusal) = quota::count(cx.stage, cx.actor, Quota::Person, cx.stamp_us)? {
        return Ok(Err(refusal));
    }
    let general = attributes.only(&[Attribute::Name, Attribute::Email, Attribute::Zone, Attribute::Ends]);
    if let Err(refusal) = accounts::make(cx, person, issuer, subject, &general)? {
        return Ok(Err(refusal));
    }
    let created = account(cx.stage, person)?;
    directory_token::amend(cx, person, created, attributes);
    invitees::record_inviter(cx, cx.actor, person);
    Ok(Ok(()))
}

/// The role is checked again when the invitation is accepted, so it must be known apart from the actor's token.
fn check_operator(cx: &Cx<'_, '_>) -> Checked {
    if cx.rule != RuleId::OperatorsOperate.number() || users::principal(cx.stage, cx.actor)? != cx.actor {
        return Ok(Err(Refusal::NotOperator));
    }
    let is_operator = users::is_operator(&account(cx.stage, cx.actor)?.attributes, cx.time_us);
    Ok(if is_operator { Ok(()) } else { Err(Refusal::NotOperator) })
}

fn check_new_guest(cx: &Cx<'_, '_>, guest: &Attributes) -> Checked {
    let ends_us = guest.number(Attribute::Ends).unwrap_or(0);
    let refusal = if guest.number(Attribute::Zone) != Some(Zone::Outside as i64)
        || guest.text(Attribute::Organisation).trim().is_empty()
    {
        Refusal::InvalidContent
    } else if guest.id(Attribute::Sponsor) != Some(cx.actor) || !may_sponsor(cx, cx.actor)? {
        Refusal::NotSponsor
    } else if !cx.view.policy.spec().guests.allows_end(ends_us, cx.time_us) {
        Refusal::GuestEndInvalid
    } else if is_at_limit(cx)? {
        Refusal::TooMany
    } else {
        return Ok(Ok(()));
    };
    Ok(Err(refusal))
}

/// Whether the actor sponsors as many guests as they may. The employees whom an operator has invited do not count.
fn is_at_limit(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    let (invited, mut guests) = (invitees::invited_in_stage(cx, cx.actor)?, 0);
    if invited.len() >= MAX_SPONSORED_GUESTS {
        for person in invited {
            guests += usize::from(account(cx.stage, person)?.attributes.id(Attribute::Sponsor) == Some(cx.actor));
        }
    }
    Ok(guests >= MAX_SPONSORED_GUESTS)
}

/// Whether the policy lets an active employee invite guests.
fn may_sponsor(cx: &Cx<'_, '_>, user: PersonId) -> Result<bool, ReadFailed> {
    let own = account(cx.stage, user)?.attributes;
    let is_employee = !own.has(Attribute::Inactive) && !own.has(Attribute::Bot) && !delegation::is_guest(&own);
    Ok(is_employee && users::is_in_segments(cx, user, cx.view.policy.spec().guests.invited_by)?)
}

/// Whether the user who invited an account could still do so.
pub(super) fn is_inviter_entitled(cx: &Cx<'_, '_>, invitee: &Attributes) -> Result<bool, ReadFailed> {
    let Some(inviter) = invitee.id(Attribute::InvitedBy) else { return Ok(false) };
    if invitee.has(Attribute::Organisation) {
        return may_sponsor(cx, inviter);
    }
    let own = account(cx.stage, inviter)?.attributes;
    Ok(!own.has(Attribute::Inactive) && users::is_operator(&own, cx.time_us))
}

/// Extends, reactivates or ends the account of the actor's own guest. A sponsor can always end it.
pub(in crate::meta) fn set_end(cx: &mut Cx<'_, '_>, person: PersonId, ends_us: i64) -> Checked {
    let (before, ends_now) = (account(cx.stage, person)?, ends_us == 0);
    if before.attributes.id(Attribute::Sponsor) != Some(cx.actor) || !(ends_now || may_sponsor(cx, cx.actor)?) {
        return Ok(Err(Refusal::NotSponsor));
    }
    if users::is_protected(cx, person)? {
        return Ok(Err(Refusal::IsOperator));
    }
    if !ends_now && !cx.view.policy.spec().guests.allows_end(ends_us, cx.time_us) {
        return Ok(Err(Refusal::GuestEndInvalid));
    }
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Ends, Some(if ends_now { cx.time_us } else { ends_us }));
    changes.set_flag(Attribute::Inactive, ends_now);
    let after = before.attributes.changed(&changes);
    account_index::put(cx, person, &before, &after)?;
    withdrawal::follow_change(cx, person, &before.attributes, &after)?;
    if ends_now { revocation::revoke(cx.stage, cx.view, person, 0, cx.time_us) } else { Ok(Ok(())) }
}

/// Returns the guests that a user sponsors, ordered by id.
pub fn sponsored_guests<R: Rows>(rows: &R, sponsor: PersonId) -> Result<Vec<PersonId>, R::Error> {
    let mut found = Vec::new();
    for person in invitees::invited_by(rows, sponsor)? {
        found.extend((account_of(rows, person)?.attributes.id(Attribute::Sponsor) == Some(sponsor)).then_some(person));
    }
    Ok(found)
}
