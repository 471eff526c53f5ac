//! Records network partitions. The leader of a shard with a home office records when the office becomes isolated and
//! when it reconnects. It also notes the last contact with `meta`, for later leaders.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::office::OfficeState;
use hansard_domain::{Action, Content, RuleId};
use hansard_proto::convert::timestamp_s;
use hansard_runtime::{Clock, Moment};

use super::handle::ShardHandle;
use super::home_guard::{Outside, Terms};
use super::host::ShardHost;
use super::office_lease::{Standing, between, micros, silence};

/// How often a shard with a home office checks its connectivity.
pub(crate) const PERIOD: Duration = Duration::from_millis(200);
/// How often a shard without a home office checks whether it has been given one.
const WITHOUT_HOME: Duration = Duration::from_secs(1);
/// The minimum time between two `office_back` entries, so that a flapping WAN link does not flood the audit log.
const FLAPPING: Duration = Duration::from_secs(60);
/// The maximum time between two lease notes while `meta` is reachable. If all nodes of an office restart just as a
/// partition begins, the lease expires up to this much too early.
const NOTE_EVERY: Duration = Duration::from_secs(60);

/// Tracks how far the off-site replicas lag behind, measured in time.
struct CopyLag {
    term: u64,
    /// The applied index that the off-site replicas must reach next, and when it was sampled.
    awaited: (u64, Moment),
    /// The latest moment up to which the off-site replicas have everything, or `None` until they first catch up in this
    /// term.
    complete: Option<Moment>,
    /// The off-site replicas' index, and the last moment at which they advanced, were up to date, or were unreachable.
    moved: (u64, Moment),
}

impl CopyLag {
    fn new(term: u64, applied: u64, now: Moment) -> Self {
        Self { term, awaited: (applied, now), complete: None, moved: (0, now) }
    }

