//! Parses and evaluates thresholds such as `delivery.p99 < 200ms`.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use super::{
    figures::{Costs, OperationFigures, ThresholdVerdict, Totals},
    interval::Operation,
    units,
};

const SYNTAX_HINT: &str = "expected a metric, a comparison and a limit, such as `delivery.p99 < 200ms`";
const OPERATION_METRICS: &str = "p50, p99, p99.9 or any other percentile, mean, max (each also with the prefix `service.`), count, rate, \
     errors.rate, errors.count, refusals.rate and refusals.count";
const RUN_METRICS: &str = "errors.rate, errors.count, refusals.rate, refusals.count, sessions.peak, cost.session, \
                          cost.connect and cost.delivery";

/// A condition that a run must meet: `METRIC < LIMIT` over all measured phases, or `METRIC < LIMIT in PHASE`. It is
/// serialised as a string.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Threshold {
    text: String,
    metric: Metric,
    comparison: Comparison,
    limit: f64,
    phase: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Metric {
    /// A latency or service time: the percentile `percent`, or the mean if that is `None`.
    Time {
        operation: Operation,
        service: bool,
        percent: Option<f64>,
    },
    Count(Operation),
    Rate(Operation),
    /// Refusals or errors, of one operation or of all, as a fraction of the attempts or as a count.
    Failures {
        operation: Option<Operation>,
        refusals: bool,
        share: bool,
    },
    PeakSessions,
    SessionBytes,
    ConnectCpu,
    DeliveryCpu,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Comparison {
    Below,
    AtMost,
    Equal,
    AtLeast,
    Above,
}

/// A metric's unit. Times are in milliseconds, shares are fractions of 1, and rates are per second.
#[derive(Clone, Copy)]
enum Unit {
    Time,
    Bytes,
    Share,
    Rate,
    Count,
}

impl Unit {
    fn parse(self, limit: &str) -> Result<f64, String> {
        let (factors, example): (&[(&str, f64)], _) = match self {
            Self::Time => (&[("us", 1e-3), ("µs", 1e-3), ("ms", 1.0), ("s", 1e3), ("m", 6e4)], "a time, such as 200ms"),
            Self::Bytes => (&[("B", 1.0), ("KB", 1e3), ("KiB", 1024.0), ("MB", 1e6)], "a size, such as 4KB"),
            Self::Share => (&[("%", 0.01)], "a percentage, such as 0.1%"),
            Self::Rate => (&[("", 1.0), ("/s", 1.0)], "a rate, such as 500/s"),
            Self::Count => (&[("", 1.0)], "a number, such as 1000"),
        };
        let end = limit.find(|c: char| !c.is_ascii_digit() && c != '.' && c != '_').unwrap_or(limit.len());
        let number = limit[..end].replace('_', "").parse::<f64>().ok();
        let factor = factors.iter().find(|(unit, _)| *unit == limit[end..].trim());
        let value = number.zip(factor).map(|(number, (_, factor))| number * factor);
        value.filter(|value| value.is_finite()).ok_or_else(|| format!("the limit must be {example}"))
    }

    fn show(self, value: f64) -> String {
        match self {
            Self::Time => units::time(value),
            Self::Bytes => units::bytes(value),
            Self::Share => units::percent(value),
            Self::Rate => format!("{}/s", units::number(value)),
            Self::Count => units::number(value),
        }
    }
}

impl Metric {
    pub(super) fn parse(name: &str) -> Result<Self, String> {
        let (first, rest) = name.split_once('.').unwrap_or((name, ""));
        if let Some(operation) = Operation::ALL.into_iter().find(|operation| operation.name() == first) {
            return Self::of_operation(operation, rest).ok_or_else(|| {
                format!("unknown metric `{name}`; valid names after `{first}.` are {OPERATION_METRICS}")
            });
        }
        match name {
            "sessions.peak" => Ok(Self::PeakSessions),
            "cost.session" => Ok(Self::SessionBytes),
            "cost.connect" => Ok(Self::ConnectCpu),
            "cost.delivery" => Ok(Self::DeliveryCpu),
            _ => Self::failures(None, name).ok_or_else(|| {
                let operations = Operation::ALL.map(Operation::name).join(", ");
                format!("unknown metric `{name}`; valid names are {RUN_METRICS}, and the metrics of {operations}")
            }),
        }
    }

    fn of_operation(operation: Operation, name: &str) -> Option<Self> {
        let statistic = name.strip_prefix("service.");
        let time = |percent| Some(Self::Time { operation, service: statistic.is_some(), percent });
        match (name, statistic.unwrap_or(name)) {
            ("count", _) => Some(Self::Count(operation)),
            ("rate", _) => Some(Self::Rate(operation)),
            (_, "mean") => time(None),
            (_, "max") => time(Some(100.0)),
            (_, other) => match other.strip_prefix('p') {
                Some(percent) => time(Some(percent.parse().ok().filter(|percent| (0.0..=100.0).contains(percent))?)),
                None => Self::failures(Some(operation), name),
            },
        }
    }

    fn failures(operation: Option<Operation>, name: &str) -> Option<Self> {
        let (kind @ ("errors" | "refusals"), form @ ("rate" | "count")) = name.split_once('.')? else { return None };
        Some(Self::Failures { operation, refusals: kind == "refusals", share: form == "rate" })
    }

    fn unit(self) -> Unit {
        match self {
            Self::Time { .. } | Self::ConnectCpu | Self::DeliveryCpu => Unit::Time,
            Self::SessionBytes => Unit::Bytes,
            Self::Failures { share: true, .. } => Unit::Share,
            Self::Rate(_) => Unit::Rate,
            Self::Count(_) | Self::Failures { .. } | Self::PeakSessions => Unit::Count,
        }
    }

    pub(super) fn show(self, value: f64) -> String {
        self.unit().show(value)
    }

    /// Returns the metric's value, or `None` if it was not measured.
    pub(super) fn value(self, totals: &Totals, costs: &Costs) -> Option<f64> {
        match self {
            Self::Time { operation, service, percent } => {
                let figures = totals.operations.get(&operation)?;
                let histogram = &if service { &figures.service } else { &figures.latency }.as_ref()?.histogram;
                Some(percent.map_or(histogram.mean_ms(), |percent| histogram.percentile_ms(percent)))
            }
            Self::Count(operation) => Some(totals.operations.get(&operation).map_or(0.0, |all| all.count as f64)),
            Self::Rate(operation) => Some(totals.operations.get(&operation).map_or(0.0, |all| all.rate)),
            Self::Failures { operation, refusals, share } => {
                // Deliveries and pings are so numerous that they would hide the failures of other operations.
                let is_user_request = |of: Operation| !of.is_delivery() && of != Operation::Ping;
                let chosen = || totals.operations.iter().filter(|(of, _)| operation.is_none_or(|one| one == **of));
                let failures = |all: &OperationFigures| if refusals { all.refusals } else { all.errors };
                let count: u64 = chosen().map(|(_, all)| failures(all)).sum();
                let successes =
                    |of, all: &OperationFigures| all.count * u64::from(operation.is_some() || is_user_request(of));
                let attempts: u64 = chosen().map(|(of, all)| successes(*of, all) + all.refusals + all.errors).sum();
                if share { (attempts > 0).then(|| count as f64 / attempts as f64) } else { Some(count as f64) }
            }
            Self::PeakSessions => Some(totals.peak_sessions.total() as f64),
            Self::SessionBytes => costs.router_bytes_per_session,
            Self::ConnectCpu => costs.server_cpu_us_per_connect.map(|us| us / 1e3),
            Self::DeliveryCpu => costs.server_cpu_us_per_delivery.map(|us| us / 1e3),
        }
    }
}

impl Threshold {
    /// Returns the phase that the threshold names, if any. The caller must check that this phase exists.
    pub fn phase(&self) -> Option<&str> {
        self.phase.as_deref()
    }

    /// Evaluates the threshold. It fails if its metric was not measured.
    pub(super) fn check(&self, totals: &Totals, costs: &Costs) -> ThresholdVerdict {
        let value = self.metric.value(totals, costs);
        let passed = value.is_some_and(|value| match self.comparison {
            Comparison::Below => value < self.limit,
            Comparison::AtMost => value <= self.limit,
            Comparison::Equal => value == self.limit,
            Comparison::AtLeast => value >= self.limit,
            Comparison::Above => value > self.limit,
        });
        let measured = value.map_or("not measured".to_owned(), |value| self.metric.show(value));
        ThresholdVerdict { threshold: self.text.clone(), passed, value, limit: self.limit, measured }
    }

    fn parse(text: &str) -> Result<Self, String> {
        let (condition, phase) = text.split_once(" in ").map_or((text, None), |(left, phase)| (left, Some(phase)));
        let (name, rest) = condition.split_at(condition.find(['<', '>', '=']).ok_or(SYNTAX_HINT)?);
        let signs = [
            ("<=", Comparison::AtMost),
            (">=", Comparison::AtLeast),
            ("==", Comparison::Equal),
            ("<", Comparison::Below),
            (">", Comparison::Above),
        ];
        let compared = signs.into_iter().find_map(|(sign, comparison)| Some((comparison, rest.strip_prefix(sign)?)));
        let (comparison, limit) = compared.ok_or("compare with <, <=, ==, >= or >")?;
        let metric = Metric::parse(name.trim())?;
        if phase.is_some() && name.starts_with("cost.") {
            return Err("costs apply to the entire run; remove the phase".to_owned());
        }
        let limit = metric.unit().parse(limit.trim())?;
        Ok(Self { text: text.to_owned(), metric, comparison, limit, phase: phase.map(|name| name.trim().to_owned()) })
    }
}

impl FromStr for Threshold {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text.trim()).map_err(|reason| format!("threshold `{}`: {reason}", text.escape_debug()))
    }
}

impl TryFrom<String> for Threshold {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Threshold> for String {
    fn from(threshold: Threshold) -> Self {
        threshold.text
    }
}

impl fmt::Display for Threshold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
