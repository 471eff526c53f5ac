//! Looks up people by id or by subject.

use super::accounts::audit::accepted;
use super::accounts::{Account, Attribute};
use super::rows::{decode_epoch, decode_person, decode_subject, subject_key};
use super::view::PersonEpoch;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::{Listing, ids_after};
use crate::store::rows::{Rows, Table, expect_intact};

/// A person.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PersonView {
    /// The id.
    pub person: PersonId,
    /// The issuer of the person's tokens.
    pub issuer: String,
    /// Their subject.
    pub subject: String,
    /// Which of them are good.
    pub epoch: PersonEpoch,
    /// What is known of the person; without revision if there is no account. A bot is in its owner's zone.
    pub account: Account,
    /// The newest notice that the person has accepted; a bot's owner, for it. 0 if none.
    pub notice: u64,
}

/// The person with this id.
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

/// The person who is this issuer's subject.
pub fn find_person<R: Rows>(rows: &R, issuer: &str, subject: &str) -> Result<Option<PersonView>, R::Error> {
    match rows.get(Table::Subject, &subject_key(issuer, subject))? {
        Some(row) => person(rows, expect_intact(decode_subject(&row), Table::Subject)),
        None => Ok(None),
    }
}

/// People above `after`, at most `limit`.
pub fn list_people<R: Rows>(rows: &R, after: Option<PersonId>, limit: usize) -> Result<Listing<PersonView>, R::Error> {
    let after = after.as_ref().map(PersonId::as_bytes);
    let ids = ids_after(rows, Table::Person, &[], after, limit.clamp(1, MAX_PAGE))?;
    let mut items = Vec::with_capacity(ids.items.len());
    for id in ids.items {
        items.extend(person(rows, PersonId::from_bytes(id))?);
    }
    Ok(Listing { items, more: ids.more })
}
