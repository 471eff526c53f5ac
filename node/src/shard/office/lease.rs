//! The office lease: how long this node may keep accepting changes after its last contact with `meta`.
//!
//! To renew the lease, the node notes the time, asks a quorum of `meta` for its commit index, and applies up to that
//! index. Any entry that fences the office is then either applied here, or was committed after the noted time. So one
//! lease period after a fence, this node is certain to have stopped proposing.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::{MetaView, NodeState};
use hansard_runtime::{Clock, Moment, clock::ManualClock};
use tokio::sync::watch;

use crate::raft::NodeInfo;
use crate::sync::Mutex;

/// Irreversible actions require contact with `meta` within this time. `meta` is polled every second, and both its
/// leader and that leader's quorum may be on another continent.
const RECENT_CONTACT: Duration = Duration::from_secs(3);

/// After this long without contact to `meta`, an office counts as isolated whatever its lease, and routers admit no new
/// clients.
const ISOLATED_AFTER: Duration = Duration::from_secs(10);

/// Returns how long an office with a lease of `lease_s` seconds may be without contact before it counts as isolated.
pub(crate) fn silence(lease_s: u64) -> Duration {
    ISOLATED_AFTER.min(Duration::from_secs(lease_s) / 4)
}

/// The state of an office's lease, for a node or for a shard. Times are microseconds UTC, and 0 if unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseState {
    /// `meta` is reachable.
    Connected,
    /// `meta` has not responded since this process started, but it is too early to assume a network partition.
    Starting,
    /// `meta` is unreachable, but the lease is still valid.
    Isolated {
        /// The time of the last contact with `meta`.
        since_us: i64,
        left: Duration,
    },
    /// The lease has expired. Nothing is proposed until `meta` responds again.
    Expired {
        /// The time of the last contact with `meta`.
        since_us: i64,
    },
}

/// Tracks this node's last contact with `meta`, for all its shards.
pub(crate) struct OfficeLease {
    local: NodeInfo,
    clock: Arc<dyn Clock>,
    view: Mutex<watch::Receiver<Arc<MetaView>>>,
    renewals: Mutex<Renewals>,
}

#[derive(Clone, Copy, Default)]
struct Renewals {
    /// When this process first tried to renew the lease.
    first: Option<Moment>,
    /// When the latest successful renewal started.
    confirmed: Option<Moment>,
    /// The shortest lease, in seconds, found in a shard's rows. This node's replica of `meta` may not know of it.
    stored_lease_s: Option<u64>,
}

impl OfficeLease {
    pub(in crate::shard) fn new(local: NodeInfo, clock: Arc<dyn Clock>) -> Self {
        let (_, view) = watch::channel(Arc::default());
        Self { local, clock, view: Mutex::new(view), renewals: Mutex::default() }
    }

    /// Uses `view` as the source of office settings from now on.
    pub(in crate::shard) fn follow(&self, view: watch::Receiver<Arc<MetaView>>) {
        *self.view.lock() = view;
    }

    pub(in crate::shard) fn view(&self) -> Arc<MetaView> {
        self.view.lock().borrow().clone()
    }

    pub(in crate::shard) fn site(&self) -> &str {
        &self.local.site
    }

    pub(in crate::shard) fn clock(&self) -> &dyn Clock {
        &*self.clock
    }

    /// Registers a lease found in a shard's rows, so that `meta` is polled even if this node's view has no offices.
    pub(super) fn require(&self, lease_s: u64) {
        let mut renewals = self.renewals.lock();
        renewals.stored_lease_s = Some(renewals.stored_lease_s.map_or(lease_s, |known| known.min(lease_s)));
    }

    /// Returns the shortest time after which any office counts as isolated. Returns `None` without offices, in which
    /// case `meta` is not polled.
    pub(crate) fn shortest_silence(&self) -> Option<Duration> {
        let stored_lease_s = self.renewals.lock().stored_lease_s;
        self.view().offices.values().map(|office| office.lease_s).chain(stored_lease_s).min().map(silence)
    }

    /// Returns the time after which this node's office counts as isolated. A node outside any office uses the shortest
    /// time of all offices.
    fn own_silence(&self) -> Option<Duration> {
        let own = self.view().offices.get(self.site()).map(|office| silence(office.lease_s));
        own.or_else(|| self.shortest_silence())
    }

    /// Renews the lease as of the start of this call, if `confirm` reports that this node has applied everything that
    /// `meta` has committed.
    pub(crate) async fn renew(&self, confirm: impl Future<Output = bool>) {
        let started = Moment::now(self.clock());
        self.renewals.lock().first.get_or_insert(started);
        if confirm.await {
            self.renewals.lock().confirmed = Some(started);
        }
    }

