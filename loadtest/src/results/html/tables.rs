//! The tables of the report.

use super::{
    markup::{Markup, markup, table, text},
    plot::percent,
};
use crate::results::{
    figures::{Distribution, Results},
    interval::Operation,
    units,
};

fn badge(good: bool, word: &str) -> Markup {
    markup!("<span class=\"badge {}\">{}</span>", if good { "good" } else { "bad" }, word)
}

/// Renders a count, highlighted unless it is 0.
fn failures(count: u64) -> Markup {
    if count == 0 { markup!("<span class=quiet>0</span>") } else { markup!("<b>{}</b>", units::count(count)) }
}

fn time(times: Option<&Distribution>, pick: fn(&Distribution) -> f64) -> Markup {
    times.map_or(markup!("<span class=quiet>–</span>"), |times| text(units::time(pick(times))))
}

pub(super) fn examples(run: &Results) -> Markup {
    let kinds = run.correctness.0.iter();
    let rows =
        kinds.flat_map(|(kind, all)| all.examples.iter().map(|example| [badge(false, kind.name()), text(example)]));
    table(["<Kind", "<Example"], rows)
}

pub(super) fn thresholds(run: &Results) -> Markup {
    let rows = run.thresholds.iter().map(|verdict| {
        // The limit is at two thirds of the bar, which leaves room to show how far it was exceeded.
        let bar = verdict.value.filter(|_| verdict.limit > 0.0).map(|value| {
            let style = if verdict.passed { "good" } else { "bad" };
            markup!(
                "<span class=\"bar {}\"><i style=\"width:{}%\"></i></span>",
                style,
                percent(value / verdict.limit / 1.5)
            )
        });
        [
            markup!("<code>{}</code>", verdict.threshold),
            bar.unwrap_or_default(),
            text(&verdict.measured),
            badge(verdict.passed, if verdict.passed { "met" } else { "failed" }),
        ]
    });
    table(["<Threshold", "?Relative to limit", "Measured", "Result"], rows)
}

pub(super) fn marks(run: &Results) -> Markup {
    let marks = run.marks.iter().map(|mark| {
        markup!("<li><span><time>{}</time> <b>{}</b> {}</span>", units::span(mark.at), mark.kind.name(), mark.text)
    });
    if run.marks.is_empty() { Markup::default() } else { markup!("<ol class=marks>{}</ol>", marks.collect::<Markup>()) }
}

pub(super) fn operations(run: &Results) -> Markup {
    let rows = run.totals.operations.iter().map(|(operation, figures)| {
        let latency = figures.latency.as_ref();
        [
            text(operation.name()),
            text(units::count(figures.count)),
            text(units::number(figures.rate)),
            time(latency, |times| times.p50_ms),
            time(latency, |times| times.p90_ms),
            markup!("<b>{}</b>", time(latency, |times| times.p99_ms)),
            time(latency, |times| times.p999_ms),
            time(latency, |times| times.p9999_ms),
            time(latency, |times| times.max_ms),
            time(figures.service.as_ref(), |times| times.p99_ms),
            failures(figures.errors),
        ]
    });
    table(
        [
            "<Operation",
            "?Count",
            "?Per second",
            "Median",
            "?p90",
            "p99",
            "?p99.9",
            "?p99.99",
            "Slowest",
            "?Service p99",
            "Errors",
        ],
        rows,
    )
}

pub(super) fn reasons(run: &Results) -> Markup {
    let rows = run.reasons().into_iter().map(|(operation, kind, reason, count)| {
        [markup!("{} <span class=quiet>{}</span>", operation.name(), kind), text(reason), text(units::count(count))]
    });
    table(["<Operation", "<Reason", "Count"], rows)
}

pub(super) fn servers(run: &Results) -> Markup {
    let rows = run.servers.iter().map(|server| {
        [
            text(&server.name),
            text(format!("{} s", units::number(server.cpu_seconds))),
            text(units::short(server.cpu_seconds / run.seconds)),
            text(units::bytes(server.peak_rss_bytes as f64)),
        ]
    });
    table(["<Server", "CPU time", "Mean cores", "Peak memory"], rows)
}

pub(super) fn workers(run: &Results) -> Markup {
    let rows = run.workers.iter().map(|worker| {
        [
            text(&worker.name),
            text(units::short(worker.cpu_seconds / run.seconds)),
            text(units::span(worker.saturated_seconds)),
            text(units::bytes(worker.peak_rss_bytes as f64)),
            text(units::time(worker.lag_p99_ms)),
            badge(!worker.bottleneck, if worker.bottleneck { "fell behind" } else { "kept up" }),
        ]
    });
    table(["<Worker", "?Mean cores", "?Saturated", "Peak memory", "Lag p99", "Result"], rows)
}

pub(super) fn phases(run: &Results) -> Markup {
    let rows = run.phases.iter().map(|phase| {
        let operations = &phase.totals.operations;
        let p99 = |of| time(operations.get(&of).and_then(|figures| figures.latency.as_ref()), |times| times.p99_ms);
        [
            markup!("{} <span class=quiet>{}</span>", phase.name, if phase.counts { "" } else { "not in totals" }),
            text(units::span(phase.at)),
            text(units::span(phase.totals.seconds)),
            text(units::count(phase.totals.peak_sessions.total())),
            p99(Operation::Connect),
            p99(Operation::Send),
            text(units::number(operations.get(&Operation::Delivery).map_or(0.0, |figures| figures.rate))),
            p99(Operation::Delivery),
            failures(operations.values().map(|figures| figures.errors).sum()),
        ]
    });
    table(
        [
            "<Phase",
            "Start",
            "?Duration",
            "?Sessions",
            "?Connect p99",
            "?Send p99",
            "?Deliveries/s",
            "Delivery p99",
            "Errors",
        ],
        rows,
    )
}
