//! Exports a running test's figures to Prometheus, so that they can be compared with the servers' metrics.

use std::{fmt, io, time::Duration};

use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::{sleep, timeout},
};

use super::{collector::Collector, histogram::Histogram, interval::Violation};

/// The upper bounds of the histogram buckets, in milliseconds.
const BUCKETS_MS: [u64; 15] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000];
const MAX_SCRAPES: usize = 16;
const SCRAPE_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_REQUEST_BYTES: u64 = 16 << 10;

/// Serves `GET /metrics` until the future is dropped.
pub(super) async fn serve(listener: TcpListener, page: impl Fn() -> String + Clone + Send + 'static) {
    let mut scrapes = JoinSet::new();
    loop {
        if scrapes.len() >= MAX_SCRAPES {
            scrapes.join_next().await;
        }
        match listener.accept().await {
            Ok((stream, _)) => drop(scrapes.spawn(timeout(SCRAPE_TIMEOUT, respond(stream, page.clone())))),
            // The load may have temporarily used up all file descriptors.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn respond(mut stream: TcpStream, page: impl Fn() -> String) -> io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(MAX_REQUEST_BYTES)).lines();
    let request = lines.next_line().await?.unwrap_or_default();
    // Read all headers: closing a socket with unread data would reset it and lose the response.
    while lines.next_line().await?.is_some_and(|header| !header.is_empty()) {}
    let (status, body) = match request.split([' ', '?']).take(2).eq(["GET", "/metrics"]) {
        true => ("200 OK", page()),
        false => ("404 Not Found", "The metrics are at /metrics.\n".to_owned()),
    };
    let headers = "content-type: text/plain; version=0.0.4; charset=utf-8\r\nconnection: close";
    let response = format!("HTTP/1.1 {status}\r\n{headers}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await
}

/// Formats the metrics page. Counters cover all phases.
pub(super) struct Exposition<'a>(pub(super) &'a Collector);

impl fmt::Display for Exposition<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let run = self.0;
        let operations = || run.operations.0.iter().map(|(of, outcomes)| (label("operation", of.name()), outcomes));
        let workers = || run.workers.iter().map(|worker| (label("worker", &worker.name), worker));

        let phase = format!("{},{}", label("scenario", &run.about.scenario), label("phase", &run.phase().name));
        let counts = u8::from(run.phase().counts);
        family(f, "phase_counts", "gauge", "Whether the current phase is included in the totals", [(phase, counts)])?;
        let open = [("trunk", run.sessions().on_trunks), ("socket", run.sessions().on_sockets)];
        family(f, "sessions", "gauge", "Open sessions", open.map(|(on, count)| (label("carrier", on), count)))?;
        let violations = Violation::ALL.map(|kind| (label("kind", kind.name()), run.correctness.count(kind)));
        family(f, "violations_total", "counter", "Correctness violations", violations)?;
        let untimed = [("reader_absent", run.untimed.reader_absent), ("missing", run.untimed.missing)];
        let untimed = untimed.map(|(reason, count)| (label("reason", reason), count));
        family(f, "untimed_deliveries_total", "counter", "Deliveries that were not timed", untimed)?;

        let latencies = operations().map(|(labels, outcomes)| (labels, &outcomes.latency));
        histograms(f, "latency_seconds", "Time from the scheduled start of an operation to its end", latencies)?;
        let services = operations().map(|(labels, outcomes)| (labels, &outcomes.service));
        histograms(f, "service_seconds", "Time from the actual start of an operation to its success", services)?;
        for (name, help, refusals) in [("refusals_total", "Refusals", true), ("errors_total", "Errors", false)] {
            let counts = operations().flat_map(|(labels, outcomes)| {
                let reasons = if refusals { &outcomes.refusals } else { &outcomes.errors };
                reasons.0.iter().map(move |(reason, count)| (format!("{labels},{}", label("reason", reason)), count))
            });
            family(f, name, "counter", help, counts)?;
        }

        let cpu = workers().map(|(labels, worker)| (labels, worker.cpu_us as f64 / 1e6));
        family(f, "worker_cpu_seconds_total", "counter", "CPU time used by a worker", cpu)?;
        let memory = workers().map(|(labels, worker)| (labels, worker.latest.rss_bytes));
        family(f, "worker_resident_memory_bytes", "gauge", "Resident memory of a worker", memory)?;
        let lag = workers().map(|(labels, worker)| (labels, worker.latest.lag.percentile_ms(99.0) / 1e3));
        family(
            f,
            "worker_lag_seconds",
            "gauge",
            "The p99 delay of a worker in starting scheduled actions, over the last second",
            lag,
        )
    }
}

fn label(name: &str, value: &str) -> String {
    format!("{name}=\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}

fn describe(f: &mut fmt::Formatter<'_>, name: &str, kind: &str, help: &str) -> fmt::Result {
    writeln!(f, "# HELP hansard_load_{name} {help}.\n# TYPE hansard_load_{name} {kind}")
}

fn family(
    f: &mut fmt::Formatter<'_>,
    name: &str,
    kind: &str,
    help: &str,
    samples: impl IntoIterator<Item = (String, impl fmt::Display)>,
) -> fmt::Result {
    describe(f, name, kind, help)?;
    samples.into_iter().try_for_each(|(labels, value)| writeln!(f, "hansard_load_{name}{{{labels}}} {value}"))
}

fn histograms<'a>(
    f: &mut fmt::Formatter<'_>,
    name: &str,
    help: &str,
    all: impl Iterator<Item = (String, &'a Histogram)>,
) -> fmt::Result {
    describe(f, name, "histogram", help)?;
    for (labels, histogram) in all {
        for ms in BUCKETS_MS {
            let (bound, count) = (ms as f64 / 1e3, histogram.count_up_to(ms * 1_000));
            writeln!(f, "hansard_load_{name}_bucket{{{labels},le=\"{bound}\"}} {count}")?;
        }
        writeln!(f, "hansard_load_{name}_bucket{{{labels},le=\"+Inf\"}} {}", histogram.count())?;
        writeln!(f, "hansard_load_{name}_sum{{{labels}}} {}", histogram.sum_ms() / 1e3)?;
        writeln!(f, "hansard_load_{name}_count{{{labels}}} {}", histogram.count())?;
    }
    Ok(())
}
