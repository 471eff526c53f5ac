//! Finds which rules apply to which users, so that a change of zone, group or policy cannot exempt a user from a rule
//! unnoticed.

use std::collections::BTreeSet;

use super::read::standing;
use super::rules::Book;
use super::segments::Segments;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::accounts::Attribute;
use crate::meta::{list_people, person};
use crate::store::rows::{MemRows, Rows};

/// The maximum number of example users reported per rule.
const NAMED: usize = 10;

/// A rule that no longer applies to some users, or that holds messages that no reviewer could release.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EndingRule {
    /// The rule's name.
    pub rule: String,
    /// The number of affected users.
    pub people: u64,
    /// Up to ten of the affected users.
    pub some: Vec<PersonId>,
}

impl Book {
    /// Returns the names of the rules that apply to a user in these segments.
    pub fn speaks_of(&self, person: Segments) -> BTreeSet<&str> {
        let chapters = self.chapters();
        let between = |sides: &[Segments; 2]| sides.iter().any(|side| side.meets(person));
        let rules = chapters.rules.iter().filter(|rule| between(&rule.between)).map(|rule| rule.name.as_str());
        let content = chapters.content.iter().filter(|rule| between(&rule.between)).map(|rule| rule.name.as_str());
        let files = chapters.files.iter().filter(|rule| between(&[rule.from, rule.to])).map(|rule| rule.name.as_str());
        rules.chain(content).chain(files).collect()
    }
}

impl EndingRule {
    /// Adds a user to the rule's entry in `all`, creating the entry if needed.
    pub(super) fn note(all: &mut Vec<Self>, rule: &str, person: PersonId) {
        match all.iter_mut().find(|ending| ending.rule == rule) {
            Some(ending) => {
                ending.people += 1;
                if ending.some.len() < NAMED {
                    ending.some.push(person);
                }
            }
            None => all.push(Self { rule: rule.to_owned(), people: 1, some: vec![person] }),
        }
    }
}

/// Returns the rules that would stop applying to some users if policy `next` replaced policy `now`.
pub fn ending<R: Rows>(rows: &R, now: &Book, next: &Book) -> Result<Vec<EndingRule>, R::Error> {
    lost_rules(rows, next, |person| Ok(now.speaks_of(standing(rows, now, person)?)))
}

/// Returns the rules that applied to some users in the `earlier` rows, but no longer do because their groups or zones
/// changed.
pub fn ended<R: Rows>(rows: &R, earlier: &MemRows, book: &Book) -> Result<Vec<EndingRule>, R::Error> {
    lost_rules(rows, book, |id| {
        // A user who did not exist yet had no rules, not even those of the default zone.
        let Ok(was_there) = person(earlier, id);
        let Ok(segments) = standing(earlier, book, id);
        Ok(was_there.map_or_else(BTreeSet::new, |_| book.speaks_of(segments)))
    })
}

/// Returns the rules that each user `had` but that no longer apply under `policy`. Deactivated users are skipped.
fn lost_rules<'a, R: Rows>(
    rows: &R,
    book: &'a Book,
    had: impl Fn(PersonId) -> Result<BTreeSet<&'a str>, R::Error>,
) -> Result<Vec<EndingRule>, R::Error> {
    let (mut found, mut after) = (Vec::new(), None);
    loop {
        let page = list_people(rows, after, MAX_PAGE)?;
        after = page.items.last().map(|last| last.person);
        let active = page.items.into_iter().filter(|view| !view.account.attributes.has(Attribute::Inactive));
        for person in active.map(|view| view.person) {
            let kept = book.speaks_of(standing(rows, book, person)?);
            for rule in had(person)?.difference(&kept) {
                EndingRule::note(&mut found, rule, person);
            }
        }
        if !page.more {
            return Ok(found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::book::{Chapters, ContentRule, Zone};

    #[test]
    fn zone_rules_apply_only_to_users_in_that_zone() {
        let [inside, dmz, outside] = Zone::ALL.map(Segments::zone);
        let rule = |name: &str, between| ContentRule {
            name: name.into(),
            words: vec!["word".into()],
            between,
            ..ContentRule::default()
        };
        let content = vec![rule("cards", [inside, outside]), rule("all", [Segments::EVERYBODY; 2])];
        let book = Book::new(Chapters { content, ..Chapters::default() }).expect("a policy");
        assert_eq!(book.speaks_of(inside), BTreeSet::from(["all", "cards"]));
        assert_eq!(book.speaks_of(dmz), BTreeSet::from(["all"]));
    }
}
