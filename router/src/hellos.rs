//! The queue in which `hello` frames wait for token verification. A burst of new clients is admitted as fast as the
//! machine allows, with little delay to established sessions.

use std::ops::Range;
use std::time::Duration;

use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::reason;
use hansard_runtime::Entropy;
use hansard_runtime::net::MAX_UNADMITTED_PER_ADDRESS;
use hansard_runtime::shares::Shares;
use hansard_runtime::turnstile::Turnstile;
use tonic::Code;

/// The maximum number of waiting hellos. It is more than a router can verify within [`WAIT_TIMEOUT`].
const MAX_WAITING: usize = 65_536;
/// The maximum number of waiting hellos per client address: one for each unauthenticated connection that it may have.
const MAX_WAITING_PER_ADDRESS: usize = MAX_UNADMITTED_PER_ADDRESS;
/// How long a hello may wait. Clients wait twice as long for their `welcome`, so they receive the refusal.
const WAIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The range of retry delays for refused clients, in milliseconds. It is wide, so that they do not all return at once.
const RETRY_MS: Range<u64> = 1_000..10_000;

#[derive(Debug)]
pub(crate) struct HelloQueue {
    turnstile: Turnstile,
    per_address: Shares<String>,
}

impl HelloQueue {
    pub(crate) fn new() -> Self {
        Self { turnstile: Turnstile::new(MAX_WAITING), per_address: Shares::new(MAX_WAITING_PER_ADDRESS) }
    }

    /// Waits until the token of a hello from `host` may be verified. Fails with a retry delay if the router is
    /// overloaded.
    pub(crate) async fn wait_for_turn(&self, host: &str, entropy: &dyn Entropy) -> Result<(), Status> {
        if let Some(_slot) = self.per_address.take(host.to_owned())
            && tokio::time::timeout(WAIT_TIMEOUT, self.turnstile.pass()).await == Ok(true)
        {
            return Ok(());
        }
        let after = Duration::from_millis(RETRY_MS.start + entropy.below(RETRY_MS.end - RETRY_MS.start));
        let text = "too many clients are connecting to this router; try again shortly";
        Err(status::retryable(Code::ResourceExhausted, reason::OVERLOADED, text, after))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::join_all;
    use hansard_runtime::OsEntropy;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn hello_over_address_limit_is_refused_without_blocking_others() {
        let queue = HelloQueue::new();
        let mut crowd: Vec<_> =
            (0..MAX_WAITING_PER_ADDRESS).map(|_| Box::pin(queue.wait_for_turn("a", &OsEntropy))).collect();
        assert!(crowd.iter_mut().all(|hello| hello.now_or_never().is_none()));
        let refusal = queue.wait_for_turn("a", &OsEntropy).await.unwrap_err();
        assert!(status::has_reason(&refusal, reason::OVERLOADED));
        assert!(RETRY_MS.contains(&(status::retry_after(&refusal).unwrap().as_millis() as u64)));
        queue.wait_for_turn("b", &OsEntropy).await.unwrap();
        assert!(join_all(crowd).await.iter().all(Result::is_ok));
        queue.wait_for_turn("a", &OsEntropy).await.unwrap();
    }
}
