//! The queue in which hellos wait for the check of their tokens, so that a crowd that comes at once gets in at the
//! machine's pace and hardly delays those who are in.

use std::ops::Range;
use std::time::Duration;

use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::reason;
use hansard_runtime::Entropy;
use hansard_runtime::net::MAX_STRANGERS_PER_ADDRESS;
use hansard_runtime::shares::Shares;
use hansard_runtime::turnstile::Turnstile;
use tonic::Code;

/// Hellos that may wait: more than a router checks within [`PATIENCE`].
const PLACES: usize = 65_536;
/// Of these, from one address: one for each connection that it may have without anybody admitted.
const PLACES_PER_ADDRESS: usize = MAX_STRANGERS_PER_ADDRESS;
/// How long a hello waits. Clients wait twice as long for their welcome, so they hear why there is none.
const PATIENCE: Duration = Duration::from_secs(5);
/// When those who are turned away should come back, in milliseconds: spread, so that they are no crowd again.
const RETRY_MS: Range<u64> = 1_000..10_000;

/// Hellos that wait for their turn.
#[derive(Debug)]
pub(crate) struct HelloQueue {
    turnstile: Turnstile,
    of_addresses: Shares<String>,
}

impl HelloQueue {
    pub(crate) fn new() -> Self {
        Self { turnstile: Turnstile::new(PLACES), of_addresses: Shares::new(PLACES_PER_ADDRESS) }
    }

    /// Returns when the token of a hello from `host` may be checked, or with a refusal that says when to come back.
    pub(crate) async fn turn(&self, host: &str, entropy: &dyn Entropy) -> Result<(), Status> {
        if let Some(_place) = self.of_addresses.take(host.to_owned())
            && tokio::time::timeout(PATIENCE, self.turnstile.pass()).await == Ok(true)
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
    async fn beyond_its_places_an_address_is_told_when_to_come_back_and_others_get_in() {
        let queue = HelloQueue::new();
        let mut crowd: Vec<_> = (0..PLACES_PER_ADDRESS).map(|_| Box::pin(queue.turn("a", &OsEntropy))).collect();
        assert!(crowd.iter_mut().all(|hello| hello.now_or_never().is_none()));
        let refusal = queue.turn("a", &OsEntropy).await.unwrap_err();
        assert!(status::has_reason(&refusal, reason::OVERLOADED));
        assert!(RETRY_MS.contains(&(status::retry_after(&refusal).unwrap().as_millis() as u64)));
        queue.turn("b", &OsEntropy).await.unwrap();
        assert!(join_all(crowd).await.iter().all(Result::is_ok));
        queue.turn("a", &OsEntropy).await.unwrap();
    }
}
