//! The lease of an office: for how long this node may go on since `meta` last answered it.
//!
//! The node notes a moment, asks `meta`'s quorum how far it has committed, and applies that far. Whatever fences the
//! office is then either applied here, or was committed after that moment. So whoever waits for the length of the lease
//! from the fence on knows that this node proposes nothing any more.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::{MetaView, NodeState};
use hansard_runtime::{Clock, Moment, clock::ManualClock};
use tokio::sync::watch;

use crate::raft::NodeInfo;
use crate::sync::Mutex;

/// What cannot be undone is done only if `meta` has answered so recently. It is asked every second, and its leader and
/// that one's quorum may each be an ocean away.
const RECENTLY: Duration = Duration::from_secs(3);

/// After so long without `meta` an office counts as alone, whatever its lease: routers admit nobody from then on.
const ALONE_AFTER: Duration = Duration::from_secs(10);

/// For how long an office with a lease of so many seconds may get no answer before it counts as alone.
pub(crate) fn silence(alone_s: u64) -> Duration {
    ALONE_AFTER.min(Duration::from_secs(alone_s) / 4)
}

/// How an office stands, for a node or for a shard. Times are microseconds UTC, and 0 where they are not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// `meta` answers.
    Connected,
    /// `meta` has not answered since this process began, and it is too soon to call that a cut.
    Starting,
    /// `meta` does not answer, and the lease runs.
    Alone {
        /// When it was last heard.
        since_us: i64,
        /// For how long the lease still runs.
        left: Duration,
    },
    /// The lease is over: nothing is proposed until `meta` answers again.
    Over {
        /// When it was last heard.
        since_us: i64,
    },
}

/// What this node has heard of `meta`, for all its shards.
pub(crate) struct OfficeLease {
    local: NodeInfo,
    clock: Arc<dyn Clock>,
    view: Mutex<watch::Receiver<Arc<MetaView>>>,
    questions: Mutex<Questions>,
}

#[derive(Clone, Copy, Default)]
struct Questions {
    /// When this process began to ask.
    first: Option<Moment>,
    /// When the newest one was asked that has its answer.
    confirmed: Option<Moment>,
    /// A lease that a shard's rows know of, while this node's replica of `meta` may not; in seconds.
    of_rows_s: Option<u64>,
}

impl OfficeLease {
    pub(super) fn new(local: NodeInfo, clock: Arc<dyn Clock>) -> Self {
        let (_, view) = watch::channel(Arc::default());
        Self { local, clock, view: Mutex::new(view), questions: Mutex::default() }
    }

    /// Goes by this replica of `meta` from now on.
    pub(super) fn follow(&self, view: watch::Receiver<Arc<MetaView>>) {
        *self.view.lock() = view;
    }

    pub(super) fn view(&self) -> Arc<MetaView> {
        self.view.lock().borrow().clone()
    }

    pub(super) fn site(&self) -> &str {
        &self.local.site
    }

    pub(super) fn clock(&self) -> &dyn Clock {
        &*self.clock
    }

    /// Has `meta` asked for the sake of a lease that a shard's rows name.
    pub(super) fn require(&self, alone_s: u64) {
        let mut questions = self.questions.lock();
        questions.of_rows_s = Some(questions.of_rows_s.map_or(alone_s, |known| known.min(alone_s)));
    }

    /// The shortest time after which any office counts as alone. `None` without offices, where `meta` is not asked.
    pub(crate) fn shortest_silence(&self) -> Option<Duration> {
        let of_rows_s = self.questions.lock().of_rows_s;
        self.view().offices.values().map(|office| office.alone_s).chain(of_rows_s).min().map(silence)
    }

    /// The time after which this node's office counts as alone; outside of offices the shortest of all.
    fn own_silence(&self) -> Option<Duration> {
        let own = self.view().offices.get(self.site()).map(|office| silence(office.alone_s));
        own.or_else(|| self.shortest_silence())
    }

    /// Renews the lease as of now, if `confirm` says that all is applied here which `meta` has committed so far.
    pub(crate) async fn renew(&self, confirm: impl Future<Output = bool>) {
        let asked = Moment::now(self.clock());
        self.questions.lock().first.get_or_insert(asked);
        if confirm.await {
            self.questions.lock().confirmed = Some(asked);
        }
    }

