//! Detects whether this node's clock is far from the clocks of the other nodes.
//!
//! A leader's timestamp affects every later entry of its shard, so a node whose clock is far from the majority's issues
//! no timestamps. Nodes exchange their times in `Greet` calls. Each reading is stored relative to this machine's
//! uptime, which cannot be set, so the readings stay comparable after the local clock is changed.
//!
//! Without a majority, the local clock counts as wrong if it is far from the last agreed time and another node still
//! reports that time. Otherwise it is unknown which clock is wrong, and all nodes continue.

mod trusted_time;

pub(crate) use trusted_time::TrustedTimeTracker;
pub use trusted_time::UntrustedTime;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
    time::Duration,
};

use hansard_domain::NodeId;
use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::compliance::audit::TrustedTime;
use hansard_runtime::{Clock, SystemClock};

use crate::sync::Mutex;

/// A clock that differs from the majority's by more than this is wrong. The limit is far above NTP error and the
/// latency of a `Greet` call (each under a second or two), but small compared with the age of a message when it is
/// read.
const MAX_SKEW: Duration = Duration::from_secs(10);

/// No maintained clock is off by this much. Without a majority, two agreeing clocks are therefore enough to declare a
/// clock with this skew wrong.
const EXTREME_SKEW: Duration = Duration::from_secs(120);

/// How long a reading of another node's clock stays valid. Nodes greet each other far more often.
const READING_TTL: Duration = Duration::from_secs(10);

/// For this long after its first reading, a node issues no timestamp that a peer contradicts, unless a majority
/// confirms the time. Missing nodes may return meanwhile, as after a power failure, and a wrong clock is usually wrong
/// from the start.
const STARTUP_CAUTION_PERIOD: Duration = Duration::from_secs(10);

pub struct Clocks {
    clock: Arc<dyn Clock>,
    /// This machine's uptime when another node first reported its time, in microseconds.
    first_reading_us: OnceLock<i64>,
    others: Mutex<BTreeMap<NodeId, ClockReading>>,
    /// The time on which most reachable clocks last agreed, minus this machine's uptime, in microseconds. It stays
    /// valid while one of those clocks still reports it, because the others may have become unreachable.
    last_agreed: Mutex<Option<i64>>,
    /// The trusted cluster time, used for irreversible expiry. `None` until it has been evaluated once.
    trusted: Mutex<Option<TrustedTimeTracker>>,
}

#[derive(Clone, Copy)]
struct ClockReading {
    /// The other node's wall-clock time minus this machine's uptime, in microseconds.
    epoch_us: i64,
    /// This machine's uptime when the reading was taken, in microseconds.
    at_us: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this node's clock is {} s {} the clocks of most nodes",
    .ahead_us.unsigned_abs() / 1_000_000,
    if *.ahead_us > 0 { "ahead of" } else { "behind" }
)]
pub struct WrongClock {
    /// How far this node's clock is ahead, in microseconds. Negative if the clock is behind.
    pub ahead_us: i64,
}

impl Default for Clocks {
    fn default() -> Self {
        Self::new(Arc::new(SystemClock))
    }
}

