//! Decides whether a run passed.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hansard_checker::{Summary, Violation};

use crate::drill::quantile;
use crate::faults::Outcome;

/// The maximum p99 time for which rooms may accept no messages after their leader is killed.
const MAX_FAILOVER_TIME: Duration = Duration::from_secs(2);
/// The maximum time for replicas to converge after the last fault is repaired.
const MAX_CONVERGENCE_TIME: Duration = Duration::from_secs(30);

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Count {
    installed: u64,
    skipped: u64,
    indeterminate: u64,
}

#[derive(Debug, Default)]
pub(crate) struct FaultCounts {
    kinds: Mutex<BTreeMap<&'static str, Count>>,
}

impl FaultCounts {
    pub(crate) fn note(&self, kind: &'static str, outcome: &Outcome) {
        let mut kinds = self.kinds.lock().unwrap_or_else(PoisonError::into_inner);
        let count = kinds.entry(kind).or_default();
        match outcome {
            Outcome::Installed(_) => count.installed += 1,
            Outcome::Skipped(_) => count.skipped += 1,
            Outcome::Indeterminate(_) => count.indeterminate += 1,
        }
    }

    fn counts(&self) -> BTreeMap<&'static str, Count> {
        self.kinds.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns a table with one line per kind.
    pub(crate) fn table(&self) -> String {
        let line = |(kind, count): (&str, Count)| {
            let Count { installed, skipped, indeterminate } = count;
            format!("  {kind:<14} {installed:>4} installed, {skipped} skipped, {indeterminate} indeterminate\n")
        };
        self.counts().into_iter().map(line).collect()
    }

    /// Computes the verdict. `failures` are the other failures of the run, and `allowed` lists the kinds that need not
    /// take effect.
    pub(crate) fn verdict(
        &self,
        checked: &Summary,
        recovery: &Recovery,
        failures: Vec<String>,
        allowed: &[String],
    ) -> Verdict {
        let counts = self.counts();
        let sum = |of: fn(&Count) -> u64| counts.values().map(of).sum::<u64>();
        let installed = sum(|count| count.installed);
        let planned = sum(|count| count.installed + count.skipped + count.indeterminate);
        let is_allowed = |kind: &str| allowed.iter().any(|name| name == kind);
        let forbidden = counts.iter().filter(|(kind, _)| !is_allowed(kind));
        let skipped: u64 = forbidden.clone().map(|(_, count)| count.skipped).sum();
        let of = |violation| checked.report.count(violation);
        let line = format!(
            "chaos acked={} faults_installed={installed}/{planned} skipped={skipped} lost={} doubled={} reordered={} phantom={}",
            checked.acked,
            of(Violation::Lost),
            of(Violation::Doubled),
            of(Violation::Reordered),
            of(Violation::Phantom),
        );
        let mut reasons = failures;
        reasons.extend(recovery.failures());
        for (kind, count) in forbidden {
            if count.skipped > 0 {
                reasons.push(format!("{kind} could not be injected: {} skipped", count.skipped));
            }
            if count.installed == 0 {
                reasons.push(format!("{kind} never took effect"));
            }
        }
        if checked.report.total() > 0 {
            reasons.push(format!("the checker found {} violations", checked.report.total()));
        }
        // All senders are members and stay within the limits, and overload is retried, so no send may be refused.
        if checked.refused > 0 {
            reasons.push(format!("{} sends were refused; the senders' histories say why", checked.refused));
        }
        if checked.acked == 0 {
            reasons.push("nothing was acked".to_owned());
        }
        Verdict { line, reasons }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Recovery {
    /// The sorted times for which rooms accepted no messages after each leader kill.
    pub(crate) failover_times: Vec<Duration>,
    /// The time from the repair until all replicas were equal.
    pub(crate) convergence_time: Duration,
}

impl Recovery {
    /// Returns the p99 failover time, which is the maximum if there were fewer than a hundred kills.
    fn failover_p99(&self) -> Duration {
        quantile(&self.failover_times, 0.99)
    }

    fn failures(&self) -> Vec<String> {
        let (p99, convergence_time) = (self.failover_p99(), self.convergence_time);
        let late = (p99 > MAX_FAILOVER_TIME).then(|| {
            format!(
                "a lost leader was missed for {p99:?} (p99 of {} kills), of at most {MAX_FAILOVER_TIME:?}",
                self.failover_times.len()
            )
        });
        let unequal = (convergence_time > MAX_CONVERGENCE_TIME).then(|| {
            format!(
                "all replicas were equal {convergence_time:.1?} after the heal, of at most {MAX_CONVERGENCE_TIME:?}"
            )
        });
        late.into_iter().chain(unequal).collect()
    }
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "leader kills: {}; all rooms took messages again after p50 {:?}, p99 {:?}, at most {:?}",
            self.failover_times.len(),
            quantile(&self.failover_times, 0.5),
            self.failover_p99(),
            quantile(&self.failover_times, 1.0)
        )
    }
}

