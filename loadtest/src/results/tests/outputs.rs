//! Tests of the outputs: live view, summary, Prometheus, JSON and HTML.

use tokio::{io::AsyncWriteExt, net::TcpListener};

use super::{collector, finish, ms, sample, second};
use crate::results::{
    collector::Collector,
    live::{LiveView, Screen},
    progress::Progress,
    prometheus::{self, Exposition},
    servers::{Sampler, ServerSample},
    *,
};

const HOSTILE: &str = "<script>\"&\\\n\x1b[2J";

/// Returns a run in which every externally supplied text is [`HOSTILE`].
fn hostile() -> Collector {
    let text = || HOSTILE.to_owned();
    let about =
        About { scenario: text(), description: text(), definition: text(), seed: 1, facts: vec![(text(), text())] };
    let mut run = Collector::new(about, vec![format!("send.p99 < 1ms in {HOSTILE}").parse().unwrap()]);
    run.begin_phase(0.0, HOSTILE, true);
    run.mark(0.5, MarkKind::Hook, text());
    run.warn(text());
    run.fail(text());
    let interval = second(1, |recorder| {
        recorder.record(Operation::Send, ms(30), ms(3));
        recorder.error(Operation::Send, HOSTILE);
        recorder.violation(Violation::Forbidden, 1, text);
    });
    run.add(1.0, HOSTILE, interval);
    run.add_servers(1.0, &[ServerSample { name: text(), role: Role::Node, cpu_us: 1, rss_bytes: 1 }]);
    run
}

#[test]
fn external_text_is_escaped_in_html_and_terminal_output() {
    let lines = LiveView::new(Screen::Lines).next(&hostile(), 1.0, None);
    assert!(!lines.contains('\x1b') && lines.lines().count() == 4, "{lines}");
    assert!(!LiveView::new(Screen::Coloured).next(&hostile(), 1.0, None).contains("\x1b[2J"));
    let results = finish(hostile(), 1.0);
    assert!(!results.summary().contains('\x1b'));
    let page = results.html();
    assert!(!page.contains("<script") && page.contains("<h1>&lt;script&gt;&quot;&amp;"));
}

#[test]
fn live_view_fits_80_columns_and_redraws_in_place() {
    let mut run = collector(&[]);
    run.about.scenario = "long ".repeat(30);
    run.begin_phase(0.0, &"long ".repeat(30), true);
    let interval = second(10_000_000, |recorder| {
        Operation::ALL.into_iter().for_each(|operation| recorder.record(operation, ms(123), ms(1)));
        recorder.lag(ms(123));
    });
    run.add(360_000.0, "worker", interval);
    let mut view = LiveView::new(Screen::Plain);
    let first = view.next(&run, 360_000.0, Some(720_000.0)).replace("\x1b[?7l", "").replace("\x1b[?7h", "");
    assert!(!first.contains('\x1b') && first.contains("it is the bottleneck"), "{first}");
    assert!(first.lines().all(|line| line.chars().count() <= 80), "{first}");
    assert!(view.next(&run, 360_001.0, None).starts_with(&format!("\r\x1b[{}A\x1b[J", first.lines().count())));
}

#[tokio::test]
async fn prometheus_endpoint_serves_expected_metrics() {
    let text = Exposition(&hostile()).to_string();
    for line in [
        "# TYPE hansard_load_latency_seconds histogram",
        r#"hansard_load_latency_seconds_bucket{operation="send",le="0.02"} 0"#,
        r#"hansard_load_latency_seconds_bucket{operation="send",le="0.05"} 1"#,
        r#"hansard_load_latency_seconds_bucket{operation="send",le="+Inf"} 1"#,
        r#"hansard_load_service_seconds_sum{operation="send"} 0.003"#,
        r#"hansard_load_violations_total{kind="lost"} 0"#,
        "hansard_load_errors_total{operation=\"send\",reason=\"<script>\\\"&\\\\\\n\x1b[2J\"} 1",
    ] {
        assert!(text.lines().any(|found| found == line), "{line} is not in {text}");
    }
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(prometheus::serve(listener, move || text.clone()));
    assert_eq!(crate::scrape::values(&url, ["hansard_load_sessions"]).await, Some([Some(1.0)]));
    assert_eq!(crate::scrape::values(&format!("{url}/other"), ["hansard_load_sessions"]).await, Some([None]));
}