impl Clocks {
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self {
            clock,
            first_reading_us: OnceLock::new(),
            others: Mutex::default(),
            last_agreed: Mutex::default(),
            trusted: Mutex::default(),
        }
    }

    pub fn clock(&self) -> &Arc<dyn Clock> {
        &self.clock
    }

    /// Returns the timestamp for a new entry, in microseconds UTC.
    ///
    /// # Errors
    /// Fails if this node's clock is wrong.
    pub fn stamp(&self) -> Result<i64, WrongClock> {
        let (now_us, uptime_us) = (self.clock.now_us(), self.clock.uptime_us());
        let others: Vec<i64> = self.ahead(now_us, uptime_us).into_values().collect();
        if bug::is(Bug::WrongClockStamps) {
            return Ok(now_us);
        }
        let first_us = self.first_reading_us.get().copied().unwrap_or(uptime_us);
        let is_starting = uptime_us.saturating_sub(first_us) < STARTUP_CAUTION_PERIOD.as_micros() as i64;
        let wrong = self.check_skew(&others, now_us.saturating_sub(uptime_us));
        wrong.or_else(|| contradicted(&others).filter(|_| is_starting)).map_or(Ok(now_us), Err)
    }

    /// Returns an error if the local clock disagrees with the current majority or with the last agreed time. `epoch_us`
    /// is the local time minus this machine's uptime.
    fn check_skew(&self, others: &[i64], epoch_us: i64) -> Option<WrongClock> {
        let mut last_agreed = self.last_agreed.lock();
        let is_contradicted = contradicted(others).is_some();
        let remembered = last_agreed.and_then(|agreed_us| {
            let ahead_us = epoch_us.saturating_sub(agreed_us);
            let is_confirmed = others.iter().any(|other| agree(*other, ahead_us));
            (is_confirmed && is_extreme(ahead_us) && is_contradicted).then_some(WrongClock { ahead_us })
        });
        let wrong = outvoted_skew(others).or(remembered);
        match wrong {
            Some(wrong) => *last_agreed = Some(epoch_us.saturating_sub(wrong.ahead_us)),
            None if !others.is_empty() && !is_contradicted => *last_agreed = Some(epoch_us),
            None => {}
        }
        wrong
    }

    /// Whether a wrong clock would go unnoticed: there is no current reading, and the local clock does not show a time
    /// that was agreed earlier. This is the case after a start, and if the clock is set while the node is isolated.
    pub(crate) fn is_unchecked(&self) -> bool {
        let (now_us, uptime_us) = (self.clock.now_us(), self.clock.uptime_us());
        let last_agreed = *self.last_agreed.lock();
        !last_agreed.is_some_and(|agreed_us| agree(agreed_us, now_us.saturating_sub(uptime_us)))
            && self.ahead(now_us, uptime_us).is_empty()
    }

    pub fn wrong(&self) -> Option<WrongClock> {
        self.stamp().err()
    }

    /// Updates the trusted cluster time, and returns the value that the cluster should now store, if any. `nodes` are
    /// all nodes that host shards, including this node. `stored` is the last stored value, or the initial value.
    pub(crate) fn update_trusted_time(&self, nodes: &BTreeSet<NodeId>, stored: TrustedTime) -> Option<TrustedTime> {
        let (majority_time, uptime_us) = (self.majority_time(nodes), self.clock.uptime_us());
        let mut trusted = self.trusted.lock();
        let now = TrustedTimeTracker::update(*trusted, stored, majority_time, uptime_us);
        *trusted = Some(now);
        now.to_store(uptime_us)
    }

    /// Returns the trusted time that the cluster last stored, as of the latest evaluation on this node.
    pub(crate) fn stored(&self) -> Option<TrustedTime> {
        self.trusted.lock().map(|trusted| trusted.stored())
    }

    /// Returns the latest time that a majority of `nodes` have reached, minus this machine's uptime. Returns `None`
    /// while too few nodes have reported their time.
    fn majority_time(&self, nodes: &BTreeSet<NodeId>) -> Option<i64> {
        let (now_us, uptime_us) = (self.clock.now_us(), self.clock.uptime_us());
        let others = self.ahead(now_us, uptime_us).into_iter().filter(|(node, _)| nodes.contains(node));
        let mut times: Vec<i64> = others.map(|(_, ahead_us)| now_us - uptime_us - ahead_us).collect();
        times.push(now_us - uptime_us);
        times.sort_unstable_by(|one, other| other.cmp(one));
        times.get(nodes.len() / 2).copied()
    }

    /// Returns the trusted cluster time, which is used for irreversible expiry, in microseconds UTC. Returns `None`
    /// until it is known.
    pub fn trusted_us(&self) -> Option<i64> {
        if bug::is(Bug::ExpiryByOneClock) {
            return Some(self.clock.now_us());
        }
        self.trusted.lock().map(|trusted| trusted.now_us(self.clock.uptime_us()))
    }

    /// Returns a lower bound of the current time in microseconds UTC, so that a clock jump cannot shorten an approval
    /// request's waiting period.
    pub fn lower_bound_us(&self) -> Option<i64> {
        self.trusted.lock().map(|trusted| trusted.lower_bound_us(self.clock.uptime_us()))
    }

    /// Returns the time that most clocks report, if the cluster does not trust that time yet.
    pub fn untrusted_time(&self) -> Option<UntrustedTime> {
        self.trusted.lock().and_then(|trusted| trusted.untrusted_time(self.clock.uptime_us()))
    }

    /// Records the time in a peer's response to a request sent at uptime `sent_us`. A `now_us` of 0 means that the peer
    /// reported no time.
    pub(crate) fn observe_response(&self, node: NodeId, now_us: i64, sent_us: i64) {
        let at_us = self.clock.uptime_us();
        // The peer read its clock during the round trip; assume the midpoint.
        self.insert_reading(node, now_us, sent_us + (at_us - sent_us) / 2);
    }

    /// Records the time in a peer's request. The request's transit time is unknown, so a reading from a response takes
    /// precedence.
    pub(crate) fn observe_request(&self, node: NodeId, now_us: i64) {
        let at_us = self.clock.uptime_us();
        if !self.others.lock().get(&node).is_some_and(|reading| reading.is_fresh(at_us)) {
            self.insert_reading(node, now_us, at_us);
        }
    }

    fn insert_reading(&self, node: NodeId, now_us: i64, at_us: i64) {
        let mut others = self.others.lock();
        // Drop expired readings, since their nodes may never return.
        others.retain(|_, reading| reading.is_fresh(at_us));
        if now_us != 0 {
            self.first_reading_us.get_or_init(|| at_us);
            others.insert(node, ClockReading { epoch_us: now_us.saturating_sub(at_us), at_us });
        } else if others.is_empty() {
            // Release 0.1 reports no time. Among such nodes, the local clock is the only one.
            *self.last_agreed.lock() = Some(self.clock.now_us().saturating_sub(self.clock.uptime_us()));
        }
    }

    /// Returns how far the local clock is ahead of each other node's clock, in microseconds.
    fn ahead(&self, now_us: i64, uptime_us: i64) -> BTreeMap<NodeId, i64> {
        let others = self.others.lock();
        let known = others.iter().filter(|(_, reading)| reading.is_fresh(uptime_us));
        known
            .map(|(node, reading)| (*node, now_us.saturating_sub(reading.epoch_us.saturating_add(uptime_us))))
            .collect()
    }

    /// Returns each node's offset from the median clock, in microseconds; `me` is this node. Empty until a peer has
    /// reported its time.
    pub(crate) fn all(&self, me: NodeId) -> BTreeMap<NodeId, i64> {
        let mut ahead = self.ahead(self.clock.now_us(), self.clock.uptime_us());
        if ahead.is_empty() {
            return ahead;
        }
        let ours = median(&mut ahead.values().copied().collect::<Vec<_>>());
        ahead.values_mut().for_each(|theirs| *theirs = ours.saturating_sub(*theirs));
        ahead.insert(me, ours);
        ahead
    }
}

