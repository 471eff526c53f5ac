//! Links that set the password of an existing account: the invitation of an account that was never used, or a guest's
//! own password reset. An account has at most one such link, which is stored with its own credentials (ADR 62).

use bytes::Bytes;

use super::social::profile;
use super::{credentials, directory_token, invited, invitees, roles, withdrawal};
use crate::base::ids::{CredentialId, PersonId};
use crate::base::refusal::Refusal;
use crate::limits::{INVITATION_LIFE_S, LINK_MAIL_PAUSE_US, MAX_DATA_BYTES, RESET_LIFE_US};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{Credential, CredentialKind, OWN_ISSUER, id_of_hash, password_id};
use crate::meta::model::encoding::encode;
use crate::meta::model::policy::segments::Zone;
use crate::meta::rows::account_index;
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::encoding::decode_person;
use crate::meta::rows::users::{account, account_of, credential};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkPurpose {
    Invitation,
    PasswordReset,
}

impl LinkPurpose {
    fn of(account: &Attributes) -> Self {
        if account.has(Attribute::InvitedBy) { Self::Invitation } else { Self::PasswordReset }
    }

    /// How long a link is valid, and how long a request for one waits for the e-mail worker.
    const fn life_us(self) -> i64 {
        match self {
            Self::Invitation => INVITATION_LIFE_S * 1_000_000,
            Self::PasswordReset => RESET_LIFE_US,
        }
    }
}

/// Whether a guest may reset their password by e-mail. Another user chose the address, so the guest must have confirmed
/// it: by accepting an invitation that was sent there, or by signing in with it. It must not have changed since.
fn may_reset(account: &Account) -> bool {
    let own = &account.attributes;
    let is_unchanged = own.number(Attribute::EmailSince).is_none_or(|at_s| at_s <= account.created_us / 1_000_000);
    let is_confirmed =
        !own.has(Attribute::EmailBy) || own.text(Attribute::UserName).eq_ignore_ascii_case(own.text(Attribute::Email));
    own.number(Attribute::Zone) == Some(Zone::Outside as i64)
        && [Attribute::UserName, Attribute::Email].iter().all(|attribute| own.has(*attribute))
        && ![Attribute::Inactive, Attribute::Managed, Attribute::InvitedBy].iter().any(|attribute| own.has(*attribute))
        && is_unchanged
        && is_confirmed
}

fn was_requested_within(account: &Attributes, period_us: i64, now_us: i64) -> bool {
    account.number(Attribute::LinkRequested).is_some_and(|at_us| now_us - at_us < period_us)
}

/// Whether an account's attributes allow a request for a guest's password reset now.
pub fn may_request_reset(account: &Account, now_us: i64) -> bool {
    may_reset(account) && !was_requested_within(&account.attributes, LINK_MAIL_PAUSE_US, now_us)
}

/// Whether the cluster has created the account. A password must not let any other user bypass their identity provider.
fn is_local(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    let row = cx.stage.get(Table::Person, person.as_bytes())?;
    Ok(row.is_some_and(|row| expect_intact(decode_person(&row), Table::Person).0 == OWN_ISSUER))
}

/// Checks that the account can have a link now.
fn check_account(cx: &Cx<'_, '_>, person: PersonId, target: &Account) -> Checked {
    let is_allowed = match LinkPurpose::of(&target.attributes) {
        LinkPurpose::Invitation => invited::is_inviter_entitled(cx, &target.attributes)?,
        LinkPurpose::PasswordReset => may_reset(target) && is_local(cx, person)?,
    };
    Ok(if target.attributes.has(Attribute::Inactive) {
        Err(Refusal::PersonInactive)
    } else if !is_allowed {
        Err(Refusal::NotSponsor)
    } else if roles::is_privileged(cx, person, &target.attributes)? {
        Err(Refusal::IsOperator)
    } else {
        Ok(())
    })
}

