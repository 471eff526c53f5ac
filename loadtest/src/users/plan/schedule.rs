//! Computes when users are online and how active they are. Times are microseconds since the run began.

use super::Plan;
use crate::users::{
    rng::Draw,
    scenario::{Day, Ramp, Scenario},
};

/// Presence is re-evaluated this long after a computed change, so that rounding cannot hide the change.
const MARGIN_US: u64 = 1_000;

/// A piecewise linear function of time. It is constant before the first point and after the last, and 1 if there are no
/// points.
#[derive(Debug)]
pub(super) struct Curve(Vec<(f64, f64)>);

impl Curve {
    pub(super) fn new(scenario: &Scenario, value: impl Fn(&Ramp) -> Option<f64>) -> Self {
        let point = |ramp: &Ramp| Some((ramp.at.within(scenario.duration) as f64, value(ramp)?));
        Self(scenario.ramps.iter().filter_map(point).collect())
    }

    fn at(&self, time: u64) -> f64 {
        let time = time as f64;
        let next = self.0.partition_point(|point| point.0 <= time);
        match (next.checked_sub(1).map(|before| self.0[before]), self.0.get(next).copied()) {
            (Some(from), Some(to)) => from.1 + (to.1 - from.1) * (time - from.0) / (to.0 - from.0),
            (Some(only), None) | (None, Some(only)) => only.1,
            (None, None) => 1.0,
        }
    }

    fn peak(&self) -> f64 {
        self.0.iter().map(|point| point.1).reduce(f64::max).unwrap_or(1.0)
    }

    fn crossings(&self, level: f64) -> impl Iterator<Item = f64> {
        let lines = self.0.windows(2).map(|pair| (pair[0], pair[1]));
        let crossing = lines.filter(move |(from, to)| (level < from.1) != (level < to.1));
        crossing.map(move |(from, to)| from.0 + (to.0 - from.0) * (level - from.1) / (to.1 - from.1))
    }
}

impl Plan {
    /// Returns whether a user should be signed in at `time`.
    pub(crate) fn is_present(&self, person: u32, time: u64) -> bool {
        let at_work = self.scenario.day.as_ref().is_none_or(|day| {
            let [until_start, until_end] = self.hours_until_work_changes(day, person, time);
            until_end < until_start
        });
        at_work && self.rank(person) < self.online.at(time)
    }

    /// Returns the next time within the run at which a user's presence may change.
    pub(crate) fn next_change(&self, person: u32, time: u64) -> Option<u64> {
        let duration = self.scenario.duration.0;
        let by_ramp = self.online.crossings(self.rank(person)).filter(|crossing| *crossing >= time as f64);
        let by_day = self.scenario.day.iter().flat_map(|day| {
            let hours = self.hours_until_work_changes(day, person, time);
            hours.map(|hours| time as f64 + hours / day.lasts.hours() * duration as f64)
        });
        by_ramp.chain(by_day).map(|change| change as u64 + MARGIN_US).min().filter(|change| *change < duration)
    }

    /// Returns a user's next candidate time for an action. Candidates occur at the run's peak rate, and
    /// [`Self::should_act`] thins them out.
    pub(crate) fn next_action(&self, person: u32, time: u64) -> u64 {
        let mean = self.habit(person).think.0 as f64 / self.activity.peak().max(1e-6);
        time.saturating_add(self.rng(Draw::Pause, person, time).exponential(mean))
    }

    /// Returns whether a candidate action takes place, given a uniform random number from 0 to 1.
    pub(crate) fn should_act(&self, drawn: f64, time: u64) -> bool {
        drawn * self.activity.peak() < self.activity.at(time)
    }

    /// Returns a user's rank from 0 to 1. Users with a low rank sign in first and sign out last.
    fn rank(&self, person: u32) -> f64 {
        self.rng(Draw::Rank, person, 0).unit()
    }

    /// Returns the simulated hours until a user next starts work, and until they next finish.
    fn hours_until_work_changes(&self, day: &Day, person: u32, time: u64) -> [f64; 2] {
        let passed = day.lasts.hours() * time as f64 / self.scenario.duration.0 as f64;
        let clock = day.begins.0 + passed + self.scenario.offices[self.office(person)].utc_offset;
        let spread = day.spread.map_or(0.0, |spread| spread.hours());
        let mut rng = self.rng(Draw::WorkingHours, person, 0);
        // The difference of two uniform values has a triangular distribution, so most users are nearly punctual.
        day.work.map(|usual| (usual.0 + spread * (rng.unit() - rng.unit()) - clock).rem_euclid(24.0))
    }
}
