//! Measurement and reporting for `hansard load users`.
//!
//! A worker records events in a [`Recorder`], and reports an [`Interval`] each second. The controller passes the
//! intervals, phases and marks to its [`Monitor`]. The monitor also samples the servers, draws the live view and serves
//! Prometheus metrics. It finally produces the [`Results`]: the verdict, a summary, JSON and an HTML page.

mod collector;
mod comparability;
mod compare;
mod figures;
mod gauges;
mod histogram;
mod html;
mod interval;
mod limit;
mod live;
mod monitor;
mod progress;
mod prometheus;
mod recorder;
mod rerender;
mod saturation;
mod servers;
mod summary;
#[cfg(test)]
mod tests;
mod threshold;
mod timeline;
mod units;

pub(crate) use compare::{CompareArgs, compare};
pub use figures::{About, MarkKind, Results};
pub(crate) use gauges::{Gauges, Utilisation};
pub use interval::{Interval, Operation, Sessions, Violation};
pub(crate) use limit::LimitSearch;
pub use monitor::{Monitor, Setup};
pub use recorder::Recorder;
pub use rerender::ReportArgs;
pub(crate) use rerender::rerender;
pub use servers::{Role, Server};
pub use threshold::Threshold;
pub(crate) use units::parse_percent;
