//! The results of a run, as serialised to JSON. The field names are stable, and documented in
//! docs/load-test/results.md.

use std::{cmp::Reverse, collections::BTreeMap, path::Path};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

use super::{
    histogram::Histogram,
    interval::{Correctness, Operation, Operations, Reasons, Sessions, UntimedDeliveries},
    servers::Role,
    units::{self, rounded},
};

/// The version of the JSON format. It increases only if a field is removed or changes its meaning.
pub(super) const FORMAT: u32 = 1;

/// Describes a run, so that it can be reproduced.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct About {
    pub scenario: String,
    /// A one-sentence description of the scenario.
    pub description: String,
    /// The scenario as a TOML file.
    pub definition: String,
    pub seed: u64,
    /// Further name-value pairs, for example about the cluster, users and rooms. They must not contain secrets.
    pub facts: Vec<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Results {
    pub(super) format: u32,
    pub(super) passed: bool,
    pub(super) failures: Vec<String>,
    pub(super) warnings: Vec<String>,
    #[serde(flatten)]
    pub(super) about: About,
    pub(super) version: String,
    /// The controller's machine.
    pub(super) machine: String,
    /// The start time in RFC 3339 format.
    pub(super) started: String,
    pub(super) seconds: f64,
    /// Violations in all phases. Every kind is listed, even if its count is 0.
    pub(super) correctness: Correctness,
    pub(super) thresholds: Vec<ThresholdVerdict>,
    /// Totals over the measured phases.
    pub(super) totals: Totals,
    /// Absent from the results of older releases.
    pub(super) untimed_deliveries: Option<UntimedDeliveries>,
    pub(super) costs: Costs,
    pub(super) phases: Vec<Phase>,
    pub(super) marks: Vec<Mark>,
    pub(super) servers: Vec<ServerFigures>,
    pub(super) workers: Vec<WorkerFigures>,
    pub(super) timeline: Vec<Point>,
}

impl Results {
    /// Returns whether all correctness checks and thresholds passed. If not, the exit status is 99.
    pub fn passed(&self) -> bool {
        self.passed
    }

