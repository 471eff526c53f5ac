//! The search for the largest number of users that meets a scenario's thresholds. It chooses the sizes and reports the
//! outcome, but runs nothing itself.

use std::fmt;

use serde::Serialize;

use super::{
    figures::{FORMAT, Results},
    gauges::Utilisation,
    interval::Operation,
    saturation::{Diagnosis, Resource},
    units::{self, printable},
};

/// Why a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    /// One size held, and a size within the precision failed.
    LimitFound,
    MaximumHeld,
    NothingHeld,
    /// A run violated a guarantee, which no load excuses.
    Violation,
    /// A signal or an error ended the search.
    Incomplete,
}

/// The run of one size.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Step {
    users: u32,
    passed: bool,
    failures: Vec<String>,
    send_p99_ms: Option<f64>,
    delivery_p99_ms: Option<f64>,
    #[serde(flatten)]
    diagnosis: Diagnosis,
}

#[derive(Debug, Serialize)]
struct Bound {
    #[serde(flatten)]
    step: Step,
    results: Results,
}

/// Doubles the size until a run fails, and then bisects. It makes at most 64 runs, because sizes have 32 bits.
#[derive(Debug)]
pub(crate) struct LimitSearch {
    first: u32,
    maximum: u32,
    /// The largest acceptable gap between the two bounds, as a fraction of the lower one.
    precision: f64,
    steps: Vec<Step>,
    /// The largest size that held.
    held: Option<Bound>,
    /// The smallest size that failed.
    failed: Option<Bound>,
}

impl LimitSearch {
    pub(crate) fn new(first: u32, maximum: u32, precision: f64) -> Self {
        Self { first, maximum, precision, steps: Vec::new(), held: None, failed: None }
    }

    /// Returns the number of users to try next, or `None` if the search has ended.
    pub(crate) fn next_size(&self) -> Option<u32> {
        let size = match self.bounds() {
            (Some(held), Some(failed)) => held.midpoint(failed),
            (Some(held), None) => held.saturating_mul(2).min(self.maximum),
            (None, _) => self.first,
        };
        (self.outcome() == Outcome::Incomplete).then_some(size)
    }

    /// Adds the run of [`Self::next_size`]. `local_cores` is set if the servers share this machine's cores.
    pub(crate) fn add(
        &mut self,
        users: u32,
        results: Results,
        utilisation: &Utilisation,
        local_cores: Option<usize>,
    ) -> &Step {
        let p99 = |operation| Some(results.totals.operations.get(&operation)?.latency.as_ref()?.p99_ms);
        let step = Step {
            users,
            passed: results.passed,
            failures: results.failures.clone(),
            send_p99_ms: p99(Operation::Send),
            delivery_p99_ms: p99(Operation::Delivery),
            diagnosis: Diagnosis::of(&results, utilisation, local_cores),
        };
        self.steps.push(step.clone());
        let bound = if step.passed { &mut self.held } else { &mut self.failed };
        &bound.insert(Bound { step, results }).step
    }

    fn bounds(&self) -> (Option<u32>, Option<u32>) {
        [&self.held, &self.failed].map(|bound| bound.as_ref().map(|bound| bound.step.users)).into()
    }

    pub(super) fn outcome(&self) -> Outcome {
        match self.bounds() {
            _ if self.failed.as_ref().is_some_and(|failed| failed.results.has_violations()) => Outcome::Violation,
            (None, Some(_)) => Outcome::NothingHeld,
            (Some(held), None) if held >= self.maximum => Outcome::MaximumHeld,
            (Some(held), Some(failed)) if f64::from(failed - held) <= (f64::from(held) * self.precision).max(1.0) => {
                Outcome::LimitFound
            }
            _ => Outcome::Incomplete,
        }
    }

    pub(crate) fn has_held(&self) -> bool {
        self.held.is_some()
    }

    pub(crate) fn passed(&self) -> bool {
        matches!(self.outcome(), Outcome::LimitFound | Outcome::MaximumHeld)
    }

    /// Returns the run that the HTML report shows: the largest that held, unless none did or one violated a guarantee.
    pub(crate) fn main_results(&self) -> Option<&Results> {
        let held = self.held.as_ref().filter(|_| self.outcome() != Outcome::Violation);
        held.or(self.failed.as_ref()).map(|bound| &bound.results)
    }

