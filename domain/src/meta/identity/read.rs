//! Looks up users, groups and credentials.

use std::collections::BTreeSet;

use super::delegation::Delegation;
use super::invitees;
use crate::base::ids::{CredentialId, GroupId, PersonId};
use crate::limits::MAX_PAGE;
use crate::lookup::listing::{Listing, ids_after};
use crate::meta::model::account::{Account, NotesKind, decode_notes, decode_owner};
use crate::meta::model::approval::Board;
use crate::meta::model::attributes::Attribute;
use crate::meta::model::credential::{Credential, decode_keyring};
use crate::meta::model::names::{Unique, WORD_BYTES, word_key, words, words_of};
use crate::meta::rows::audit::accepted;
use crate::meta::rows::bots::ever_owned;
use crate::meta::rows::encoding::{decode_epoch, decode_person, decode_subject, subject_key};
use crate::meta::rows::users::{account_of, notes_key};
use crate::meta::view::PersonEpoch;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// A user's identity, revocation state and account.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PersonView {
    pub person: PersonId,
    pub issuer: String,
    pub subject: String,
    /// Determines which of the user's tokens are valid.
    pub epoch: PersonEpoch,
    /// The account, which has revision 0 if the user has none. A bot has its owner's zone, and ends with a guest.
    pub account: Account,
    /// The version of the newest recording notice that the user, or a bot's owner, has accepted. 0 if there is none.
    pub notice: u64,
}

pub fn person<R: Rows>(rows: &R, person: PersonId) -> Result<Option<PersonView>, R::Error> {
    let Some(row) = rows.get(Table::Person, person.as_bytes())? else {
        return Ok(None);
    };
    let (issuer, subject) = expect_intact(decode_person(&row), Table::Person);
    let epoch = rows.get(Table::Epoch, person.as_bytes())?;
    let epoch = epoch.map_or(PersonEpoch::default(), |row| expect_intact(decode_epoch(&row), Table::Epoch));
    let mut account = account_of(rows, person)?;
    let owner = account.attributes.id(Attribute::Owner);
    if let Some(owner) = owner {
        if let zone @ Some(_) = account_of(rows, owner)?.attributes.number(Attribute::Zone) {
            account.attributes.set_number(Attribute::Zone, zone);
        }
        if Delegation::of(rows, person, |_| false)? == Delegation::Ended {
            account.attributes.set_flag(Attribute::Inactive, true);
        }
    }
    let notice = accepted(rows, owner.unwrap_or(person))?;
    Ok(Some(PersonView { person, issuer, subject, epoch, account, notice }))
}

/// Returns the user to whom this issuer's subject is linked.
pub fn find_person<R: Rows>(rows: &R, issuer: &str, subject: &str) -> Result<Option<PersonView>, R::Error> {
    match rows.get(Table::Subject, &subject_key(issuer, subject))? {
        Some(row) => person(rows, expect_intact(decode_subject(&row), Table::Subject)),
        None => Ok(None),
    }
}

pub fn list_people<R: Rows>(rows: &R, after: Option<PersonId>, limit: usize) -> Result<Listing<PersonView>, R::Error> {
    let after = after.as_ref().map(PersonId::as_bytes);
    let ids = ids_after(rows, Table::Person, &[], after, limit.clamp(1, MAX_PAGE))?;
    let mut items = Vec::with_capacity(ids.items.len());
    for id in ids.items {
        items.extend(person(rows, PersonId::from_bytes(id))?);
    }
    Ok(Listing { items, more: ids.more })
}

/// The maximum number of index rows scanned for one page, so that any search takes only milliseconds.
const MAX_SCANNED_ROWS: usize = 4 * MAX_PAGE;

/// The bots that a user owns, including deactivated ones. Below feature level 4, this reads all accounts.
pub fn owned_bots<R: Rows>(rows: &R, owner: PersonId) -> Result<Vec<PersonId>, R::Error> {
    let is_owned =
        |row: &[u8]| expect_intact(Account::decode(row), Table::Account).attributes.id(Attribute::Owner) == Some(owner);
    let mut bots = Vec::new();
    if let Some(candidates) = ever_owned(rows, owner)? {
        for bot in candidates {
            bots.extend(rows.get(Table::Account, bot.as_bytes())?.is_some_and(|row| is_owned(&row[..])).then_some(bot));
        }
        return Ok(bots);
    }
    rows.scan(Table::Account, &[], &keys::end_of(&[]), false, &mut |key, row| {
        if is_owned(row) {
            bots.extend(PersonId::from_slice(key).ok());
        }
        true
    })?;
    Ok(bots)
}

