//! The expected outcomes of seeds with `LIMITS=1`, whose faults the product can detect only within documented limits.

/// Each such fault, and the invariants that it may violate if it goes undetected (`docs/known-limits.md`).
const EXPECTED: [(&str, &[&str]); 2] = [(CLOCK_FAR_AHEAD, &["time_true"]), (OLD_COPY, &["acked_once", "recoverable"])];

/// The name of the fault that sets one clock hours or years ahead.
pub(crate) const CLOCK_FAR_AHEAD: &str = "clock far ahead";
/// The name of the fault that replaces a disk with an older copy.
pub(crate) const OLD_COPY: &str = "old copy put back";

/// The product must detect most of these faults: at most one in this many seeds may reach a limit.
pub(crate) const ONE_IN: u64 = 10;

/// Whether the faults that a seed reported in `output` explain all of its violations.
pub(crate) fn explain(output: &str, violations: &[String]) -> bool {
    let faults = output.lines().find_map(|line| line.strip_prefix("faults: ")).unwrap_or_default();
    let is_expected = |violation: &String| {
        let invariant = violation.split(':').next().unwrap_or_default();
        EXPECTED.iter().any(|(fault, invariants)| faults.contains(fault) && invariants.contains(&invariant))
    };
    !violations.is_empty() && violations.iter().all(is_expected)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_violation_is_expected_only_if_the_run_had_a_fault_that_can_cause_it() {
        let violations = ["time_true: an hour late".to_owned(), "acked_once: lost".to_owned()];
        let clock = "faults: clock far ahead 1, kill 2\n";
        assert!(explain(clock, &violations[..1]));
        assert!(!explain(clock, &violations));
        assert!(!explain("faults: clock jumped 1\n", &violations[..1]));
        assert!(!explain(clock, &[]), "a failure without a violation is a crash");
    }
}
