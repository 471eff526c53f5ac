//! `hansard load compare`: finds the regressions between the saved results of two runs.

use std::{fmt, io::Write, path::PathBuf};

use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;

use super::{
    comparability::{self, Pair},
    figures::{FORMAT, Results},
    interval::Operation,
    threshold::Metric,
    units::{self, parse_percent, printable},
};
use crate::args::Output;

/// The compared percentiles, each with the number of samples that both runs need for it to be meaningful.
const PERCENTILES: [(&str, u64); 2] = [("p50", 20), ("p99", 500)];
/// A latency must also rise by more than this many milliseconds, because smaller changes are scheduling noise.
const LATENCY_NOISE_MS: f64 = 1.0;
/// The fraction of failed attempts must also rise by more than this, because any failure is infinitely more than none.
const FAILURE_NOISE: f64 = 0.001;

/// `hansard load compare`
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// File with the output of an earlier `hansard load users --output json`.
    baseline: PathBuf,
    /// File with the results to check.
    candidate: PathBuf,
    /// How much worse a metric may be than in the baseline.
    #[arg(long, default_value = "20%", value_parser = parse_percent, value_name = "PERCENT")]
    tolerance: f64,
    /// Compare the runs even if they measured different loads.
    #[arg(long)]
    force: bool,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

/// Prints the comparison, and returns whether it found no regression.
pub(crate) fn compare(args: &CompareArgs) -> Result<bool> {
    let (baseline, candidate) = (Results::read(&args.baseline)?, Results::read(&args.candidate)?);
    let comparison = Comparison::of([&baseline, &candidate], args.tolerance, args.force)?;
    let text = if args.output == Output::Json { serde_json::to_string(&comparison)? } else { comparison.to_string() };
    writeln!(std::io::stdout(), "{text}")?;
    Ok(comparison.passed)
}

#[derive(Debug, Serialize)]
pub(super) struct Comparison {
    format: u32,
    pub(super) passed: bool,
    tolerance: f64,
    pub(super) regressions: Vec<String>,
    pub(super) warnings: Vec<String>,
    metrics: Vec<Change>,
    /// The metrics that one run lacks, or has too few samples of.
    pub(super) not_compared: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Change {
    /// The name that a threshold would use.
    metric: String,
    baseline: f64,
    candidate: f64,
    verdict: Verdict,
    #[serde(skip)]
    shown: [String; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Verdict {
    Better,
    Similar,
    Worse,
}

/// How a metric is compared.
struct Rule {
    name: String,
    /// The largest absolute change that never counts.
    noise: f64,
    is_higher_better: bool,
    has_enough_samples: bool,
}

fn rules(runs: Pair) -> Vec<Rule> {
    let rule = |name: &str, noise| Rule { name: name.into(), noise, is_higher_better: false, has_enough_samples: true };
    let mut rules = Vec::new();
    for operation in Operation::ALL {
        let samples = runs.map(|run| run.totals.operations.get(&operation).map_or(0, |all| all.count + all.unfinished));
        rules.extend(PERCENTILES.map(|(percentile, needed)| Rule {
            has_enough_samples: samples.iter().all(|samples| *samples >= needed),
            ..rule(&format!("{}.{percentile}", operation.name()), LATENCY_NOISE_MS)
        }));
    }
    rules.extend(["send.rate", "delivery.rate"].map(|name| Rule { is_higher_better: true, ..rule(name, 0.0) }));
    rules.extend(["errors.rate", "refusals.rate"].map(|name| rule(name, FAILURE_NOISE)));
    rules.extend(["cost.session", "cost.connect", "cost.delivery"].map(|name| rule(name, 0.0)));
    rules
}

impl Rule {
    fn judge(&self, baseline: f64, candidate: f64, tolerance: f64) -> Verdict {
        if (candidate - baseline).abs() <= self.noise.max(baseline * tolerance) {
            Verdict::Similar
        } else if (candidate > baseline) == self.is_higher_better {
            Verdict::Better
        } else {
            Verdict::Worse
        }
    }
}

impl Comparison {
    /// Fails if the runs measured different loads, unless `force` is set.
    pub(super) fn of(runs: Pair, tolerance: f64, force: bool) -> Result<Self> {
        let mut warnings = comparability::obstacles(runs);
        ensure!(
            force || warnings.is_empty(),
            "the runs are not comparable: {}. Repeat one with the settings of the other, or use --force",
            printable(&warnings.join("; "))
        );
        warnings.extend(comparability::warnings(runs));

        let (mut metrics, mut not_compared) = (Vec::new(), Vec::new());
        for rule in rules(runs) {
            let metric = Metric::parse(&rule.name).expect("the rules name valid metrics");
            match runs.map(|run| metric.value(&run.totals, &run.costs)) {
                [None, None] => {}
                [Some(baseline), Some(candidate)] if rule.has_enough_samples => metrics.push(Change {
                    verdict: rule.judge(baseline, candidate, tolerance),
                    shown: [baseline, candidate].map(|value| metric.show(value)),
                    metric: rule.name,
                    baseline,
                    candidate,
                }),
                _ => not_compared.push(rule.name),
            }
        }
        let worse = metrics.iter().filter(|change| change.verdict == Verdict::Worse);
        let mut regressions: Vec<_> = worse
            .map(|Change { metric, shown: [old, new], .. }| format!("{metric} went from {old} to {new}"))
            .collect();
        let [baseline, candidate] = runs;
        if candidate.has_violations() {
            regressions.push("the candidate violated a guarantee".to_owned());
        } else if baseline.passed && !candidate.passed {
            regressions.push("the candidate failed, but the baseline passed".to_owned());
        }
        let passed = regressions.is_empty();
        Ok(Self { format: FORMAT, passed, tolerance, regressions, warnings, metrics, not_compared })
    }
}

/// The summary for a terminal, with the verdict last.
impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<16}{:>12}{:>12}{:>10}", "METRIC", "BASELINE", "CANDIDATE", "CHANGE")?;
        for Change { metric, baseline, candidate, verdict, shown: [old, new] } in &self.metrics {
            let change = if *baseline > 0.0 {
                format!("{:+.0} %", (candidate / baseline - 1.0) * 100.0)
            } else {
                "-".to_owned()
            };
            let verdict = match verdict {
                Verdict::Better => "  better",
                Verdict::Similar => "",
                Verdict::Worse => "  WORSE",
            };
            writeln!(f, "{metric:<16}{old:>12}{new:>12}{change:>10}{verdict}")?;
        }
        writeln!(f)?;
        if !self.not_compared.is_empty() {
            writeln!(f, "too few samples to compare: {}", self.not_compared.join(", "))?;
        }
        for warning in &self.warnings {
            writeln!(f, "warning: {}", printable(warning))?;
        }
        let tolerance = units::percent(self.tolerance);
        if self.passed {
            write!(f, "PASSED: no regression beyond the tolerance of {tolerance}")
        } else {
            write!(f, "FAILED with a tolerance of {tolerance}: {}", self.regressions.join("; "))
        }
    }
}