/// Returns the user with this user name, ignoring case.
pub fn person_by_user_name<R: Rows>(rows: &R, name: &str) -> Result<Option<PersonView>, R::Error> {
    person_of(rows, Unique::UserName, name)
}

/// Returns the user with this id in the company's directory.
pub fn person_by_external_id<R: Rows>(rows: &R, id: &str) -> Result<Option<PersonView>, R::Error> {
    person_of(rows, Unique::ExternalId, id)
}

fn person_of<R: Rows>(rows: &R, unique: Unique, text: &str) -> Result<Option<PersonView>, R::Error> {
    match owner(rows, unique, text)? {
        Some(id) => person(rows, PersonId::from_bytes(id)),
        None => Ok(None),
    }
}

fn owner<R: Rows>(rows: &R, unique: Unique, text: &str) -> Result<Option<[u8; 16]>, R::Error> {
    let row = rows.get(Table::Unique, &unique.key(text))?;
    Ok(row.map(|row| expect_intact(decode_owner(&row), Table::Unique)))
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SearchPage<T> {
    /// The results, ordered by the matching word.
    pub items: Vec<T>,
    /// The cursor for the next page. It is empty after the last page.
    pub next: Vec<u8>,
}

/// Searches users by prefixes of the words in their name, user name and e-mail address. Returns only users for whom
/// `is_visible` is true. `after` is the previous page's cursor.
pub fn find_people<R: Rows>(
    rows: &R,
    query: &str,
    after: &[u8],
    limit: usize,
    is_visible: impl Fn(PersonId) -> Result<bool, R::Error>,
) -> Result<SearchPage<PersonView>, R::Error> {
    let load = |id| {
        let id = PersonId::from_bytes(id);
        let found = if is_visible(id)? { person(rows, id)? } else { None };
        Ok(found.map(|view| (words_of(&view.account.attributes), view)))
    };
    find(rows, Table::PersonWord, query, (after, limit), load)
}

/// Searches groups by prefixes of the words in their name. `after` is the previous page's cursor.
pub fn find_groups<R: Rows>(rows: &R, query: &str, after: &[u8], limit: usize) -> Result<SearchPage<Group>, R::Error> {
    let load = |id| Ok(group(rows, GroupId::from_bytes(id))?.map(|found| (words_of(&found.1.attributes), found)));
    find(rows, Table::GroupWord, query, (after, limit), load)
}

/// Returns the items for which every query word is a prefix of one of their words. `load` returns an item's indexed
/// words and the item.
fn find<R: Rows, T>(
    rows: &R,
    table: Table,
    query: &str,
    (after, limit): (&[u8], usize),
    load: impl Fn([u8; 16]) -> Result<Option<(BTreeSet<String>, T)>, R::Error>,
) -> Result<SearchPage<T>, R::Error> {
    let (mut found, limit) = (SearchPage { items: Vec::new(), next: Vec::new() }, limit.clamp(1, MAX_PAGE));
    let prefixes: Vec<String> = words(query).collect();
    // Scan by the longest query word, which is likely to match the fewest rows.
    let Some(rarest) = prefixes.iter().max_by_key(|word| word.len()) else { return Ok(found) };
    let prefix = &word_key(rarest)[..rarest.len().min(WORD_BYTES)];
    let from = if after.starts_with(prefix) { keys::after(after) } else { prefix.to_vec() };
    let (mut scanned, mut more) = (Vec::new(), false);
    rows.scan(table, &from, &keys::end_of(prefix), false, &mut |key, _| {
        more = scanned.len() == MAX_SCANNED_ROWS;
        if !more {
            scanned.push(key.to_vec());
        }
        !more
    })?;
    let mut last = Vec::new();
    for key in scanned {
        if found.items.len() == limit {
            more = true;
            break;
        }
        let id = *key.last_chunk().expect("keys of these tables end with an id");
        last = key;
        let Some((item_words, item)) = load(id)? else { continue };
        // An item with several matching words is returned only at the first of them.
        let first = item_words.iter().map(|word| word_key(word)).find(|word| word.starts_with(prefix));
        if first.is_some_and(|first| last.starts_with(&first)) && matches_all(&item_words, &prefixes) {
            found.items.push(item);
        }
    }
    if more {
        found.next = last;
    }
    Ok(found)
}

fn matches_all(item_words: &BTreeSet<String>, prefixes: &[String]) -> bool {
    prefixes.iter().all(|prefixes| item_words.iter().any(|word| word.starts_with(prefixes.as_str())))
}

/// Returns a credential, unless it is a void reset link.
pub fn credential<R: Rows>(rows: &R, id: CredentialId) -> Result<Option<Credential>, R::Error> {
    let Some(row) = rows.get(Table::Credential, id.as_bytes())? else { return Ok(None) };
    let found = expect_intact(Credential::decode(&row), Table::Credential);
    Ok((!invitees::is_void(&found, |table, key| rows.get(table, key))?).then_some(found))
}

/// Returns the browser session that has this session id at the identity provider.
pub fn credential_by_session<R: Rows>(rows: &R, session: &str) -> Result<Option<CredentialId>, R::Error> {
    credential_by_session_key(rows, &Unique::Session.key(session))
}

pub(in crate::meta) fn credential_by_session_key<R: Rows>(
    rows: &R,
    key: &[u8; 32],
) -> Result<Option<CredentialId>, R::Error> {
    let row = rows.get(Table::Unique, key)?;
    Ok(row.map(|row| CredentialId::from_bytes(expect_intact(decode_owner(&row), Table::Unique))))
}

/// Returns the number of accounts that have a user name and are not bots.
pub fn count_users<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    let row = rows.get(Table::Board, keys::SINGLE)?;
    Ok(row.map_or(0, |row| expect_intact(Board::decode(&row), Table::Board).users))
}

