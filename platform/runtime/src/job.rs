//! Describes a process's background loops to operators.

use std::fmt;
use std::time::Duration;

/// A background loop of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// A name that is unique within the process.
    pub name: &'static str,
    /// A short description for operators.
    pub purpose: &'static str,
    /// The usual interval between runs, or `None` if the loop is only event-driven.
    pub period: Option<Duration>,
}

/// Formats the job as one line of `/jobs`.
impl fmt::Display for Job {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let period = self.period.map_or_else(|| "on events".to_owned(), |period| format!("every {period:?}"));
        write!(out, "{:22}{period:14}{}", self.name, self.purpose)
    }
}
