//! The mapping from errors to exit codes.

use hansard_client::ClientError;
pub(crate) use hansard_command::exit::{Exit, Failure, until_stopped};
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

pub(crate) fn exit_code(error: &anyhow::Error) -> Exit {
    if let Some(failure) = error.downcast_ref::<Failure>() {
        return failure.exit();
    }
    match error.downcast_ref::<RecordError>() {
        Some(RecordError::Refused { .. } | RecordError::Restored { .. } | RecordError::FailedOver { .. }) => {
            return Exit::Refused;
        }
        Some(RecordError::Unreachable { .. }) => return Exit::Unreachable,
        _ => {}
    }
    match error.downcast_ref::<ExportError>() {
        Some(ExportError::Refused(_)) => return Exit::Refused,
        Some(ExportError::NotFound(_)) => return Exit::NotFound,
        _ => {}
    }
    match error.downcast_ref::<ClientError>() {
        Some(ClientError::Refused(detail)) if detail.code == NOT_FOUND => Exit::NotFound,
        Some(ClientError::Refused(_)) => Exit::Refused,
        Some(ClientError::Unknown { .. }) => Exit::Unknown,
        Some(ClientError::Unauthenticated(_)) => Exit::Unauthenticated,
        Some(ClientError::Unreachable(_)) => Exit::Unreachable,
        Some(ClientError::Invalid(_)) => Exit::Usage,
        _ => Exit::Error,
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::Detail;

    use super::*;

    #[test]
    fn errors_map_to_documented_exit_codes() {
        let of = |error: anyhow::Error| exit_code(&error) as u8;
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