/// Checks that the actor has invited the account, and that it was never used.
fn check_inviter(cx: &Cx<'_, '_>, target: &Attributes) -> Result<(), Refusal> {
    match target.id(Attribute::InvitedBy) {
        Some(inviter) if inviter == cx.actor => Ok(()),
        None if target.id(Attribute::Sponsor) == Some(cx.actor) => Err(Refusal::AlreadyAccepted),
        _ => Err(Refusal::NotSponsor),
    }
}

fn request_key(person: PersonId) -> [u8; 17] {
    key(row_kind::LINK_REQUEST, person.as_bytes())
}

/// Queues an e-mail with a link.
pub(in crate::meta) fn request(cx: &mut Cx<'_, '_>, person: PersonId) -> Checked {
    let target = account(cx.stage, person)?;
    let is_reset = cx.actor == PersonId::SYSTEM && LinkPurpose::of(&target.attributes) == LinkPurpose::PasswordReset;
    let checked = if is_reset { Ok(()) } else { check_inviter(cx, &target.attributes) };
    if let Err(refusal) = checked.and(check_account(cx, person, &target)?) {
        return Ok(Err(refusal));
    }
    if was_requested_within(&target.attributes, LINK_MAIL_PAUSE_US, cx.time_us) {
        return Ok(Err(Refusal::MailedRecently));
    }
    let mut changes = Attributes::default();
    changes.set_number(Attribute::LinkRequested, Some(cx.time_us));
    directory_token::amend(cx, person, target, &changes);
    cx.stage.put(Table::Keeping, &request_key(person), Some(encode(&cx.time_us)));
    Ok(Ok(()))
}

/// Creates a link, which replaces any earlier one. The system creates it for a requested e-mail. Only a sponsor may
/// pass a link on themselves, because an operator must not be able to read what was sent to an invited employee.
pub(in crate::meta) fn create(cx: &mut Cx<'_, '_>, person: PersonId, hash: &[u8; 32]) -> Checked {
    let (target, is_mailed) = (account(cx.stage, person)?, cx.actor == PersonId::SYSTEM);
    let (own, purpose) = (&target.attributes, LinkPurpose::of(&target.attributes));
    let is_requested = cx.stage.get(Table::Keeping, &request_key(person))?.is_some()
        && was_requested_within(own, purpose.life_us(), cx.time_us);
    let checked = match is_mailed {
        true if is_requested => Ok(()),
        false if own.has(Attribute::Sponsor) => check_inviter(cx, own),
        _ => Err(Refusal::NotSponsor),
    };
    if let Err(refusal) = checked.and(check_account(cx, person, &target)?) {
        return Ok(Err(refusal));
    }
    let inviter = own.id(Attribute::InvitedBy).unwrap_or(PersonId::SYSTEM);
    let mut link = Attributes::default()
        .with(Attribute::SecretHash, hash)
        .with(Attribute::Guest, person.as_bytes())
        .with(Attribute::InvitedBy, inviter.as_bytes());
    link.set_number(Attribute::ExpiresS, Some((cx.time_us + purpose.life_us()).div_euclid(1_000_000)));
    link.set_number(Attribute::LinkRequested, is_mailed.then_some(cx.time_us));
    let (id, actor) = (id_of_hash(hash), std::mem::replace(&mut cx.actor, PersonId::SYSTEM));
    let created = credentials::make(cx, id, CredentialKind::Invitation, person, &link, &Bytes::new());
    cx.actor = actor;
    if let Err(refusal) = created? {
        return Ok(Err(refusal));
    }
    delete_links(cx, person, Some(id))?;
    Ok(Ok(()))
}

/// Deletes an account's links other than `kept`, and its request for one.
fn delete_links(cx: &mut Cx<'_, '_>, person: PersonId, kept: Option<CredentialId>) -> Result<(), ReadFailed> {
    cx.stage.put(Table::Keeping, &request_key(person), None);
    withdrawal::delete_credentials(cx, person, |id, found| Some(id) != kept && is_link(found)).map(drop)
}