/// Returns a user's credentials, the oldest first.
pub fn credentials_of<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<(CredentialId, Credential)>, R::Error> {
    let Some(row) = rows.get(Table::Keyring, person.as_bytes())? else { return Ok(Vec::new()) };
    let mut found = Vec::new();
    for (id, ..) in expect_intact(decode_keyring(&row), Table::Keyring) {
        found.extend(credential(rows, id)?.map(|credential| (id, credential)));
    }
    Ok(found)
}

pub type Group = (GroupId, Account);

pub fn group<R: Rows>(rows: &R, id: GroupId) -> Result<Option<Group>, R::Error> {
    let row = rows.get(Table::Group, id.as_bytes())?;
    Ok(row.map(|row| (id, expect_intact(Account::decode(&row), Table::Group))))
}

/// Returns the group with this name, ignoring case. If `name` is empty, looks up `external_id` instead.
pub fn find_group<R: Rows>(rows: &R, name: &str, external_id: &str) -> Result<Option<Group>, R::Error> {
    let found = match name.is_empty() {
        false => owner(rows, Unique::GroupName, name)?,
        true => owner(rows, Unique::GroupExternalId, external_id)?,
    };
    match found {
        Some(id) => group(rows, GroupId::from_bytes(id)),
        None => Ok(None),
    }
}

pub fn groups<R: Rows>(rows: &R, after: Option<GroupId>, limit: usize) -> Result<Listing<Group>, R::Error> {
    let after = after.as_ref().map(GroupId::as_bytes);
    let ids = ids_after(rows, Table::Group, &[], after, limit.clamp(1, MAX_PAGE))?;
    let mut items = Vec::with_capacity(ids.items.len());
    for id in ids.items {
        items.extend(group(rows, GroupId::from_bytes(id))?);
    }
    Ok(Listing { items, more: ids.more })
}

pub fn members_of<R: Rows>(
    rows: &R,
    group: GroupId,
    after: Option<&[u8; 16]>,
    limit: usize,
) -> Result<Listing<[u8; 16]>, R::Error> {
    ids_after(rows, Table::GroupMember, group.as_bytes(), after, limit.clamp(1, MAX_PAGE))
}

pub fn groups_of<R: Rows>(
    rows: &R,
    person: PersonId,
    after: Option<&[u8; 16]>,
    limit: usize,
) -> Result<Listing<[u8; 16]>, R::Error> {
    ids_after(rows, Table::PersonGroup, person.as_bytes(), after, limit.clamp(1, MAX_PAGE))
}

/// Returns the revision and text of an account's notes. The revision is 0 if there are none.
pub fn notes<R: Rows>(rows: &R, person: PersonId, kind: NotesKind) -> Result<(u64, String), R::Error> {
    let row = rows.get(Table::Notes, &notes_key(person, kind))?;
    Ok(row.map_or_else(Default::default, |row| expect_intact(decode_notes(&row), Table::Notes)))
}
