//! Limits on a directory token, since feature level 3. One operator creates such a token and knows its secret, so it
//! has no more authority than that operator: it can neither let one user sign in as another nor lock out approvers. A
//! directory that routers read by LDAP is exempt, as no operator controls it.

use super::enrolment::enrolled;
use super::revocation::revoke;
use super::withdrawal;
use super::{revocation, roles};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, TWO_PERSON_RULE, WITHDRAWN_ACCESS};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::Account;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::password_id;
use crate::meta::rows::encoding::subject_key;
use crate::meta::rows::users::account;
use crate::meta::rows::{account_index, audit, users};
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

/// How long a directory may change sign-in names after an approval. Identity providers retry within a day.
pub(super) const SIGN_INS_OPEN_US: i64 = 24 * 3_600 * 1_000_000;

/// Whether the command was sent with a directory token. The LDAP sync's account does not count: it is a bot without an
/// owner.
pub(super) fn is_token(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    if cx.level < TWO_PERSON_RULE || cx.rule != RuleId::DirectoryKeepsPeople.number() || cx.actor == PersonId::SYSTEM {
        return Ok(false);
    }
    Ok(!account(cx.stage, users::principal(cx.stage, cx.actor)?)?.attributes.has(Attribute::Bot))
}

/// Returns the attribute change that records a user's first sign-in.
pub fn first_sign_in_change() -> Attributes {
    Attributes::default().with(Attribute::Awaited, [])
}

/// Records a user's first sign-in. From then on, linking another subject needs approval, because the account may have
/// messages that an impersonator could read.
pub(super) fn record_first_sign_in(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let current = account(cx.stage, person)?;
    if current.attributes.has(Attribute::Awaited) || current.attributes.has(Attribute::InvitedBy) {
        amend(cx, person, current, &first_sign_in_change().with(Attribute::InvitedBy, []));
    }
    Ok(())
}

/// Changes attributes that directories never see. Keeps the revision, so that the version a directory has read stays
/// valid.
pub(super) fn amend(cx: &mut Cx<'_, '_>, person: PersonId, current: Account, changes: &Attributes) {
    let amended = Account { attributes: current.attributes.changed(changes), ..current };
    cx.stage.put(Table::Account, person.as_bytes(), Some(amended.encode()));
}

/// Checks that the actor currently has approval to change sign-in names.
fn check_sign_ins_open(cx: &Cx<'_, '_>) -> Checked {
    let until_us = account(cx.stage, cx.actor)?.attributes.number(Attribute::SignInsOpenUntil);
    Ok(if until_us.is_some_and(|until_us| cx.time_us < until_us) { Ok(()) } else { Err(Refusal::SecondPerson) })
}

/// Checks that another subject may be linked to a user, since the subject's holder can then sign in as that user. If
/// the user has never signed in, the new subject replaces the old one, so that no hidden way to sign in remains.
pub(super) fn prepare_link(cx: &mut Cx<'_, '_>, person: PersonId, issuer: &str, subject: &str) -> Checked {
    if !is_token(cx)? || enrolled(cx.stage, issuer, subject)? == Some(person) {
        return Ok(Ok(()));
    }
    let current = account(cx.stage, person)?;
    if roles::is_privileged(cx, person, &current.attributes)? {
        return Ok(Err(Refusal::IsOperator));
    }
    if current.attributes.has(Attribute::Awaited) {
        // The router has required an approval if the user already has rooms.
        if cx.level >= GOVERNED_CONTENT {
            audit::index_event(cx, Kind::SubjectLinked);
        }
        cx.stage.put(Table::Subject, current.attributes.get(Attribute::Awaited), None);
        amend(cx, person, current, &Attributes::default().with(Attribute::Awaited, subject_key(issuer, subject)));
        return Ok(Ok(()));
    }
    let open = check_sign_ins_open(cx)?;
    if open.is_ok() {
        audit::index_event(cx, Kind::SubjectLinked);
    }
    Ok(open)
}

/// Checks that a directory token does not lock out a protected user, either by deactivating the account or by changing
/// the name with which it signs in.
pub(super) fn check_change(cx: &Cx<'_, '_>, person: PersonId, before: &Attributes, after: &Attributes) -> Checked {
    // The token outlives the operator who created it, and who may still know it.
    let reactivates = before.has(Attribute::Inactive) && !after.has(Attribute::Inactive);
    if reactivates && cx.level >= WITHDRAWN_ACCESS && is_token(cx)? && users::is_actor(cx, person)? {
        return Ok(Err(Refusal::AboutYou));
    }
    if before.has(Attribute::Inactive) || !is_token(cx)? || !users::is_protected(cx, person)? {
        return Ok(Ok(()));
    }
    if after.has(Attribute::Inactive) {
        return Ok(Err(Refusal::IsOperator));
    }
    let loses = |name| before.has(name) && before.get(name) != after.get(name);
    let by_own_password = users::credential(cx.stage, password_id(person))?.is_some();
    let by_ldap = before.has(Attribute::Ldap);
    if (by_own_password && loses(Attribute::UserName)) || (by_ldap && loses(Attribute::ExternalId)) {
        return check_sign_ins_open(cx);
    }
    Ok(Ok(()))
}

/// Checks that the actor is a directory token that may request this change.
pub(in crate::meta) fn check_request(cx: &Cx<'_, '_>, action: ApprovalAction) -> Checked {
    let is_needed = match action {
        ApprovalAction::LockOut(person) => {
            users::is_protected(cx, person)? && !account(cx.stage, person)?.attributes.has(Attribute::Inactive)
        }
        _ => action == ApprovalAction::ChangeSignIns(cx.actor),
    };
    Ok(if is_needed && is_token(cx)? { Ok(()) } else { Err(Refusal::InvalidAction) })
}

/// Revokes the tokens of a user whose lockout awaits approval. A user who has really left cannot sign in at the
/// identity provider again, while any other user can. As for a single operator, this happens at most once a day.
pub(in crate::meta) fn sign_out(cx: &mut Cx<'_, '_>, person: PersonId) -> Checked {
    if revocation::was_revoked_recently(cx, person) {
        return Ok(Ok(()));
    }
    revoke(cx.stage, cx.view, person, 0, cx.time_us)
}

/// Applies an approved lockout: deactivates the account and revokes its tokens.
pub(in crate::meta) fn lock_out(cx: &mut Cx<'_, '_>, person: PersonId) -> Checked {
    let current = account(cx.stage, person)?;
    let deactivated =
        current.attributes.changed(&Attributes::default().with(Attribute::Inactive, [1]).with(Attribute::Sponsor, []));
    account_index::put(cx, person, &current, &deactivated)?;
    withdrawal::follow_change(cx, person, &current.attributes, &deactivated)?;
    revoke(cx.stage, cx.view, person, 0, cx.time_us)
}

/// Applies an approval that lets a directory change sign-in names for a day.
pub(in crate::meta) fn open_sign_ins(cx: &mut Cx<'_, '_>, directory: PersonId) -> Result<(), ReadFailed> {
    let current = account(cx.stage, directory)?;
    let mut allowed = current.attributes.clone();
    allowed.set_number(Attribute::SignInsOpenUntil, Some(cx.time_us + SIGN_INS_OPEN_US));
    account_index::put(cx, directory, &current, &allowed)
}
