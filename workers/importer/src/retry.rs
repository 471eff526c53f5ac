//! Repeats calls after the temporary refusals that the SDK does not retry.

use std::time::Duration;

use hansard_client::ClientError;
use hansard_domain::Refusal;

const MAX_ATTEMPTS: u32 = 600;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const TEMPORARY: [Refusal; 3] = [Refusal::PolicyChanged, Refusal::RateLimited, Refusal::StaleEpoch];

pub(super) fn is_among(error: &ClientError, refusals: &[Refusal]) -> bool {
    matches!(error, ClientError::Refused(detail) if refusals.iter().any(|refusal| refusal.reason() == detail.reason))
}

/// Repeats a call while the cluster refuses it for a temporary reason.
pub(super) async fn retry<T>(call: impl AsyncFn() -> Result<T, ClientError>) -> Result<T, ClientError> {
    for _ in 1..MAX_ATTEMPTS {
        match call().await {
            Err(error) if is_among(&error, &TEMPORARY) => tokio::time::sleep(RETRY_PAUSE).await,
            outcome => return outcome,
        }
    }
    call().await
}

/// Like [`retry`], but returns `None` if the cluster's release or feature level lacks the method.
pub(super) async fn if_supported<T>(call: impl AsyncFn() -> Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    match retry(call).await {
        Err(error) if matches!(error.reason(), Some("LEVEL_TOO_LOW" | "METHOD_UNKNOWN" | "UNIMPLEMENTED")) => Ok(None),
        outcome => outcome.map(Some),
    }
}
