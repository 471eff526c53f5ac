//! Lists users by name, for the user directory that clients show. No index covers titles, offices or this order, so
//! accounts are scanned, up to a limit.

use std::collections::{BTreeSet, HashMap};

use super::read::{PersonView, find_people, person};
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::DIRECTORY_SUBJECT;
use crate::meta::model::names::words;
use crate::meta::rows::encoding::decode_person;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The attributes that are searched in addition to the display name.
const SEARCHED: [Attribute; 4] = [Attribute::UserName, Attribute::Title, Attribute::Office, Attribute::Department];

#[derive(Clone, Copy, Debug)]
pub struct RosterQuery<'a> {
    /// Word prefixes, all of which must match.
    pub words: &'a str,
    /// The last user of the previous page.
    pub after: Option<PersonId>,
    pub limit: usize,
    /// The maximum number of users to scan. Further users can only be found through the name index.
    pub scan_limit: usize,
}

/// A page of users, sorted by name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Roster {
    pub people: Vec<PersonView>,
    pub more: bool,
    /// Whether the scan limit was reached, so that matches may be missing.
    pub incomplete: bool,
}

/// Returns the active users who match the query and are visible to the caller. Bots are excluded.
pub fn roster<R: Rows>(
    rows: &R,
    query: RosterQuery<'_>,
    is_visible: impl Fn(PersonId) -> Result<bool, R::Error>,
) -> Result<Roster, R::Error> {
    let wanted: Vec<String> = words(query.words).collect();
    let after = query.after.map(|id| person(rows, id)).transpose()?.flatten();
    let after = after.map(|last| (name_words(&last.subject, &last.account.attributes), last.person));
    let mut found = BTreeSet::new();
    let mut consider = |id, subject: &str, account: &Attributes| {
        let sort_key = (name_words(subject, account), id);
        let is_listed =
            !account.has(Attribute::Inactive) && !account.has(Attribute::Bot) && subject != DIRECTORY_SUBJECT;
        if is_listed
            && after.as_ref().is_none_or(|after| sort_key > *after)
            && matches_all(&sort_key.0, account, &wanted)
        {
            found.insert(sort_key);
        }
    };
    let mut page = Roster { incomplete: scan(rows, query.scan_limit, &mut consider)?, ..Roster::default() };
    if page.incomplete {
        for named in find_people(rows, query.words, &[], MAX_PAGE, &is_visible)?.items {
            consider(named.person, &named.subject, &named.account.attributes);
        }
    }
    for (_, id) in found {
        if is_visible(id)? {
            page.more = page.people.len() == query.limit;
            if page.more {
                break;
            }
            page.people.extend(person(rows, id)?);
        }
    }
    Ok(page)
}

/// Visits the first `limit` users with their subjects and accounts. Returns whether there are more.
fn scan<R: Rows>(rows: &R, limit: usize, mut visit: impl FnMut(PersonId, &str, &Attributes)) -> Result<bool, R::Error> {
    let id_of = |key: &[u8]| PersonId::from_slice(key).expect("keys of these tables are people");
    let (mut subjects, mut first_unscanned, end) = (HashMap::new(), None, keys::end_of(&[]));
    rows.scan(Table::Person, &[], &end, false, &mut |key, row| {
        if subjects.len() == limit {
            first_unscanned = Some(key.to_vec());
        } else {
            subjects.insert(id_of(key), expect_intact(decode_person(row), Table::Person).1);
        }
        first_unscanned.is_none()
    })?;
    rows.scan(Table::Account, &[], first_unscanned.as_deref().unwrap_or(&end), false, &mut |key, row| {
        if let Some((id, subject)) = subjects.remove_entry(&id_of(key)) {
            visit(id, &subject, &expect_intact(Account::decode(row), Table::Account).attributes);
        }
        true
    })?;
    for (id, subject) in subjects {
        visit(id, &subject, &Attributes::default());
    }
    Ok(first_unscanned.is_some())
}

/// Returns the words of the user's display name.
fn name_words(subject: &str, account: &Attributes) -> Vec<String> {
    let names = [Attribute::Name, Attribute::UserName].map(|attribute| account.text(attribute));
    words(names.into_iter().find(|name| !name.is_empty()).unwrap_or(subject)).collect()
}

fn matches_all(name: &[String], account: &Attributes, wanted: &[String]) -> bool {
    wanted.iter().all(|wanted| {
        let mut others = SEARCHED.iter().flat_map(|attribute| words(account.text(*attribute)));
        name.iter().any(|word| word.starts_with(wanted)) || others.any(|word| word.starts_with(wanted))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::command::MetaAction;
    use crate::meta::command::account::AccountAction;
    use crate::meta::testkit::{ANN, BEN, CID, OLGA, World};
    use crate::rules::rule_id::RuleId;

    const PAT: PersonId = PersonId::from_bytes([2; 16]);
    const ALL: RosterQuery<'_> = RosterQuery { words: "", after: None, limit: 10, scan_limit: 10 };

    fn world() -> World {
        let mut world = World::with_operator();
        let in_denver = |name| Attributes::default().with(Attribute::Name, name).with(Attribute::Office, "Denver");
        for (person, changes) in [
            (ANN, in_denver("Zoe Ames").with(Attribute::Title, "Network engineer")),
            (BEN, in_denver("Émile Roy").with(Attribute::Department, "Sales")),
            (CID, in_denver("Cid").with(Attribute::Inactive, [1])),
        ] {
            world.ok(OLGA, RuleId::OperatorsOperate, AccountAction::ChangeAccount { person, revision: 0, changes });
        }
        world.run(
            PersonId::SYSTEM,
            0,
            MetaAction::EnrollPerson { person: PAT, issuer: "i".into(), subject: "pat".into() },
        );
        world
    }

    fn ids(Ok(page): Result<Roster, !>) -> (Vec<PersonId>, bool, bool) {
        (page.people.iter().map(|found| found.person).collect(), page.more, page.incomplete)
    }

    #[test]
    fn active_users_are_sorted_by_name_and_searchable_by_profile() {
        let world = world();
        let found = |words| ids(roster(&world.rows, RosterQuery { words, ..ALL }, |_| Ok(true))).0;
        assert_eq!(found(""), [BEN, OLGA, PAT, ANN]);
        assert_eq!(found("den"), [BEN, ANN]);
        assert_eq!(found("Denver eng"), [ANN]);
        assert_eq!(found("emile sales"), [BEN]);
    }

    #[test]
    fn pagination_skips_hidden_users() {
        let world = world();
        let page = |after| ids(roster(&world.rows, RosterQuery { after, limit: 2, ..ALL }, |id| Ok(id != OLGA)));
        assert_eq!(page(None), (vec![BEN, PAT], true, false));
        assert_eq!(page(Some(PAT)), (vec![ANN], false, false));
    }

    #[test]
    fn users_past_scan_limit_are_found_through_name_index() {
        let world = world();
        let found = |words| ids(roster(&world.rows, RosterQuery { words, scan_limit: 2, ..ALL }, |_| Ok(true)));
        assert_eq!(found(""), (vec![OLGA, PAT], false, true));
        assert_eq!(found("zoe"), (vec![ANN], false, true));
    }
}