    pub(crate) fn json(&self) -> String {
        #[derive(Serialize)]
        struct Json<'a> {
            format: u32,
            outcome: Outcome,
            steps: &'a [Step],
            held: Option<&'a Bound>,
            failed: Option<&'a Bound>,
        }
        let (held, failed) = (self.held.as_ref(), self.failed.as_ref());
        let json = Json { format: FORMAT, outcome: self.outcome(), steps: &self.steps, held, failed };
        serde_json::to_string(&json).expect("all keys are strings")
    }

    fn write_steps(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut row = |[users, result, send, delivery, nodes, routers, generator]: [&str; 7]| {
            writeln!(f, "{users:>10}{result:>8}{send:>10}{delivery:>10}{nodes:>8}{routers:>8}{generator:>11}")
        };
        row(["", "", "SEND", "DELIVERY", "NODE", "ROUTER", "GENERATOR"])?;
        row(["USERS", "RESULT", "P99", "P99", "CORES", "CORES", "CORES"])?;
        let show = |value: Option<f64>, format: fn(f64) -> String| value.map_or("-".to_owned(), format);
        for Step { users, passed, send_p99_ms, delivery_p99_ms, diagnosis: Diagnosis { cores, .. }, .. } in &self.steps
        {
            row([
                &units::count((*users).into()),
                if *passed { "held" } else { "failed" },
                &show(*send_p99_ms, units::time),
                &show(*delivery_p99_ms, units::time),
                &show(cores.nodes, units::short),
                &show(cores.routers, units::short),
                &show(cores.generator, units::short),
            ])?;
        }
        writeln!(f)
    }
}

impl Bound {
    fn write_failure(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.step)?;
        for (kind, violations) in &self.results.correctness.0 {
            for example in &violations.examples {
                writeln!(f, "  {}: {}", kind.name(), printable(example))?;
            }
        }
        let Diagnosis { phase, saturated, not_measured, .. } = &self.step.diagnosis;
        if saturated.is_empty() {
            writeln!(f, "saturated in the phase {phase}: none of the measured resources")?;
        }
        for found in saturated {
            writeln!(f, "saturated in the phase {phase}: {}: {}", found.resource.label(), found.evidence)?;
        }
        writeln!(f, "not measured: {}", not_measured.join(", "))?;
        if saturated.iter().any(|found| matches!(found.resource, Resource::LoadGenerator | Resource::OtherCpu)) {
            writeln!(
                f,
                "warning: The cluster may hold more users. Generate the load on other machines, and keep the \
                 servers' machines free."
            )?;
        }
        Ok(())
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let users = units::count(self.users.into());
        if self.passed {
            write!(f, "{users} users held")
        } else {
            write!(f, "{users} users failed: {}", printable(&self.failures.join("; ")))
        }
    }
}

/// The summary for a terminal, with the verdict last.
impl fmt::Display for LimitSearch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(results) = self.main_results() {
            writeln!(f, "{}: search for the limit; seed {}\n", printable(&results.about.scenario), results.about.seed)?;
            self.write_steps(f)?;
        }
        if let Some(Bound { step, results }) = &self.held {
            writeln!(f, "{step}; peak sessions: {}", results.peak_sessions())?;
            for warning in &results.warnings {
                writeln!(f, "  warning: {}", printable(warning))?;
            }
        }
        if let Some(failed) = &self.failed {
            failed.write_failure(f)?;
        }
        let (held, failed) = self.bounds();
        let [held, failed] = [held, failed].map(|users| units::count(users.unwrap_or(0).into()));
        match self.outcome() {
            Outcome::LimitFound => write!(f, "\nLIMIT: {held} users held, and {failed} did not"),
            Outcome::MaximumHeld => write!(f, "\nNO LIMIT FOUND: the maximum of {held} users held; raise --max-users"),
            Outcome::NothingHeld => write!(f, "\nFAILED: the first size did not hold; lower --count and --sockets"),
            Outcome::Violation => write!(f, "\nFAILED: the run with {failed} users violated a guarantee"),
            Outcome::Incomplete if self.has_held() => write!(f, "\nINCOMPLETE: {held} users held so far"),
            Outcome::Incomplete => write!(f, "INCOMPLETE: no run finished"),
        }
    }
}