    /// How long ago `meta` was last heard, at most. `None` if it has not been since this process began.
    pub(crate) fn age(&self) -> Option<Duration> {
        let confirmed = self.questions.lock().confirmed;
        if bug::is(Bug::LeaseByWallClock) {
            // This clock has no uptime.
            return confirmed.map(|confirmed| confirmed.elapsed(&ManualClock::new(self.clock.now_us())));
        }
        confirmed.map(|confirmed| confirmed.elapsed(self.clock()))
    }

    /// Whether this node knows what `meta` had committed a moment ago. Without offices it is taken to.
    pub(crate) fn hears_meta(&self) -> bool {
        self.own_silence().is_none_or(|silence| self.age().is_some_and(|age| age < silence.min(RECENTLY)))
    }

    /// Whether `meta` has not answered for so long that an office counts as alone. Never without offices.
    pub(crate) fn is_silent(&self) -> bool {
        self.own_silence().is_some_and(|silence| self.is_silent_for(silence))
    }

    pub(super) fn is_silent_for(&self, silence: Duration) -> bool {
        let Questions { first, confirmed, .. } = *self.questions.lock();
        confirmed.or(first).is_some_and(|last| last.elapsed(self.clock()) >= silence)
    }

    /// Whether the cluster has given this node's office up, which is for good.
    pub(super) fn is_fenced(&self, view: &MetaView) -> bool {
        let is_gone = || view.nodes.get(&self.local.id).is_some_and(|node| node.state == NodeState::Decommissioned);
        (!view.offices.is_empty() && is_gone()) || view.is_fenced(self.local.id)
    }

    /// How a lease of `alone_s` stands. `is_recorded` says that a shard's record calls the office alone already, and
    /// `inherited` how long ago `meta` was heard according to its rows.
    pub(super) fn standing(
        &self,
        alone_s: u64,
        is_recorded: bool,
        inherited: impl FnOnce() -> Option<Duration>,
    ) -> Standing {
        let (own, silence) = (self.age(), silence(alone_s));
        // The view is read after the confirmation, so that it has all that this one covers.
        if self.is_fenced(&self.view()) {
            return Standing::Over { since_us: 0 };
        }
        match own {
            Some(age) if age < silence => return Standing::Connected,
            None if !is_recorded && !self.is_silent_for(silence) => return Standing::Starting,
            _ => {}
        }
        let age = match (own, inherited()) {
            // The rows go by another machine's clock, so they outweigh the own count only where they are plainly newer.
            (Some(own), Some(inherited)) => Some(own.min(inherited.saturating_add(silence))),
            (own, inherited) => own.or(inherited),
        };
        let since_us = age.map_or(0, |age| self.clock.now_us().saturating_sub(micros(age)));
        match age.and_then(|age| Duration::from_secs(alone_s).checked_sub(age)).filter(|left| !left.is_zero()) {
            Some(left) => Standing::Alone { since_us, left },
            None => Standing::Over { since_us },
        }
    }
}

/// The age of a confirmation that a shard's rows tell of. It is taken from the wall clock once, and counted as a
/// [`Moment`] from then on, so that setting the clock back gains nothing.
#[derive(Clone, Copy)]
pub(super) struct Inherited {
    heard_us: i64,
    read_at: Moment,
    age_then: Duration,
    /// The clock was behind the record, so it can't tell for how long the machine was off.
    is_void: bool,
}

impl Inherited {
    /// Returns the age of the confirmation at `heard_us`, or `None` if this machine's clock can't tell it. `last_us` is
    /// the time of the record's newest entry.
    pub(super) fn age(
        known: &mut Option<Self>,
        clock: &dyn Clock,
        (heard_us, last_us): (i64, i64),
        alone_s: u64,
    ) -> Option<Duration> {
        let (now_us, last_us) = (clock.now_us(), last_us.max(heard_us));
        let first_read =
            Self { heard_us, read_at: Moment::now(clock), age_then: between(heard_us, now_us), is_void: false };
        let it = known.insert(known.filter(|known| known.heard_us == heard_us).unwrap_or(first_read));
        if bug::is(Bug::RestartRenewsLease) {
            return Some(it.read_at.elapsed(clock));
        }
        // Clocks differ a little. This much is half of what a rescue waits beyond the lease.
        it.is_void |= between(now_us, last_us) > Duration::from_secs(alone_s) / 20;
        (!it.is_void).then(|| it.age_then.saturating_add(it.read_at.elapsed(clock)).max(between(heard_us, last_us)))
    }
}

