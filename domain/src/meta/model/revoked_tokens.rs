//! The revoked tokens, indexed by id and by expiry.

use std::fmt;
use std::sync::Arc;

use rpds::RedBlackTreeSetSync;

use super::journal_map::{ChangedEntries, JournalMap};

/// The expiry time of each revoked token, in Unix seconds, by token id (`jti`). It is copied in constant time.
#[derive(Clone, Default)]
pub struct RevokedTokens {
    by_id: JournalMap<Arc<str>, i64>,
    by_expiry: RedBlackTreeSetSync<(i64, Arc<str>)>,
}

impl RevokedTokens {
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub fn expiry_of(&self, token: &str) -> Option<i64> {
        self.by_id.get(token).copied()
    }

    pub fn contains_key(&self, token: &str) -> bool {
        self.expiry_of(token).is_some()
    }

    /// Lists the tokens that expired before `time_s`, oldest first.
    pub fn expired_before(&self, time_s: i64) -> impl Iterator<Item = &Arc<str>> {
        self.by_expiry.iter().take_while(move |(expires_s, _)| *expires_s < time_s).map(|(_, token)| token)
    }

    /// See [`JournalMap::insert`].
    pub fn insert(&mut self, token: &str, expires_s: i64, revision: u64) {
        let token: Arc<str> = token.into();
        self.remove(&token);
        self.by_expiry.insert_mut((expires_s, token.clone()));
        self.by_id.insert(token, expires_s, revision);
    }

    /// See [`JournalMap::load`]. Each token may be loaded only once.
    pub fn load(&mut self, token: &str, expires_s: i64, revision: u64) {
        let token: Arc<str> = token.into();
        self.by_expiry.insert_mut((expires_s, token.clone()));
        self.by_id.load(token, expires_s, revision);
    }

    pub fn remove(&mut self, token: &Arc<str>) {
        if let Some(expires_s) = self.expiry_of(token) {
            self.by_expiry.remove_mut(&(expires_s, token.clone()));
            self.by_id.remove(token);
        }
    }

    /// See [`JournalMap::changed_after`].
    pub fn changed_after(&self, revision: u64) -> ChangedEntries<Arc<str>, i64> {
        self.by_id.changed_after(revision)
    }
}

impl PartialEq for RevokedTokens {
    fn eq(&self, other: &Self) -> bool {
        self.by_id == other.by_id
    }
}

impl Eq for RevokedTokens {}

impl fmt::Debug for RevokedTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.by_id.fmt(f)
    }
}
