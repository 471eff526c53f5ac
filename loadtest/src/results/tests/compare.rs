//! Tests of the comparison of two runs.

use super::{collector, finish, ms, second, sends};
use crate::results::{compare::Comparison, *};

/// Written by `hansard load users --output json` of that release. Never edit it.
const RELEASE_0_4_0: &str = include_str!("release-0.4.0.json");

fn run(interval: Interval) -> Results {
    let mut run = collector(&["send.p50 < 1s"]);
    run.add(1.0, "worker", interval);
    run.begin_phase(1.0, "check", false);
    finish(run, 2.0)
}

/// Returns the first word of each regression, which is the name of a metric.
fn regressions(baseline: Interval, candidate: Interval, tolerance: f64) -> Vec<String> {
    let comparison = Comparison::of([&run(baseline), &run(candidate)], tolerance, false).unwrap();
    assert_eq!(comparison.passed, comparison.regressions.is_empty());
    comparison.regressions.iter().map(|text| text.split(' ').next().unwrap().to_owned()).collect()
}

#[test]
fn only_changes_for_the_worse_beyond_the_tolerance_are_regressions() {
    let none = [""; 0];
    assert_eq!(regressions(sends(500, 100), sends(500, 130), 0.2), ["send.p50", "send.p99"]);
    assert_eq!(regressions(sends(500, 100), sends(500, 130), 0.4), none);
    assert_eq!(regressions(sends(500, 100), sends(900, 10), 0.2), none);
    assert_eq!(regressions(sends(900, 100), sends(500, 100), 0.2), ["send.rate"]);
    assert_eq!(regressions(sends(500, 1), sends(500, 2), 0.2), none, "one millisecond is noise");
    assert_eq!(regressions(sends(100, 100), sends(100, 130), 0.2), ["send.p50"], "too few samples for a p99");

    let with_errors = |count| {
        second(10, |recorder| {
            (0..2_000).for_each(|_| recorder.record(Operation::Send, ms(10), ms(1)));
            (0..count).for_each(|_| recorder.error(Operation::Send, "NO_ANSWER"));
        })
    };
    assert_eq!(regressions(with_errors(0), with_errors(1), 0.2), none);
    assert_eq!(regressions(with_errors(0), with_errors(9), 0.2), ["errors.rate"]);
}

#[test]
fn violation_or_new_failure_is_a_regression_at_any_tolerance() {
    let passes =
        |baseline: &Results, candidate: &Results| Comparison::of([baseline, candidate], 10.0, false).unwrap().passed;
    let (good, slow) = (run(sends(500, 900)), run(sends(500, 1_100)));
    assert!(!passes(&good, &slow) && passes(&slow, &slow) && passes(&slow, &good));
    let lost = run(second(10, |recorder| recorder.violation(Violation::Lost, 1, String::new)));
    assert!(!passes(&lost, &lost));
}

#[test]
fn results_of_release_0_4_0_are_compared() {
    let old = Results::from_json(RELEASE_0_4_0).unwrap();
    let mut new = old.clone();
    new.costs.server_cpu_us_per_delivery = Some(2_000.0);
    new.about.facts.push(("shards".to_owned(), "1".to_owned()));
    let comparison = Comparison::of([&old, &new], 0.2, false).unwrap();
    assert_eq!(comparison.regressions, ["cost.delivery went from 656 µs to 2 ms"]);
    assert!(comparison.warnings.is_empty() && comparison.not_compared.contains(&"send.p99".to_owned()));
}

#[test]
fn runs_of_different_loads_are_refused_unless_forced() {
    let old = Results::from_json(RELEASE_0_4_0).unwrap();
    let edited = |from: &str, to: &str| Results::from_json(&RELEASE_0_4_0.replace(from, to)).unwrap();
    for (from, to, expected) in [
        ("200ms", "100ms", "the scenarios differ in habits"),
        ("count = 20", r#"frames = \"json\""#, "the scenarios differ in frames"),
        ("20 on trunks", "40 on trunks", "the number of users differs"),
        (r#""2 s""#, r#""9 s""#, "the duration differs"),
        (r#""check""#, r#""other""#, "the candidate was aborted"),
    ] {
        let new = edited(from, to);
        let error = Comparison::of([&old, &new], 0.2, false).unwrap_err().to_string();
        assert!(error.contains(expected) && error.contains("--force"), "{error}");
        assert!(Comparison::of([&old, &new], 0.2, true).unwrap().warnings[0].contains(expected));
    }
    let warnings = |new: Results| Comparison::of([&old, &new], 0.2, false).unwrap().warnings;
    assert!(warnings(edited("count = 20", "count = 99 # overridden by --count")).is_empty());
    assert!(warnings(edited(r#""seed":1"#, r#""seed":2"#))[0].contains("the seed differs"));
}
