//! Finds the users whose held messages no reviewer could release. A reviewer is any user with a scope that allows
//! reviews and covers the sender's messages.

use std::collections::BTreeSet;

use super::coverage::CoverageGap;
use super::read::segments_of;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::compliance::audit::{ListKind, RecordFilter, list, resolve_scope};
use crate::meta::identity::read::list_people;
use crate::meta::model::audit::{Grant, Scope};
use crate::meta::model::policy::Policy;
use crate::meta::model::policy::content::ContentAction;
use crate::meta::rows::users::principal_of;
use crate::store::rows::{Rows, Table, expect_intact};

/// A reviewer, and the users whose messages they can review. `None` means all users.
type Reviewer = (PersonId, Option<BTreeSet<PersonId>>);

/// Returns the content rules that hold messages for review, each with the users whose new messages no reviewer could
/// release.
pub fn unreviewed<R: Rows>(rows: &R, policy: &Policy, now_us: i64) -> Result<Vec<CoverageGap>, R::Error> {
    let holding = policy.spec().content.iter().filter(|rule| rule.action == ContentAction::Hold);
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
            let principal = principal_of(rows, person)?;
            let can_review = |(reviewer, senders): &Reviewer| {
                *reviewer != principal && senders.as_ref().is_none_or(|all| all.contains(&person))
            };
            if reviewers.iter().any(can_review) {
                continue;
            }
            let segments = segments_of(rows, policy, person)?;
            for rule in holding.iter().filter(|rule| rule.between.iter().any(|side| side.intersects(segments))) {
                CoverageGap::add(&mut found, &rule.name, person);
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
        let (page, next) = list(rows, ListKind::Scopes, &RecordFilter::default(), &after, MAX_PAGE)?;
        let scopes = page.into_iter().map(|(_, row)| expect_intact(Scope::decode(&row), Table::Scope));
        for scope in scopes.filter(|scope| scope.is_in_force(now_us) && scope.grant.includes(Grant::Reviews)) {
            // A scope with too many users to resolve grants no access.
            let Some(extent) = resolve_scope(rows, &scope)?.filter(|extent| extent.has_time(now_us)) else { continue };
            found.push((principal_of(rows, scope.auditor)?, extent.people.map(BTreeSet::from_iter)));
        }
        after = next;
        if after.is_empty() {
            return Ok(found);
        }
    }
}
