//! Renders the report as one self-contained HTML page, without scripts, external fonts or images.

mod charts;
mod markup;
mod plot;
mod tables;

use markup::{Markup, markup};
use plot::Axis;

use super::{
    figures::Results,
    interval::{Operation, Violation},
    units,
};

impl Results {
    pub fn html(&self) -> String {
        let time = Axis::of_time(self, &(0.0..self.seconds));
        let sections = [
            section("Correctness", "Checked in all phases. A single violation fails the run.", [correctness(self)]),
            section("Thresholds", "", [tables::thresholds(self)]),
            section("At a glance", "Rates and latencies cover only the measured phases.", [glance(self)]),
            section(
                "Latency over time",
                "Latency is measured from an operation's scheduled start, so it includes queueing. Shaded phases are \
                 excluded from the totals. Numbered lines mark events. Time axes begin at the start of the test.",
                [charts::headline(self), tables::marks(self), charts::latencies(self)],
            ),
            section(
                "Latency by percentile",
                "Measured phases only. Service time starts when the request is sent. If latency is much higher than \
                 service time, requests were queueing.",
                [charts::percentiles(self), tables::operations(self)],
            ),
            section("Sessions and rates", "", [charts::rates(self, &time)]),
            section("Errors and refusals", "Counted in all phases.", [tables::reasons(self)]),
            servers(self, &time),
            section(
                "Load generator",
                "If a worker fell behind, the latencies above include its delays.",
                [charts::generator(self, &time), tables::workers(self)],
            ),
            section("Phases", "", [tables::phases(self)]),
            section("Run details", "", [about(self)]),
        ];
        let page = markup!(
            "<!doctype html>\n<html lang=en><meta charset=utf-8>\
             <meta name=viewport content=\"width=device-width,initial-scale=1\">\
             <meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src 'unsafe-inline'\">\
             <title>{0}: {1} · Hansard load test</title>\n<style>{2}</style>\n\
             <main><header><p class=kicker>Hansard load test</p><h1>{0}</h1><p class=lead>{3}</p>\
             <p class=note>{4} · {5} · seed {6}</p></header>\n{7}{8}</main></html>\n",
            self.about.scenario,
            if self.passed { "passed" } else { "failed" },
            Markup(include_str!("style.css").to_owned()),
            self.about.description,
            self.started.replace('T', " ").replace('Z', " UTC"),
            units::span(self.seconds),
            self.about.seed,
            verdict(self),
            sections.into_iter().collect::<Markup>(),
        );
        page.0
    }
}

/// Renders a section, or nothing if all its parts are empty.
fn section<const N: usize>(title: &str, note: &str, parts: [Markup; N]) -> Markup {
    let body: Markup = parts.into_iter().collect();
    if body.0.is_empty() {
        return body;
    }
    markup!("<section><h2>{}</h2><p class=note>{}</p>{}</section>\n", title, note, body)
}

fn verdict(run: &Results) -> Markup {
    let verdict = if run.passed {
        let thresholds = match run.thresholds.len() {
            0 => "No threshold was set.".to_owned(),
            1 => "The threshold was met.".to_owned(),
            2 => "Both thresholds were met.".to_owned(),
            count => format!("All {count} thresholds were met."),
        };
        markup!(
            "<div class=\"banner good\"><h2>✓ Passed</h2><p>No message was lost, duplicated, reordered, skipped, or \
             shown to the wrong user. {}</p></div>",
            thresholds,
        )
    } else {
        let failures: Markup = run.failures.iter().map(|failure| markup!("<li>{}", failure)).collect();
        markup!("<div class=\"banner bad\"><h2>✗ Failed</h2><ul>{}</ul></div>", failures)
    };
    let warnings = run.warnings.iter().map(|text| markup!("<p class=\"banner warning\"><b>Warning.</b> {}</p>", text));
    markup!("{}{}", verdict, warnings.collect::<Markup>())
}

fn tile(style: &str, name: &str, value: &str, note: &str) -> Markup {
    markup!("<div class=\"card {}\"><dt>{}<dd class=value>{}<dd>{}</div>", style, name, value, note)
}

fn correctness(run: &Results) -> Markup {
    let tiles = Violation::ALL.into_iter().map(|kind| {
        let (name, meaning) = match kind {
            Violation::Lost => ("Lost", "acked but never delivered"),
            Violation::Doubled => ("Doubled", "delivered more than once"),
            Violation::Reordered => ("Reordered", "delivered out of order"),
            Violation::Hole => ("Holes", "skipped in a sequence"),
            Violation::Forbidden => ("Forbidden", "seen without permission"),
        };
        let count = run.correctness.count(kind);
        tile(if count == 0 { "good" } else { "bad" }, name, &units::count(count), meaning)
    });
    markup!("<dl class=\"tiles\">{}</dl>{}", tiles.collect::<Markup>(), tables::examples(run))
}

fn glance(run: &Results) -> Markup {
    let sessions = run.peak_sessions();
    let mut tiles =
        vec![tile("", "Peak sessions", &units::count(sessions.total()), &sessions.to_string().replace(", ", "\n"))];
    let of = |operation| run.totals.operations.get(&operation);
    if let Some(deliveries) = of(Operation::Delivery) {
        let messages = of(Operation::Send).map_or(0, |sends| sends.count);
        let note = format!("{} in total\nfor {} messages", units::count(deliveries.count), units::count(messages));
        tiles.push(tile("", "Deliveries per second", &units::number(deliveries.rate), &note));
    }
    for (operation, name) in [(Operation::Delivery, "Delivery, p99"), (Operation::Send, "Send to ack, p99")] {
        tiles.extend(of(operation).and_then(|figures| figures.latency.as_ref()).map(|times| {
            let note = format!("median {}\nslowest {}", units::time(times.p50_ms), units::time(times.max_ms));
            tile("", name, &units::time(times.p99_ms), &note)
        }));
    }
    let coverage: Markup = run.coverage().into_iter().map(|(name, text)| markup!("<dt>{}<dd>{}", name, text)).collect();
    markup!("<dl class=tiles>{}</dl><dl class=\"card facts\">{}</dl>", tiles.into_iter().collect::<Markup>(), coverage)
}

fn servers(run: &Results, time: &Axis) -> Markup {
    if run.servers.is_empty() {
        let notice =
            markup!("<p class=card>Not measured: neither the server processes nor their metrics were accessible.</p>");
        return section("Servers", "", [notice]);
    }
    let tiles: Markup = run.costs.formatted().map(|(name, cost)| tile("", name, &cost, "")).collect();
    let costs = markup!("<dl class=\"tiles costs\">{}</dl>", tiles);
    let note = "Each cost includes all other server work during the same period.";
    section("Servers", note, [costs, charts::servers(run, time), tables::servers(run)])
}

fn about(run: &Results) -> Markup {
    let built_in = [("seed", &run.about.seed.to_string()), ("controller", &run.machine), ("version", &run.version)];
    let facts = run.about.facts.iter().map(|(name, value)| (name.as_str(), value)).chain(built_in);
    let facts: Markup = facts.map(|(name, value)| markup!("<dt>{}<dd>{}", name, value)).collect();
    markup!("<dl class=\"card facts\">{}</dl><pre class=card>{}</pre>", facts, run.about.definition.trim())
}
