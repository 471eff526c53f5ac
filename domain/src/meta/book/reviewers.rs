//! Finds the users whose held messages no reviewer could release. A reviewer is any user with a scope that covers the
//! sender's messages.

use std::collections::BTreeSet;

use super::content::ContentAction;
use super::coverage::EndingRule;
use super::read::standing;
use super::rules::Book;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::accounts::audit::{Listed, RecordFilter, Scope, list, reach};
use crate::meta::accounts::voice_of;
use crate::meta::list_people;
use crate::store::rows::{Rows, Table, expect_intact};

/// A reviewer, and the users whose messages they can review. `None` means all users.
type Reviewer = (PersonId, Option<BTreeSet<PersonId>>);

/// Returns the rules that hold messages, each with the users whose new messages no reviewer could release.
pub fn unreviewed<R: Rows>(rows: &R, book: &Book, now_us: i64) -> Result<Vec<EndingRule>, R::Error> {
    let holding = book.chapters().content.iter().filter(|rule| rule.answer == ContentAction::Hold);
    let (holding, mut found, mut after) = (holding.collect::<Vec<_>>(), Vec::new(), None);
    if holding.is_empty() {
        return Ok(found);
    }
    let reviewers = reviewers(rows, now_us)?;
    loop {
        let page = list_people(rows, after, MAX_PAGE)?;
        after = page.items.last().map(|last| last.person);
        for person in page.items.into_iter().map(|view| view.person) {
            // Users cannot review their own messages or those of their bots.
            let voice = voice_of(rows, person)?;
            let sees =
                |(who, whose): &Reviewer| *who != voice && whose.as_ref().is_none_or(|all| all.contains(&person));
            if reviewers.iter().any(sees) {
                continue;
            }
            let standing = standing(rows, book, person)?;
            for rule in holding.iter().filter(|rule| rule.between.iter().any(|side| side.meets(standing))) {
                EndingRule::note(&mut found, &rule.name, person);
            }
        }
        if !page.more {
            return Ok(found);
        }
    }
}

fn reviewers<R: Rows>(rows: &R, now_us: i64) -> Result<Vec<Reviewer>, R::Error> {
    let (mut found, mut after) = (Vec::new(), Vec::new());
    loop {
        let (page, next) = list(rows, Listed::Scopes, &RecordFilter::default(), &after, MAX_PAGE)?;
        let scopes = page.into_iter().map(|(_, row)| expect_intact(Scope::decode(&row), Table::Scope));
        for scope in scopes.filter(|scope| scope.is_in_force(now_us)) {
            // A scope with too many users to resolve grants no access.
            let Some(reach) = reach(rows, &scope)?.filter(|reach| reach.has_time(now_us)) else { continue };
            found.push((voice_of(rows, scope.auditor)?, reach.people.map(BTreeSet::from_iter)));
        }
        after = next;
        if after.is_empty() {
            return Ok(found);
        }
    }
}
