//! Looks up users by id or by subject.

use super::accounts::audit::accepted;
use super::accounts::{Account, Attribute};
use super::rows::{decode_epoch, decode_person, decode_subject, subject_key};
use super::view::PersonEpoch;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::{Listing, ids_after};
use crate::store::rows::{Rows, Table, expect_intact};

/// A user's identity, revocation state and account.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PersonView {
    pub person: PersonId,
    /// The issuer of the user's tokens.
    pub issuer: String,
    /// The subject of the user's tokens.
    pub subject: String,
    /// Determines which of the user's tokens are valid.
    pub epoch: PersonEpoch,
    /// The account, which has revision 0 if the user has none. A bot's zone is that of its owner.
    pub account: Account,
    /// The version of the newest notice that the user, or a bot's owner, has accepted. 0 if there is none.
    pub notice: u64,
}

pub fn person<R: Rows>(rows: &R, person: PersonId) -> Result<Option<PersonView>, R::Error> {
    let Some(row) = rows.get(Table::Person, person.as_bytes())? else {
        return Ok(None);
    };
    let (issuer, subject) = expect_intact(decode_person(&row), Table::Person);
    let epoch = rows.get(Table::Epoch, person.as_bytes())?;
    let epoch = epoch.map_or(PersonEpoch::default(), |row| expect_intact(decode_epoch(&row), Table::Epoch));
    let mut account = account(rows, person)?;
    let owner = account.attributes.id(Attribute::Owner);
    if let Some(owner) = owner
        && let zone @ Some(_) = self::account(rows, owner)?.attributes.number(Attribute::Zone)
    {
        account.attributes.set_number(Attribute::Zone, zone);
    }
    let notice = accepted(rows, owner.unwrap_or(person))?;
    Ok(Some(PersonView { person, issuer, subject, epoch, account, notice }))
}

fn account<R: Rows>(rows: &R, person: PersonId) -> Result<Account, R::Error> {
    let row = rows.get(Table::Account, person.as_bytes())?;
    Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
}

/// Returns the user to whom this issuer's subject is linked.
pub fn find_person<R: Rows>(rows: &R, issuer: &str, subject: &str) -> Result<Option<PersonView>, R::Error> {
    match rows.get(Table::Subject, &subject_key(issuer, subject))? {
        Some(row) => person(rows, expect_intact(decode_subject(&row), Table::Subject)),
        None => Ok(None),
    }
}

/// Returns up to `limit` users with ids greater than `after`.
pub fn list_people<R: Rows>(rows: &R, after: Option<PersonId>, limit: usize) -> Result<Listing<PersonView>, R::Error> {
    let after = after.as_ref().map(PersonId::as_bytes);
    let ids = ids_after(rows, Table::Person, &[], after, limit.clamp(1, MAX_PAGE))?;
    let mut items = Vec::with_capacity(ids.items.len());
    for id in ids.items {
        items.extend(person(rows, PersonId::from_bytes(id))?);
    }
    Ok(Listing { items, more: ids.more })
}