impl ClockReading {
    fn is_fresh(&self, uptime_us: i64) -> bool {
        uptime_us.saturating_sub(self.at_us) < READING_TTL.as_micros() as i64
    }
}

/// Returns this clock's offset from the median, given its offset from each of the `others`.
fn median(others: &mut Vec<i64>) -> i64 {
    others.push(0);
    others.sort_unstable();
    let (low, high) = (others[(others.len() - 1) / 2], others[others.len() / 2]);
    low / 2 + high / 2
}

fn agree(one_us: i64, other_us: i64) -> bool {
    one_us.abs_diff(other_us) <= MAX_SKEW.as_micros() as u64
}

/// Decides whether the local clock is wrong, given how far it is ahead of each other clock. It is wrong if a majority
/// agrees on another time, or if more clocks agree on an extremely different time than agree with the local clock.
fn outvoted_skew(others: &[i64]) -> Option<WrongClock> {
    let mut all = others.to_vec();
    let median_us = median(&mut all);
    let agreeing = |time: i64| all.iter().filter(|clock| agree(**clock, time)).count();
    if !agree(median_us, 0) && agreeing(median_us) > all.len() / 2 {
        return Some(WrongClock { ahead_us: median_us });
    }
    let outvoted = |ahead_us: &i64| is_extreme(*ahead_us) && agreeing(*ahead_us) > agreeing(0);
    others.iter().copied().filter(outvoted).min().map(|ahead_us| WrongClock { ahead_us })
}

fn is_extreme(ahead_us: i64) -> bool {
    ahead_us.unsigned_abs() > EXTREME_SKEW.as_micros() as u64
}

