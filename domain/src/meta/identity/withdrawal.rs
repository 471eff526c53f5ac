//! Ends the credentials that a user has delegated, when the user's own access changes (ADR 54).

use super::delegation::is_guest;
use super::{former, invitees, revocation};
use crate::base::ids::{CredentialId, PersonId};

use crate::level::WITHDRAWN_ACCESS;
use crate::limits::DERIVED_TOKEN_LIFE_S;
use crate::meta::context::Cx;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{Credential, CredentialKind, encode_keyring};
use crate::meta::rows::bots;
use crate::meta::rows::users::{account, credential, keyring, principal};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

/// Applies the consequences of an account's change, whether an operator, a directory or an expiry made it.
pub(super) fn follow_change(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    before: &Attributes,
    after: &Attributes,
) -> Result<(), ReadFailed> {
    if cx.level < WITHDRAWN_ACCESS {
        return Ok(());
    }
    let changed = |attribute| before.get(attribute) != after.get(attribute);
    if changed(Attribute::Owner) && before.has(Attribute::Owner) {
        revoke_bot(cx, person)?;
    }
    if changed(Attribute::PostOnly) && !keyring(cx.stage, person)?.is_empty() {
        revocation::restart_sessions(cx.stage, cx.view, person);
    }
    if changed(Attribute::Zone) {
        former::record_zone(cx, person, before)?;
        for bot in current_bots(cx, person)? {
            revocation::restart_sessions(cx.stage, cx.view, bot);
        }
    }
    match (before.has(Attribute::Inactive), after.has(Attribute::Inactive)) {
        (false, true) => deactivate(cx, person, after),
        (true, false) => reactivate(cx, person),
        _ => Ok(()),
    }
}

fn deactivate(cx: &mut Cx<'_, '_>, person: PersonId, attributes: &Attributes) -> Result<(), ReadFailed> {
    delete_credentials(cx, person, |_, found| found.kind == CredentialKind::Invitation)?;
    invitees::void_links(cx, person);
    if is_guest(attributes) {
        for bot in current_bots(cx, person)? {
            revoke_bot(cx, bot)?;
        }
    }
    Ok(())
}

/// Revokes the credentials that would otherwise regain access. The account may have been suspended because it was
/// stolen.
fn reactivate(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    delete_credentials(cx, person, |_, found| found.kind == CredentialKind::Invitation)?;
    for bot in current_bots(cx, person)? {
        if !account(cx.stage, bot)?.attributes.has(Attribute::PostOnly) {
            revoke_bot(cx, bot)?;
        }
    }
    // Routers have cached the account as deactivated.
    revocation::restart_sessions(cx.stage, cx.view, person);
    invitees::void_earlier_links(cx, person)?;
    former::release_groups(cx, person)
}

/// Revokes the credentials that only an operator can issue, from a user who is no longer one.
pub(super) fn demote(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let is_privileged = |_, found: &Credential| {
        let mut scopes = found.attributes.text(Attribute::Scopes).split_ascii_whitespace();
        found.kind == CredentialKind::Invitation || scopes.any(|scope| matches!(scope, "provision" | "trunk"))
    };
    let until_s = cx.time_us.div_euclid(1_000_000) + DERIVED_TOKEN_LIFE_S;
    for id in delete_credentials(cx, person, is_privileged)? {
        // At this feature level, there is no limit that could refuse a revocation.
        let _ = revocation::revoke_token(cx.stage, cx.view, &id.to_string(), until_s, cx.time_us, cx.level)?;
    }
    Ok(())
}

/// Revokes a bot's tokens, its webhook secret and its scheduled messages.
fn revoke_bot(cx: &mut Cx<'_, '_>, bot: PersonId) -> Result<(), ReadFailed> {
    delete_credentials(cx, bot, |_, _| true)?;
    revocation::revoke(cx.stage, cx.view, bot, 0, cx.time_us).map(drop)
}

fn current_bots(cx: &Cx<'_, '_>, owner: PersonId) -> Result<Vec<PersonId>, ReadFailed> {
    let mut owned = Vec::new();
    for bot in bots::bots_of(cx.stage, owner)? {
        owned.extend((principal(cx.stage, bot)? == owner).then_some(bot));
    }
    Ok(owned)
}

/// Deletes the rows of some of a user's credentials, and returns their ids. Routers are not notified.
pub(super) fn delete_credentials(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    is_selected: impl Fn(CredentialId, &Credential) -> bool,
) -> Result<Vec<CredentialId>, ReadFailed> {
    let (mut kept, mut deleted) = (Vec::new(), Vec::new());
    for entry @ (id, ..) in keyring(cx.stage, person)? {
        if credential(cx.stage, id)?.is_some_and(|found| is_selected(id, &found)) {
            cx.stage.put(Table::Credential, id.as_bytes(), None);
            deleted.push(id);
        } else {
            kept.push(entry);
        }
    }
    if !deleted.is_empty() {
        cx.stage.put(Table::Keyring, person.as_bytes(), Some(encode_keyring(&kept)));
    }
    Ok(deleted)
}
