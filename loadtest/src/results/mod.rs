//! All that a run of `hansard load users` measures and shows.
//!
//! A worker notes what happens in a [`Recorder`], and hands over an [`Interval`] each second. The controller gives
//! those to its [`Monitor`], with phases and marks. The monitor samples the servers, draws the live view and serves
//! Prometheus by itself, and ends with [`Results`]: the verdict, a summary, JSON, and a page of HTML.

mod collector;
mod figures;
mod histogram;
mod html;
mod interval;
mod live;
mod monitor;
mod progress;
mod prometheus;
mod recorder;
mod rerender;
mod servers;
mod summary;
#[cfg(test)]
mod tests;
mod threshold;
mod timeline;
mod units;

pub use figures::{About, MarkKind, Results};
pub use interval::{Interval, Operation, Sessions, Violation};
pub use monitor::{Monitor, Setup};
pub use recorder::Recorder;
pub use rerender::ReportArgs;
pub(crate) use rerender::rerender;
pub use servers::{Role, Server};
pub use threshold::Threshold;
