//! The credentials with which users sign in. Of passwords and bearer secrets, only hashes are stored.

use bytes::Bytes;

use super::roles::{check_can_reset, is_privileged};
use super::social::profile;
use super::withdrawal;
use super::{accounts, directory_token, enrolment, invitees, push, revocation, roles};
use crate::base::ids::{CredentialId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, GUESTS, SECOND_FACTOR, TWO_PERSON_RULE};
use crate::limits::{CREDENTIAL_LIFE_S, DERIVED_TOKEN_LIFE_S, INVITATION_LIFE_S, MAX_CREDENTIALS, MAX_DATA_BYTES};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::{decode_owner, encode_owner};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{
    Credential, CredentialKind, Keyring, OWN_ISSUER, encode_keyring, password_id, totp_id,
};
use crate::meta::model::names::Unique;
use crate::meta::rows::users::{account, credential, is_known, keyring};
use crate::meta::rows::{account_index, approvals, clock, users};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

const CREDENTIAL_ATTRIBUTES: &[Attribute] = &[
    Attribute::Name,
    Attribute::Email,
    Attribute::Operator,
    Attribute::Label,
    Attribute::Scopes,
    Attribute::ExpiresS,
    Attribute::SecretHash,
    Attribute::PageKey,
    Attribute::UsedS,
    Attribute::Guest,
    Attribute::Zone,
    Attribute::Ends,
    Attribute::ExternalId,
];

/// The attributes of the links that only the cluster creates: see `links.rs`.
const LINK_ATTRIBUTES: &[Attribute] =
    &[Attribute::SecretHash, Attribute::ExpiresS, Attribute::Guest, Attribute::InvitedBy, Attribute::LinkRequested];

/// Whether the actor may manage this user's credentials: the user, a bot's owner or, to revoke one, an operator.
fn may_manage(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    let own = cx.actor == person || cx.rule != RuleId::PeopleKeepAccounts.number();
    Ok(own || account(cx.stage, person)?.attributes.id(Attribute::Owner) == Some(cx.actor))
}

