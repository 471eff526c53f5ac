//! Generates a synthetic run with every feature that a real run can have.

use std::time::Duration;

use crate::results::{
    About, MarkKind, Operation, Recorder, Results, Role, Sessions, Violation, collector::Collector,
    servers::ServerSample,
};

/// Each phase's start as a fraction of the run, its name, and whether it is measured.
const PHASES: [(f64, &str, bool); 6] = [
    (0.0, "set-up", false),
    (0.05, "arrival", true),
    (0.25, "warm-up", false),
    (0.32, "morning", true),
    (0.68, "after lunch", true),
    (0.96, "drain", false),
];
const STORM: f64 = 0.5;
const KILL: f64 = 0.78;

/// A deterministic source of numbers between 0 and 1.
struct Noise(u64);

impl Noise {
    fn next(&mut self) -> f64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Returns a duration of typically `ms` milliseconds, with a long tail.
    fn time(&mut self, ms: f64) -> Duration {
        Duration::from_secs_f64(ms * (0.5 + 0.6 * self.next()) / (self.next() + 1e-5).powf(0.25) / 1e3)
    }
}

/// Returns a run of `seconds` with about `deliveries` per second. A `failing` run has violations and misses thresholds.
pub(super) fn run(seconds: u64, deliveries: f64, failing: bool) -> Results {
    let thresholds = ["delivery.p99 < 200ms", "send.p99.9 < 1s", "connect.p99 < 1s in arrival", "errors.rate < 0.5%"];
    let about = About {
        scenario: "office-day".to_owned(),
        description: "A day in three offices: people arrive, chat, search and share files.".to_owned(),
        definition: "name = \"office-day\"\npeople = 20_000\n\n[rooms]\ncount = 800\nzipf = 1.1\n".to_owned(),
        seed: 7,
        facts: vec![("cluster".to_owned(), "3 nodes and 2 routers on this machine".to_owned())],
    };
    let mut run = Collector::new(about, thresholds.map(|text| text.parse().unwrap()).into());
    let (mut recorder, mut noise) = (Recorder::new(), Noise(1));
    let second_of = |part: f64| (part * seconds as f64) as u64;
    for second in 0..seconds {
        let (at, part) = (second as f64, second as f64 / seconds as f64);
        if let Some((_, name, counts)) = PHASES.iter().find(|(from, ..)| second_of(*from) == second) {
            run.begin_phase(at, name, *counts);
        }
        if second == second_of(STORM) {
            run.mark(at, MarkKind::Storm, "8,000 sessions are cut, and come back".to_owned());
        } else if second == second_of(KILL) {
            run.mark(at, MarkKind::Kill, "node2, which leads 4 shards".to_owned());
            if failing {
                recorder.violation(Violation::Lost, 3, || "person 1182 never got 40 to 42 of room-17".to_owned());
            }
        }
        let after = |event: f64| if part < event { 0.0 } else { (-(part - event) * 90.0).exp() };
        let (storm, kill) = (after(STORM), after(KILL));
        let present = ((part - 0.05) / 0.2).clamp(0.0, 1.0) * (1.0 - 0.4 * storm);
        let busy = if part < 0.96 { present * (0.85 + 0.15 * (part * 17.0).sin()) } else { 0.0 };
        let slow = (1.0 + busy + 4.0 * storm + 12.0 * kill) * if failing { 4.0 } else { 1.0 };
        let arriving = if (0.05..0.25).contains(&part) { 1.0 } else { 0.02 * present };
        for (operation, share, ms) in [
            (Operation::Connect, 0.1 * arriving, 6.0),
            (Operation::Resume, 0.3 * storm + 0.005 * present, 2.0),
            (Operation::Join, 0.15 * arriving, 3.0),
            (Operation::Send, 0.06 * busy, 4.0),
            (Operation::Delivery, busy, 5.0),
            (Operation::Fanout, busy, 0.7),
            (Operation::History, 0.03 * busy, 1.5),
            (Operation::ReadMark, 0.08 * busy, 3.5),
            (Operation::Search, 0.01 * busy, 15.0),
            (Operation::Upload, 0.003 * busy, 40.0),
            (Operation::Download, 0.01 * busy, 9.0),
        ] {
            for _ in 0..(deliveries * share * (0.9 + 0.2 * noise.next()) + noise.next()) as u64 {
                let service = noise.time(ms * slow);
                recorder.record(operation, service + noise.time(0.3 + 20.0 * kill), service);
            }
        }
        (0..(storm * 30.0) as u64).for_each(|_| recorder.refusal(Operation::Resume, "overloaded"));
        (0..(kill * 6.0) as u64).for_each(|_| recorder.error(Operation::Send, "no answer within 10 s"));
        (0..10).for_each(|_| recorder.lag(noise.time(if failing { 30.0 } else { 0.8 })));

        let sessions = Sessions { on_trunks: (present * 16e3) as u64, on_sockets: (present * 4e3) as u64 };
        let mut interval = recorder.take(sessions);
        let mut cpu_us = |cores: f64| (cores * (0.9 + 0.2 * noise.next()) * 1e6) as u64;
        (interval.elapsed_us, interval.cpu_us, interval.rss_bytes) = (1_000_000, cpu_us(0.02 + 0.2 * busy), 61_000_000);
        run.add(at + 1.0, "worker-1", interval);
        let grown = ((part - 0.05) / 0.2).clamp(0.0, 1.0);
        let samples = [
            ("router1", Role::Router, 0.01 + 0.1 * busy + 0.06 * arriving + 0.4 * storm, 30e6 + 52e6 * grown),
            ("node1", Role::Node, 0.03 + 0.15 * busy + 0.3 * kill, 120e6 + 90e6 * part),
        ];
        let samples = samples.map(|(name, role, cores, bytes)| ServerSample {
            name: name.to_owned(),
            role,
            cpu_us: cpu_us(cores),
            rss_bytes: bytes as u64,
        });
        run.add_servers(at + 1.0, &samples);
    }
    run.finish(seconds as f64, "2026-03-02T08:00:00Z".to_owned(), "2 cores, 24 GiB, linux x86_64".to_owned())
}