    /// Returns an upper bound on the time since the last contact with `meta`, or `None` if there has been no contact
    /// since this process started.
    pub(crate) fn age(&self) -> Option<Duration> {
        let confirmed = self.renewals.lock().confirmed;
        if bug::is(Bug::LeaseByWallClock) {
            // The deliberate bug: this clock has no uptime, so only wall-clock time counts.
            return confirmed.map(|confirmed| confirmed.elapsed(&ManualClock::new(self.clock.now_us())));
        }
        confirmed.map(|confirmed| confirmed.elapsed(self.clock()))
    }

    /// Whether this node has very recently confirmed that its replica of `meta` is up to date. Always true without
    /// offices.
    pub(crate) fn can_reach_meta(&self) -> bool {
        self.own_silence().is_none_or(|silence| self.age().is_some_and(|age| age < silence.min(RECENT_CONTACT)))
    }

    /// Whether `meta` has been unreachable for long enough that the office counts as isolated. Always false without
    /// offices.
    pub(crate) fn is_silent(&self) -> bool {
        self.own_silence().is_some_and(|silence| self.is_silent_for(silence))
    }

    pub(in crate::shard) fn is_silent_for(&self, silence: Duration) -> bool {
        let Renewals { first, confirmed, .. } = *self.renewals.lock();
        confirmed.or(first).is_some_and(|last| last.elapsed(self.clock()) >= silence)
    }

    /// Whether the cluster has permanently fenced this node, by failing over its office or decommissioning it.
    pub(super) fn is_fenced(&self, view: &MetaView) -> bool {
        let is_gone = || view.nodes.get(&self.local.id).is_some_and(|node| node.state == NodeState::Decommissioned);
        (!view.offices.is_empty() && is_gone()) || view.is_fenced(self.local.id)
    }

    /// Returns the state of a lease of `lease_s` seconds. `is_recorded` says that a shard's audit log already records
    /// the office as isolated. `inherited` returns the time since the last contact with `meta` according to that
    /// shard's rows.
    pub(in crate::shard) fn lease_state(
        &self,
        lease_s: u64,
        is_recorded: bool,
        inherited: impl FnOnce() -> Option<Duration>,
    ) -> LeaseState {
        let (own, silence) = (self.age(), silence(lease_s));
        // The view is read after the confirmation, so that it includes everything that the confirmation covers.
        if self.is_fenced(&self.view()) {
            return LeaseState::Expired { since_us: 0 };
        }
        match own {
            Some(age) if age < silence => return LeaseState::Connected,
            None if !is_recorded && !self.is_silent_for(silence) => return LeaseState::Starting,
            _ => {}
        }
        let age = match (own, inherited()) {
            // The time in the rows comes from another machine's clock, so it overrides this node's own measurement only
            // if it is clearly more recent.
            (Some(own), Some(inherited)) => Some(own.min(inherited.saturating_add(silence))),
            (own, inherited) => own.or(inherited),
        };
        let since_us = age.map_or(0, |age| self.clock.now_us().saturating_sub(micros(age)));
        match age.and_then(|age| Duration::from_secs(lease_s).checked_sub(age)).filter(|left| !left.is_zero()) {
            Some(left) => LeaseState::Isolated { since_us, left },
            None => LeaseState::Expired { since_us },
        }
    }
}

/// The age of the last contact with `meta` that is noted in a shard's rows. The age is taken from the wall clock once
/// and tracked as a [`Moment`] from then on, so that setting the clock back cannot extend the lease.
#[derive(Clone, Copy)]
pub(super) struct Inherited {
    contact_us: i64,
    read_at: Moment,
    age_then: Duration,
    /// Whether the clock was behind the audit log, in which case it cannot show how long the machine was off.
    is_invalid: bool,
}

impl Inherited {
    /// Returns the age of the contact at `contact_us`, or `None` if this machine's clock cannot determine it. `last_us`
    /// is the time of the audit log's newest entry.
    pub(in crate::shard) fn age(
        known: &mut Option<Self>,
        clock: &dyn Clock,
        (contact_us, last_us): (i64, i64),
        lease_s: u64,
    ) -> Option<Duration> {
        let (now_us, last_us) = (clock.now_us(), last_us.max(contact_us));
        let first_read =
            Self { contact_us, read_at: Moment::now(clock), age_then: between(contact_us, now_us), is_invalid: false };
        let inherited = known.insert(known.filter(|known| known.contact_us == contact_us).unwrap_or(first_read));
        if bug::is(Bug::RestartRenewsLease) {
            return Some(inherited.read_at.elapsed(clock));
        }
        // Tolerate some clock skew: half of the margin that a forced failover waits beyond the lease.
        inherited.is_invalid |= between(now_us, last_us) > Duration::from_secs(lease_s) / 20;
        (!inherited.is_invalid).then(|| {
            inherited.age_then.saturating_add(inherited.read_at.elapsed(clock)).max(between(contact_us, last_us))
        })
    }
}

