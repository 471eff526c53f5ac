//! Password reset links that are sent to the user's own e-mail address. Only that user receives the link, so it needs
//! no second approval.

use super::credentials::make;
use super::roles;
use super::roles::check_can_reset;
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, TWO_PERSON_RULE};
use crate::limits::{EMAIL_SETTLED_S, RESET_LIFE_US};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::{ApprovalAction, ApprovalRequest, ApprovalState};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{CredentialKind, id_of_hash};
use crate::meta::rows::users::account;
use crate::meta::rows::{approvals, audit, users};
use crate::store::rows::{Table, expect_intact};

/// Whether the account's e-mail address is too old to have been changed in order to intercept the link. An address
/// without a timestamp counts from the account's creation or the last feature level raise, whichever is later.
fn is_settled(cx: &Cx<'_, '_>, target: &Attributes, created_us: i64) -> bool {
    let since_s = target.number(Attribute::EmailSince);
    let since_s = since_s.unwrap_or_else(|| created_us.max(cx.view.raised_us).div_euclid(1_000_000));
    target.has(Attribute::Email) && since_s <= cx.time_us.div_euclid(1_000_000) - EMAIL_SETTLED_S
}

/// Resolves a password reset request by creating a link whose secret has this hash. The holder of the secret sends it
/// only to the user's address.
pub(in crate::meta) fn reset(cx: &mut Cx<'_, '_>, number: u64, hash: &[u8; 32]) -> Checked {
    if cx.level < TWO_PERSON_RULE || cx.actor != PersonId::SYSTEM {
        return Ok(Err(Refusal::NotAllowed));
    }
    let key = number.to_be_bytes();
    let row = cx.stage.get(Table::Act, &key)?;
    let Some(request) = row.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act)) else {
        return Ok(Err(Refusal::ActUnknown));
    };
    let ApprovalAction::ResetPassword(guest) = request.action else { return Ok(Err(Refusal::InvalidAction)) };
    if request.state != ApprovalState::Open {
        return Ok(Err(Refusal::ActEnded));
    }
    if !roles::requester_is_entitled(cx, &request)? {
        return Ok(Err(Refusal::AskerGone));
    }
    let target = account(cx.stage, guest)?;
    if target.attributes.has(Attribute::Inactive) {
        return Ok(Err(Refusal::PersonInactive));
    }
    // A requester who set the address may be able to read its mail.
    let set_by_requester =
        target.attributes.id(Attribute::EmailBy) == Some(users::principal(cx.stage, request.requested_by)?);
    // Earlier levels did not record whose SCIM token chose the address of a new account.
    let set_by_unknown = target.attributes.has(Attribute::Awaited) && !target.attributes.has(Attribute::EmailBy);
    if set_by_requester
        || (set_by_unknown && cx.level >= GOVERNED_CONTENT)
        || !is_settled(cx, &target.attributes, target.created_us)
    {
        return Ok(Err(Refusal::SecondPerson));
    }
    if let Err(refusal) = check_can_reset(cx, guest)? {
        return Ok(Err(refusal));
    }
    let ends_s = (cx.time_us + RESET_LIFE_US).div_euclid(1_000_000);
    // Erasing a profile would miss a copy of the name.
    let name = if cx.level < GOVERNED_CONTENT { target.attributes.get(Attribute::Name) } else { &[] };
    let mut attributes = Attributes::default()
        .with(Attribute::SecretHash, hash)
        .with(Attribute::Guest, guest.as_bytes())
        .with(Attribute::Name, name);
    // The reset page prompts for a user name, and suggests this attribute's value.
    let signs_in_as = target.attributes.get(Attribute::UserName);
    if Attribute::Email.accepts(signs_in_as) {
        attributes.set(Attribute::Email, signs_in_as);
    }
    attributes.set_number(Attribute::ExpiresS, Some(ends_s));
    let (id, system) = (id_of_hash(hash), PersonId::SYSTEM);
    if let Err(refusal) = make(cx, id, CredentialKind::Invitation, system, &attributes, &"".into())? {
        return Ok(Err(refusal));
    }
    approvals::close(
        cx,
        number,
        ApprovalRequest { state: ApprovalState::Used, decided_by: system, decided_us: cx.time_us, ..request },
    )?;
    audit::index_event(cx, Kind::ResetMailed);
    Ok(Ok(()))
}
