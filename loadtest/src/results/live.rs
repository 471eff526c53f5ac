//! The live view of a run. On a terminal it is redrawn in place; otherwise it prints one line per second.

use std::{
    collections::{BTreeMap, VecDeque},
    env,
    io::{self, IsTerminal},
};

use super::{
    collector::{Collector, Worker},
    figures::{Point, Usage},
    interval::{Operation, Violation},
    units::{self, printable},
};

/// The number of seconds that each operation's sparkline shows.
const TREND_SECONDS: usize = 24;
const BAR_WIDTH: usize = 20;
const BOLD: u8 = 1;
const DIM: u8 = 2;
const RED: u8 = 31;
const GREEN: u8 = 32;
const YELLOW: u8 = 33;
const CYAN: u8 = 36;

/// The capabilities of stderr.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Screen {
    Lines,
    Plain,
    Coloured,
}

impl Screen {
    pub(super) fn of_stderr() -> Self {
        if !io::stderr().is_terminal() || env::var_os("TERM").is_some_and(|term| term == "dumb") {
            Self::Lines
        } else if env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty()) {
            Self::Plain
        } else {
            Self::Coloured
        }
    }
}

pub(super) struct LiveView {
    screen: Screen,
    /// The number of lines in the last view, which the next view overwrites.
    height: usize,
    /// The numbers of marks, warnings and failures printed so far.
    printed: [usize; 3],
    /// The recent p99 values of each operation, in milliseconds.
    trends: BTreeMap<Operation, VecDeque<Option<f64>>>,
}

impl LiveView {
    pub(super) fn new(screen: Screen) -> Self {
        Self { screen, height: 0, printed: [0; 3], trends: BTreeMap::new() }
    }

    /// Returns the text to write for this second.
    pub(super) fn next(&mut self, run: &Collector, at: f64, planned_end: Option<f64>) -> String {
        let (mut text, point) = (self.clear(run), run.latest(at));
        if self.screen == Screen::Lines {
            return text + &line(run, &point, planned_end);
        }
        let view = self.view(run, &point, planned_end);
        self.height = view.len();
        // Disable line wrapping, because the next view would not overwrite wrapped lines on a narrow terminal.
        text += "\x1b[?7l";
        view.iter().for_each(|line| text += &format!("{line}\n"));
        text + "\x1b[?7h"
    }

    /// Returns text that erases the view, and prints the new marks, warnings and failures permanently in its place.
    pub(super) fn clear(&mut self, run: &Collector) -> String {
        let mut text = match std::mem::take(&mut self.height) {
            0 => String::new(),
            height => format!("\r\x1b[{height}A\x1b[J"),
        };
        let now = [run.marks.len(), run.warnings.len(), run.failures.len()];
        let [marks, warnings, failures] = std::mem::replace(&mut self.printed, now);
        let marks = run.marks.iter().skip(marks);
        let notes = (marks.map(|mark| (CYAN, format!("{} {}", units::clock(mark.at), mark.kind.name()), &mark.text)))
            .chain(run.warnings.iter().skip(warnings).map(|text| (YELLOW, "warning".to_owned(), text)))
            .chain(run.failures.iter().skip(failures).map(|text| (RED, "failed".to_owned(), text)));
        notes.for_each(|(colour, kind, note)| text += &format!("{}: {}\n", self.paint(colour, &kind), printable(note)));
        text
    }

    fn paint(&self, style: u8, text: &str) -> String {
        if self.screen == Screen::Coloured { format!("\x1b[{style}m{text}\x1b[0m") } else { text.to_owned() }
    }