/// Creates a credential, or replaces the password or passkey that has the same id.
pub(in crate::meta) fn make(
    cx: &mut Cx<'_, '_>,
    id: CredentialId,
    kind: CredentialKind,
    person: PersonId,
    attributes: &Attributes,
    data: &Bytes,
) -> Checked {
    let now_s = cx.time_us.div_euclid(1_000_000);
    let mut attributes = Attributes::default().changed(attributes);
    if kind == CredentialKind::Invitation && !attributes.has(Attribute::ExpiresS) {
        attributes.set_number(Attribute::ExpiresS, Some(now_s + INVITATION_LIFE_S));
    }
    let expires_s = attributes.number(Attribute::ExpiresS);
    let hash = attributes.get(Attribute::SecretHash);
    let is_bearer = kind.is_bearer();
    let is_link = cx.actor == PersonId::SYSTEM && attributes.has(Attribute::InvitedBy);
    let is_well_formed = match is_bearer {
        true => {
            let ends = expires_s.is_some_and(|at| (1..=now_s + CREDENTIAL_LIFE_S).contains(&at));
            ends && hash.first_chunk() == Some(id.as_bytes()) && data.is_empty()
        }
        false => hash.is_empty() && !data.is_empty() && data.len() <= MAX_DATA_BYTES,
    };
    if !is_well_formed
        || !attributes.is_valid(if is_link { LINK_ATTRIBUTES } else { CREDENTIAL_ATTRIBUTES })
        || (kind == CredentialKind::Password && id != password_id(person))
        || (kind == CredentialKind::Totp && id != totp_id(person))
    {
        return Ok(Err(Refusal::InvalidContent));
    }
    if let Err(refusal) = accounts::check_zone(cx, &attributes) {
        return Ok(Err(refusal));
    }
    if kind == CredentialKind::UploadSecret {
        let row = Credential { kind, person, created_us: cx.time_us, attributes, data: data.clone() };
        return store_upload_secret(cx, id, &row);
    }
    // The cluster itself issues the first invitation, on a node's machine.
    let by_cluster = person == PersonId::SYSTEM && kind == CredentialKind::Invitation && cx.actor == person;
    if !by_cluster {
        if !is_known(cx.stage, person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
        if account(cx.stage, person)?.attributes.has(Attribute::Inactive) {
            return Ok(Err(Refusal::PersonInactive));
        }
    }
    if !is_link && !may_manage(cx, person)? {
        return Ok(Err(Refusal::NotAllowed));
    }
    if let Some(guest) = attributes.id(Attribute::Guest) {
        if attributes.has(Attribute::Operator) {
            return Ok(Err(Refusal::InvalidContent));
        }
        if let Err(refusal) = check_can_reset(cx, guest)? {
            return Ok(Err(refusal));
        }
    }
    // A client chooses the id of a bearer credential, and must not be able to occupy an id that is derived.
    if cx.level >= SECOND_FACTOR && kind.is_sign_in_method() {
        evict_bearer(cx, id)?;
    }
    let mut ring = keyring(cx.stage, person)?;
    let mut created_us = cx.time_us;
    match credential(cx.stage, id)? {
        Some(existing) if !is_bearer && (existing.kind, existing.person) == (kind, person) => {
            ring.retain(|entry| entry.0 != id);
            // Each use of a passkey rewrites its row, so keep its creation time. A replaced password counts as new.
            if kind == CredentialKind::Passkey && cx.level >= TWO_PERSON_RULE {
                created_us = existing.created_us;
            }
        }
        Some(_) => return Ok(Err(Refusal::NameTaken)),
        None => {}
    }
    let trusted_now_s = clock::at_most_trusted(cx.stage, cx.time_us)?.div_euclid(1_000_000);
    let expired: Keyring = ring.extract_if(.., |entry| entry.2 <= trusted_now_s).collect();
    if let Some(guest) = attributes.id(Attribute::Guest)
        && ring.len() < MAX_CREDENTIALS
        && let Err(refusal) = roles::check_reset(cx, guest)?
    {
        return Ok(Err(refusal));
    }
    if ring.len() >= MAX_CREDENTIALS {
        // At the limit, a new browser session evicts the oldest one.
        let oldest = ring.iter().position(|entry| entry.1 == CredentialKind::Browser);
        let Some(at) = oldest.filter(|_| kind == CredentialKind::Browser) else {
            return Ok(Err(Refusal::TooManyCredentials));
        };
        let (removed, _, expires_s) = ring.remove(at);
        if let Err(refusal) = revoke_row(cx, removed, expires_s)? {
            return Ok(Err(refusal));
        }
    }
    for (removed, ..) in expired {
        delete_row(cx.stage, removed)?;
    }
    if kind == CredentialKind::Browser && attributes.has(Attribute::ExternalId) {
        let key = Unique::Session.key(attributes.text(Attribute::ExternalId));
        cx.stage.put(Table::Unique, &key, Some(encode_owner(id.as_bytes())));
    }
    if kind == CredentialKind::Browser && attributes.has(Attribute::Operator) {
        roles::record_operator_claim(cx, person)?;
    }
    if !is_link {
        directory_token::record_first_sign_in(cx, person)?;
    }
    ring.push((id, kind, expires_s.unwrap_or(i64::MAX)));
    let row = Credential { kind, person, created_us, attributes, data: data.clone() };
    cx.stage.put(Table::Credential, id.as_bytes(), Some(row.encode()));
    cx.stage.put(Table::Keyring, person.as_bytes(), Some(encode_keyring(&ring)));
    Ok(Ok(()))
}

/// Stores the upload secret, which never changes afterwards.
fn store_upload_secret(cx: &mut Cx<'_, '_>, id: CredentialId, row: &Credential) -> Checked {
    if cx.actor != PersonId::SYSTEM {
        return Ok(Err(Refusal::NotAllowed));
    }
    evict_bearer(cx, id)?;
    if credential(cx.stage, id)?.is_none() {
        cx.stage.put(Table::Credential, id.as_bytes(), Some(row.encode()));
    }
    Ok(Ok(()))
}

/// Deletes the bearer credential with this id, if there is one.
fn evict_bearer(cx: &mut Cx<'_, '_>, id: CredentialId) -> Result<(), ReadFailed> {
    match credential(cx.stage, id)?.filter(|found| found.kind.is_bearer()) {
        Some(found) => withdrawal::delete_credentials(cx, found.person, |other, _| other == id).map(drop),
        None => Ok(()),
    }
}

/// Revokes a credential and the tokens derived from it.
pub(in crate::meta) fn end(cx: &mut Cx<'_, '_>, id: CredentialId) -> Checked {
    let Some(found) = credential(cx.stage, id)? else { return Ok(Err(Refusal::CredentialUnknown)) };
    if found.kind == CredentialKind::UploadSecret || !may_manage(cx, found.person)? {
        return Ok(Err(Refusal::CredentialUnknown));
    }
    if cx.rule == RuleId::OperatorsOperate.number()
        && let Err(refusal) = revocation::check_can_revoke(cx, &id.to_string())?
    {
        return Ok(Err(refusal));
    }
    // Otherwise a single operator could lock out the users who approve or reject their requests.
    if found.kind.is_sign_in_method() && cx.rule == RuleId::OperatorsOperate.number() && cx.actor != found.person {
        let attributes = account(cx.stage, found.person)?.attributes;
        if users::is_approver(&attributes) || users::has_operator_claim(&attributes, cx.time_us) {
            return Ok(Err(Refusal::IsOperator));
        }
    }
    let mut ring = keyring(cx.stage, found.person)?;
    ring.retain(|entry| entry.0 != id);
    if let Err(refusal) = revoke_row(cx, id, found.expires_s())? {
        return Ok(Err(refusal));
    }
    cx.stage.put(Table::Keyring, found.person.as_bytes(), Some(encode_keyring(&ring)));
    Ok(Ok(()))
}

/// Deletes a credential and publishes its revocation. The revocation must last as long as routers may have the
/// credential cached, or accept tokens derived from it.
fn revoke_row(cx: &mut Cx<'_, '_>, id: CredentialId, expires_s: i64) -> Checked {
    let until_s = expires_s.min(cx.time_us.div_euclid(1_000_000) + DERIVED_TOKEN_LIFE_S);
    let token = id.to_string();
    if let Err(refusal) = revocation::revoke_token(cx.stage, cx.view, &token, until_s.max(1), cx.time_us, cx.level)? {
        return Ok(Err(refusal));
    }
    delete_row(cx.stage, id)?;
    Ok(Ok(()))
}

/// Deletes a credential's row, its push subscription, and its session index entry unless that now points to another
/// credential.
fn delete_row(stage: &mut Stage<'_>, id: CredentialId) -> Result<(), ReadFailed> {
    push::remove_for_browser(stage, id)?;
    let found = credential(stage, id)?.filter(|found| found.attributes.has(Attribute::ExternalId));
    if let Some(found) = found {
        let key = Unique::Session.key(found.attributes.text(Attribute::ExternalId));
        let owner = stage.get(Table::Unique, &key)?.map(|row| expect_intact(decode_owner(&row), Table::Unique));
        if owner.as_ref() == Some(id.as_bytes()) {
            stage.put(Table::Unique, &key, None);
        }
    }
    stage.put(Table::Credential, id.as_bytes(), None);
    Ok(())
}

/// Accepts an invitation. Creates an account or, if the invitation names an existing user, resets their password.
/// `data` is the password hash, and is empty if the invitee creates a passkey instead.
pub(in crate::meta) fn accept(
    cx: &mut Cx<'_, '_>,
    invitation: CredentialId,
    person: PersonId,
    attributes: &Attributes,
    data: &Bytes,
) -> Checked {
    let now_s = cx.time_us.div_euclid(1_000_000);
    let found = credential(cx.stage, invitation)?.filter(|found| found.kind == CredentialKind::Invitation);
    let Some(found) = found.filter(|found| found.expires_s() > now_s) else {
        return Ok(Err(Refusal::CredentialUnknown));
    };
    let inviter_attributes = account(cx.stage, found.person)?.attributes;
    let may_invite = found.person == PersonId::SYSTEM || users::is_operator(&inviter_attributes, cx.time_us);
    if inviter_attributes.has(Attribute::Inactive) || (cx.level >= TWO_PERSON_RULE && !may_invite) {
        // An invitation is void once its inviter is deactivated or is no longer an operator.
        return Ok(Err(Refusal::CredentialUnknown));
    }
    // Check everything that can fail before changing any state.
    if data.len() > MAX_DATA_BYTES {
        return Ok(Err(Refusal::InvalidContent));
    }
    let operator = found.attributes.has(Attribute::Operator);
    if operator && let Err(refusal) = approvals::check_capacity(cx.stage)? {
        return Ok(Err(refusal));
    }
    // A password is useless without a user name, so a reset sets one if it is missing.
    let mut added_name = None;
    let guest = match found.attributes.id(Attribute::Guest) {
        Some(guest) => {
            let guest_attributes = account(cx.stage, guest)?.attributes;
            if guest_attributes.has(Attribute::Inactive) {
                return Ok(Err(Refusal::PersonInactive));
            }
            if invitees::is_void(&found, |table, key| cx.stage.get(table, key))? {
                return Ok(Err(Refusal::CredentialUnknown));
            }
            // The user may have gained privileges since the invitation was created.
            if found.person != PersonId::SYSTEM && is_privileged(cx, guest, &guest_attributes)? {
                return Ok(Err(Refusal::IsOperator));
            }
            if guest == person && cx.level >= GUESTS && !guest_attributes.has(Attribute::UserName) {
                let chosen = attributes.only(&[Attribute::UserName]);
                if let Err(refusal) = check_user_name(cx, guest, &chosen)? {
                    return Ok(Err(refusal));
                }
                added_name = Some(chosen);
            }
            guest
        }
        None => {
            let named =
                attributes.has(Attribute::UserName) && attributes.is_valid(&[Attribute::Name, Attribute::UserName]);
            if !named || is_known(cx.stage, person)? {
                return Ok(Err(Refusal::InvalidContent));
            }
            let from_invitation = |attribute| found.attributes.get(attribute);
            let account = attributes.clone().with(Attribute::Email, from_invitation(Attribute::Email));
            let account = account.with(Attribute::Zone, from_invitation(Attribute::Zone));
            let account = account.with(Attribute::Ends, from_invitation(Attribute::Ends));
            if let Err(refusal) = accounts::make(cx, person, OWN_ISSUER, &invitation.to_string(), &account)? {
                return Ok(Err(refusal));
            }
            invitees::record_inviter(cx, found.person, person);
            if cx.level >= GOVERNED_CONTENT && account.get(Attribute::Name) != from_invitation(Attribute::Name) {
                // The invitee chose another name. Keep the invitation's name as the one that the company assigned.
                let made = users::account(cx.stage, person)?;
                directory_token::amend(cx, person, made, &profile::name_origin(&found.attributes, true));
            }
            if cx.level >= GOVERNED_CONTENT && account.has(Attribute::Email) {
                // The inviter chose the address, and must not be able to send a reset link to it.
                let (inviter, made) = (users::principal(cx.stage, found.person)?, users::account(cx.stage, person)?);
                directory_token::amend(
                    cx,
                    person,
                    made,
                    &Attributes::default().with(Attribute::EmailBy, inviter.as_bytes()),
                );
            }
            person
        }
    };
    if !data.is_empty() {
        let id = password_id(guest);
        if let Err(refusal) = make(cx, id, CredentialKind::Password, guest, &Attributes::default(), data)? {
            return Ok(Err(refusal));
        }
    }
    if let Some(chosen) = added_name {
        let before = account(cx.stage, guest)?;
        account_index::put(cx, guest, &before, &before.attributes.changed(&chosen))?;
    }
    if guest != person {
        // Link the invitation to the existing user, so that a lookup by invitation works as it does for new users.
        enrolment::link(cx.stage, guest, OWN_ISSUER, &invitation.to_string());
    }
    let mut ring = keyring(cx.stage, found.person)?;
    ring.retain(|entry| entry.0 != invitation);
    cx.stage.put(Table::Keyring, found.person.as_bytes(), Some(encode_keyring(&ring)));
    cx.stage.put(Table::Credential, invitation.as_bytes(), None);
    if operator { roles::invited_operator(cx, found.person, guest) } else { Ok(Ok(())) }
}

fn check_user_name(cx: &Cx<'_, '_>, person: PersonId, chosen: &Attributes) -> Checked {
    if !chosen.has(Attribute::UserName) || !chosen.is_valid(&[Attribute::UserName]) {
        return Ok(Err(Refusal::InvalidContent));
    }
    account_index::check_unique(cx.stage, person, chosen)
}

/// Records that the credential was used today.
pub(in crate::meta) fn record_use(cx: &mut Cx<'_, '_>, id: CredentialId) -> Checked {
    let Some(mut found) = credential(cx.stage, id)? else { return Ok(Err(Refusal::CredentialUnknown)) };
    let now_s = cx.time_us.div_euclid(1_000_000);
    found.attributes.set_number(Attribute::UsedS, Some(now_s - now_s.rem_euclid(24 * 3_600)));
    cx.stage.put(Table::Credential, id.as_bytes(), Some(found.encode()));
    Ok(Ok(()))
}
