//! Formats the results for a terminal. The verdict comes last, so that it is visible when a run ends.

use std::fmt;

use super::{
    figures::{Distribution, Results},
    interval::{Operation, Violation},
    units::{self, printable},
};

impl Results {
    /// Returns human-readable tables, followed by the warnings and the verdict.
    pub fn summary(&self) -> String {
        Summary(self).to_string()
    }
}

struct Summary<'a>(&'a Results);

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let run = self.0;
        let (all, counted) = (units::span(run.seconds), units::span(run.totals.seconds));
        writeln!(f, "{}: {all} in total, {counted} measured; seed {}", printable(&run.about.scenario), run.about.seed)?;
        if !run.about.description.is_empty() {
            writeln!(f, "{}", printable(&run.about.description))?;
        }
        writeln!(f, "peak sessions: {}\n", run.peak_sessions())?;
        self.phases(f)?;
        self.operations(f)?;
        for (operation, kind, reason, count) in run.reasons() {
            writeln!(f, "{} {kind}, {} times: {}", operation.name(), units::count(count), printable(reason))?;
        }
        for (name, text) in run.coverage().into_iter().chain(run.costs.formatted()) {
            writeln!(f, "{name}: {text}")?;
        }
        let counts =
            Violation::ALL.map(|kind| format!("{} {}", units::count(run.correctness.count(kind)), kind.name()));
        writeln!(f, "correctness: {}", counts.join(", "))?;
        for (kind, violations) in &run.correctness.0 {
            for example in &violations.examples {
                writeln!(f, "  {}: {}", kind.name(), printable(example))?;
            }
        }
        for verdict in &run.thresholds {
            let word = if verdict.passed { "met   " } else { "FAILED" };
            writeln!(f, "{word} {}: {}", printable(&verdict.threshold), verdict.measured)?;
        }
        for warning in &run.warnings {
            writeln!(f, "warning: {}", printable(warning))?;
        }
        if run.passed { write!(f, "\nPASSED") } else { write!(f, "\nFAILED: {}", printable(&run.failures.join("; "))) }
    }
}

impl Summary<'_> {
    /// Prints the phases with their connect figures, because most users sign in before the measured phases.
    fn phases(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{:<12}{:>11}{:>8}{:>12}{:>10}{:>9}",
            "PHASE", "DURATION", "COUNTED", "CONNECTS", "PER SEC", "P99"
        )?;
        for phase in &self.0.phases {
            let (name, span) = (printable(&phase.name), units::span(phase.totals.seconds));
            write!(f, "{name:<12}{span:>11}{:>8}", if phase.counts { "yes" } else { "no" })?;
            if let Some(connects) = phase.totals.operations.get(&Operation::Connect)
                && let Some(times) = &connects.latency
            {
                let (count, rate) = (units::count(connects.count), units::number(connects.rate));
                write!(f, "{count:>12}{rate:>10}{:>9}", units::time(times.p99_ms))?;
            }
            writeln!(f)?;
        }
        writeln!(f)
    }

    fn operations(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut row = |[name, count, rate, p50, p99, p999, max, service]: [&str; 8]| {
            writeln!(f, "{name:<9}{count:>14}{rate:>10}{p50:>9}{p99:>9}{p999:>9}{max:>9}{service:>11}")
        };
        row(["", "", "", "", "", "", "", "SERVICE"])?;
        row(["OPERATION", "COUNT", "PER SEC", "P50", "P99", "P99.9", "MAX", "P99"])?;
        for (operation, figures) in &self.0.totals.operations {
            let time = |of: &Option<Distribution>, pick: fn(&Distribution) -> f64| {
                of.as_ref().map_or("-".to_owned(), |times| units::time(pick(times)))
            };
            row([
                operation.name(),
                &units::count(figures.count),
                &units::number(figures.rate),
                &time(&figures.latency, |times| times.p50_ms),
                &time(&figures.latency, |times| times.p99_ms),
                &time(&figures.latency, |times| times.p999_ms),
                &time(&figures.latency, |times| times.max_ms),
                &time(&figures.service, |times| times.p99_ms),
            ])?;
        }
        writeln!(f)
    }
}
