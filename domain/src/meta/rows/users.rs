//! Reads accounts and credentials, and resolves merged accounts and bots to their users.

use crate::base::ids::{CredentialId, PersonId};
use crate::level::TWO_PERSON_RULE;
use crate::meta::context::Cx;
use crate::meta::model::account::{Account, NotesKind};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{Credential, Keyring, decode_keyring};
use crate::meta::model::policy::segments::{Segments, Zone};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// How long an operator claim from the identity provider protects a user. A user who is away for longer is assumed to
/// be no longer an operator.
const CLAIM_LIFE_S: i64 = 60 * 24 * 3_600;

/// Returns a user's account, or an empty account with revision 0 if the user has none.
pub(in crate::meta) fn account(stage: &Stage<'_>, person: PersonId) -> Result<Account, ReadFailed> {
    let row = stage.get(Table::Account, person.as_bytes())?;
    Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
}

/// Like `account`, but reads from committed rows.
pub(in crate::meta) fn account_of<R: Rows>(rows: &R, person: PersonId) -> Result<Account, R::Error> {
    let row = rows.get(Table::Account, person.as_bytes())?;
    Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
}

pub(in crate::meta) fn is_known(stage: &Stage<'_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(stage.get(Table::Person, person.as_bytes())?.is_some())
}

/// The maximum length of a chain of merged accounts that is followed.
const MAX_MERGE_CHAIN: usize = 16;

/// Returns a user's current id, following account merges.
pub(in crate::meta) fn merged_id(stage: &Stage<'_>, person: PersonId) -> Result<PersonId, ReadFailed> {
    follow_merges(&|person| account(stage, person), person)
}

/// Like `merged_id`, but with a custom account lookup.
pub(in crate::meta) fn follow_merges<E>(
    account: &impl Fn(PersonId) -> Result<Account, E>,
    mut person: PersonId,
) -> Result<PersonId, E> {
    for _ in 0..MAX_MERGE_CHAIN {
        match account(person)?.attributes.id(Attribute::Joined) {
            Some(next) => person = next,
            None => break,
        }
    }
    Ok(person)
}

pub(in crate::meta) fn notes_key(person: PersonId, kind: NotesKind) -> [u8; 17] {
    let mut key = [0; 17];
    key[..16].copy_from_slice(person.as_bytes());
    key[16] = kind as u8;
    key
}

/// Whether the user has a recent operator claim from the identity provider that has not been revoked.
pub(in crate::meta) fn has_operator_claim(account: &Attributes, time_us: i64) -> bool {
    let now_s = time_us.div_euclid(1_000_000);
    account.number(Attribute::Claimed).is_some_and(|at_s| at_s >= 0 && at_s > now_s - CLAIM_LIFE_S)
}

/// Whether the user can approve requests. An operator who could sign in as this user could approve their own requests.
pub(in crate::meta) fn is_approver(account: &Attributes) -> bool {
    account.has(Attribute::Operator) || account.has(Attribute::Officer)
}

/// Returns the user on whose behalf an account acts: a bot's owner, or the account into which it was merged. This
/// prevents bots and merged accounts from counting as a second approver.
pub(in crate::meta) fn principal(stage: &Stage<'_>, person: PersonId) -> Result<PersonId, ReadFailed> {
    resolve_principal(&|person| account(stage, person), person)
}

/// Like `principal`, but reads from committed rows.
pub fn principal_of<R: Rows>(rows: &R, person: PersonId) -> Result<PersonId, R::Error> {
    resolve_principal(&|person| account_of(rows, person), person)
}

fn resolve_principal<E>(account: &impl Fn(PersonId) -> Result<Account, E>, person: PersonId) -> Result<PersonId, E> {
    let person = follow_merges(account, person)?;
    match account(person)?.attributes.id(Attribute::Owner) {
        Some(owner) => follow_merges(account, owner),
        None => Ok(person),
    }
}

/// Whether `person` and the actor act for the same user, taking bots and merged accounts into account.
pub(in crate::meta) fn is_actor(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(principal(cx.stage, person)? == principal(cx.stage, cx.actor)?)
}

/// Whether a user is an operator, through an approval request or a claim from the identity provider.
pub fn is_operator(attributes: &Attributes, time_us: i64) -> bool {
    attributes.has(Attribute::Operator) || has_operator_claim(attributes, time_us)
}

/// Whether the user is an approver whom the actor cannot lock out without a second approval.
pub(in crate::meta) fn is_protected(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    if cx.level < TWO_PERSON_RULE || cx.actor == PersonId::SYSTEM || is_actor(cx, person)? {
        return Ok(false);
    }
    let attributes = account(cx.stage, person)?.attributes;
    Ok(is_approver(&attributes) || has_operator_claim(&attributes, cx.time_us))
}

/// Whether a user is in one of these segments or zones of the active policy. A bot inherits its owner's.
pub(in crate::meta) fn is_in_segments(cx: &Cx<'_, '_>, user: PersonId, wanted: Segments) -> Result<bool, ReadFailed> {
    let (policy, attributes) = (&cx.view.policy, account(cx.stage, user)?.attributes);
    let (mut zone, owner) = (attributes.number(Attribute::Zone), attributes.id(Attribute::Owner));
    if let Some(owner) = owner {
        zone = account(cx.stage, owner)?.attributes.number(Attribute::Zone).or(zone);
    }
    if wanted.has(zone.and_then(Zone::from_number).unwrap_or_default()) {
        return Ok(true);
    }
    for person in [Some(user), owner].into_iter().flatten() {
        if wanted.intersects(policy.of_person(person)) {
            return Ok(true);
        }
        for group in wanted.named().flat_map(|segment| &policy.spec().segments[segment].groups) {
            if cx.stage.get(Table::GroupMember, &keys::pair(group.as_bytes(), person.as_bytes()))?.is_some() {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

pub(in crate::meta) fn credential(stage: &Stage<'_>, id: CredentialId) -> Result<Option<Credential>, ReadFailed> {
    let row = stage.get(Table::Credential, id.as_bytes())?;
    Ok(row.map(|row| expect_intact(Credential::decode(&row), Table::Credential)))
}

pub(in crate::meta) fn keyring(stage: &Stage<'_>, person: PersonId) -> Result<Keyring, ReadFailed> {
    let row = stage.get(Table::Keyring, person.as_bytes())?;
    Ok(row.map_or_else(Vec::new, |row| expect_intact(decode_keyring(&row), Table::Keyring)))
}
