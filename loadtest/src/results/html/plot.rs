//! Renders plots as inline SVG without scripts. Lines stretch with the page, while labels are positioned by percentage
//! and keep their size, so a plot is readable on a phone and on paper.

use std::{collections::BTreeSet, ops::Range};

use super::markup::{Markup, markup};
use crate::results::{
    figures::{Point, Results},
    histogram::Histogram,
    units,
};

/// The plot's height in SVG units. Coordinates are rounded to integers to keep the page small.
const HEIGHT: f64 = 400.0;
/// A percentile plot runs logarithmically from p50 (1 in 2) to p99.99 (1 in 10,000), in this many steps.
const PERCENTILE_STEPS: u32 = 120;
const PERCENTILE_RANGE: f64 = 5_000.0;
/// Timeline marks closer together than this percentage of the width get no number, because the numbers would overlap.
const MARK_DISTANCE: f64 = 5.0;

/// The quantity on the vertical axis. Times use a logarithmic scale.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Quantity {
    Time,
    /// A count, with the name of its unit.
    Count(&'static str),
    Rate,
    Bytes,
}

impl Quantity {
    fn label(self, value: f64) -> String {
        match (self, value) {
            (Self::Time, _) => units::time(value),
            (Self::Bytes, 1.0..) => units::bytes(value),
            (Self::Rate, _) => format!("{}/s", Self::Count("").label(value)),
            (_, 1e6..) => format!("{}M", units::short(value / 1e6)),
            (_, 1e3..) => format!("{}k", units::short(value / 1e3)),
            _ => units::short(value),
        }
    }
}

/// Evenly spaced values, some of which may be missing.
pub(super) struct Series {
    name: &'static str,
    /// The CSS classes: a colour, and optionally `dashed`, `thin` or `area`.
    style: &'static str,
    values: Vec<Option<f64>>,
}

impl Series {
    pub(super) fn over_time(
        run: &Results,
        name: &'static str,
        style: &'static str,
        value: impl Fn(&Point) -> Option<f64>,
    ) -> Self {
        Self { name, style, values: run.timeline.iter().map(value).collect() }
    }

    /// Builds a percentile curve. It ends where there are too few values to distinguish a percentile from the maximum.
    pub(super) fn by_percentile(name: &'static str, style: &'static str, histogram: &Histogram) -> Self {
        let values = (0..=PERCENTILE_STEPS).map(|step| {
            let one_in = 2.0 * PERCENTILE_RANGE.powf(f64::from(step) / f64::from(PERCENTILE_STEPS));
            (one_in <= histogram.count() as f64).then(|| histogram.percentile_ms(100.0 - 100.0 / one_in))
        });
        Self { name, style, values: values.collect() }
    }

    fn is_empty(&self) -> bool {
        !self.values.iter().flatten().any(|value| *value > 0.0)
    }

    /// Draws the line, and the area below it if the style has one. A single value between two gaps is drawn as a dot.
    fn draw(&self, scale: &Scale) -> Markup {
        let heights = self.values.iter().map(|value| value.map(|value| (scale.depth(value) * HEIGHT).round() as i64));
        let points: Vec<_> = heights.enumerate().collect();
        let (mut line, mut dots, mut area) = (String::new(), String::new(), String::new());
        for segment in points.split(|(_, y)| y.is_none()) {
            let [(x, Some(y)), ..] = segment else { continue };
            let rises = segment.windows(2).filter_map(|pair| Some(pair[1].1? - pair[0].1?));
            let steps: String = rises.map(|rise| format!(" 1{}{rise}", if rise < 0 { "" } else { " " })).collect();
            let Some(steps) = steps.strip_prefix(' ') else {
                dots += &format!("M{x} {y}h0");
                continue;
            };
            let path = format!("M{x} {y}l{steps}");
            area += &format!("{path}V{HEIGHT}H{x}z");
            line += &path;
        }
        let area = self.style.contains("area").then(|| markup!("<path class=fill d=\"{}\"/>", area));
        let strokes = markup!("<path class=line d=\"{}\"/><path class=dots d=\"{}\"/>", line, dots);
        markup!("<g class=\"{}\">{}{}</g>", self.style, area.unwrap_or_default(), strokes)
    }
}

