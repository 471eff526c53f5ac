//! Records network partitions. The leader of a shard with a home office records when the office becomes isolated and
//! when it reconnects. It also notes the last contact with `meta`, for later leaders.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::office::OfficeState;
use hansard_domain::{Action, Content, RuleId};
use hansard_proto::convert::timestamp_s;
use hansard_runtime::{Clock, Moment};

use crate::shard::handle::ShardHandle;
use crate::shard::office::home_guard::OfficeTerms;
use crate::shard::office::lease::{between, micros, silence};
use crate::shard::office::replica_sites::OffsiteStatus;

/// How often a shard with a home office checks its connectivity.
pub(crate) const PERIOD: Duration = Duration::from_millis(200);
/// How often a shard without a home office checks whether it has been given one.
const PERIOD_WITHOUT_HOME: Duration = Duration::from_secs(1);
/// The minimum time between two `office_back` entries, so that a flapping WAN link does not flood the audit log.
const MIN_RECONNECT_INTERVAL: Duration = Duration::from_secs(60);
/// The maximum time between two `NoteLease` entries while `meta` is reachable. If all nodes of an office restart just
/// as a partition begins, the lease expires up to this much too early.
const LEASE_NOTE_INTERVAL: Duration = Duration::from_secs(60);

/// Tracks how far the off-site replicas lag behind, measured in time.
struct OffsiteLag {
    term: u64,
    /// The applied index that the off-site replicas must reach next, and when it was sampled.
    awaited: (u64, Moment),
    /// The latest moment up to which the off-site replicas have everything, or `None` until they first catch up in this
    /// term.
    complete: Option<Moment>,
    /// The off-site replicas' index, and the last moment at which they advanced, were up to date, or were unreachable.
    last_progress: (u64, Moment),
}

impl OffsiteLag {
    fn new(term: u64, applied: u64, now: Moment) -> Self {
        Self { term, awaited: (applied, now), complete: None, last_progress: (0, now) }
    }

    fn update(&mut self, offsite: OffsiteStatus, applied: u64, now: Moment) {
        if !offsite.is_reachable || offsite.index > self.last_progress.0 || offsite.index >= applied {
            self.last_progress = (offsite.index, now);
        }
        if offsite.is_reachable && offsite.index >= self.awaited.0 {
            (self.complete, self.awaited) = (Some(self.awaited.1), (applied, now));
        }
    }

    /// Returns the off-site replicas' lag, and whether they have caught up at least once under this leader.
    fn lag(&self, clock: &dyn Clock) -> (Duration, bool) {
        (self.complete.unwrap_or(self.awaited.1).uptime_elapsed(clock), self.complete.is_some())
    }
}

/// The observations from which the leader decides whether its office is isolated.
#[derive(Clone, Copy)]
struct Observations {
    now_us: i64,
    /// The time since this node's last contact with `meta`.
    meta_age: Option<Duration>,
    meta_is_silent: bool,
    /// See [`OffsiteLag::lag`].
    offsite_lag: (Duration, bool),
}

/// Returns the actions to commit now, each with its reason if it needs one.
fn due(terms: &OfficeTerms, observations: Observations) -> Vec<(Action, Option<String>)> {
    let OfficeTerms { lease_s, offsite_ack, revision, state, .. } = *terms;
    let Observations { now_us, meta_age, meta_is_silent, offsite_lag: (lag, has_caught_up) } = observations;
    let (silence, mut due) = (silence(lease_s), Vec::new());
    let last_contact_us = meta_age.map(|age| now_us.saturating_sub(micros(age)));
    let needs_note = |last_contact_us: &i64| match meta_is_silent {
        true => between(state.last_contact_us, *last_contact_us) >= PERIOD,
        false => {
            apart(state.last_contact_us, *last_contact_us) >= LEASE_NOTE_INTERVAL.min(Duration::from_secs(lease_s) / 4)
        }
    };
    if let Some(last_contact_us) =
        last_contact_us.filter(|last_contact_us| state.lease_s != lease_s || needs_note(last_contact_us))
    {
        due.push((Action::NoteLease { contact_us: last_contact_us, lease_s, revision }, None));
    }
    let lacks_copy = offsite_ack && lag >= silence;
    if state.is_isolated() {
        // Reconnecting requires half the silence threshold, so that a borderline WAN link does not isolate the office
        // again immediately.
        let can_reach_meta = meta_age.is_some_and(|age| age < silence / 2);
        let has_copy = !offsite_ack || (has_caught_up && lag < silence / 2);
        if can_reach_meta && has_copy && apart(state.last_reconnect_us, now_us) >= MIN_RECONNECT_INTERVAL {
            due.push((Action::OfficeBack { revision }, None));
        }
    } else if meta_is_silent || lacks_copy {
        let meta_us = if meta_is_silent { last_contact_us.unwrap_or(state.last_contact_us) } else { now_us };
        let since_us = if offsite_ack { meta_us.min(now_us.saturating_sub(micros(lag))) } else { meta_us };
        let why = if meta_is_silent { "the meta shard is unreachable" } else { "no off-site replica is up to date" };
        let reason = format!("{} has been isolated since {}: {why}", terms.site, timestamp_s(since_us / 1_000_000));
        due.push((Action::OfficeIsolated { since_us, revision }, Some(reason)));
    }
    due
}

