//! Finds the scopes that cover a given user, who must not erase the content of those scopes.

use super::read::reach;
use super::rows::{Scope, ScopeState, decode};
use super::{Listed, Reach, RecordFilter, list};
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::accounts::voice_of;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The extents of the pending and active scopes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LookedFor {
    /// The scopes that name the user, directly or through a group.
    pub own: Vec<Reach>,
    pub all: Vec<Reach>,
}

/// Returns the extents of all pending and active scopes, and separately those that cover `person`.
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
            // If the groups have too many members to resolve, assume that the scope covers everything.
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