/// The vertical axis, from its first tick to its last.
struct Scale {
    ticks: Vec<f64>,
    logarithmic: bool,
}

impl Scale {
    fn around(series: &[Series], quantity: Quantity) -> Self {
        let values = || series.iter().flat_map(|series| series.values.iter().flatten().copied());
        let max = values().fold(0.0, f64::max).clamp(0.01, 1e15);
        if quantity == Quantity::Time {
            let min = values().fold(max, f64::min).max(0.01);
            let low = min.log10().floor() as i32;
            let high = (max.log10().ceil() as i32).max(low + 1);
            let mut ticks: Vec<_> = (low..=high).map(|power| 10_f64.powi(power)).collect();
            // Add intermediate ticks if the scale spans only one decade.
            if let [first, last] = ticks[..] {
                ticks = vec![first, first * 2.0, first * 5.0, last];
            }
            return Self { ticks, logarithmic: true };
        }
        let power = 10_f64.powf((max / 4.0).log10().floor());
        let step = [1.0, 2.0, 5.0].map(|step| step * power).into_iter().find(|step| max / step <= 5.0);
        let step = step.unwrap_or(power * 10.0).max(0.01);
        Self {
            ticks: (0..=(max / step).ceil() as u32).map(|tick| f64::from(tick) * step).collect(),
            logarithmic: false,
        }
    }

    /// Returns a value's vertical position, from 0 at the top to 1 at the bottom.
    fn depth(&self, value: f64) -> f64 {
        let (low, high) = (self.ticks[0], self.ticks[self.ticks.len() - 1]);
        let along = |value: f64| if self.logarithmic { value.ln() } else { value };
        (along(high) - along(value.clamp(low, high))) / (along(high) - along(low))
    }
}

/// A horizontal axis, which many plots share.
pub(super) struct Axis {
    /// The ticks and other elements behind the lines.
    backdrop: Markup,
    /// The visible horizontal range, in units of the spacing between values.
    left: f64,
    width: f64,
}

/// Converts a fraction of the width or height to a percentage.
pub(super) fn percent(share: f64) -> f64 {
    (share.clamp(0.0, 1.0) * 1e3).round() / 10.0
}

/// Returns the offset and width of the period of `seconds` from `at`, as percentages of the `shown` range.
pub(super) fn extent(at: f64, seconds: f64, shown: &Range<f64>) -> (f64, f64) {
    let share = |at: f64| ((at - shown.start) / (shown.end - shown.start).max(1.0)).clamp(0.0, 1.0);
    (percent(share(at)), percent(share(at + seconds) - share(at)))
}

fn tick(share: f64, label: &str) -> Markup {
    markup!("<text class=x x={}% y=100% dy=17>{}</text>", percent(share), label)
}

impl Axis {
    pub(super) fn of_percentiles() -> Self {
        let ticks = [(2.0_f64, "p50"), (10.0, "p90"), (1e2, "p99"), (1e3, "p99.9"), (1e4, "p99.99")];
        let ticks = ticks.into_iter().map(|(one_in, label)| {
            let share = (one_in / 2.0).log(PERCENTILE_RANGE);
            markup!("<line class=grid x1={0}% x2={0}% y2=100% />{1}", percent(share), tick(share, label))
        });
        Self { backdrop: ticks.collect(), left: 0.0, width: f64::from(PERCENTILE_STEPS) }
    }