/// The time from one moment of the wall clock to another; zero if that one is earlier.
pub(super) fn between(from_us: i64, to_us: i64) -> Duration {
    Duration::from_micros(u64::try_from(to_us.saturating_sub(from_us)).unwrap_or(0))
}

pub(super) fn micros(time: Duration) -> i64 {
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

    // Promise lease-ends.
    #[tokio::test]
    async fn a_lease_runs_from_before_the_question_whatever_the_clock_is_set_to() {
        let (clock, lease) = lease();
        let standing = || lease.standing(LEASE_S, false, || None);
        assert!(lease.hears_meta() && !lease.is_silent(), "there are no offices");
        lease.require(LEASE_S);
        assert_eq!((standing(), lease.hears_meta()), (Standing::Starting, false));
        let slowly = async {
            clock.advance(2 * SECOND);
            true
        };
        lease.renew(slowly).await;
        assert_eq!((standing(), lease.hears_meta()), (Standing::Connected, true));
        clock.advance(SECOND);
        assert_eq!((standing(), lease.hears_meta()), (Standing::Connected, false), "erasures stop first");
        clock.advance(7 * SECOND);
        lease.renew(async { false }).await;
        assert_eq!((standing(), lease.is_silent()), (Standing::Alone { since_us: NOW, left: seconds(90) }, true));
        clock.set(NOW + 100 * SECOND);
        assert_eq!(standing(), Standing::Over { since_us: NOW }, "its hypervisor had it paused");
        clock.set(NOW);
        clock.advance(90 * SECOND);
        assert!(matches!(standing(), Standing::Over { .. }), "the clock was set back");
        lease.renew(async { true }).await;
        assert_eq!(standing(), Standing::Connected);
    }

    #[tokio::test]
    async fn a_node_that_starts_in_a_cut_goes_on_for_what_the_rows_leave_of_the_lease() {
        let (clock, lease) = lease();
        let alone = |age_s: i64| Standing::Alone {
            since_us: clock.now_us() - age_s * SECOND,
            left: seconds(LEASE_S - age_s as u64),
        };
        lease.renew(async { false }).await;
        assert_eq!(lease.standing(LEASE_S, true, || Some(seconds(40))), alone(40));
        assert_eq!(lease.standing(LEASE_S, false, || Some(seconds(40))), Standing::Starting);
        clock.advance(10 * SECOND);
        assert_eq!(lease.standing(LEASE_S, false, || Some(seconds(50))), alone(50));
        assert_eq!(lease.standing(LEASE_S, true, || None), Standing::Over { since_us: 0 });

        lease.renew(async { true }).await;
        clock.advance(60 * SECOND);
        assert_eq!(lease.standing(LEASE_S, true, || Some(seconds(55))), alone(60), "clocks differ by that much");
        assert_eq!(lease.standing(LEASE_S, true, || Some(seconds(20))), alone(30), "another node heard it later");
    }

    // Promise lease-ends.
    #[test]
    fn a_clock_that_is_behind_the_record_inherits_nothing() {
        let (clock, mut known) = (ManualClock::new(NOW), None);
        let (heard_us, last_us) = (NOW - 30 * SECOND, NOW + SECOND);
        assert_eq!(Inherited::age(&mut known, &clock, (heard_us, last_us), LEASE_S), Some(seconds(31)));
        clock.advance(20 * SECOND);
        clock.set(NOW);
        assert_eq!(Inherited::age(&mut known, &clock, (heard_us, last_us), LEASE_S), Some(seconds(50)));

        let mut restarted = None;
        clock.set(NOW - 10 * SECOND);
        assert_eq!(Inherited::age(&mut restarted, &clock, (heard_us, last_us), LEASE_S), None);
        clock.advance(20 * SECOND);
        assert_eq!(Inherited::age(&mut restarted, &clock, (heard_us, last_us), LEASE_S), None, "it is still behind");
    }
}
