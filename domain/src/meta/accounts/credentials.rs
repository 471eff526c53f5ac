//! The credentials with which users sign in. No secret is stored: only a password's hash, and the SHA-256 of any other
//! secret.

use bytes::Bytes;
use sha2::{Digest, Sha256};

use super::attributes::{Attribute, Attributes};
use super::names::Unique;
use super::people::{self, account, is_known};
use super::rows::{Keyring, decode_keyring, decode_owner, encode_keyring, encode_owner};
use super::{Checked, Cx, acts, audit, directory, push, social, two_person};
use crate::base::ids::{CredentialId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, TWO_PERSON_RULE};
use crate::limits::{CREDENTIAL_LIFE_S, DERIVED_TOKEN_LIFE_S, INVITATION_LIFE_S, MAX_CREDENTIALS, MAX_DATA_BYTES};
use crate::meta::people as revocations;
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// The issuer of invited users and bots. It cannot collide with an identity provider's issuer, because it is not a URL.
pub const OWN_ISSUER: &str = "hansard";

/// The subject of the company directory's own account at [`OWN_ISSUER`]. Operators release a blocked mass deactivation
/// through this account, and the audit log attributes LDAP changes to it.
pub const DIRECTORY_SUBJECT: &str = "directory by LDAP";

/// The kind of a credential. The numbers match `hansard.v1.CredentialKind`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum CredentialKind {
    /// A signed-in browser session.
    Browser = 1,
    /// An API token of a user or a bot.
    Token = 2,
    Password = 3,
    Passkey = 4,
    /// An invitation that has not been accepted yet.
    Invitation = 5,
}

impl CredentialKind {
    pub const fn from_number(number: u8) -> Option<Self> {
        Some(match number {
            1 => Self::Browser,
            2 => Self::Token,
            3 => Self::Password,
            4 => Self::Passkey,
            5 => Self::Invitation,
            _ => return None,
        })
    }