    /// Builds a time axis for the `shown` seconds of the run, with phases and marks.
    pub(super) fn of_time(run: &Results, shown: &Range<f64>) -> Self {
        let seconds = (shown.end - shown.start).clamp(1.0, 1e9);
        let share = |at: f64| (at - shown.start) / seconds;
        let mut backdrop = Vec::new();
        for phase in run.phases.iter().filter(|phase| !phase.counts) {
            let (x, width) = extent(phase.at, phase.totals.seconds, shown);
            backdrop.push(markup!("<rect class=uncounted x={}% width={}% height=100% />", x, width));
        }
        let lines = |times: &mut dyn Iterator<Item = f64>| {
            let all: BTreeSet<_> = times.filter(|at| shown.contains(at)).map(|at| (share(at) * 1e3) as u32).collect();
            all.iter().map(|x| format!("M{x} 0v1")).collect::<String>()
        };
        backdrop.push(markup!(
            "<svg viewBox=\"0 0 1000 1\" preserveAspectRatio=none><path class=grid d=\"{}\"/>\
             <path class=mark d=\"{}\"/></svg>",
            lines(&mut run.phases.iter().skip(1).map(|phase| phase.at)),
            lines(&mut run.marks.iter().map(|mark| mark.at)),
        ));
        let mut free_from = 0.0;
        for (index, mark) in run.marks.iter().enumerate().filter(|(_, mark)| (0.0..=1.0).contains(&share(mark.at))) {
            let x = percent(share(mark.at));
            if x >= free_from {
                free_from = x + MARK_DISTANCE;
                let pin = markup!("<circle cx={0}% cy=-9 r=7.5 /><text x={0}% y=-5.5>{1}</text>", x, index + 1);
                backdrop.push(markup!("<g class=pin>{}</g>", pin));
            }
        }
        let steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200];
        let step = steps.map(f64::from).into_iter().find(|step| seconds / step < 6.0);
        let step = step.unwrap_or((seconds / 5.0 / 86_400.0).ceil() * 86_400.0);
        let (unit, unit_seconds) = match step {
            3_600.0.. => ("h", 3_600.0),
            60.0.. => ("min", 60.0),
            _ => ("s", 1.0),
        };
        let first = (shown.start / step).ceil();
        for at in (0..=6).map(|tick| (first + f64::from(tick)) * step).filter(|at| share(*at) <= 1.0) {
            backdrop.push(tick(share(at), &format!("{} {unit}", units::number(at / unit_seconds))));
        }
        // Centre each value in its time step.
        let step_seconds = run.timeline.first().map_or(1.0, |point| point.seconds.max(1.0));
        let (left, width) = (units::rounded(shown.start / step_seconds) - 0.5, units::rounded(seconds / step_seconds));
        Self { backdrop: backdrop.into_iter().collect(), left, width }
    }

    /// Renders a plot with its title and legend, or nothing if all series are empty. The first series is drawn on top.
    pub(super) fn plot(&self, title: &str, note: &str, quantity: Quantity, mut series: Vec<Series>) -> Markup {
        series.retain(|series| !series.is_empty());
        if series.is_empty() {
            return Markup::default();
        }
        let scale = Scale::around(&series, quantity);
        let grid = scale.ticks.iter().map(|tick| {
            markup!(
                "<line class=grid x2=100% y1={0}% y2={0}% /><text class=y x=-8 y={0}% dy=4>{1}</text>",
                percent(scale.depth(*tick)),
                quantity.label(*tick),
            )
        });
        let unit = match quantity {
            Quantity::Count(unit) => Some(markup!("<text class=y x=-8 y=-12>{}</text>", unit)),
            Quantity::Time | Quantity::Rate | Quantity::Bytes => None,
        };
        let legend = series.iter().map(|series| markup!("<li class=\"{}\">{}", series.style, series.name));
        markup!(
            "<figure class=card><figcaption><h3>{0}</h3><p>{1}</p></figcaption><ul class=legend>{2}</ul>\
             <div class=plot><svg role=img aria-label=\"{0}: {1}\">{3}{4}\
             <svg viewBox=\"{5} 0 {6} {7}\" preserveAspectRatio=none>{8}</svg></svg></div></figure>\n",
            title,
            note,
            legend.collect::<Markup>(),
            self.backdrop,
            grid.chain(unit).collect::<Markup>(),
            self.left,
            self.width,
            HEIGHT,
            series.iter().rev().map(|series| series.draw(&scale)).collect::<Markup>(),
        )
    }
}
