//! Why an export cannot be read.

use std::fmt;
use std::io;

use crate::text::printable;

/// A problem, and the file that has it. Its text contains no message text, download tokens or control characters.
#[derive(Debug)]
pub struct Error {
    file: String,
    line: Option<u64>,
    problem: Box<Problem>,
}

impl Error {
    /// `file` must be printable.
    pub(crate) fn new(file: String, problem: Problem) -> Self {
        Self { file, line: None, problem: Box::new(problem) }
    }

    pub(crate) fn at_path(path: &std::path::Path, problem: Problem) -> Self {
        Self::new(printable(&path.to_string_lossy()), problem)
    }

    pub(crate) fn on_line(self, line: u64) -> Self {
        Self { line: Some(line), ..self }
    }

    /// Returns what is wrong with the file.
    pub fn problem(&self) -> &Problem {
        &self.problem
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "{}, line {line}: {}", self.file, self.problem),
            None => write!(f, "{}: {}", self.file, self.problem),
        }
    }
}

impl std::error::Error for Error {}

/// What is wrong with a file, and what to do about it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Problem {
    #[error("cannot be read: {0}; check the path and its permissions")]
    Unreadable(io::Error),
    #[error("cannot use a temporary file: {0}; set TMPDIR to a directory with as much free space as the export takes")]
    Spool(io::Error),
    #[error("is not a complete ZIP archive ({0}); download it again, or name the unpacked directory")]
    NotZip(String),
    #[error("is damaged ({0}); download the export again")]
    Damaged(String),
    #[error("has changed since the export was opened; do not change an export while it is being read")]
    Changed,
    #[error("is encrypted; unpack the archive with its password, and name the directory")]
    Encrypted,
    #[error("uses an unsupported compression method; unpack the archive, and name the directory")]
    Compression,
    #[error("occurs twice in the export, with different contents; make a new export")]
    DuplicateName,
    #[error("the path {0} leads outside the export or has control characters; remove it, or make a new export")]
    UnsafePath(String),
    #[error("is a symbolic link or a special file; replace it with a regular file, or remove it")]
    SpecialFile,
    #[error("unpacks to {0} bytes, far more than the archive's size explains; if you trust it, unpack it first")]
    Expansion(u64),
    #[error("has more than {limit} {unit}; export less at a time, or remove the oversized part")]
    Limit { limit: usize, unit: &'static str },
    #[error("has {bytes} bytes, but files may have at most {max_bytes}; raise the limit, or remove the file")]
    FileTooLarge { bytes: u64, max_bytes: u64 },
    #[error(
        "is not an export of Slack (channels.json and users.json) or Mattermost (one .jsonl file); \
         name the export's ZIP archive or its unpacked directory, in JSON format"
    )]
    UnknownFormat,
    #[error("is not valid UTF-8; convert the file to UTF-8, or make a new export")]
    NotUtf8,
    #[error("{0}; correct or remove this record, or make a new export")]
    Record(String),
    #[error("only version 1 of the bulk export format is supported; make the export with `mmctl export create`")]
    Version,
    #[error("the workspace name must be one line of 1 to 128 bytes; choose another")]
    Workspace,
}

impl Problem {
    pub(crate) fn record(description: &str) -> Self {
        Self::Record(description.to_owned())
    }

    /// Fails if `count` is above `limit`.
    pub(crate) fn check_limit(count: usize, limit: usize, unit: &'static str) -> Result<(), Self> {
        if count > limit { Err(Self::Limit { limit, unit }) } else { Ok(()) }
    }
}
