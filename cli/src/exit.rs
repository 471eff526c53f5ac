//! Exit codes, and the mapping from errors to codes. The numbers are a stable interface, because scripts rely on them.

use std::process::ExitCode;

use hansard_client::ClientError;
use hansard_export::ExportError;
use hansard_record::RecordError;

/// The table at the end of `--help`.
pub(crate) const HELP: &str = "\
Exit codes:
  0   success
  1   local error, such as an unreadable file, a bad configuration or a bug
  2   invalid command line
  3   refused: nothing was done, and a retry gives the same result
  4   outcome unknown: the operation may have succeeded;
      retry with --request-id and the printed id
  5   authentication failed: the token is missing, invalid, expired or revoked
  6   room, user, node or shard not found (an unknown room name gives 3)
  7   no router is reachable
  99  a load test missed a threshold";

/// The gRPC status code `NOT_FOUND`.
const NOT_FOUND: i32 = 5;

/// The result of a command. The discriminant is the process's exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Exit {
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

impl Exit {
    pub(crate) fn of(error: &anyhow::Error) -> Self {
        if let Some(failure) = error.downcast_ref::<Failure>() {
            return failure.exit;
        }
        match error.downcast_ref::<RecordError>() {
            Some(RecordError::Refused { .. } | RecordError::Restored { .. } | RecordError::FailedOver { .. }) => {
                return Self::Refused;
            }
            Some(RecordError::Unreachable { .. }) => return Self::Unreachable,
            _ => {}
        }
        match error.downcast_ref::<ExportError>() {
            Some(ExportError::Refused(_)) => return Self::Refused,
            Some(ExportError::NotFound(_)) => return Self::NotFound,
            _ => {}
        }
        match error.downcast_ref::<ClientError>() {
            Some(ClientError::Refused(detail)) if detail.code == NOT_FOUND => Self::NotFound,
            Some(ClientError::Refused(_)) => Self::Refused,
            Some(ClientError::Unknown { .. }) => Self::Unknown,
            Some(ClientError::Unauthenticated(_)) => Self::Unauthenticated,
            Some(ClientError::Unreachable(_)) => Self::Unreachable,
            Some(ClientError::Invalid(_)) => Self::Usage,
            _ => Self::Error,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// An error that carries its own exit code.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Failure {
    exit: Exit,
    message: String,
}

impl Failure {
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self { exit: Exit::Usage, message: message.into() }
    }

    /// Creates an error for a refused request, which a retry would not change.
    pub(crate) fn refused(message: impl Into<String>) -> Self {
        Self { exit: Exit::Refused, message: message.into() }
    }

    pub(crate) fn not_found(message: impl Into<String>) -> Self {
        Self { exit: Exit::NotFound, message: message.into() }
    }
}

/// Runs `work` until it ends or the process receives a stop signal, which counts as success.
pub(crate) async fn until_stopped(work: impl Future<Output = anyhow::Result<Exit>>) -> anyhow::Result<Exit> {
    tokio::select! {
        ended = work => ended,
        signal = hansard_runtime::stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::Detail;

    use super::*;

    #[test]
    fn errors_map_to_documented_exit_codes() {
        let of = |error: anyhow::Error| Exit::of(&error) as u8;
        let detail = |code| Box::new(Detail { code, ..Detail::default() });
        assert_eq!(of(anyhow::anyhow!("x")), 1);
        assert_eq!(of(Failure::usage("x").into()), 2);
        assert_eq!(of(ClientError::Refused(detail(7)).into()), 3);
        assert_eq!(of(ClientError::Unknown { detail: detail(14), request_id: None }.into()), 4);
        assert_eq!(of(ClientError::Unauthenticated(detail(16)).into()), 5);
        assert_eq!(of(ClientError::Refused(detail(5)).into()), 6);
        assert_eq!(of(anyhow::Error::new(ClientError::Unreachable("x".into())).context("while sending")), 7);
        for code in 0..=7 {
            assert!(HELP.contains(&format!("\n  {code} ")), "exit code {code} is not documented");
        }
    }
}