fn is_link(found: &Credential) -> bool {
    found.kind == CredentialKind::Invitation && found.attributes.has(Attribute::InvitedBy)
}

/// Returns the credential with this id, if it is one of these links.
pub(in crate::meta) fn find(cx: &Cx<'_, '_>, id: CredentialId) -> Result<Option<Credential>, ReadFailed> {
    Ok(credential(cx.stage, id)?.filter(is_link))
}

/// Uses a link. `names` are those that an invitee chose. `password` is a hash, or empty for a passkey.
pub(in crate::meta) fn accept(cx: &mut Cx<'_, '_>, link: &Credential, names: &Attributes, password: &Bytes) -> Checked {
    let (person, before) = (link.person, account(cx.stage, link.person)?);
    let inviter = before.attributes.id(Attribute::InvitedBy);
    if link.expires_s() <= cx.time_us.div_euclid(1_000_000)
        || cx.actor != person
        || link.attributes.id(Attribute::InvitedBy) != Some(inviter.unwrap_or(PersonId::SYSTEM))
        || invitees::is_void(link, |table, key| cx.stage.get(table, key))?
        || check_account(cx, person, &before)?.is_err()
    {
        return Ok(Err(Refusal::CredentialUnknown));
    }
    let is_named = names.has(Attribute::UserName) && names.is_valid(&[Attribute::Name, Attribute::UserName]);
    if password.len() > MAX_DATA_BYTES || (inviter.is_some() && !is_named) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if inviter.is_some() {
        let mut changes = names.only(&[Attribute::UserName]).with(Attribute::InvitedBy, []);
        changes.set(Attribute::LinkRequested, []);
        // A guest has now confirmed their address. An operator may have forwarded an employee's link from a mailbox of
        // their own, so they still need a second approval to reset that password.
        if link.attributes.has(Attribute::LinkRequested) && before.attributes.has(Attribute::Organisation) {
            changes.set(Attribute::EmailBy, []);
        }
        let mut after = before.attributes.changed(&changes);
        if names.has(Attribute::Name) && names.get(Attribute::Name) != after.get(Attribute::Name) {
            after =
                after.changed(&profile::name_origin(&after, true).with(Attribute::Name, names.get(Attribute::Name)));
        }
        if let Err(refusal) = account_index::check_unique(cx.stage, person, &after)? {
            return Ok(Err(refusal));
        }
        account_index::put(cx, person, &before, &after)?;
    }
    // This frees a place among the user's credentials, so the password cannot be refused.
    delete_links(cx, person, None)?;
    if password.is_empty() {
        return Ok(Ok(()));
    }
    credentials::make(cx, password_id(person), CredentialKind::Password, person, &Attributes::default(), password)
}

/// Returns the purpose of the e-mail that is waiting to be sent to a user, if there is one.
pub fn requested_link<R: Rows>(rows: &R, person: PersonId, now_us: i64) -> Result<Option<LinkPurpose>, R::Error> {
    if rows.get(Table::Keeping, &request_key(person))?.is_none() {
        return Ok(None);
    }
    let own = account_of(rows, person)?.attributes;
    let purpose = LinkPurpose::of(&own);
    Ok((!own.has(Attribute::Inactive) && was_requested_within(&own, purpose.life_us(), now_us)).then_some(purpose))
}

/// Returns up to `limit` users above `after` for whom an e-mail was requested. Check each with [`requested_link`].
pub fn requested_links<R: Rows>(rows: &R, after: Option<PersonId>, limit: usize) -> Result<Vec<PersonId>, R::Error> {
    let from = after.map_or(vec![row_kind::LINK_REQUEST], |person| keys::after(&request_key(person)));
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &from, &keys::end_of(&[row_kind::LINK_REQUEST]), false, &mut |key, _| {
        found.extend(PersonId::from_slice(&key[1..]));
        found.len() < limit
    })?;
    Ok(found)
}
