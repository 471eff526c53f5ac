//! Leases on tasks that one router performs on behalf of all routers. A leader grants the leases, and keeps
//! them in memory, so a new leader starts with none.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use bytes::Bytes;
use hansard_proto::cluster::v1 as wire;
use tokio::time::Instant;

const MAX_TASKS: usize = 4_096;
/// The maximum duration of a lease without renewal.
const MAX_LEASE: Duration = Duration::from_secs(600);

/// The router that holds each task's lease, and when the lease expires.
#[derive(Default)]
pub(crate) struct TaskLeases(Mutex<HashMap<String, (Bytes, Instant)>>);

impl TaskLeases {
    /// Acquires or renews a task's lease. Returns `true` if the lease was free or this router already held it.
    pub(crate) fn take(&self, request: &wire::TakeTurn, now: Instant) -> bool {
        let mut leases = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        leases.retain(|_, (_, until)| *until > now);
        let own = match leases.get(&request.what) {
            Some((router, _)) => *router == request.router,
            None => leases.len() < MAX_TASKS,
        };
        if own {
            let holds = Duration::from_secs(request.holds_s.into()).min(MAX_LEASE);
            leases.insert(request.what.clone(), (request.router.clone(), now + holds));
        }
        own
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise directory-is-synced.
    #[test]
    fn router_holds_task_lease_until_it_stops_renewing() {
        let (leases, start) = (TaskLeases::default(), Instant::now());
        let take = |router: u8, after_s: u64| {
            let request = wire::TakeTurn { what: "ldap".to_owned(), router: vec![router; 16].into(), holds_s: 20 };
            leases.take(&request, start + Duration::from_secs(after_s))
        };
        assert!(take(1, 0) && !take(2, 10) && take(1, 15));
        assert!(!take(2, 30) && take(2, 36) && !take(1, 37));
    }
}
