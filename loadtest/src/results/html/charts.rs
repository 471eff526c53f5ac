//! Defines the report's plots.

use std::ops::Range;

use super::{
    markup::{Markup, markup},
    plot::{Axis, Quantity, Series, extent},
};
use crate::results::{
    figures::{PointFigures, Results, Usage},
    interval::Operation,
    servers::Role,
};

/// Operations that share a plot, each with its colour.
const MESSAGES: [(Operation, &str); 4] =
    [(Operation::Delivery, "c1"), (Operation::Send, "c2"), (Operation::Fanout, "c3"), (Operation::CatchUp, "c4")];
const SESSIONS: [(Operation, &str); 3] =
    [(Operation::Connect, "c1"), (Operation::Resume, "c2"), (Operation::Join, "c3")];
const READS_AND_FILES: [(Operation, &str); 6] = [
    (Operation::History, "c1"),
    (Operation::ReadMark, "c2"),
    (Operation::Search, "c3"),
    (Operation::Upload, "c4"),
    (Operation::Download, "c5"),
    (Operation::Thread, "faint"),
];
const WEB_CLIENT: [(Operation, &str); 6] = [
    (Operation::SignIn, "c1"),
    (Operation::Resync, "c2"),
    (Operation::OpenRoom, "c3"),
    (Operation::Inbox, "c4"),
    (Operation::Presence, "c5"),
    (Operation::Ping, "faint"),
];

fn grid(plots: impl IntoIterator<Item = Markup>) -> Markup {
    let plots: Markup = plots.into_iter().collect();
    if plots.0.is_empty() { plots } else { markup!("<div class=plots>{}</div>", plots) }
}

/// Returns the time range of an operation's latency plot. This is the whole run, unless the operation was active for
/// less than half of it, as messages are when a million users must sign in first.
fn shown(run: &Results, operation: Operation) -> Range<f64> {
    let active = || run.timeline.iter().filter(|point| point.operations.contains_key(&operation));
    match (active().next(), active().next_back()) {
        (Some(first), Some(last)) if last.at - first.at < run.seconds / 2.0 => {
            let margin = 3.0 * first.seconds;
            (first.at - margin).max(0.0)..(last.at + last.seconds + margin).min(run.seconds)
        }
        _ => 0.0..run.seconds,
    }
}

fn latency(run: &Results, operation: Operation) -> Markup {
    let (title, note) = match operation {
        Operation::Connect => ("Connect", "opening a new session"),
        Operation::Resume => ("Resume", "reconnecting a session"),
        Operation::Join => ("Join", "joining a room"),
        Operation::Send => ("Send", "until the ack"),
        Operation::Delivery => ("Delivery", "from the scheduled send to each reader"),
        Operation::Fanout => ("Fan-out", "from the commit to each reader"),
        Operation::CatchUp => ("Catch-up", "from the return of a reader to each missed message"),
        Operation::History => ("History", "reading one page"),
        Operation::Thread => ("Thread", "reading one page"),
        Operation::ReadMark => ("Read mark", "until the response"),
        Operation::Search => ("Search", "until the results"),
        Operation::Upload => ("Upload", "one complete file"),
        Operation::Download => ("Download", "one complete file"),
        Operation::SignIn => ("Sign-in", "until a new page has loaded its lists"),
        Operation::Resync => ("Resync", "until the lists are current again"),
        Operation::OpenRoom => ("Open room", "loading history and members"),
        Operation::Inbox => ("Inbox", "loading the first page"),
        Operation::Presence => ("Presence", "until the new status is stored"),
        Operation::Ping => ("Ping", "until the pong"),
    };
    let series = |name, style, pick: fn(&PointFigures) -> f64| {
        Series::over_time(run, name, style, |point| point.operations.get(&operation).map(pick))
    };
    let series = vec![
        series("median", "c1", |figures| figures.p50_ms),
        series("p99", "c2", |figures| figures.p99_ms),
        series("slowest", "faint thin", |figures| figures.max_ms),
    ];
    Axis::of_time(run, &shown(run, operation)).plot(title, note, Quantity::Time, series)
}

/// Returns the operation for the main plot: deliveries, or else the first operation that occurred.
fn headline_operation(run: &Results) -> Option<Operation> {
    let happened = |operation: &Operation| run.timeline.iter().any(|point| point.operations.contains_key(operation));
    [Operation::Delivery].into_iter().chain(Operation::ALL).find(happened)
}

