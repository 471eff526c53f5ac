//! Leases on tasks that one router does on behalf of all. Only the leader of meta grants them, from memory: a new
//! leader starts with none.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use bytes::Bytes;
use hansard_proto::cluster::v1 as wire;
use tokio::time::Instant;

/// The most tasks that can be leased to a single router; more than exist.
const TURNS: usize = 64;
/// The longest that a lease lasts without renewal.
const LONGEST: Duration = Duration::from_secs(600);

/// For each task, the router whose turn it is, and until when.
#[derive(Default)]
pub(crate) struct Turns(Mutex<HashMap<String, (Bytes, Instant)>>);

impl Turns {
    /// Takes or renews a task's lease. Returns true if it was free or this router already held it.
    pub(crate) fn take(&self, wanted: &wire::TakeTurn, now: Instant) -> bool {
        let mut turns = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, (_, until)| *until > now);
        let own = match turns.get(&wanted.what) {
            Some((router, _)) => *router == wanted.router,
            None => turns.len() < TURNS,
        };
        if own {
            let holds = Duration::from_secs(wanted.holds_s.into()).min(LONGEST);
            turns.insert(wanted.what.clone(), (wanted.router.clone(), now + holds));
        }
        own
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise directory-is-followed.
    #[test]
    fn a_turn_is_one_routers_until_it_is_silent() {
        let (turns, start) = (Turns::default(), Instant::now());
        let take = |router: u8, after_s: u64| {
            let wanted = wire::TakeTurn { what: "ldap".to_owned(), router: vec![router; 16].into(), holds_s: 20 };
            turns.take(&wanted, start + Duration::from_secs(after_s))
        };
        assert!(take(1, 0) && !take(2, 10) && take(1, 15));
        assert!(!take(2, 30) && take(2, 36) && !take(1, 37));
    }
}
