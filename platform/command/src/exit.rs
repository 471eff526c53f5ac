//! Exit codes, and errors that carry one. The numbers are a stable interface, because scripts rely on them.

use std::process::ExitCode;

/// The result of a command. The discriminant is the process's exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    Ok = 0,
    /// A local error, such as an unreadable file, a bad configuration or a bug.
    Error = 1,
    /// The command line is invalid.
    Usage = 2,
    /// The request was refused. Nothing was done, and a retry gives the same result.
    Refused = 3,
    /// The outcome is unknown: the operation may have succeeded.
    Unknown = 4,
    /// The token is missing, invalid, expired or revoked.
    Unauthenticated = 5,
    /// The room, user, node or shard does not exist.
    NotFound = 6,
    /// No router is reachable.
    Unreachable = 7,
    /// A load test violated a guarantee or missed a threshold.
    Threshold = 99,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// An error that carries its own exit code.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    exit: Exit,
    message: String,
}

impl Failure {
    pub fn usage(message: impl Into<String>) -> Self {
        Self { exit: Exit::Usage, message: message.into() }
    }

    /// Creates an error for a refused request, which a retry would not change.
    pub fn refused(message: impl Into<String>) -> Self {
        Self { exit: Exit::Refused, message: message.into() }
    }

    pub fn not_found(message: impl Into<String>) -> Self {
        Self { exit: Exit::NotFound, message: message.into() }
    }

    pub fn exit(&self) -> Exit {
        self.exit
    }
}

/// Runs `work` until it ends or the process receives a stop signal, which counts as success.
pub async fn until_stopped(work: impl Future<Output = anyhow::Result<Exit>>) -> anyhow::Result<Exit> {
    tokio::select! {
        ended = work => ended,
        signal = hansard_runtime::stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}