    fn view(&mut self, run: &Collector, point: &Point, planned_end: Option<f64>) -> Vec<String> {
        let heading = format!("{:<11}{:>10}{:>10}{:>10}{:>10}   recent p99", "", "per second", "p50", "p99", "max");
        let mut lines = vec![
            self.title(run, point.at, planned_end),
            progress(run, point.at, planned_end).unwrap_or_default(),
            format!("sessions   {}", run.sessions()),
            String::new(),
            self.paint(DIM, &heading),
        ];
        for operation in run.operations.0.keys() {
            let figures = point.operations.get(operation);
            let trend = self.trends.entry(*operation).or_insert_with(|| vec![None; TREND_SECONDS].into());
            trend.pop_front();
            trend.push_back(figures.map(|figures| figures.p99_ms));
            let trend = sparkline(trend);
            let rate = units::number(figures.map_or(0.0, |figures| figures.rate));
            let times = figures.map(|figures| [figures.p50_ms, figures.p99_ms, figures.max_ms].map(units::time));
            let [p50, p99, max] = times.unwrap_or(["-"; 3].map(str::to_owned));
            let name = operation.name();
            lines.push(format!("{name:<11}{rate:>10}{p50:>10}{p99:>10}{max:>10}   {}", self.paint(CYAN, &trend)));
        }
        let counts = Violation::ALL.map(|kind| format!("{} {}", run.correctness.count(kind), kind.name())).join(", ");
        let (refusals, errors) = run.operations.refusals_and_errors();
        let failures = format!("{} errors, {} refusals", units::count(errors), units::count(refusals));
        lines.extend([
            String::new(),
            format!("so far     {}", self.paint(if run.correctness.total() == 0 { GREEN } else { RED }, &counts)),
            format!("           {}", if errors > 0 { self.paint(YELLOW, &failures) } else { failures }),
        ]);
        let usage = |of: &Usage| format!("{:>5.2} cores {:>8}", of.cores, units::bytes(of.rss_bytes as f64));
        lines.extend(point.servers.iter().map(|(role, of)| format!("{:<10}{}", role.plural(), usage(of))));
        let behind = if is_behind(run) { self.paint(YELLOW, "  it is the bottleneck") } else { String::new() };
        lines.push(format!(
            "generator {}   lag p99 {}{behind}",
            usage(&point.generator),
            units::time(point.lag_p99_ms)
        ));
        lines
    }

    fn title(&self, run: &Collector, at: f64, planned_end: Option<f64>) -> String {
        let truncate = |text: &str, max| printable(text).chars().take(max).collect::<String>();
        let (scenario, phase) = (truncate(&run.about.scenario, 20), truncate(&run.phase().name, 14));
        let phase = self.paint(if run.phase().counts { CYAN } else { DIM }, &phase);
        let title = format!("{}  {phase}  {}", self.paint(BOLD, &scenario), units::clock(at));
        let Some(end) = planned_end.filter(|end| *end >= at) else { return title };
        let done = ((at / end * BAR_WIDTH as f64) as usize).min(BAR_WIDTH);
        let (done, left) = (self.paint(CYAN, &"━".repeat(done)), self.paint(DIM, &"─".repeat(BAR_WIDTH - done)));
        format!("{title} {done}{left} {}", units::clock(end))
    }
}

fn is_behind(run: &Collector) -> bool {
    run.workers.iter().any(Worker::is_behind)
}

fn sparkline(values: &VecDeque<Option<f64>>) -> String {
    const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let max = values.iter().flatten().copied().fold(f64::MIN_POSITIVE, f64::max);
    values.iter().map(|value| value.map_or(' ', |value| BARS[(value / max * 7.0) as usize])).collect()
}

fn progress(run: &Collector, at: f64, planned_end: Option<f64>) -> Option<String> {
    match (&run.progress, planned_end) {
        (Some(task), _) => Some(task.describe(at)),
        (None, Some(end)) if end >= at => Some(format!("{} left", units::span(end - at))),
        (None, Some(_)) => Some("waiting for the last responses and hooks".to_owned()),
        (None, None) => None,
    }
}

fn line(run: &Collector, point: &Point, planned_end: Option<f64>) -> String {
    let (clock, phase) = (units::clock(point.at), printable(&run.phase().name));
    let mut parts = vec![format!("{clock} {phase}: {}", run.sessions())];
    parts.extend(progress(run, point.at, planned_end));
    for operation in [Operation::Connect, Operation::Resume, Operation::Send, Operation::Delivery] {
        parts.extend(point.operations.get(&operation).map(|figures| {
            format!("{} {}/s p99 {}", operation.name(), units::number(figures.rate), units::time(figures.p99_ms))
        }));
    }
    let (refusals, errors) = run.operations.refusals_and_errors();
    parts.push(format!("so far {errors} errors, {refusals} refusals, {} violations", run.correctness.total()));
    parts.extend(is_behind(run).then(|| "the generator is the bottleneck".to_owned()));
    parts.join("; ") + "\n"
}