/// Returns an error if another clock disagrees with the local clock and no majority confirms the local clock.
fn contradicted(others: &[i64]) -> Option<WrongClock> {
    let far = |ahead_us: &&i64| !agree(**ahead_us, 0);
    let against = others.iter().filter(far).count();
    let is_confirmed = 1 + others.len() - against > against;
    others.iter().find(far).filter(|_| !is_confirmed).map(|ahead_us| WrongClock { ahead_us: *ahead_us })
}

#[cfg(test)]
mod tests {
    use hansard_runtime::clock::ManualClock;

    use super::*;

    const SECOND: i64 = 1_000_000;
    const NOW: i64 = 1_700_000_000 * SECOND;

    fn clocks() -> (Arc<ManualClock>, Clocks) {
        let clock = Arc::new(ManualClock::new(NOW));
        clock.advance(SECOND);
        (clock.clone(), Clocks::new(clock))
    }

    // Promise time-goes-forward.
    #[test]
    fn clock_is_wrong_only_if_outvoted() {
        let wrong = |others: &[i64]| {
            outvoted_skew(&others.iter().map(|s| s * SECOND).collect::<Vec<i64>>()).map(|wrong| wrong.ahead_us / SECOND)
        };
        assert_eq!(wrong(&[]), None);
        assert_eq!(wrong(&[3_600]), None, "two clocks have no majority");
        assert_eq!(wrong(&[3_600, 3_599]), Some(3_599));
        assert_eq!(wrong(&[-60, -60, 0, -60]), Some(-60));
        assert_eq!(wrong(&[0, 3_600]), None, "the other clock is wrong");
        assert_eq!(wrong(&[60, -60]), None, "no two agree");
        assert_eq!(wrong(&[60, 60, 0]), None, "two against two");
        assert_eq!(wrong(&[60, 60, -60]), None, "two of four");
        assert_eq!(wrong(&[7_200, 7_200, -7_200]), Some(7_200), "for extreme skew, two against one is enough");
        assert_eq!(wrong(&[9, 9, 9, 9]), None, "the skew is within the limit");
    }

    #[test]
    fn clock_change_and_correction_are_detected_immediately() {
        let (clock, clocks) = clocks();
        for node in [2, 3] {
            clocks.observe_response(node, NOW + SECOND, clock.uptime_us());
        }
        clock.advance(SECOND);
        assert_eq!(clocks.stamp(), Ok(NOW + 2 * SECOND));
        clock.set(NOW + 7_202 * SECOND);
        assert_eq!(clocks.stamp(), Err(WrongClock { ahead_us: 7_200 * SECOND }));
        assert_eq!(clocks.all(1), [(1, 7_200 * SECOND), (2, 0), (3, 0)].into());
        clock.set(NOW + 2 * SECOND);
        assert_eq!(clocks.wrong(), None);
    }

    // Promise time-goes-forward.
    #[test]
    fn outvoted_clock_stays_wrong_while_one_peer_disagrees() {
        let (clock, clocks) = clocks();
        clock.advance(STARTUP_CAUTION_PERIOD.as_micros() as i64);
        for node in [2, 3] {
            clocks.observe_response(node, clock.now_us(), clock.uptime_us());
        }
        let right_us = clock.now_us();
        clock.set(right_us + 3_600 * SECOND);
        assert!(clocks.wrong().is_some());
        clock.advance(READING_TTL.as_micros() as i64);
        clocks.observe_response(2, clock.now_us() - 3_600 * SECOND, clock.uptime_us());
        assert!(clocks.wrong().is_some(), "3 is silent, and no other node confirms it");
        clock.set(clock.now_us() - 3_600 * SECOND);
        assert_eq!(clocks.wrong(), None, "the clock was corrected");
    }

    #[test]
    fn clock_jumping_from_agreed_time_is_wrong_without_majority() {
        let (clock, clocks) = clocks();
        clocks.observe_request(2, clock.now_us());
        clock.advance(STARTUP_CAUTION_PERIOD.as_micros() as i64);
        clocks.observe_response(2, clock.now_us(), clock.uptime_us());
        clocks.observe_response(3, clock.now_us() + 31 * 3_600 * SECOND, clock.uptime_us());
        assert_eq!(clocks.wrong(), None);
        clock.set(clock.now_us() + 42 * 3_600 * SECOND);
        assert_eq!(clocks.wrong(), Some(WrongClock { ahead_us: 42 * 3_600 * SECOND }), "no two agree any more");
        clocks.observe_response(2, clock.now_us(), clock.uptime_us());
        assert_eq!(clocks.wrong(), None, "both clocks have jumped");
        clocks.observe_response(2, clock.now_us() + 3_600 * SECOND, clock.uptime_us());
        assert_eq!(clocks.wrong(), None, "only the other clock has jumped");
    }