#[tokio::test]
async fn remote_server_is_sampled_by_metrics_across_restart() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let metrics = Some(format!("http://{}/metrics", listener.local_addr().unwrap()));
    tokio::spawn(async move {
        let mut open = Vec::new();
        for cpu in [7.0, 7.25, 0.5] {
            let (mut stream, _) = listener.accept().await.unwrap();
            let page = format!("process_cpu_seconds_total {cpu}\nprocess_resident_memory_bytes 9000.0\n");
            stream.write_all(page.as_bytes()).await.unwrap();
            stream.shutdown().await.unwrap();
            open.push(stream);
        }
        std::future::pending::<()>().await;
    });
    let (server, mut sampler) =
        (Server { name: "far".into(), role: Role::Node, pid: None, metrics }, Sampler::default());
    for cpu_us in [0, 250_000, 500_000] {
        let samples = sampler.sample(vec![server.clone()]).await;
        assert_eq!((samples[0].cpu_us, samples[0].rss_bytes), (cpu_us, 9_000));
    }
}

#[test]
fn json_has_documented_fields_and_reproduces_the_report() {
    let results = sample::run(100, 100.0, false);
    let json: serde_json::Value = serde_json::from_str(&results.json()).unwrap();
    for pointer in [
        "/format",
        "/seed",
        "/untimed_deliveries/reader_absent",
        "/totals/operations/send/unfinished",
        "/correctness/holes/count",
        "/thresholds/0/value",
        "/totals/peak_sessions/on_sockets",
        "/totals/operations/read_mark/rate",
        "/totals/operations/delivery/latency/p9999_ms",
        "/totals/operations/send/service/histogram/buckets/0/1",
        "/costs/router_bytes_per_session",
        "/phases/1/operations/connect/latency/p99_ms",
        "/marks/0/at",
        "/servers/0/peak_rss_bytes",
        "/workers/0/lag_p99_ms",
        "/timeline/50/servers/router/cores",
    ] {
        assert!(json.pointer(pointer).is_some_and(serde_json::Value::is_number), "{pointer}");
    }
    assert!(Results::from_json(&results.json()).unwrap().html() == results.html());
    assert!(Results::from_json(r#"{"format":2}"#).unwrap_err().to_string().contains("format 2"));
    assert!(Results::from_json(r#"{"test":"append"}"#).unwrap_err().to_string().contains("--output json"));
}

#[test]
fn largest_report_is_small_and_self_contained() {
    let page = sample::run(timeline::MAX_POINTS as u64, 400.0, true).html();
    assert!(page.len() < 200_000, "{} bytes", page.len());
    for foreign in ["<script", "src=", "href=", "url(", "@import", "NaN", "inf"] {
        assert!(!page.contains(foreign), "{foreign}");
    }
    assert!(finish(collector(&[]), 0.0).html().contains("no operation succeeded"));
}

#[test]
fn setup_shows_progress_and_time_left() {
    let (mut run, mut task) = (collector(&[]), Progress::new(0.0, "users joined", 1_000));
    task.advance(1.0, 100);
    task.advance(2.0, 100);
    run.progress = Some(task);
    for screen in [Screen::Lines, Screen::Plain] {
        for (at, outlook) in [(2.0, "about 8 s left"), (9.0, "no progress for 7 s")] {
            let text = LiveView::new(screen).next(&run, at, None);
            assert!(text.contains(&format!("200 of 1,000 users joined, {outlook}")), "{text}");
        }
    }
    run.begin_phase(10.0, "run", true);
    assert!(LiveView::new(Screen::Lines).next(&run, 10.0, Some(70.0)).contains("; 1 min left;"));
}

#[test]
fn axes_have_units() {
    for (seconds, tick) in [(75, ">15 s"), (300, ">2 min")] {
        let page = sample::run(seconds, 20.0, false).html();
        for label in [tick, ">0/s", ">cores", ">sessions"] {
            assert!(page.contains(&format!("{label}</text>")), "{label}");
        }
    }
}
