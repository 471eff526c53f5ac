//! How a process describes its background loops to operators.

use std::fmt;
use std::time::Duration;

/// A loop that a process runs by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// Unique within its process.
    pub name: &'static str,
    /// What it does.
    pub purpose: &'static str,
    /// The usual time between two rounds; `None` if only events drive it.
    pub period: Option<Duration>,
}

/// A line of `/jobs`.
impl fmt::Display for Job {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let period = self.period.map_or_else(|| "on events".to_owned(), |period| format!("every {period:?}"));
        write!(out, "{:22}{period:14}{}", self.name, self.purpose)
    }
}
