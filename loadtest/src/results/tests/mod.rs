//! Tests of the path from a worker's measurements to the verdict.

mod compare;
mod limit;
mod outputs;
mod sample;

use std::time::Duration;

use super::{collector::Collector, servers::ServerSample, timeline::MAX_POINTS, *};

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Returns a one-second interval as the controller receives it, with fixed values for the machine-dependent fields.
fn second(on_trunks: u64, record: impl FnOnce(&mut Recorder)) -> Interval {
    let mut recorder = Recorder::new();
    record(&mut recorder);
    let interval = recorder.take(Sessions { on_trunks, on_sockets: 0 });
    let interval = Interval { elapsed_us: 1_000_000, cpu_us: 100_000, rss_bytes: 1_000, ..interval };
    serde_json::from_str(&serde_json::to_string(&interval).unwrap()).unwrap()
}

fn sends(count: u64, latency_ms: u64) -> Interval {
    second(10, |recorder| (0..count).for_each(|_| recorder.record(Operation::Send, ms(latency_ms), ms(1))))
}

fn collector(thresholds: &[&str]) -> Collector {
    let mut run = Collector::new(About::default(), thresholds.iter().map(|text| text.parse().unwrap()).collect());
    run.begin_phase(0.0, "steady", true);
    run
}

fn finish(run: Collector, end: f64) -> Results {
    run.finish(end, String::new(), String::new())
}

#[test]
fn delayed_intervals_merge_into_the_right_second() {
    let mut run = collector(&[]);
    run.add(1.0, "quick", sends(98, 10));
    run.add(1.1, "slow", sends(2, 900));
    run.add(2.0, "quick", sends(98, 10));
    run.add(3.0, "quick", sends(98, 10));
    // The network delayed one interval, so that it arrives together with the next.
    run.add(3.2, "slow", sends(2, 900));
    run.add(3.2, "slow", sends(2, 900));
    let results = finish(run, 3.0);
    let points = results.timeline.iter().map(|point| (point.operations[&Operation::Send], point.sessions.total()));
    let points: Vec<_> = points.map(|(sends, sessions)| (sends.rate, sends.p99_ms, sessions)).collect();
    assert_eq!(points, [(100.0, 900.0, 20); 3]);
    let sends = &results.totals.operations[&Operation::Send];
    assert_eq!((sends.count, sends.rate, sends.service.as_ref().unwrap().max_ms), (300, 100.0, 1.0));
}

#[test]
fn merging_threads_sums_work_but_not_process_memory() {
    let mut both = sends(1, 5);
    both.merge(&sends(2, 5));
    let work = (both.operations.count(Operation::Send), both.sessions.total(), both.threads);
    assert_eq!((work, both.cpu_us, both.rss_bytes), ((3, 20, 2), 100_000, 1_000));
}

#[test]
fn long_timeline_is_downsampled_and_keeps_maximum_latency() {
    let (mut run, usual, end) = (collector(&[]), sends(4, 10), 2 * 86_400);
    for at in (64..=end).step_by(64) {
        let interval = if at == 6_400 { sends(4, 7_000) } else { usual.clone() };
        run.add(f64::from(at), "worker", Interval { elapsed_us: 64_000_000, ..interval });
    }
    let timeline = finish(run, f64::from(end)).timeline;
    assert!((MAX_POINTS / 2..=MAX_POINTS).contains(&timeline.len()));
    assert!(timeline.iter().all(|point| point.operations[&Operation::Send].rate == 0.063));
    let worst = timeline.iter().filter(|point| point.operations[&Operation::Send].max_ms == 7_000.0);
    assert_eq!(worst.map(|point| (point.at, point.seconds)).collect::<Vec<_>>(), [(6_144.0, 512.0)]);
}

#[test]
fn warm_up_counts_for_violations_but_not_for_totals() {
    let mut run = collector(&["send.max <= 10ms", "send.max > 1s in warm-up"]);
    run.begin_phase(0.0, "warm-up", false);
    run.add(1.0, "worker", sends(1, 5_000));
    run.begin_phase(2.0, "steady", true);
    let lose = |recorder: &mut Recorder| (0..9).for_each(|n| recorder.violation(Violation::Lost, 2, || n.to_string()));
    run.add(2.1, "worker", second(10, lose));
    run.add(3.0, "worker", sends(7, 10));
    let results = finish(run, 3.0);
    assert_eq!((results.passed(), &results.failures[..]), (false, &["correctness: 18 lost".to_owned()][..]));
    assert_eq!(results.correctness.0[&Violation::Lost].examples, ["0", "1", "2", "3", "4"]);
    assert_eq!(results.totals.operations[&Operation::Send].rate, 7.0);
}

#[test]
fn a_run_in_which_nothing_succeeded_fails() {
    let mut run = collector(&[]);
    run.add(1.0, "worker", second(0, |all| (0..99).for_each(|n| all.error(Operation::Connect, &n.to_string()))));
    let results = finish(run, 1.0);
    assert!(!results.passed());
    assert_eq!(
        (results.reasons().len(), results.reasons()[0]),
        (17, (Operation::Connect, "failed", "other reasons", 83))
    );
}

#[test]
fn rates_exclude_the_final_wait() {
    let mut run = collector(&["send.rate == 30/s", "search.errors.rate < 1%"]);
    run.add(1.0, "worker", sends(60, 10));
    run.was_active_for(2.0);
    let results = finish(run, 3.0);
    assert_eq!(results.failures, ["threshold search.errors.rate < 1%: not measured"]);
}