    pub(crate) fn has_violations(&self) -> bool {
        self.correctness.total() > 0
    }

    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("all keys are strings")
    }

    /// Reads a file with the output of [`Self::json`].
    pub(super) fn read(path: &Path) -> Result<Self> {
        let read = || Self::from_json(&std::fs::read_to_string(path)?);
        read().with_context(|| format!("cannot read {}", path.display()))
    }

    /// Parses the output of [`Self::json`].
    pub fn from_json(json: &str) -> Result<Self> {
        #[derive(Deserialize)]
        struct Header {
            format: u32,
            steps: Option<serde::de::IgnoredAny>,
        }
        const NO_RESULTS: &str = "expected the output of `hansard load users --output json`";
        let Header { format, steps } = serde_json::from_str(json).context(NO_RESULTS)?;
        ensure!(format == FORMAT, "these results have format {format}; use the version of hansard that wrote them");
        ensure!(steps.is_none(), "this is the output of --find-limit; extract one run with `jq .held.results`");
        serde_json::from_str(json).context(NO_RESULTS)
    }

    /// Returns name-text pairs that explain what the latencies cover and omit.
    pub(super) fn coverage(&self) -> Vec<(&'static str, String)> {
        let mut lines = Vec::new();
        let sessions = self.totals.peak_sessions.total();
        if let Some(sends) = self.totals.operations.get(&Operation::Send).filter(|_| sessions > 0) {
            let hourly = units::number(sends.rate * 3_600.0 / sessions as f64);
            let (messages, sessions) = (units::count(sends.count), units::count(sessions));
            lines.push((
                "activity",
                format!("{messages} messages, {sessions} sessions ({hourly} messages per session per hour)"),
            ));
        }
        if let Some(UntimedDeliveries { reader_absent, missing }) = self.untimed_deliveries {
            let [total, absent, missing] = [reader_absent + missing, reader_absent, missing].map(units::count);
            lines.push(("deliveries not timed", format!("{total} ({absent} to absent readers, {missing} missing)")));
        }
        for (operation, figures) in self.totals.operations.iter().filter(|(_, figures)| figures.unfinished > 0) {
            let count = units::count(figures.unfinished);
            lines.push((operation.name(), format!("the latency includes {count} waits that did not end in success")));
        }
        lines
    }

    /// Returns the peak session count over all phases.
    pub(super) fn peak_sessions(&self) -> Sessions {
        self.phases.iter().map(|phase| phase.totals.peak_sessions).max_by_key(|open| open.total()).unwrap_or_default()
    }

    /// Returns the errors and refusals of all phases, most frequent first, as (operation, `failed` or `refused`,
    /// reason, count).
    pub(super) fn reasons(&self) -> Vec<(Operation, &'static str, &str, u64)> {
        let mut counts = BTreeMap::<_, u64>::new();
        for (operation, figures) in self.phases.iter().flat_map(|phase| &phase.totals.operations) {
            for (kind, reasons) in [("failed", &figures.errors_by_reason), ("refused", &figures.refusals_by_reason)] {
                for (reason, count) in &reasons.0 {
                    *counts.entry((*operation, kind, reason.as_str())).or_default() += count;
                }
            }
        }
        let mut all: Vec<_> = counts.into_iter().map(|((of, kind, reason), count)| (of, kind, reason, count)).collect();
        all.sort_by_key(|(.., count)| Reverse(*count));
        all
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct ThresholdVerdict {
    pub(super) threshold: String,
    pub(super) passed: bool,
    /// Times are in milliseconds, and ratios are fractions of 1.
    pub(super) value: Option<f64>,
    pub(super) limit: f64,
    /// The value, formatted for display.
    pub(super) measured: String,
}

/// The totals of one or more phases.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Totals {
    pub(super) seconds: f64,
    pub(super) peak_sessions: Sessions,
    pub(super) operations: BTreeMap<Operation, OperationFigures>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct OperationFigures {
    /// The number of successful operations.
    pub(super) count: u64,
    /// Waits that are included in `latency` although they did not end in success.
    #[serde(default)]
    pub(super) unfinished: u64,
    pub(super) rate: f64,
    pub(super) refusals: u64,
    pub(super) errors: u64,
    pub(super) refusals_by_reason: Reasons,
    pub(super) errors_by_reason: Reasons,
    pub(super) latency: Option<Distribution>,
    pub(super) service: Option<Distribution>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Distribution {
    pub(super) mean_ms: f64,
    pub(super) p50_ms: f64,
    pub(super) p90_ms: f64,
    pub(super) p99_ms: f64,
    pub(super) p999_ms: f64,
    pub(super) p9999_ms: f64,
    pub(super) max_ms: f64,
    /// Omitted from the figures of individual phases.
    #[serde(default, skip_serializing_if = "Histogram::is_empty")]
    pub(super) histogram: Histogram,
}

impl Distribution {
    fn of(histogram: &Histogram) -> Option<Self> {
        (!histogram.is_empty()).then(|| Self {
            mean_ms: rounded(histogram.mean_ms()),
            p50_ms: histogram.percentile_ms(50.0),
            p90_ms: histogram.percentile_ms(90.0),
            p99_ms: histogram.percentile_ms(99.0),
            p999_ms: histogram.percentile_ms(99.9),
            p9999_ms: histogram.percentile_ms(99.99),
            max_ms: histogram.percentile_ms(100.0),
            histogram: histogram.clone(),
        })
    }
}

impl Totals {
    pub(super) fn of(operations: &Operations, seconds: f64, peak_sessions: Sessions) -> Self {
        let operations = operations.0.iter().map(|(operation, outcomes)| {
            let count = outcomes.successes();
            let figures = OperationFigures {
                count,
                unfinished: outcomes.unfinished,
                rate: if seconds > 0.0 { rounded(count as f64 / seconds) } else { 0.0 },
                refusals: outcomes.refusals.total(),
                errors: outcomes.errors.total(),
                refusals_by_reason: outcomes.refusals.clone(),
                errors_by_reason: outcomes.errors.clone(),
                latency: Distribution::of(&outcomes.latency),
                service: Distribution::of(&outcomes.service),
            };
            (*operation, figures)
        });
        Self { seconds: rounded(seconds), peak_sessions, operations: operations.collect() }
    }

    pub(super) fn without_histograms(mut self) -> Self {
        let times = self.operations.values_mut().flat_map(|figures| [&mut figures.latency, &mut figures.service]);
        times.flatten().for_each(|distribution| distribution.histogram = Histogram::default());
        self
    }
}

/// The servers' cost per unit of load. Each figure includes all other work that the servers did in the same period.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Costs {
    /// The routers' memory growth at the peak session count, per session.
    pub(super) router_bytes_per_session: Option<f64>,
    /// Measured in the phase with the most connects.
    pub(super) server_cpu_us_per_connect: Option<f64>,
    /// Averaged over the measured phases.
    pub(super) server_cpu_us_per_delivery: Option<f64>,
}

impl Costs {
    /// Returns the known costs, each with a label and formatted for display.
    pub(super) fn formatted(&self) -> impl Iterator<Item = (&'static str, String)> {
        let time = |us: f64| units::time(us / 1e3);
        let costs = [
            ("router memory per session", self.router_bytes_per_session.map(units::bytes)),
            ("server CPU per connect", self.server_cpu_us_per_connect.map(time)),
            ("server CPU per delivery", self.server_cpu_us_per_delivery.map(time)),
        ];
        costs.into_iter().filter_map(|(name, cost)| Some((name, cost?)))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Phase {
    pub(super) name: String,
    pub(super) counts: bool,
    /// Seconds since the start of the run, like every `at` field.
    pub(super) at: f64,
    #[serde(flatten)]
    pub(super) totals: Totals,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MarkKind {
    /// Many sessions disconnected or connected at once.
    Storm,
    /// A server was stopped.
    Kill,
    /// A hook command of the scenario was run.
    Hook,
    /// Any other event that explains a change in the plots.
    Note,
}

impl MarkKind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Storm => "storm",
            Self::Kill => "kill",
            Self::Hook => "hook",
            Self::Note => "note",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Mark {
    pub(super) at: f64,
    pub(super) kind: MarkKind,
    pub(super) text: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct ServerFigures {
    pub(super) name: String,
    pub(super) role: Role,
    pub(super) cpu_seconds: f64,
    pub(super) peak_rss_bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct WorkerFigures {
    pub(super) name: String,
    pub(super) cpu_seconds: f64,
    pub(super) peak_rss_bytes: u64,
    pub(super) lag_p99_ms: f64,
    /// How long the worker was CPU-bound.
    pub(super) saturated_seconds: f64,
    pub(super) bottleneck: bool,
}

/// One step of the timeline. It covers a second, or more in long runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Point {
    pub(super) at: f64,
    pub(super) seconds: f64,
    /// The open sessions at the end of the step.
    pub(super) sessions: Sessions,
    pub(super) operations: BTreeMap<Operation, PointFigures>,
    pub(super) refusal_rate: f64,
    pub(super) error_rate: f64,
    pub(super) violations: u64,
    /// The combined usage of each role's servers.
    pub(super) servers: BTreeMap<Role, Usage>,
    /// The combined usage of all workers.
    pub(super) generator: Usage,
    pub(super) lag_p99_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct PointFigures {
    pub(super) rate: f64,
    pub(super) p50_ms: f64,
    pub(super) p99_ms: f64,
    pub(super) max_ms: f64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Usage {
    pub(super) cores: f64,
    pub(super) rss_bytes: u64,
}
