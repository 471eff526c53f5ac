//! Bounds the work that webhook requests cause, so that neither wrong secrets nor a flood delay other webhooks.
//!
//! Requests wait for their slots in arrival order instead of failing, because a refusal may lose an alert. The caller's
//! timeout ends the wait.

use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::{PersonId, ShardId};
use hansard_proto::rpc::Status;
use hansard_router_base::limits::{
    ANONYMOUS_BODIES_PER_ADDRESS, CACHED_HOOKS, HOOK_BURST, HOOK_BYTES_PER_REQUEST, HOOK_LOOKUPS_PER_ADDRESS,
    HOOK_LOOKUPS_PER_SHARD, HOOK_RATE, HOOK_REQUESTS, HOOK_REQUESTS_PER_HOOK, HOOK_TIMEOUT, LARGE_BODIES,
    LARGE_BODIES_PER_PERSON, LARGE_BODIES_PER_SENDER, SMALL_BODY_BYTES,
};
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse;
use hansard_router_identity::auth::Generations;
use hansard_runtime::bucket::Bucket;
use hansard_runtime::shares::{Share, Shares};
use tokio::time::Instant;

/// The SHA-256 of the token in a webhook's URL.
pub(crate) type UrlHash = [u8; 32];

pub(crate) struct HookLimits {
    /// The bots of the URLs that were valid when they were last used. This decides only which limits apply: a node
    /// verifies every request.
    valid: Mutex<Generations<UrlHash, Option<Principal>>>,
    rates: Mutex<Generations<PersonId, Arc<Mutex<Bucket>>>>,
    lookups_per_url: Slots<UrlHash>,
    // Lookups are limited per shard, so that a shard without a leader delays no other.
    lookups_per_address: Slots<(String, Option<ShardId>)>,
    lookups_per_shard: Slots<Option<ShardId>>,
    requests_per_hook: Slots<PersonId>,
    requests: Slots<()>,
    bodies_per_sender: Slots<PersonId>,
    bodies_per_person: Slots<PersonId>,
    bodies: Slots<()>,
    anonymous_bodies: Slots<String>,
}

impl Default for HookLimits {
    fn default() -> Self {
        Self {
            valid: Mutex::new(Generations::new(CACHED_HOOKS)),
            rates: Mutex::new(Generations::new(CACHED_HOOKS)),
            lookups_per_url: Slots::new("lookups of this URL", 1),
            lookups_per_address: Slots::new("webhook lookups from this address", HOOK_LOOKUPS_PER_ADDRESS),
            lookups_per_shard: Slots::new("webhook lookups", HOOK_LOOKUPS_PER_SHARD),
            requests_per_hook: Slots::new("requests of this webhook", HOOK_REQUESTS_PER_HOOK),
            requests: Slots::new("webhook requests on this router", HOOK_REQUESTS),
            bodies_per_sender: Slots::new("large bodies of this sender", LARGE_BODIES_PER_SENDER),
            bodies_per_person: Slots::new("large bodies per user", LARGE_BODIES_PER_PERSON),
            bodies: Slots::new("large bodies on this router", LARGE_BODIES),
            anonymous_bodies: Slots::new("unauthenticated requests from this address", ANONYMOUS_BODIES_PER_ADDRESS),
        }
    }
}

impl HookLimits {
    /// Returns the bot of a URL that was valid when it was last used.
    pub(crate) fn cached_bot(&self, url: &UrlHash) -> Option<Principal> {
        lock(&self.valid).get(url).flatten()
    }

    /// Remembers the bot of a valid URL, or forgets a cached URL that has become invalid.
    pub(crate) fn cache(&self, url: UrlHash, bot: Option<Principal>) {
        lock(&self.valid).put(url, bot);
    }

    /// Waits for the other lookups of an uncached URL, so that a busy sender takes only one place in the queues.
    pub(crate) async fn url_turn(&self, url: UrlHash) -> Result<Share, Status> {
        self.lookups_per_url.wait(url).await
    }

    /// Waits until an uncached URL from `host` may be looked up in `shard`.
    pub(crate) async fn lookup_slots(&self, host: &str, shard: Option<ShardId>) -> Result<[Share; 2], Status> {
        let own = self.lookups_per_address.wait((host.to_owned(), shard)).await?;
        Ok([own, self.lookups_per_shard.wait(shard).await?])
    }

    /// Counts a request against its webhook's rate limit, and waits until it may proceed.
    pub(crate) async fn request_slots(&self, hook: PersonId) -> Result<[Share; 2], Status> {
        lock(&self.rate(hook)).take(1, Instant::now()).map_err(refuse::rate_limited)?;
        let own = self.requests_per_hook.wait(hook).await?;
        Ok([own, self.requests.wait(()).await?])
    }

    /// Counts a body's size against the rate limit of its webhook's later requests.
    pub(crate) fn charge_bytes(&self, hook: PersonId, bytes: usize) {
        let cost = u32::try_from(bytes / HOOK_BYTES_PER_REQUEST).unwrap_or(u32::MAX);
        let max_debt = Duration::from_secs((HOOK_BURST / HOOK_RATE).into());
        lock(&self.rate(hook)).take_on_credit(cost, max_debt, Instant::now());
    }