    #[test]
    fn clock_is_unchecked_after_a_start_and_after_a_jump_in_isolation() {
        let (clock, clocks) = clocks();
        assert!(clocks.is_unchecked());
        clocks.observe_request(2, clock.now_us());
        assert!(!clocks.is_unchecked() && clocks.wrong().is_none());
        clock.advance(READING_TTL.as_micros() as i64);
        assert!(!clocks.is_unchecked(), "it still shows the agreed time");
        clock.set(NOW + 3_600 * SECOND);
        assert!(clocks.is_unchecked());
        clocks.observe_request(2, 0);
        assert!(!clocks.is_unchecked(), "a peer that reports no time must not block this node");
    }

    #[test]
    fn slow_start_does_not_use_up_the_caution_period() {
        let (clock, clocks) = clocks();
        clock.advance(STARTUP_CAUTION_PERIOD.as_micros() as i64);
        clocks.observe_request(2, NOW - 3_600 * SECOND);
        assert!(clocks.wrong().is_some());
    }

    #[test]
    fn starting_node_needs_majority_if_peer_clock_disagrees() {
        let (clock, clocks) = clocks();
        assert!(clocks.stamp().is_ok(), "it is the only node");
        clocks.observe_response(2, NOW - 3_600 * SECOND, clock.uptime_us());
        assert!(clocks.wrong().is_some());
        clocks.observe_response(3, NOW + SECOND, clock.uptime_us());
        assert_eq!(clocks.wrong(), None, "two of three");
        clock.advance(STARTUP_CAUTION_PERIOD.as_micros() as i64);
        clocks.observe_response(2, NOW - 3_600 * SECOND, clock.uptime_us());
        assert_eq!(clocks.wrong(), None, "no node has joined, and two clocks have no majority");
    }

    // Promise holds-preserve.
    #[test]
    fn trusted_time_is_the_time_a_majority_has_reached() {
        let (clock, clocks) = clocks();
        let (all, noted) = (BTreeSet::from([1, 2, 3]), TrustedTimeTracker::since_entry(NOW));
        clock.set(NOW + 20 * 3_600 * SECOND);
        clocks.update_trusted_time(&all, noted);
        assert_eq!(clocks.trusted_us(), Some(NOW), "no other node is reachable");
        clocks.observe_response(3, NOW + 5 * SECOND, clock.uptime_us());
        clocks.update_trusted_time(&all, noted);
        assert_eq!(clocks.trusted_us(), Some(NOW + 5 * SECOND), "two of three have reached that");
        clocks.observe_response(2, NOW + 20 * 3_600 * SECOND, clock.uptime_us());
        clocks.update_trusted_time(&all, noted);
        assert_eq!(clocks.trusted_us(), Some(NOW + 20 * 3_600 * SECOND), "two of three agree");
    }

    #[test]
    fn clock_reading_compensates_for_round_trip_time() {
        let (clock, clocks) = clocks();
        let sent_us = clock.uptime_us();
        clock.advance(3 * SECOND);
        clocks.observe_response(2, NOW + 2 * SECOND + SECOND / 2, sent_us);
        assert_eq!(clocks.all(1), [(1, 0), (2, 0)].into());
        clocks.observe_request(2, NOW);
        assert_eq!(clocks.all(1), [(1, 0), (2, 0)].into(), "a request may have been delayed in transit");
    }

    #[test]
    fn expired_and_missing_clock_readings_are_ignored() {
        let (clock, clocks) = clocks();
        clocks.observe_request(2, NOW - 3_600 * SECOND);
        clocks.observe_request(3, NOW - 3_600 * SECOND);
        clocks.observe_request(4, 0);
        assert!(clocks.wrong().is_some());
        clock.advance(READING_TTL.as_micros() as i64);
        assert_eq!(clocks.wrong(), None);
        assert!(clocks.all(1).is_empty());
    }
}
