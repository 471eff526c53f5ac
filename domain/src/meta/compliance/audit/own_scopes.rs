//! Finds the scopes that cover a given user, who must not erase the content of those scopes.

use super::read::{ListKind, RecordFilter, list, resolve_scope};
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::model::audit::{Scope, ScopeState};
use crate::meta::model::encoding::decode;
use crate::meta::model::extent::ResolvedExtent;
use crate::meta::rows::users::principal_of;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The extents of the pending and active scopes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OpenScopes {
    /// The scopes that name the user, directly or through a group.
    pub own: Vec<ResolvedExtent>,
    pub all: Vec<ResolvedExtent>,
}

/// Returns the extents of all pending and active scopes, and separately those that cover `person`.
pub fn open_scope_extents<R: Rows>(rows: &R, person: PersonId, now_us: i64) -> Result<OpenScopes, R::Error> {
    let (own, mut found, mut after) = (principal_of(rows, person)?, OpenScopes::default(), Vec::new());
    loop {
        let (scopes, next) = list(rows, ListKind::Scopes, &RecordFilter::default(), &after, MAX_PAGE)?;
        for scope in scopes.into_iter().map(|(_, row)| expect_intact(decode::<Scope>(&row), Table::Scope)) {
            if scope.state == ScopeState::Ended || now_us >= scope.ends_us {
                continue;
            }
            let mut covers_person = false;
            for named in &scope.extent.people {
                covers_person |= principal_of(rows, *named)? == own;
            }
            for group in &scope.extent.groups {
                covers_person |= rows.get(Table::GroupMember, &keys::pair(group.as_bytes(), own.as_bytes()))?.is_some();
            }
            // If the groups have too many members to resolve, assume that the scope covers everything.
            let extent = resolve_scope(rows, &scope)?
                .unwrap_or_else(|| ResolvedExtent { until_us: i64::MAX, ..ResolvedExtent::default() });
            found.own.extend(covers_person.then(|| extent.clone()));
            found.all.push(extent);
        }
        after = next;
        if after.is_empty() {
            return Ok(found);
        }
    }
}