    /// Waits until a body of the declared length may be read. A small body needs no slot.
    pub(crate) async fn body_slots(&self, who: &Principal, length: Option<u64>) -> Result<Option<[Share; 3]>, Status> {
        if length.is_some_and(|length| length <= SMALL_BODY_BYTES as u64) {
            return Ok(None);
        }
        let own = self.bodies_per_sender.wait(who.person).await?;
        let owners = self.bodies_per_person.wait(who.owner.unwrap_or(who.person)).await?;
        Ok(Some([own, owners, self.bodies.wait(()).await?]))
    }

    /// Waits until a small body from `host` may be read before its sender is known.
    pub(crate) async fn anonymous_body_slot(&self, host: String) -> Result<Share, Status> {
        self.anonymous_bodies.wait(host).await
    }

    fn rate(&self, hook: PersonId) -> Arc<Mutex<Bucket>> {
        let mut rates = lock(&self.rates);
        rates.get(&hook).unwrap_or_else(|| {
            let bucket = Arc::new(Mutex::new(Bucket::new(HOOK_RATE, HOOK_BURST, Instant::now())));
            rates.put(hook, bucket.clone());
            bucket
        })
    }
}

/// A concurrency limit per key, with the words for its refusal.
struct Slots<K> {
    shares: Shares<K>,
    what: &'static str,
    limit: usize,
}

impl<K: Eq + Hash> Slots<K> {
    fn new(what: &'static str, limit: usize) -> Self {
        Self { shares: Shares::new(limit), what, limit }
    }

    async fn wait(&self, key: K) -> Result<Share, Status> {
        let share = self.shares.wait(key, Instant::now() + HOOK_TIMEOUT).await;
        share.ok_or_else(|| refuse::overloaded(self.what, self.limit))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use hansard_proto::status;
    use hansard_router_base::limits::HOOK_BODY_BYTES;
    use hansard_router_base::principal::Scopes;
    use hansard_router_base::reason;

    use super::*;

    const NOISY: PersonId = PersonId::from_bytes([1; 16]);
    const QUIET: PersonId = PersonId::from_bytes([2; 16]);

    fn bot(number: u8, owner: PersonId) -> Principal {
        Principal {
            person: PersonId::from_bytes([number; 16]),
            epoch: 0,
            operator: false,
            issuer: "".into(),
            token_id: None,
            issued_s: 0,
            expires_s: i64::MAX,
            scopes: Scopes::ALL,
            notice: 0,
            program: true,
            owner: Some(owner),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn flood_is_refused_without_affecting_other_webhooks() {
        let limits = HookLimits::default();
        for _ in 0..HOOK_BURST {
            drop(limits.request_slots(NOISY).await.unwrap());
        }
        let refused = limits.request_slots(NOISY).await.unwrap_err();
        assert!(status::has_reason(&refused, reason::RATE_LIMITED), "{refused:?}");
        assert!(limits.request_slots(QUIET).await.is_ok());
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(limits.request_slots(NOISY).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn large_bodies_use_up_the_rate_limit() {
        let limits = HookLimits::default();
        (0..16).for_each(|_| limits.charge_bytes(NOISY, HOOK_BODY_BYTES));
        assert!(limits.request_slots(NOISY).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn slow_webhook_waits_only_for_its_own_requests() {
        let (limits, mut held) = (HookLimits::default(), Vec::new());
        for _ in 0..HOOK_REQUESTS_PER_HOOK {
            held.push(limits.request_slots(NOISY).await.unwrap());
        }
        assert!(limits.request_slots(QUIET).now_or_never().is_some_and(|slots| slots.is_ok()));
        let refused = limits.request_slots(NOISY).await.unwrap_err();
        assert!(status::has_reason(&refused, reason::OVERLOADED), "{refused:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn one_users_large_bodies_delay_neither_small_ones_nor_other_users() {
        let (limits, mut held) = (HookLimits::default(), Vec::new());
        for number in (10..).take(LARGE_BODIES_PER_PERSON) {
            held.push(limits.body_slots(&bot(number, NOISY), None).await.unwrap());
        }
        assert!(limits.body_slots(&bot(3, NOISY), None).now_or_never().is_none());
        assert!(limits.body_slots(&bot(3, NOISY), Some(100)).now_or_never().is_some());
        assert!(limits.body_slots(&bot(4, QUIET), None).now_or_never().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn lookups_of_one_address_delay_neither_other_addresses_nor_other_shards() {
        let (limits, mut held) = (HookLimits::default(), Vec::new());
        for _ in 0..HOOK_LOOKUPS_PER_ADDRESS {
            held.push(limits.lookup_slots("a", None).await.unwrap());
        }
        assert!(limits.lookup_slots("a", None).now_or_never().is_none());
        assert!(limits.lookup_slots("b", None).now_or_never().is_some());
        assert!(limits.lookup_slots("a", Some(ShardId::META)).now_or_never().is_some());
    }
}
