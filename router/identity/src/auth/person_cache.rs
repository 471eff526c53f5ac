//! A cache of recently resolved users, so that a reconnect storm does not reach the `meta` group.

use std::sync::{Mutex, PoisonError};

use hansard_domain::PersonId;

use super::generations::Generations;

/// A user as `meta` last reported them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct CachedPerson {
    pub(super) person: PersonId,
    pub(super) epoch: u64,
    pub(super) not_before_s: i64,
    /// The account has the operator role.
    pub(super) operator: bool,
    /// Two operators have removed the user's operator role, so a token's claim to that role is ignored.
    pub(super) denied: bool,
    /// The newest notice version that the user has accepted.
    pub(super) notice: u64,
    /// When this entry was fetched from `meta`, in Unix seconds.
    pub(super) fetched_s: i64,
}

/// Users by subject. The subject is a sufficient key, since a router accepts tokens from only one issuer.
#[derive(Debug)]
pub(super) struct PersonCache(Mutex<Generations<Box<str>, CachedPerson>>);

impl PersonCache {
    pub(super) fn new(capacity: usize) -> Self {
        Self(Mutex::new(Generations::new(capacity)))
    }

    pub(super) fn get(&self, subject: &str) -> Option<CachedPerson> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(subject)
    }

    pub(super) fn put(&self, subject: &str, known: CachedPerson) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).put(subject.into(), known);
    }
}
