//! Which rules apply to which people, so that a change of zone, group or book does not free a person of a rule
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

/// People whom the answer names for each rule.
const NAMED: usize = 10;

/// A rule that speaks of some people no more, or holds messages that nobody could release.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EndingRule {
    /// Its name.
    pub rule: String,
    /// Of how many.
    pub people: u64,
    /// Some of them.
    pub some: Vec<PersonId>,
}

impl Book {
    /// The names of the rules that speak of somebody of these segments.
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
    /// Counts a person for a rule.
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

/// The rules of one book that by the next one speak of people no more of whom they speak now.
pub fn ending<R: Rows>(rows: &R, now: &Book, next: &Book) -> Result<Vec<EndingRule>, R::Error> {
    lost_rules(rows, next, |person| Ok(now.speaks_of(standing(rows, now, person)?)))
}

/// The rules of a book that spoke of people by `earlier` rows and do so no more, as their groups or zones have changed.
pub fn ended<R: Rows>(rows: &R, earlier: &MemRows, book: &Book) -> Result<Vec<EndingRule>, R::Error> {
    lost_rules(rows, book, |id| {
        // Somebody who came later had no rules, and not those of the default zone.
        let Ok(was_there) = person(earlier, id);
        let Ok(segments) = standing(earlier, book, id);
        Ok(was_there.map_or_else(BTreeSet::new, |_| book.speaks_of(segments)))
    })
}

/// Of the rules that each person `had`, those that don't speak of them by `book`. People who have left are passed over.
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
    fn who_moves_to_another_zone_loses_the_rules_that_name_the_one_before() {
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
