//! A cache of recently resolved people, so that a reconnect storm does not reach the meta group.

use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::PersonId;
use hansard_router_base::limits::PEOPLE_CACHE;

use super::generations::Generations;

/// A person as `meta` last reported them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct CachedPerson {
    pub(super) person: PersonId,
    pub(super) epoch: u64,
    pub(super) not_before_s: i64,
    /// The account has the operator role.
    pub(super) operator: bool,
    /// Two people have removed the operator role, so the token's claim to it is ignored.
    pub(super) denied: bool,
    /// The newest notice that the person has accepted.
    pub(super) notice: u64,
    /// When this was fetched from meta, in seconds UTC.
    pub(super) told_s: i64,
}

/// People by issuer and subject.
#[derive(Debug)]
pub(super) struct PersonCache(Mutex<Generations<(Arc<str>, String), CachedPerson>>);

impl Default for PersonCache {
    fn default() -> Self {
        Self(Mutex::new(Generations::new(PEOPLE_CACHE)))
    }
}

impl PersonCache {
    pub(super) fn get(&self, issuer: &Arc<str>, subject: &str) -> Option<CachedPerson> {
        let key = (issuer.clone(), subject.to_owned());
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&key)
    }

    pub(super) fn put(&self, issuer: Arc<str>, subject: String, known: CachedPerson) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).put((issuer, subject), known);
    }
}
