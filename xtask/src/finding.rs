//! The result type of the checks.

use std::fmt;

/// One violation of a convention.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The file, relative to the root of the tree.
    pub path: String,
    /// The line number from 1, or 0 if the finding concerns the whole file.
    pub line: usize,
    /// The problem and how to fix it.
    pub message: String,
}

impl Finding {
    /// Creates a finding about a whole file.
    pub fn file(path: &str, message: impl Into<String>) -> Finding {
        Finding::at(path, 0, message)
    }

    /// Creates a finding about a line, counted from 1.
    pub fn at(path: &str, line: usize, message: impl Into<String>) -> Finding {
        Finding { path: path.to_owned(), line, message: message.into() }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => write!(f, "{}: {}", self.path, self.message),
            line => write!(f, "{}:{line}: {}", self.path, self.message),
        }
    }
}