/// Returns the actions that clear the isolation and the lease of a shard that no longer has a home office.
fn due_without_home(state: OfficeState, revision: u64) -> Vec<(Action, Option<String>)> {
    let back = state.is_isolated().then_some(Action::OfficeBack { revision });
    let note = (state.lease_s > 0).then_some(Action::NoteLease { contact_us: 0, lease_s: 0, revision });
    back.into_iter().chain(note).map(|action| (action, None)).collect()
}

fn apart(one_us: i64, other_us: i64) -> Duration {
    Duration::from_micros(one_us.abs_diff(other_us))
}

impl ShardHandle {
    /// Records the office's isolation and lease in the audit log and the rows, whenever this replica leads. Runs until
    /// the shard stops.
    pub(super) async fn record_partitions(self) {
        let (mut leadership, mut tracker) = (self.leadership(), None);
        loop {
            let leads = *leadership.borrow_and_update();
            let terms = if leads.serving { self.guard.terms() } else { Ok(None) };
            let pause = if matches!(terms, Ok(Some(_))) { PERIOD } else { PERIOD_WITHOUT_HOME };
            tracker.take_if(|tracker: &mut OffsiteLag| tracker.term != leads.term || pause != PERIOD);
            if tracker.is_none() {
                self.guard.offsite_is_stuck.store(false, Ordering::Relaxed);
                self.guard.is_blocked.store(leads.serving && self.guard.lacks_required_site(), Ordering::Relaxed);
            }
            let due = match terms {
                Ok(Some(terms)) => {
                    let observations = self.observe(&terms, leads.term, &mut tracker);
                    let may_propose = self.guard.may_propose().is_ok() && !self.has_wrong_clock();
                    if may_propose { due(&terms, observations) } else { Vec::new() }
                }
                Ok(None) if leads.serving && !self.guard.has_no_home() => {
                    due_without_home(self.guard.state().unwrap_or_default(), self.guard.lease.view().revision)
                }
                _ => Vec::new(),
            };
            // The results are ignored, since the next iteration reads them from the rows. The timeout is needed because
            // a response may be waiting for an unreachable off-site replica.
            let _ = tokio::time::timeout(
                PERIOD_WITHOUT_HOME.min(pause * 2),
                join_all(due.into_iter().map(|it| self.propose_office_action(it))),
            )
            .await;
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { return },
                () = self.inner.ticks.next(pause) => {}
            }
        }
    }

    fn observe(&self, terms: &OfficeTerms, term: u64, tracker: &mut Option<OffsiteLag>) -> Observations {
        let (lease, applied) = (&self.guard.lease, self.progress().applied().borrow().1);
        let now = Moment::now(lease.clock());
        let tracker = tracker.get_or_insert_with(|| OffsiteLag::new(term, applied, now));
        let offsite = self.guard.offsite(&terms.site).unwrap_or_default();
        tracker.update(offsite, applied, now);
        let is_stuck = tracker.last_progress.1.uptime_elapsed(lease.clock()) >= silence(terms.lease_s);
        self.guard.offsite_is_stuck.store(is_stuck, Ordering::Relaxed);
        self.guard.is_blocked.store(self.guard.must_refuse(terms, offsite), Ordering::Relaxed);
        Observations {
            // Read the time before the age, so that a pause between the two makes the last contact seem older, never
            // newer.
            now_us: self.now_us(),
            meta_age: lease.age(),
            meta_is_silent: lease.is_silent_for(silence(terms.lease_s)),
            offsite_lag: tracker.lag(lease.clock()),
        }
    }

    async fn propose_office_action(&self, (action, reason): (Action, Option<String>)) {
        match (&action, &reason) {
            (_, Some(reason)) => tracing::warn!(shard = %self.id(), reason, "the office is isolated"),
            (Action::OfficeBack { .. }, _) => tracing::info!(shard = %self.id(), "the office has reconnected"),
            _ => {}
        }
        let item = self.system_command(action, &Content { reason, ..Content::default() }, RuleId::ClusterKeepsItself);
        // A failed action is retried at the next poll.
        let _ = self.put_system(item).await;
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::office::Partition;
    use hansard_runtime::clock::ManualClock;

    use super::*;

    const SECOND: i64 = 1_000_000;
    const NOW: i64 = 1_700_000_000 * SECOND;
    const HEALTHY: Observations = Observations {
        now_us: NOW,
        meta_age: Some(Duration::ZERO),
        meta_is_silent: false,
        offsite_lag: (Duration::ZERO, true),
    };
    const NOTED: OfficeState = OfficeState {
        last_contact_us: NOW - 20 * SECOND,
        lease_s: 3_600,
        revision: 7,
        last_reconnect_us: 0,
        partition: None,
    };

    fn actions(offsite_ack: bool, state: OfficeState, observations: Observations) -> Vec<Action> {
        let terms =
            OfficeTerms { site: "bangalore".into(), lease_s: 3_600, offsite_ack, strict: false, revision: 7, state };
        due(&terms, observations).into_iter().map(|(action, _)| action).collect()
    }

    fn note(last_contact_us: i64) -> Action {
        Action::NoteLease { contact_us: last_contact_us, lease_s: 3_600, revision: 7 }
    }

    #[test]
    fn office_is_isolated_without_meta_or_required_offsite_replica() {
        let (ten, since_us) = (Duration::from_secs(10), NOW - 10 * SECOND);
        let isolated = Action::OfficeIsolated { since_us, revision: 7 };
        assert_eq!(actions(true, NOTED, HEALTHY), []);
        assert_eq!(actions(true, OfficeState::default(), HEALTHY), [note(NOW)]);
        let no_copy = Observations { offsite_lag: (ten, true), ..HEALTHY };
        assert_eq!((actions(true, NOTED, no_copy), actions(false, NOTED, no_copy)), (vec![isolated], vec![]));
        let no_meta = Observations { meta_age: Some(ten), meta_is_silent: true, ..HEALTHY };
        assert_eq!(actions(true, NOTED, no_meta), [note(since_us), isolated]);
        let restarted = Observations { meta_age: None, ..no_meta };
        let from_stored_note = Action::OfficeIsolated { since_us: NOTED.last_contact_us, revision: 7 };
        assert_eq!(
            actions(true, NOTED, restarted),
            [from_stored_note],
            "a leader without contact to meta writes no lease note"
        );
    }

    #[test]
    fn office_reconnects_when_meta_and_offsite_replica_respond() {
        let partition = Partition { index: 1, noted_us: NOW, since_us: NOW, revision: 7, end: None };
        let isolated = OfficeState { partition: Some(partition), ..NOTED };
        assert_eq!(actions(true, isolated, HEALTHY), [Action::OfficeBack { revision: 7 }]);
        assert_eq!(
            actions(true, isolated, Observations { offsite_lag: (Duration::ZERO, false), ..HEALTHY }),
            [],
            "a new leader first waits for the off-site replica"
        );
        assert_eq!(actions(true, isolated, Observations { meta_age: None, ..HEALTHY }), []);
        assert_eq!(actions(true, OfficeState { last_reconnect_us: NOW - 59 * SECOND, ..isolated }, HEALTHY), []);
        let cleared: Vec<Action> = due_without_home(isolated, 9).into_iter().map(|(action, _)| action).collect();
        assert_eq!(
            cleared,
            [Action::OfficeBack { revision: 9 }, Action::NoteLease { contact_us: 0, lease_s: 0, revision: 9 }]
        );
    }

    #[test]
    fn lag_grows_for_slow_and_for_silent_offsite_replicas() {
        let clock = ManualClock::new(NOW);
        let mut tracker = OffsiteLag::new(1, 10, Moment::now(&clock));
        let mut second = |index, is_reachable, applied| {
            clock.advance(SECOND);
            tracker.update(OffsiteStatus { index, is_reachable }, applied, Moment::now(&clock));
            tracker.lag(&clock).0.as_secs()
        };
        assert_eq!([second(10, true, 20), second(20, true, 30)], [1, 1]);
        assert_eq!([second(21, true, 40), second(22, true, 50), second(50, true, 50)], [2, 3, 3]);
        assert_eq!([second(50, true, 50), second(50, false, 50), second(50, false, 50)], [1, 2, 3]);
    }
}
