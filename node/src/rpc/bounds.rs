//! Limits the calls and page bytes that one link may have in flight, in total and per shard.
//!
//! The per-shard limits apply first, so that a stalled shard leaves capacity for other shards. Likewise, a user who
//! exhausts a shard's limits leaves capacity for other users.

use std::{collections::HashMap, sync::Arc};

use hansard_domain::{PersonId, ShardId};
use hansard_proto::{
    cluster::v1::{NodeCall, node_call::Call},
    weight::{MAX_RESPONSE_KIB, response_kib},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{
    outbox::Permit,
    sync::{Quota, Share},
};

/// The maximum number of calls in flight on one link, including responses that wait to be sent. At 16 KiB per call,
/// they use at most 128 MiB.
const MAX_CALLS: usize = 8_192;

const MAX_CALLS_PER_SHARD: usize = 4_096;

/// The extra calls allowed per user once a shard's limit is reached, so that heavy users cannot starve a light user.
const EXTRA_CALLS_PER_PERSON: usize = 64;

/// Idle extra quotas are dropped once this many users have an extra quota.
const MAX_EXTRA_QUOTAS: usize = 1_024;

/// The maximum number of paged reads in flight for one shard on one link. The limit is low because they wait for the
/// byte budget as well as for a quorum.
const MAX_PAGE_CALLS_PER_SHARD: usize = 256;

/// The maximum size of the pages in flight on one link, in KiB, including pages that wait to be sent. Pages need their
/// own limit because they are far larger than their requests.
const MAX_PAGES_KIB: usize = 8 << 10;

/// One shard's share of `MAX_PAGES_KIB`. It fits the largest response, or seven of the pages that sessions use to catch
/// up.
const MAX_PAGES_KIB_PER_SHARD: usize = MAX_RESPONSE_KIB as usize;

/// The size of the empty page that starts a `from_now` follow, in KiB. The page contains only the user's membership
/// intervals.
const EMPTY_PAGE_KIB: u32 = 2;

/// Idle shards are dropped once this many are tracked. No cluster has this many shards.
const MAX_SHARDS: usize = 4_096;

/// The in-flight limits of one link.
pub(super) struct Bounds {
    calls: Arc<Semaphore>,
    pages: Arc<Semaphore>,
    shards: HashMap<ShardId, Shard>,
}

struct Shard {
    calls: Quota,
    page_calls: Quota,
    extra: HashMap<PersonId, Quota>,
    pages: Arc<Semaphore>,
}

/// The byte budget that a paged read must acquire before it runs.
pub(super) struct Page {
    kib: u32,
    of_shard: Arc<Semaphore>,
    of_link: Arc<Semaphore>,
}

impl Bounds {
    pub(super) fn new() -> Bounds {
        Bounds {
            calls: Arc::new(Semaphore::new(MAX_CALLS)),
            pages: Arc::new(Semaphore::new(MAX_PAGES_KIB)),
            shards: HashMap::new(),
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.calls.available_permits() == 0
    }

    /// Waits until the link is below its call limit, which applies backpressure to the router's stream.
    pub(super) async fn wait_for_capacity(&self) {
        let _ = self.calls.acquire().await;
    }

    /// Acquires a permit for a call to a shard. If the response is a page of `kib` KiB, also returns the byte budget
    /// that the call must wait for. Waits while the link is at its limit, which applies backpressure to the router's
    /// stream.
    ///
    /// # Errors
    /// Returns a permit for sending a refusal if the shard has too many calls and this user's extra quota is used up.
    pub(super) async fn acquire(
        &mut self,
        shard: ShardId,
        person: PersonId,
        kib: u32,
    ) -> Result<(Permit, Option<Page>), Permit> {
        let of_link = match self.calls.clone().try_acquire_owned() {
            Ok(of_link) => of_link,
            Err(_) => self.calls.clone().acquire_owned().await.expect("the semaphore is never closed"),
        };
        let pages = &self.pages;
        let shard = of_shard(&mut self.shards, shard);
        let permit = |of_shard| Permit { _link: of_link, _shard: of_shard, _page: None };
        let calls = if kib == 0 { &shard.calls } else { &shard.page_calls };
        match calls.take(1).or_else(|| shard.take_extra(person)) {
            Some(of_shard) => {
                let page = || Page { kib, of_shard: shard.pages.clone(), of_link: pages.clone() };
                Ok((permit(Some(of_shard)), (kib > 0).then(page)))
            }
            None => Err(permit(None)),
        }
    }
}

fn of_shard(shards: &mut HashMap<ShardId, Shard>, shard: ShardId) -> &mut Shard {
    if shards.len() >= MAX_SHARDS {
        shards.retain(|_, shard| shard.is_used());
    }
    let new = || Shard {
        calls: Quota::new(MAX_CALLS_PER_SHARD),
        page_calls: Quota::new(MAX_PAGE_CALLS_PER_SHARD),
        extra: HashMap::new(),
        pages: Arc::new(Semaphore::new(MAX_PAGES_KIB_PER_SHARD)),
    };
    shards.entry(shard).or_insert_with(new)
}

impl Shard {
    fn is_used(&self) -> bool {
        let extra = || self.extra.values().any(Quota::is_used);
        self.calls.is_used() || self.page_calls.is_used() || extra() || Arc::strong_count(&self.pages) > 1
    }

    fn take_extra(&mut self, person: PersonId) -> Option<Share> {
        if self.extra.len() >= MAX_EXTRA_QUOTAS {
            self.extra.retain(|_, quota| quota.is_used());
        }
        self.extra.entry(person).or_insert_with(|| Quota::new(EXTRA_CALLS_PER_PERSON)).take(1)
    }
}

impl Page {
    /// Waits for the page's byte budget. The caller holds the permits until the page has been sent.
    pub(super) async fn wait(self) -> [OwnedSemaphorePermit; 2] {
        let of_shard = self.of_shard.acquire_many_owned(self.kib).await.expect("the semaphore is never closed");
        let of_link = self.of_link.acquire_many_owned(self.kib).await.expect("the semaphore is never closed");
        [of_shard, of_link]
    }
}

/// Returns the maximum size of the call's response in KiB, or 0 if the call is not a paged read.
pub(super) fn kib(call: &NodeCall) -> u32 {
    match &call.call {
        Some(Call::ReadHistory(params)) if params.from_now => EMPTY_PAGE_KIB,
        other => other.as_ref().map_or(0, response_kib),
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use hansard_proto::cluster::v1::ReadHistory;

    use super::*;

    fn history() -> u32 {
        kib(&NodeCall { call: Some(Call::ReadHistory(ReadHistory::default())), ..NodeCall::default() })
    }

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BEN: PersonId = PersonId::from_bytes([2; 16]);

    fn shard(number: u8) -> ShardId {
        ShardId::from_bytes([number; 16])
    }

    // Promise resources-are-bounded: Pages are limited by size, and a stalled shard leaves capacity for other shards.
    #[tokio::test]
    async fn stalled_shard_leaves_page_budget_for_other_shards() {
        let mut bounds = Bounds::new();
        let mut held = Vec::new();
        let mut take = async |number| {
            let Ok((_permit, page)) = bounds.acquire(shard(number), ANN, history()).await else {
                panic!("within the call limit")
            };
            let page = page.expect("history is a page").wait().now_or_never();
            page.map(|page| held.push(page)).is_some()
        };
        for number in 1..=3 {
            assert!(take(number).await, "shard {number} has room");
            assert!(!take(number).await, "a shard fits one page of 1 MiB, which is budgeted as 2 MiB");
        }
        assert!(!take(4).await, "at most 8 MiB for a link");
        held.clear();
    }

    #[tokio::test]
    async fn from_now_follows_do_not_block_each_other() {
        let call = Some(Call::ReadHistory(ReadHistory { from_now: true, ..ReadHistory::default() }));
        let (kib, mut bounds, mut held) = (kib(&NodeCall { call, ..NodeCall::default() }), Bounds::new(), Vec::new());
        for _ in 0..MAX_PAGE_CALLS_PER_SHARD {
            let Ok((permit, Some(page))) = bounds.acquire(shard(1), ANN, kib).await else { panic!("within the bound") };
            held.push((permit, tokio::task::unconstrained(page.wait()).now_or_never().expect("there is room")));
        }
    }

    #[tokio::test]
    async fn calls_are_limited_per_shard_with_extra_quota_per_user() {
        let mut bounds = Bounds::new();
        let mut held = Vec::new();
        for _ in 0..MAX_CALLS_PER_SHARD + EXTRA_CALLS_PER_PERSON {
            let Ok((permit, page)) = bounds.acquire(shard(1), ANN, 0).await else { panic!("within the bound") };
            assert!(page.is_none());
            held.push(permit);
        }
        assert!(bounds.acquire(shard(1), ANN, 0).await.is_err());
        assert!(bounds.acquire(shard(2), ANN, history()).await.is_ok());
        for _ in 0..MAX_PAGE_CALLS_PER_SHARD {
            held.push(bounds.acquire(shard(1), ANN, history()).await.unwrap_or_else(|_| panic!("within the bound")).0);
        }
        assert!(bounds.acquire(shard(1), ANN, history()).await.is_err());
        for kib in [0, history()] {
            held.push(bounds.acquire(shard(1), BEN, kib).await.unwrap_or_else(|_| panic!("Ben has spare quota")).0);
        }
    }
}