    /// Whether this is a bearer credential, whose secret is sufficient to sign in.
    pub const fn is_bearer(self) -> bool {
        matches!(self, Self::Browser | Self::Token | Self::Invitation)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Credential {
    pub kind: CredentialKind,
    /// The user whom the credential signs in. For an invitation, the inviter.
    pub person: PersonId,
    /// The creation time, in microseconds UTC.
    pub created_us: i64,
    pub attributes: Attributes,
    /// A password hash or a passkey. It is left out of the audit log.
    pub data: Bytes,
}

impl Credential {
    /// Returns the expiry time in Unix seconds, or `i64::MAX` if the credential never expires.
    pub fn expires_s(&self) -> i64 {
        self.attributes.number(Attribute::ExpiresS).unwrap_or(i64::MAX)
    }
}

/// The id of the credential whose secret has this hash.
pub fn id_of_hash(hash: &[u8; 32]) -> CredentialId {
    CredentialId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}

/// Returns the id of a user's password. Each user has at most one password.
pub fn password_id(person: PersonId) -> CredentialId {
    id_of_hash(&digest(b"hansard password", person.as_bytes()))
}

/// Derives a passkey's credential id from the id that its authenticator assigned.
pub fn passkey_id(raw: &[u8]) -> CredentialId {
    id_of_hash(&digest(b"hansard passkey", raw))
}

fn digest(domain: &[u8], input: &[u8]) -> [u8; 32] {
    let mut hash = Sha256::new();
    hash.update([domain.len() as u8]);
    hash.update(domain);
    hash.update(input);
    hash.finalize().into()
}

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

pub(super) fn credential(stage: &Stage<'_>, id: CredentialId) -> Result<Option<Credential>, ReadFailed> {
    let row = stage.get(Table::Credential, id.as_bytes())?;
    Ok(row.map(|row| expect_intact(Credential::decode(&row), Table::Credential)))
}

fn keyring(stage: &Stage<'_>, person: PersonId) -> Result<Keyring, ReadFailed> {
    let row = stage.get(Table::Keyring, person.as_bytes())?;
    Ok(row.map_or_else(Vec::new, |row| expect_intact(decode_keyring(&row), Table::Keyring)))
}

/// Whether the actor may manage this user's credentials: the user, a bot's owner or, to revoke one, an operator.
fn may_manage(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    let own = cx.actor == person || cx.rule != RuleId::PeopleKeepAccounts.number();
    Ok(own || account(cx.stage, person)?.attributes.id(Attribute::Owner) == Some(cx.actor))
}

/// Whether the user has privileges that need a second approval. A single operator who could reset the user's password
/// would gain those privileges.
pub(super) fn is_privileged(cx: &Cx<'_, '_>, person: PersonId, attributes: &Attributes) -> Result<bool, ReadFailed> {
    Ok(people::is_approver(attributes) || audit::is_auditor(cx, person)?)
}

/// Checks that `guest` has an account, and that the actor may reset its password.
pub(super) fn check_can_reset(cx: &Cx<'_, '_>, guest: PersonId) -> Checked {
    let attributes = account(cx.stage, guest)?.attributes;
    if attributes.is_empty() {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let privileged = cx.actor != PersonId::SYSTEM && is_privileged(cx, guest, &attributes)?;
    Ok(if privileged { Err(Refusal::IsOperator) } else { Ok(()) })
}

/// Creates a credential, or replaces the password or passkey that has the same id.
pub(super) fn make(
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
    let is_well_formed = match is_bearer {
        true => {
            let ends = expires_s.is_some_and(|at| (1..=now_s + CREDENTIAL_LIFE_S).contains(&at));
            ends && hash.first_chunk() == Some(id.as_bytes()) && data.is_empty()
        }
        false => hash.is_empty() && !data.is_empty() && data.len() <= MAX_DATA_BYTES,
    };
    if !is_well_formed
        || !attributes.is_valid(CREDENTIAL_ATTRIBUTES)
        || (kind == CredentialKind::Password && id != password_id(person))
    {
        return Ok(Err(Refusal::InvalidContent));
    }
    if let Err(refusal) = people::check_zone(cx, &attributes) {
        return Ok(Err(refusal));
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
    if !may_manage(cx, person)? {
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
    let trusted_now_s = audit::at_most_trusted(cx.stage, cx.time_us)?.div_euclid(1_000_000);
    let expired: Keyring = ring.extract_if(.., |entry| entry.2 <= trusted_now_s).collect();
    if let Some(guest) = attributes.id(Attribute::Guest)
        && ring.len() < MAX_CREDENTIALS
        && let Err(refusal) = two_person::check_reset(cx, guest)?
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
        people::record_operator_claim(cx, person)?;
    }
    directory::record_first_sign_in(cx, person)?;
    ring.push((id, kind, expires_s.unwrap_or(i64::MAX)));
    let row = Credential { kind, person, created_us, attributes, data: data.clone() };
    cx.stage.put(Table::Credential, id.as_bytes(), Some(row.encode()));
    cx.stage.put(Table::Keyring, person.as_bytes(), Some(encode_keyring(&ring)));
    Ok(Ok(()))
}

/// Revokes a credential and the tokens derived from it.
pub(super) fn end(cx: &mut Cx<'_, '_>, id: CredentialId) -> Checked {
    let Some(found) = credential(cx.stage, id)? else { return Ok(Err(Refusal::CredentialUnknown)) };
    if !may_manage(cx, found.person)? {
        return Ok(Err(Refusal::CredentialUnknown));
    }
    if cx.rule == RuleId::OperatorsOperate.number()
        && let Err(refusal) = two_person::check_can_revoke(cx, &id.to_string())?
    {
        return Ok(Err(refusal));
    }
    // Otherwise a single operator could lock out the users who approve or reject their requests.
    let is_sign_in_method = matches!(found.kind, CredentialKind::Password | CredentialKind::Passkey);
    if is_sign_in_method && cx.rule == RuleId::OperatorsOperate.number() && cx.actor != found.person {
        let attributes = account(cx.stage, found.person)?.attributes;
        if people::is_approver(&attributes) || people::has_operator_claim(&attributes, cx.time_us) {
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
    if let Err(refusal) = revocations::revoke_token(cx.stage, cx.view, &id.to_string(), until_s.max(1), cx.time_us)? {
        return Ok(Err(refusal));
    }
    delete_row(cx.stage, id)?;
    Ok(Ok(()))
}

/// Deletes a credential's row and its session index entry, unless that entry now points to another credential.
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
pub(super) fn accept(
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
    let may_invite = found.person == PersonId::SYSTEM || two_person::is_operator(&inviter_attributes, cx.time_us);
    if inviter_attributes.has(Attribute::Inactive) || (cx.level >= TWO_PERSON_RULE && !may_invite) {
        // An invitation is void once its inviter is deactivated or is no longer an operator.
        return Ok(Err(Refusal::CredentialUnknown));
    }
    // Check everything that can fail before changing any state.
    if data.len() > MAX_DATA_BYTES {
        return Ok(Err(Refusal::InvalidContent));
    }
    let operator = found.attributes.has(Attribute::Operator);
    if operator && let Err(refusal) = acts::check_capacity(cx.stage)? {
        return Ok(Err(refusal));
    }
    let guest = match found.attributes.id(Attribute::Guest) {
        Some(guest) => {
            let guest_attributes = account(cx.stage, guest)?.attributes;
            if guest_attributes.has(Attribute::Inactive) {
                return Ok(Err(Refusal::PersonInactive));
            }
            // The user may have gained privileges since the invitation was created.
            if found.person != PersonId::SYSTEM && is_privileged(cx, guest, &guest_attributes)? {
                return Ok(Err(Refusal::IsOperator));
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
            if let Err(refusal) = people::make(cx, person, OWN_ISSUER, &invitation.to_string(), &account)? {
                return Ok(Err(refusal));
            }
            if cx.level >= GOVERNED_CONTENT && account.get(Attribute::Name) != from_invitation(Attribute::Name) {
                // The invitation has the name that the company assigned.
                let made = people::account(cx.stage, person)?;
                directory::amend(cx, person, made, &social::name_origin(&found.attributes, true));
            }
            if cx.level >= GOVERNED_CONTENT && account.has(Attribute::Email) {
                // The inviter chose the address, and must not be able to send a reset link to it.
                let (inviter, made) = (acts::principal(cx.stage, found.person)?, people::account(cx.stage, person)?);
                directory::amend(cx, person, made, &Attributes::default().with(Attribute::EmailBy, inviter.as_bytes()));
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
    if guest != person {
        // Link the invitation to the existing user, so that a lookup by invitation works as it does for new users.
        revocations::link(cx.stage, guest, OWN_ISSUER, &invitation.to_string());
    }
    let mut ring = keyring(cx.stage, found.person)?;
    ring.retain(|entry| entry.0 != invitation);
    cx.stage.put(Table::Keyring, found.person.as_bytes(), Some(encode_keyring(&ring)));
    cx.stage.put(Table::Credential, invitation.as_bytes(), None);
    if operator { acts::invited_operator(cx, found.person, guest) } else { Ok(Ok(())) }
}

/// Records that the credential was used today.
pub(super) fn record_use(cx: &mut Cx<'_, '_>, id: CredentialId) -> Checked {
    let Some(mut found) = credential(cx.stage, id)? else { return Ok(Err(Refusal::CredentialUnknown)) };
    let now_s = cx.time_us.div_euclid(1_000_000);
    found.attributes.set_number(Attribute::UsedS, Some(now_s - now_s.rem_euclid(24 * 3_600)));
    cx.stage.put(Table::Credential, id.as_bytes(), Some(found.encode()));
    Ok(Ok(()))
}
