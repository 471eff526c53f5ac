//! Records which account each user of another messenger has, and hands the history of a stand-in to that account.
//!
//! A *stand-in* is a locked account, or one that awaits its first sign-in. Its entries keep their actor. Like a bot, it
//! is indexed under its successor, whose holds, scopes and retention rules then cover it.

use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::model::import::{
    ImportedUser, MAX_EXPORT_ID_BYTES, Manifest, expected_account_id, is_line, locked_account_id,
};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::encoding::get;
use crate::meta::rows::{account_index, audit, bots, users};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

/// The most earlier accounts that are remembered for one user.
const MAX_FORMER_ACCOUNTS: usize = 8;
/// How long an account awaits its first sign-in. After that, its address may belong to another employee.
const EXPECTED_FOR_US: i64 = 90 * 24 * 3_600 * 1_000_000;

/// Returns the accounts of the user whose locked account has, or would have, the id `user`.
pub fn imported_user<R: Rows>(rows: &R, user: PersonId) -> Result<Option<ImportedUser>, R::Error> {
    let row = rows.get(Table::Keeping, &key(row_kind::IMPORTED_USER, user.as_bytes()))?;
    Ok(row.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// Returns the stand-ins whose history now belongs to `person`.
pub fn handed_to<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<PersonId>, R::Error> {
    let mut found = Vec::new();
    for other in bots::linked(rows, row_kind::OWNED_BOT, person)? {
        let successor = users::account_of(rows, other)?.attributes.id(Attribute::Successor);
        found.extend((successor == Some(person)).then_some(other));
    }
    Ok(found)
}

/// Returns the account that the first sign-in with a verified address claims, if there is one.
pub fn expected_account<R: Rows>(rows: &R, email: &str, now_us: i64) -> Result<Option<PersonId>, R::Error> {
    let person = expected_account_id(email);
    let account = users::account_of(rows, person)?;
    let is_open = is_expected(person, &account) && !account.attributes.has(Attribute::Successor);
    Ok((is_open && now_us < account.created_us.saturating_add(EXPECTED_FOR_US)).then_some(person))
}

fn is_expected(person: PersonId, Account { attributes, .. }: &Account) -> bool {
    attributes.has(Attribute::Awaited) && expected_account_id(attributes.text(Attribute::Email)) == person
}

pub(super) fn apply(
    cx: &mut Cx<'_, '_>,
    manifest: &Manifest,
    (user, person): (PersonId, PersonId),
    slack_id: &str,
) -> Checked {
    let is_own_id = || user == locked_account_id("slack", &manifest.workspace, slack_id);
    if !(slack_id.is_empty() || is_line(slack_id, MAX_EXPORT_ID_BYTES) && is_own_id()) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let account = users::account(cx.stage, person)?;
    if person != user && !users::is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    if person != user && account.attributes.has(Attribute::Imported) {
        return Ok(Err(Refusal::ImportedAccount));
    }
    let row_key = key(row_kind::IMPORTED_USER, user.as_bytes());
    let before: ImportedUser =
        get(cx.stage, Table::Keeping, &row_key)?.unwrap_or(ImportedUser { person: user, former: Vec::new() });
    let mut former: Vec<PersonId> = before.former.into_iter().chain([before.person]).collect();
    former.retain(|earlier| ![user, person].contains(earlier));
    former.drain(..former.len().saturating_sub(MAX_FORMER_ACCOUNTS));
    let mut is_handover = before.person != user && before.person != person;
    for earlier in former.iter().copied().chain([user]) {
        is_handover |= hand_over(cx, earlier, person, slack_id)?;
    }
    if person != user {
        hand_over(cx, person, person, "")?;
        if !slack_id.is_empty() {
            amend(cx, person, Attributes::default().with(Attribute::SlackId, slack_id))?;
        }
    }
    cx.stage.put(Table::Keeping, &row_key, Some(encode(&ImportedUser { person, former })));
    if is_handover {
        audit::index_event(cx, Kind::UserMatched);
    }
    Ok(Ok(()))
}

/// Takes a user's identity from an earlier account. Returns whether a stand-in got another successor.
fn hand_over(cx: &mut Cx<'_, '_>, earlier: PersonId, person: PersonId, slack_id: &str) -> Result<bool, ReadFailed> {
    let account = users::account(cx.stage, earlier)?;
    if !slack_id.is_empty() && account.attributes.text(Attribute::SlackId) == slack_id {
        amend(cx, earlier, Attributes::default().with(Attribute::SlackId, []))?;
    }
    let successor = (earlier != person).then_some(person);
    let is_stand_in = account.attributes.has(Attribute::Imported) || is_expected(earlier, &account);
    if !is_stand_in || account.attributes.id(Attribute::Successor) == successor {
        return Ok(false);
    }
    let id = successor.as_ref().map_or(&[][..], |person| person.as_bytes());
    let account = users::account(cx.stage, earlier)?;
    let mut changes = Attributes::default().with(Attribute::Successor, id);
    changes.set_flag(Attribute::Inactive, successor.is_some() || account.attributes.has(Attribute::Imported));
    let after = account.attributes.changed(&changes);
    account_index::put(cx, earlier, &account, &after)?;
    Ok(true)
}

/// Changes attributes that directories never see, and so keeps the revision of an existing account.
fn amend(cx: &mut Cx<'_, '_>, person: PersonId, changes: Attributes) -> Result<(), ReadFailed> {
    let account = users::account(cx.stage, person)?;
    if account.revision == 0 {
        return account_index::put(cx, person, &account, &account.attributes.changed(&changes));
    }
    let amended = Account { attributes: account.attributes.changed(&changes), ..account };
    cx.stage.put(Table::Account, person.as_bytes(), Some(amended.encode()));
    Ok(())
}