#[derive(Debug)]
pub(crate) struct Verdict {
    /// The last line that is printed.
    pub(crate) line: String,
    /// The reasons why the run failed. It passed if there are none.
    pub(crate) reasons: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked() -> Summary {
        Summary { acked: 10, ..Summary::default() }
    }

    /// Returns the failure reasons of a run in which only the faults may have failed.
    fn reasons(faults: &FaultCounts, allowed: &[&str]) -> Vec<String> {
        let allowed: Vec<String> = allowed.iter().map(|kind| (*kind).to_owned()).collect();
        faults.verdict(&checked(), &Recovery::default(), vec![], &allowed).reasons
    }

    #[test]
    fn run_passes_only_if_every_fault_kind_took_effect() {
        let faults = FaultCounts::default();
        faults.note("kill", &Outcome::Installed(String::new()));
        let verdict = faults.verdict(&checked(), &Recovery::default(), vec![], &[]);
        assert_eq!(
            verdict.line,
            "chaos acked=10 faults_installed=1/1 skipped=0 lost=0 doubled=0 reordered=0 phantom=0"
        );
        assert!(verdict.reasons.is_empty());
        let failed = faults.verdict(&checked(), &Recovery::default(), vec!["a node kept running".to_owned()], &[]);
        assert_eq!(failed.reasons, ["a node kept running"]);
        let idle = faults.verdict(&Summary::default(), &Recovery::default(), vec![], &[]);
        assert_eq!(idle.reasons, ["nothing was acked"]);
        let refused = faults.verdict(&Summary { refused: 2, ..checked() }, &Recovery::default(), vec![], &[]);
        assert_eq!(refused.reasons, ["2 sends were refused; the senders' histories say why"]);
        faults.note("loss", &Outcome::Indeterminate(String::new()));
        assert_eq!(reasons(&faults, &[]), ["loss never took effect"]);
        faults.note("loss", &Outcome::Installed(String::new()));
        assert!(reasons(&faults, &[]).is_empty());
    }

    #[test]
    fn skipped_fault_fails_the_run_unless_allowed() {
        let faults = FaultCounts::default();
        faults.note("wipe", &Outcome::Installed(String::new()));
        faults.note("wipe", &Outcome::Skipped(String::new()));
        let verdict = faults.verdict(&checked(), &Recovery::default(), vec![], &[]);
        assert!(verdict.line.contains("faults_installed=1/2 skipped=1"), "{}", verdict.line);
        assert_eq!(verdict.reasons, ["wipe could not be injected: 1 skipped"]);
        assert!(reasons(&faults, &["wipe"]).is_empty());
        assert_eq!(reasons(&faults, &["clock"]).len(), 1);
    }

    #[test]
    fn slow_failover_or_convergence_fails_the_run() {
        let reasons = |failover_times: &[u64], convergence_time: u64| {
            let failover_times = failover_times.iter().map(|ms| Duration::from_millis(*ms)).collect();
            let recovery = Recovery { failover_times, convergence_time: Duration::from_millis(convergence_time) };
            FaultCounts::default().verdict(&checked(), &recovery, vec![], &[]).reasons
        };
        assert!(reasons(&[], 30_000).is_empty());
        assert!(reasons(&[50, 60, 70, 80, 2_000], 0).is_empty());
        // With a few kills the longest time counts, and with a hundred the second longest.
        assert_eq!(
            reasons(&[50, 60, 70, 80, 2_001], 0),
            ["a lost leader was missed for 2.001s (p99 of 5 kills), of at most 2s"]
        );
        let hundred: Vec<u64> = (1..100).chain([9_000]).collect();
        assert!(reasons(&hundred, 0).is_empty());
        assert_eq!(reasons(&[], 30_100), ["all replicas were equal 30.1s after the heal, of at most 30s"]);
    }
}