/// Renders the main plot, with the phase names beneath it.
pub(super) fn headline(run: &Results) -> Markup {
    let Some(operation) = headline_operation(run) else { return Markup::default() };
    let shown = shown(run, operation);
    let phases = run.phases.iter().map(|phase| (phase, extent(phase.at, phase.totals.seconds, &shown)));
    let phases = phases.filter(|(_, (_, width))| *width > 0.0).map(|(phase, (left, width))| {
        markup!(
            "<li class={0} style=\"left:{1}%;width:{2}%\" title=\"{3}\"><span>{3}</span>",
            if phase.counts { "counted" } else { "uncounted" },
            left,
            width,
            phase.name,
        )
    });
    let (plot, phases) = (latency(run, operation), phases.collect::<Markup>());
    markup!("<div class=\"card headline\">{}<ol class=phases aria-label=Phases>{}</ol></div>", plot, phases)
}

pub(super) fn latencies(run: &Results) -> Markup {
    let headline = headline_operation(run);
    let all = MESSAGES.into_iter().chain(SESSIONS).chain(READS_AND_FILES).chain(WEB_CLIENT);
    grid(all.filter(|(of, _)| Some(*of) != headline).map(|(operation, _)| latency(run, operation)))
}

pub(super) fn percentiles(run: &Results) -> Markup {
    let axis = Axis::of_percentiles();
    let figures = |operation| run.totals.operations.get(operation);
    let latencies = |operations: &'static [(Operation, &'static str)]| {
        let series = operations.iter().filter_map(|(operation, colour)| {
            Some(Series::by_percentile(operation.name(), colour, &figures(operation)?.latency.as_ref()?.histogram))
        });
        series.collect::<Vec<_>>()
    };
    let mut messages = latencies(&MESSAGES);
    let service = figures(&Operation::Send).and_then(|sends| sends.service.as_ref());
    messages.extend(service.map(|times| Series::by_percentile("send, service time", "c2 dashed", &times.histogram)));
    let plots = [
        ("Messages", messages),
        ("Sessions", latencies(&SESSIONS)),
        ("Reads and files", latencies(&READS_AND_FILES)),
        ("Web client", latencies(&WEB_CLIENT)),
    ];
    grid(plots.map(|(title, series)| axis.plot(title, "by percentile", Quantity::Time, series)))
}

pub(super) fn rates(run: &Results, time: &Axis) -> Markup {
    let rates = |title, operations: &[(Operation, &'static str)]| {
        let series = operations.iter().map(|(operation, style)| {
            Series::over_time(run, operation.name(), style, |point| {
                Some(point.operations.get(operation).map_or(0.0, |figures| figures.rate))
            })
        });
        time.plot(title, "per second", Quantity::Rate, series.collect())
    };
    let sessions = vec![
        Series::over_time(run, "on trunks", "c1 area", |point| Some(point.sessions.on_trunks as f64)),
        Series::over_time(run, "on sockets", "c2 area", |point| Some(point.sessions.on_sockets as f64)),
    ];
    let failures = vec![
        Series::over_time(run, "violations", "c4", |point| Some(point.violations as f64 / point.seconds)),
        Series::over_time(run, "errors", "alarm", |point| Some(point.error_rate)),
        Series::over_time(run, "refusals", "c5", |point| Some(point.refusal_rate)),
    ];
    grid([
        time.plot("Sessions", "open", Quantity::Count("sessions"), sessions),
        rates("Arrivals", &SESSIONS),
        rates("Messages", &[(Operation::Send, "c2 area")]),
        rates("Deliveries", &[(Operation::Delivery, "c1 area")]),
        rates("Reads and files", &READS_AND_FILES),
        rates("Web client", &WEB_CLIENT),
        time.plot("Failures", "per second", Quantity::Rate, failures),
    ])
}

pub(super) fn servers(run: &Results, time: &Axis) -> Markup {
    let by_role = |pick: fn(&Usage) -> f64| {
        Vec::from([(Role::Router, "c1"), (Role::Node, "c2"), (Role::Other, "c3")].map(|(role, colour)| {
            Series::over_time(run, role.plural(), colour, |point| point.servers.get(&role).map(pick))
        }))
    };
    grid([
        time.plot("CPU", "cores in use", Quantity::Count("cores"), by_role(|usage| usage.cores)),
        time.plot("Memory", "resident", Quantity::Bytes, by_role(|usage| usage.rss_bytes as f64)),
    ])
}

pub(super) fn generator(run: &Results, time: &Axis) -> Markup {
    let cores = Series::over_time(run, "all workers", "c4 area", |point| Some(point.generator.cores));
    let lag = Series::over_time(run, "p99", "c4", |point| Some(point.lag_p99_ms).filter(|lag| *lag > 0.0));
    grid([
        time.plot("CPU", "cores in use", Quantity::Count("cores"), vec![cores]),
        time.plot("Lag", "delay in starting scheduled actions", Quantity::Time, vec![lag]),
    ])
}
