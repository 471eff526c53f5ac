//! Finds the scopes that are about a given person, who must not erase what they cover.

use super::read::reach;
use super::rows::{Scope, ScopeState, decode};
use super::{Listed, Reach, RecordFilter, list};
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::accounts::voice_of;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// What scopes show that are asked for or in force.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LookedFor {
    /// Those that name the person, alone or in a group.
    pub own: Vec<Reach>,
    /// All.
    pub all: Vec<Reach>,
}

/// What is looked for now, and what of it is about a person.
pub fn looked_for<R: Rows>(rows: &R, person: PersonId, now_us: i64) -> Result<LookedFor, R::Error> {
    let (own, mut found, mut after) = (voice_of(rows, person)?, LookedFor::default(), Vec::new());
    loop {
        let (scopes, next) = list(rows, Listed::Scopes, &RecordFilter::default(), &after, MAX_PAGE)?;
        for scope in scopes.into_iter().map(|(_, row)| expect_intact(decode::<Scope>(&row), Table::Scope)) {
            if scope.state == ScopeState::Ended || now_us >= scope.ends_us {
                continue;
            }
            let mut about = false;
            for named in &scope.extent.people {
                about |= voice_of(rows, *named)? == own;
            }
            for group in &scope.extent.groups {
                about |= rows.get(Table::GroupMember, &keys::pair(group.as_bytes(), own.as_bytes()))?.is_some();
            }
            // Of more people than can be looked for, all that they see.
            let shown = reach(rows, &scope)?.unwrap_or_else(|| Reach { until_us: i64::MAX, ..Reach::default() });
            found.own.extend(about.then(|| shown.clone()));
            found.all.push(shown);
        }
        after = next;
        if after.is_empty() {
            return Ok(found);
        }
    }
}