/// Returns the time between two wall-clock timestamps, or zero if `to_us` is the earlier one.
pub(in crate::shard) fn between(from_us: i64, to_us: i64) -> Duration {
    Duration::from_micros(u64::try_from(to_us.saturating_sub(from_us)).unwrap_or(0))
}

pub(in crate::shard) fn micros(time: Duration) -> i64 {
    i64::try_from(time.as_micros()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000;
    const NOW: i64 = 1_700_000_000 * SECOND;
    const LEASE_S: u64 = 100;

    fn lease() -> (Arc<ManualClock>, OfficeLease) {
        let clock = Arc::new(ManualClock::new(NOW));
        (clock.clone(), OfficeLease::new(NodeInfo::default(), clock))
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    // Promise leases-expire.
    #[tokio::test]
    async fn lease_runs_from_renewal_start_despite_clock_changes() {
        let (clock, lease) = lease();
        let lease_state = || lease.lease_state(LEASE_S, false, || None);
        assert!(lease.can_reach_meta() && !lease.is_silent(), "there are no offices");
        lease.require(LEASE_S);
        assert_eq!((lease_state(), lease.can_reach_meta()), (LeaseState::Starting, false));
        let slowly = async {
            clock.advance(2 * SECOND);
            true
        };
        lease.renew(slowly).await;
        assert_eq!((lease_state(), lease.can_reach_meta()), (LeaseState::Connected, true));
        clock.advance(SECOND);
        assert_eq!((lease_state(), lease.can_reach_meta()), (LeaseState::Connected, false), "erasures stop first");
        clock.advance(7 * SECOND);
        lease.renew(async { false }).await;
        assert_eq!(
            (lease_state(), lease.is_silent()),
            (LeaseState::Isolated { since_us: NOW, left: seconds(90) }, true)
        );
        clock.set(NOW + 100 * SECOND);
        assert_eq!(lease_state(), LeaseState::Expired { since_us: NOW }, "the hypervisor paused the machine");
        clock.set(NOW);
        clock.advance(90 * SECOND);
        assert!(matches!(lease_state(), LeaseState::Expired { .. }), "the clock was set back");
        lease.renew(async { true }).await;
        assert_eq!(lease_state(), LeaseState::Connected);
    }

    #[tokio::test]
    async fn node_started_during_partition_inherits_remaining_lease() {
        let (clock, lease) = lease();
        let isolated = |age_s: i64| LeaseState::Isolated {
            since_us: clock.now_us() - age_s * SECOND,
            left: seconds(LEASE_S - age_s as u64),
        };
        lease.renew(async { false }).await;
        assert_eq!(lease.lease_state(LEASE_S, true, || Some(seconds(40))), isolated(40));
        assert_eq!(lease.lease_state(LEASE_S, false, || Some(seconds(40))), LeaseState::Starting);
        clock.advance(10 * SECOND);
        assert_eq!(lease.lease_state(LEASE_S, false, || Some(seconds(50))), isolated(50));
        assert_eq!(lease.lease_state(LEASE_S, true, || None), LeaseState::Expired { since_us: 0 });

        lease.renew(async { true }).await;
        clock.advance(60 * SECOND);
        assert_eq!(
            lease.lease_state(LEASE_S, true, || Some(seconds(55))),
            isolated(60),
            "a small difference is attributed to clock skew"
        );
        assert_eq!(
            lease.lease_state(LEASE_S, true, || Some(seconds(20))),
            isolated(30),
            "another node had more recent contact with meta"
        );
    }

    // Promise leases-expire.
    #[test]
    fn node_with_clock_behind_the_audit_log_inherits_no_lease() {
        let (clock, mut known) = (ManualClock::new(NOW), None);
        let (contact_us, last_us) = (NOW - 30 * SECOND, NOW + SECOND);
        assert_eq!(Inherited::age(&mut known, &clock, (contact_us, last_us), LEASE_S), Some(seconds(31)));
        clock.advance(20 * SECOND);
        clock.set(NOW);
        assert_eq!(Inherited::age(&mut known, &clock, (contact_us, last_us), LEASE_S), Some(seconds(50)));

        let mut restarted = None;
        clock.set(NOW - 10 * SECOND);
        assert_eq!(Inherited::age(&mut restarted, &clock, (contact_us, last_us), LEASE_S), None);
        clock.advance(20 * SECOND);
        assert_eq!(
            Inherited::age(&mut restarted, &clock, (contact_us, last_us), LEASE_S),
            None,
            "the inherited age stays invalid"
        );
    }
}
