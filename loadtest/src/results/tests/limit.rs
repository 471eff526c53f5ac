//! Tests of the search for the limit, and of its diagnosis.

use serde_json::Value;

use super::{collector, finish, ms, second, sends};
use crate::results::{
    gauges::DiskUse,
    limit::Outcome,
    saturation::{Diagnosis, Resource},
    servers::ServerSample,
    *,
};

fn run(interval: Interval) -> Results {
    let mut run = collector(&["send.p99 < 100ms"]);
    run.add(1.0, "worker", interval);
    finish(run, 1.0)
}

/// Searches a cluster that holds `capacity` users, for at most `runs` runs. Also returns the sizes that it tried.
fn search(mut search: LimitSearch, capacity: u32, runs: usize) -> (LimitSearch, Vec<u32>) {
    let mut sizes = Vec::new();
    while let Some(users) = search.next_size().filter(|_| sizes.len() < runs) {
        sizes.push(users);
        search.add(users, run(sends(1, if users <= capacity { 10 } else { 900 })), &Utilisation::default(), Some(2));
    }
    (search, sizes)
}

#[test]
fn search_doubles_then_bisects_within_its_bounds() {
    for (capacity, maximum, precision, expected, outcome) in [
        (530, 10_000, 0.1, &[100, 200, 400, 800, 600, 500, 550][..], Outcome::LimitFound),
        (530, 10_000, 1.0, &[100, 200, 400, 800], Outcome::LimitFound),
        (101, 104, 0.0, &[100, 104, 102, 101], Outcome::LimitFound),
        (530, 300, 0.1, &[100, 200, 300], Outcome::MaximumHeld),
        (99, 300, 0.1, &[100], Outcome::NothingHeld),
    ] {
        let (search, sizes) = search(LimitSearch::new(100, maximum, precision), capacity, 64);
        assert_eq!((&sizes[..], search.outcome()), (expected, outcome));
        assert_eq!(search.passed(), outcome != Outcome::NothingHeld);
    }
}

#[test]
fn search_reports_both_bounds_and_says_that_nothing_was_saturated() {
    let (search, _) = search(LimitSearch::new(100, 10_000, 0.1), 530, 64);
    let text = search.to_string();
    assert!(text.contains("550 users failed: threshold send.p99 < 100ms: 900 ms"), "{text}");
    assert!(text.contains("none of the measured resources"), "{text}");
    assert!(text.ends_with("LIMIT: 500 users held, and 550 did not"), "{text}");

    let json: Value = serde_json::from_str(&search.json()).unwrap();
    assert!(json["outcome"] == "limit_found" && json["held"]["users"] == 500 && json["failed"]["users"] == 550);
    assert!(Results::from_json(&json["held"]["results"].to_string()).unwrap().passed());
    assert!(Results::from_json(&search.json()).unwrap_err().to_string().contains("jq .held.results"));
}

#[test]
fn unfinished_search_reports_the_largest_size_so_far() {
    let (search, _) = search(LimitSearch::new(100, 10_000, 0.1), 530, 2);
    assert!(!search.passed() && search.to_string().ends_with("INCOMPLETE: 200 users held so far"), "{search}");
}

#[test]
fn violation_ends_and_fails_the_search() {
    let (mut search, _) = search(LimitSearch::new(100, 10_000, 0.1), 530, 2);
    let lost = second(10, |recorder| recorder.violation(Violation::Lost, 1, || "seq 7".to_owned()));
    search.add(400, run(lost), &Utilisation::default(), None);
    assert_eq!((search.next_size(), search.outcome(), search.passed()), (None, Outcome::Violation, false));
    assert!(search.main_results().unwrap().has_violations() && search.to_string().contains("lost: seq 7"));
}

/// Returns a ten-second run whose node and router use these cores in the first `busy_seconds`, and are idle afterwards.
fn run_with_cpu([node, router]: [f64; 2], busy_seconds: u32) -> Results {
    let mut run = collector(&[]);
    for at in 1..=10 {
        let sample = |role: Role, cores: f64| {
            let cpu_us = if at <= busy_seconds { (cores * 1e6) as u64 } else { 0 };
            ServerSample { name: role.plural().to_owned(), role, cpu_us, rss_bytes: 1 }
        };
        run.add(at.into(), "worker", sends(1, 10));
        run.add_servers(at.into(), &[sample(Role::Node, node), sample(Role::Router, router)]);
    }
    finish(run, 10.0)
}

#[test]
fn diagnosis_names_only_saturated_resources() {
    let saturated = |results: &Results, utilisation: &Utilisation, cores| {
        let found = Diagnosis::of(results, utilisation, cores).saturated;
        found.into_iter().map(|found| found.resource).collect::<Vec<_>>()
    };
    let (unknown, calm) = (Utilisation::default(), run_with_cpu([0.3, 0.2], 10));
    assert_eq!(saturated(&calm, &unknown, Some(2)), []);
    assert_eq!(saturated(&run_with_cpu([1.3, 0.5], 2), &unknown, Some(2)), [Resource::NodeCpu]);
    assert_eq!(saturated(&run_with_cpu([0.5, 1.3], 10), &unknown, Some(2)), [Resource::RouterCpu]);
    assert_eq!(saturated(&run_with_cpu([1.3, 0.5], 1), &unknown, Some(2)), [], "a brief peak");
    assert_eq!(saturated(&run_with_cpu([1.3, 0.5], 10), &unknown, None), [], "servers with unknown cores");

    let machine = |share| Utilisation { machine: Some((share, 2)), disks: Vec::new() };
    assert_eq!(saturated(&calm, &machine(0.99), Some(2)), [Resource::OtherCpu]);
    assert_eq!(saturated(&calm, &machine(0.5), Some(2)), []);
    let disk =
        |share, mean_ms| Utilisation { machine: None, disks: vec![DiskUse { node: "n".into(), share, mean_ms }] };
    assert_eq!(saturated(&calm, &disk(0.9, 80.0), None), [Resource::Disk]);
    assert_eq!(saturated(&calm, &disk(0.9, 1.0), None), []);

    let late = run(second(10, |recorder| recorder.lag(ms(200))));
    assert_eq!(saturated(&late, &unknown, None), [Resource::LoadGenerator]);
    let refused = |reason| run(second(10, |recorder| recorder.refusal(Operation::Send, reason)));
    assert_eq!(saturated(&refused("OVERLOADED"), &unknown, None), [Resource::Refusals]);
    assert_eq!(saturated(&refused("NO_LEADER"), &unknown, None), []);
}