#[test]
fn thresholds_are_evaluated_against_measured_values() {
    let met = [
        "send.p50<11ms",
        "send.p99.9 >= 0.5s",
        "send.service.max <= 1000us",
        "send.count == 96",
        "send.rate > 90/s",
        "errors.rate == 1%",
        "send.refusals.count == 3",
        "search.errors.count == 0",
        "sessions.peak >= 1_000",
        "cost.session <= 2KB",
        "cost.connect == 0.5ms",
        "cost.delivery < 3us",
    ];
    let failed = ["send.p99 < 200ms", "send.mean < 10ms", "errors.rate < 1%", "search.p99 < 1s", "send.max < 1m in x"];
    let mut run = collector(&[&met[..], &failed[..]].concat());
    let router = |cpu_us, rss_bytes| [ServerSample { name: "router".into(), role: Role::Router, cpu_us, rss_bytes }];
    run.add_servers(0.0, &router(0, 5_000_000));
    let interval = second(1_000, |recorder| {
        (0..95).for_each(|_| recorder.record(Operation::Send, ms(10), ms(1)));
        recorder.record(Operation::Send, ms(500), ms(1));
        (0..3).for_each(|_| recorder.refusal(Operation::Send, "rate_limited"));
        (0..99).for_each(|_| recorder.record(Operation::Connect, ms(1), ms(1)));
        (0..2).for_each(|_| recorder.error(Operation::Connect, "refused"));
        (0..20_000).for_each(|_| recorder.record(Operation::Delivery, ms(1), ms(1)));
    });
    run.add(1.0, "worker", interval);
    run.add_servers(1.0, &router(49_500, 7_000_000));
    let results = finish(run, 1.0);
    let found = results.thresholds.iter().filter(|verdict| !verdict.passed).map(|verdict| &verdict.threshold);
    assert_eq!(found.collect::<Vec<_>>(), failed);
    assert_eq!(results.failures[0], "threshold send.p99 < 200ms: 500 ms");
    assert_eq!(results.failures[3], "threshold search.p99 < 1s: not measured");
}

#[test]
fn invalid_threshold_error_suggests_a_fix() {
    for (text, advice) in [
        ("delivry.p99 < 1s", "the metrics of connect, resume"),
        ("send.p999 < 1s", "p99.9"),
        ("send.service.count < 1", "after `send.` are"),
        ("send.p99 < 200", "a time, such as 200ms"),
        ("send.p99 < -1s", "a time"),
        ("errors.rate < 0.01", "a percentage, such as 0.1%"),
        ("send.p99 = 1s", "compare with"),
        ("cost.session < 2KB in ramp", "remove the phase"),
        ("", "such as `delivery.p99 < 200ms`"),
    ] {
        let error = serde_json::from_value::<Threshold>(text.into()).unwrap_err().to_string();
        assert!(error.contains(advice) && error.contains(text), "{error}");
    }
}

#[test]
fn saturated_or_lagging_generator_causes_warning() {
    let warns = |interval| {
        let mut run = collector(&[]);
        run.add(1.0, "worker", interval);
        finish(run, 1.0).warnings.iter().any(|warning| warning.contains("generator was a bottleneck"))
    };
    assert!(!warns(sends(1, 5_000)));
    assert!(warns(Interval { cpu_us: 950_000, ..sends(1, 5) }));
    assert!(!warns(Interval { cpu_us: 950_000, threads: 2, ..sends(1, 5) }));
    assert!(warns(second(0, |recorder| recorder.lag(ms(200)))));
}

#[test]
fn deliveries_after_the_load_phase_count_towards_its_thresholds() {
    let mut run = collector(&["delivery.p99 < 4s", "delivery.count == 1 in steady", "resume.count == 0"]);
    run.add(1.0, "first", sends(1, 10));
    run.was_active_for(1.0);
    run.begin_phase(1.0, "check", false);
    let late = second(10, |recorder| {
        recorder.record(Operation::Resume, ms(5), ms(5));
        recorder.record(Operation::Delivery, ms(12_000), ms(12_000));
        recorder.delivery_to_absent_reader();
    });
    run.add(2.0, "first", late);
    run.add(2.0, "second", second(10, |recorder| recorder.missing_deliveries(2, Duration::ZERO)));
    let results = finish(run, 2.0);
    assert_eq!(results.failures, ["threshold delivery.p99 < 4s: 12 s"]);
    for output in [results.summary(), results.html()] {
        assert!(output.contains("3 (1 to absent readers, 2 missing)"), "{output}");
    }
}

#[test]
fn unfinished_waits_count_as_latency_but_not_as_successes() {
    let mut run = collector(&["send.p50 < 1s", "send.count == 0"]);
    let interval = second(10, |recorder| {
        recorder.unfinished(Operation::Send, ms(9_000));
        (0..9).for_each(|_| recorder.unfinished(Operation::Send, ms(1)));
    });
    run.add(1.0, "worker", interval);
    let results = finish(run, 1.0);
    assert_eq!(results.failures[0], "threshold send.p50 < 1s: 9 s");
    assert!(results.failures[1].starts_with("no operation succeeded"));
    assert_eq!(results.timeline[0].operations[&Operation::Send].rate, 0.0);
}