    fn look(&mut self, outside: Outside, applied: u64, now: Moment) {
        if !outside.is_heard || outside.index > self.moved.0 || outside.index >= applied {
            self.moved = (outside.index, now);
        }
        if outside.is_heard && outside.index >= self.awaited.0 {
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
struct Signs {
    now_us: i64,
    /// The time since this node's last contact with `meta`.
    meta_age: Option<Duration>,
    meta_is_silent: bool,
    /// See [`OffsiteLag::lag`].
    copy: (Duration, bool),
}

/// Returns the actions to commit now, each with its reason if it needs one.
fn due(terms: &Terms, signs: Signs) -> Vec<(Action, Option<String>)> {
    let Terms { alone_s, beyond, revision, state, .. } = *terms;
    let Signs { now_us, meta_age, meta_is_silent, copy: (copy_lag, has_caught_up) } = signs;
    let (silence, mut due) = (silence(alone_s), Vec::new());
    let heard_us = meta_age.map(|age| now_us.saturating_sub(micros(age)));
    let is_news = |heard_us: &i64| match meta_is_silent {
        true => between(state.heard_us, *heard_us) >= PERIOD,
        false => apart(state.heard_us, *heard_us) >= NOTE_EVERY.min(Duration::from_secs(alone_s) / 4),
    };
    if let Some(heard_us) = heard_us.filter(|heard_us| state.alone_s != alone_s || is_news(heard_us)) {
        due.push((Action::NoteLease { heard_us, alone_s, revision }, None));
    }
    let lacks_copy = beyond && copy_lag >= silence;
    if state.is_alone() {
        // Reconnecting requires half the silence threshold, so that a borderline WAN link does not isolate the office
        // again immediately.
        let hears_meta = meta_age.is_some_and(|age| age < silence / 2);
        let has_copy = !beyond || (has_caught_up && copy_lag < silence / 2);
        if hears_meta && has_copy && apart(state.last_back_us, now_us) >= FLAPPING {
            due.push((Action::OfficeBack { revision }, None));
        }
    } else if meta_is_silent || lacks_copy {
        let meta_us = if meta_is_silent { heard_us.unwrap_or(state.heard_us) } else { now_us };
        let since_us = if beyond { meta_us.min(now_us.saturating_sub(micros(copy_lag))) } else { meta_us };
        let why = if meta_is_silent { "the meta shard is unreachable" } else { "no off-site replica is up to date" };
        let reason = format!("{} has been isolated since {}: {why}", terms.site, timestamp_s(since_us / 1_000_000));
        due.push((Action::OfficeAlone { since_us, revision }, Some(reason)));
    }
    due
}

/// Returns the actions that clear the isolation and the lease of a shard that no longer has a home office.
fn due_without_home(state: OfficeState, revision: u64) -> Vec<(Action, Option<String>)> {
    let back = state.is_alone().then_some(Action::OfficeBack { revision });
    let note = (state.alone_s > 0).then_some(Action::NoteLease { heard_us: 0, alone_s: 0, revision });
    back.into_iter().chain(note).map(|action| (action, None)).collect()
}

fn apart(one_us: i64, other_us: i64) -> Duration {
    Duration::from_micros(one_us.abs_diff(other_us))
}

impl ShardHandle {
    /// Returns the state of this shard's lease on this node, leader or not, or `None` if the shard has no home office.
    pub fn standing(&self) -> Option<Standing> {
        self.guard.standing()
    }

    /// Returns the number of responses that are waiting for off-site replication.
    pub(crate) fn waiting_answers(&self) -> usize {
        self.guard.pending.count()
    }

    /// Records the office's isolation and lease in the audit log and the rows, whenever this replica leads. Runs until
    /// the shard stops.
    pub(super) async fn record_cuts(self) {
        let (mut leadership, mut copies) = (self.leadership(), None);
        loop {
            let leads = *leadership.borrow_and_update();
            let terms = if leads.serving { self.guard.terms() } else { Ok(None) };
            let pause = if matches!(terms, Ok(Some(_))) { PERIOD } else { WITHOUT_HOME };
            copies.take_if(|copies: &mut CopyLag| copies.term != leads.term || pause != PERIOD);
            if copies.is_none() {
                self.guard.copy_is_stuck.store(false, Ordering::Relaxed);
                self.guard.is_blocked.store(false, Ordering::Relaxed);
            }
            let due = match terms {
                Ok(Some(terms)) => {
                    let signs = self.signs(&terms, leads.term, &mut copies);
                    let may_propose = self.guard.may_propose().is_ok() && !self.has_wrong_clock();
                    if may_propose { due(&terms, signs) } else { Vec::new() }
                }
                Ok(None) if leads.serving && !self.guard.is_bare() => {
                    due_without_home(self.guard.state().unwrap_or_default(), self.guard.lease.view().revision)
                }
                _ => Vec::new(),
            };
            // The results are ignored, since the next iteration reads them from the rows. The timeout is needed because
            // a response may be waiting for an unreachable off-site replica.
            let _ = tokio::time::timeout(WITHOUT_HOME.min(pause * 2), join_all(due.into_iter().map(|it| self.say(it))))
                .await;
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { return },
                () = self.inner.ticks.next(pause) => {}
            }
        }
    }

    fn signs(&self, terms: &Terms, term: u64, copies: &mut Option<CopyLag>) -> Signs {
        let (lease, applied) = (&self.guard.lease, self.progress().applied().borrow().1);
        let now = Moment::now(lease.clock());
        let copies = copies.get_or_insert_with(|| CopyLag::new(term, applied, now));
        let outside = self.guard.outside(&terms.site).unwrap_or_default();
        copies.look(outside, applied, now);
        let is_stuck = copies.moved.1.uptime_elapsed(lease.clock()) >= silence(terms.alone_s);
        self.guard.copy_is_stuck.store(is_stuck, Ordering::Relaxed);
        self.guard.is_blocked.store(terms.strict && self.guard.is_isolated(terms, outside), Ordering::Relaxed);
        Signs {
            // Read the time before the age, so that a pause between the two makes the last contact seem older, never
            // newer.
            now_us: self.now_us(),
            meta_age: lease.age(),
            meta_is_silent: lease.is_silent_for(silence(terms.alone_s)),
            copy: copies.lag(lease.clock()),
        }
    }

    async fn say(&self, (action, reason): (Action, Option<String>)) {
        match (&action, &reason) {
            (_, Some(reason)) => tracing::warn!(shard = %self.id(), reason, "the office is isolated"),
            (Action::OfficeBack { .. }, _) => tracing::info!(shard = %self.id(), "the office has reconnected"),
            _ => {}
        }
        let item = self.own(action, &Content { reason, ..Content::default() }, RuleId::ClusterKeepsItself);
        // A failed action is retried at the next poll.
        let _ = self.put_own(item).await;
    }
}

impl ShardHost {
    /// Returns the lease state of this node's office, using the longest lease known to the node or to its replicas of
    /// the office's shards. Returns `None` if the node's site is not an office.
    pub fn standing(&self) -> Option<Standing> {
        let (lease, view) = (self.lease(), self.lease().view());
        let own = lease.standing(view.offices.get(lease.site())?.alone_s, false, || None);
        if own == Standing::Connected {
            return Some(own);
        }
        let of_shards = view.shards_at(lease.site()).filter_map(|place| self.get(place.shard)?.standing());
        of_shards.chain([own]).max_by_key(|standing| match *standing {
            Standing::Over { since_us } => (0, since_us),
            Standing::Starting => (1, 0),
            Standing::Alone { left, .. } => (2, micros(left)),
            Standing::Connected => (3, 0),
        })
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::office::Cut;
    use hansard_runtime::clock::ManualClock;

    use super::*;

    const SECOND: i64 = 1_000_000;
    const NOW: i64 = 1_700_000_000 * SECOND;
    const WELL: Signs =
        Signs { now_us: NOW, meta_age: Some(Duration::ZERO), meta_is_silent: false, copy: (Duration::ZERO, true) };
    const NOTED: OfficeState =
        OfficeState { heard_us: NOW - 20 * SECOND, alone_s: 3_600, revision: 7, last_back_us: 0, cut: None };

    fn actions(beyond: bool, state: OfficeState, signs: Signs) -> Vec<Action> {
        let terms = Terms { site: "bangalore".into(), alone_s: 3_600, beyond, strict: false, revision: 7, state };
        due(&terms, signs).into_iter().map(|(action, _)| action).collect()
    }

    fn note(heard_us: i64) -> Action {
        Action::NoteLease { heard_us, alone_s: 3_600, revision: 7 }
    }

    #[test]
    fn office_is_isolated_without_meta_or_required_offsite_replica() {
        let (ten, since_us) = (Duration::from_secs(10), NOW - 10 * SECOND);
        let alone = Action::OfficeAlone { since_us, revision: 7 };
        assert_eq!(actions(true, NOTED, WELL), []);
        assert_eq!(actions(true, OfficeState::default(), WELL), [note(NOW)]);
        let no_copy = Signs { copy: (ten, true), ..WELL };
        assert_eq!((actions(true, NOTED, no_copy), actions(false, NOTED, no_copy)), (vec![alone], vec![]));
        let no_meta = Signs { meta_age: Some(ten), meta_is_silent: true, ..WELL };
        assert_eq!(actions(true, NOTED, no_meta), [note(since_us), alone]);
        let restarted = Signs { meta_age: None, ..no_meta };
        let by_the_rows = Action::OfficeAlone { since_us: NOTED.heard_us, revision: 7 };
        assert_eq!(actions(true, NOTED, restarted), [by_the_rows], "a leader without contact to meta writes no lease note");
    }

    #[test]
    fn office_reconnects_when_meta_and_offsite_replica_respond() {
        let cut = Cut { index: 1, noted_us: NOW, since_us: NOW, revision: 7, back: None };
        let alone = OfficeState { cut: Some(cut), ..NOTED };
        assert_eq!(actions(true, alone, WELL), [Action::OfficeBack { revision: 7 }]);
        assert_eq!(actions(true, alone, Signs { copy: (Duration::ZERO, false), ..WELL }), [], "a new leader first waits for the off-site replica");
        assert_eq!(actions(true, alone, Signs { meta_age: None, ..WELL }), []);
        assert_eq!(actions(true, OfficeState { last_back_us: NOW - 59 * SECOND, ..alone }, WELL), []);
        let gone: Vec<Action> = due_without_home(alone, 9).into_iter().map(|(action, _)| action).collect();
        assert_eq!(
            gone,
            [Action::OfficeBack { revision: 9 }, Action::NoteLease { heard_us: 0, alone_s: 0, revision: 9 }]
        );
    }

    #[test]
    fn lag_grows_for_slow_and_for_silent_offsite_replicas() {
        let clock = ManualClock::new(NOW);
        let mut copies = CopyLag::new(1, 10, Moment::now(&clock));
        let mut second = |index, is_heard, applied| {
            clock.advance(SECOND);
            copies.look(Outside { index, is_heard }, applied, Moment::now(&clock));
            copies.lag(&clock).0.as_secs()
        };
        assert_eq!([second(10, true, 20), second(20, true, 30)], [1, 1]);
        assert_eq!([second(21, true, 40), second(22, true, 50), second(50, true, 50)], [2, 3, 3]);
        assert_eq!([second(50, true, 50), second(50, false, 50), second(50, false, 50)], [1, 2, 3]);
    }
}
