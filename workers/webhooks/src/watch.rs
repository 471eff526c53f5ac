//! Waits for due webhooks in each shard. Each is claimed, delivered and settled independently of the others.
//! The same call returns the links that need previews.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::limits::{MAX_HOOK_DELIVERIES, MAX_PAGE};
use hansard_domain::meta::compliance::policy::Policy;
use hansard_domain::{PersonId, RoomId, ShardId};
use hansard_proto::cluster::v1::{DueLinks, HookClaim, HookKey, HookNotice, ListAddresseesRequest, SettleHookRequest};
use hansard_proto::convert::bytes;
use hansard_record::{RecordError, SHARD_POLL_INTERVAL};
use hansard_runtime::{Drain, Moment};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use crate::previews::Previewer;
use crate::slack_app::{Names, SlackApp};
use crate::{Webhooks, lock};

/// How long a node may wait for a webhook to become due. It is below the timeout of a call.
const LONG_POLL: Duration = Duration::from_secs(8);
/// The pause between the listings of a shard. It lets a busy room's events collect, so that they share a claim.
const LIST_PAUSE: Duration = Duration::from_millis(250);
/// The pause after a failed call to the nodes.
const ERROR_PAUSE: Duration = Duration::from_secs(1);
/// How long a drain waits for previews. It is the time for one request.
const PREVIEW_DRAIN_TIME: Duration = Duration::from_secs(5);
/// How long a claim waits for the names of mentioned users. An isolated office delivers without them.
const NAMES_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum number of notices that are being posted. Further ones are dropped.
const MAX_NOTICES: usize = 256;

enum Job {
    Deliver(HookKey),
    Notify(HookNotice),
    /// The policy has the hosts that may be contacted.
    Preview(DueLinks, Arc<Policy>),
}

impl Webhooks {
    /// Delivers webhooks until the drain starts. It then completes the requests in flight, and releases its leases.
    /// Dropping the future loses nothing, but the webhooks that it had claimed wait until their leases expire.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix, such as a refused certificate.
    pub async fn run(&self, drain: &Drain) -> Result<(), RecordError> {
        let notices = Semaphore::new(MAX_NOTICES);
        let shards = stream::try_unfold(BTreeSet::new(), |watched| self.next_shards(watched)).boxed();
        let shards = shards.map_ok(|added| stream::iter(added).map(Ok::<_, RecordError>)).try_flatten().boxed();
        let shards = shards.take_until(drain.clone().started_owned()).boxed();
        shards.try_for_each_concurrent(None, |shard| self.watch_shard(shard, &notices, drain)).await
    }

    /// Waits for shards of this part that are not watched yet.
    async fn next_shards(
        &self,
        mut watched: BTreeSet<ShardId>,
    ) -> Result<Option<(Vec<ShardId>, BTreeSet<ShardId>)>, RecordError> {
        loop {
            let mut shards = retry(|| self.record.shards_in(self.part)).await?;
            shards.retain(|shard| watched.insert(*shard));
            if !shards.is_empty() {
                return Ok(Some((shards, watched)));
            }
            sleep(SHARD_POLL_INTERVAL).await;
        }
    }

    async fn watch_shard(&self, shard: ShardId, notices: &Semaphore, drain: &Drain) -> Result<(), RecordError> {
        // The webhooks that are being served, or wait for a slot. The node lists the latter again and again.
        let active = Mutex::new(BTreeSet::new());
        let jobs = stream::try_unfold(None, |after| self.next_jobs(shard, after)).boxed();
        let jobs = jobs.map_ok(|jobs| stream::iter(jobs).map(Ok::<_, RecordError>)).try_flatten().boxed();
        let jobs = jobs.take_until(drain.clone().started_owned()).boxed();
        jobs.try_for_each_concurrent(None, |job| self.run_job(shard, job, &active, notices, drain)).await
    }

    /// Returns the jobs of one page, and the position of the next page.
    async fn next_jobs(
        &self,
        shard: ShardId,
        after: Option<HookKey>,
    ) -> Result<Option<(Vec<Job>, Option<HookKey>)>, RecordError> {
        if after.is_none() {
            sleep(LIST_PAUSE).await;
        }
        let max_links = self.previewer.as_ref().map_or(0, Previewer::free_slots);
        // A busy worker asks again soon, when it can take links.
        let wait = if self.previewer.is_some() && max_links == 0 { LIST_PAUSE } else { LONG_POLL };
        let page = retry(|| self.record.due_hooks(shard, after.clone(), max_links, wait)).await?;
        let policy = Arc::new(Policy::decode(&page.link_policy).unwrap_or_default());
        let jobs = page.due.into_iter().map(Job::Deliver).chain(page.notices.into_iter().map(Job::Notify));
        let jobs = jobs.chain(page.links.into_iter().map(|links| Job::Preview(links, policy.clone())));
        Ok(Some((jobs.collect(), page.next)))
    }

    async fn run_job(
        &self,
        shard: ShardId,
        job: Job,
        active: &Mutex<BTreeSet<Vec<u8>>>,
        notices: &Semaphore,
        drain: &Drain,
    ) -> Result<(), RecordError> {
        match job {
            Job::Deliver(key) => {
                let is_new = lock(active).insert(key.hook.to_vec());
                if is_new {
                    self.serve(shard, &key, drain).await;
                    lock(active).remove(&key.hook[..]);
                }
            }
            Job::Preview(links, policy) => Box::pin(self.preview(shard, &links, &policy, drain)).await,
            Job::Notify(notice) => match notices.try_acquire() {
                Ok(_permit) => Box::pin(self.sender.notify(&notice)).await,
                Err(_) => {
                    tracing::warn!("cannot notify a user of an undelivered command: too many notices are pending")
                }
            },
        }
        Ok(())
    }

    /// Fetches and records the previews of a message. The message works without them, so a drain may drop them.
    async fn preview(&self, shard: ShardId, links: &DueLinks, policy: &Policy, drain: &Drain) {
        let Some(previewer) = &self.previewer else { return };
        let Some(_slot) = previewer.slot().await.filter(|_| !drain.started()) else { return };
        let given_up = async {
            drain.clone().started_owned().await;
            sleep(PREVIEW_DRAIN_TIME).await;
        };
        let previews = tokio::select! {
            biased;
            previews = previewer.fetch_all(&links.urls, &policy.spec().preview_hosts) => previews,
            () = given_up => return,
        };
        let previews: Vec<_> = previews.into_iter().map(Into::into).collect();
        if let Err(error) = self.record.record_link_previews(shard, links, previews).await {
            tracing::warn!(%error, "cannot record the link previews of a message");
        }
    }

    /// Serves a webhook until its backlog is delivered or a delivery fails. An error affects only this webhook, which
    /// the node lists again.
    async fn serve(&self, shard: ShardId, key: &HookKey, drain: &Drain) {
        let hook = PersonId::from_slice(&key.hook).unwrap_or_default().to_string();
        loop {
            match self.slots.run(&key.hook, || self.serve_claim(shard, key, &hook, drain)).await {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => {
                    tracing::warn!(hook, %error, "cannot claim or settle a webhook; retrying");
                    return sleep(ERROR_PAUSE).await;
                }
            }
        }
    }

    /// Claims, delivers and settles one batch of events. Returns whether the batch was full and delivered, so that
    /// more events are likely.
    async fn serve_claim(&self, shard: ShardId, key: &HookKey, hook: &str, drain: &Drain) -> Result<bool, RecordError> {
        if drain.started() {
            return Ok(false);
        }
        // Each claim has its own holder id, so that a delayed settlement cannot release a later lease.
        let (holder, claimed) = (self.sender.seams.entropy.id(), Moment::now(&*self.sender.seams.clock));
        let Some(claim) = self.record.claim_hook(shard, key, holder).await? else { return Ok(false) };
        let mut names = Names::new();
        if SlackApp::of(hook, &claim).is_some() {
            let found = timeout(NAMES_TIMEOUT, Box::pin(self.mentioned_names(shard, key, &claim))).await;
            names = found.ok().flatten().unwrap_or_default();
        }
        let outcome = self.sender.deliver(hook, &claim, &names, claimed, drain).await;
        let mut request = SettleHookRequest {
            room: key.room.clone(),
            hook: key.hook.clone(),
            worker: holder.to_vec().into(),
            delivered_seq: outcome.delivered_seq,
            ..Default::default()
        };
        if let Some(failure) = outcome.failure {
            request.failure = failure.code.number().into();
            request.http_status = failure.status.into();
            request.retry_after_ms = u32::try_from(failure.retry_after.as_millis()).unwrap_or(u32::MAX);
        }
        self.record.settle_hook(shard, request).await?;
        Ok(outcome.delivered_seq == claim.through_seq && claim.deliveries.len() >= MAX_HOOK_DELIVERIES)
    }

    /// Returns the names by which a claim's texts mention users, so that ids can replace them. Only the room's members
    /// count: a sender could otherwise test guesses of the name of a user whom the policy hides.
    async fn mentioned_names(&self, shard: ShardId, key: &HookKey, claim: &HookClaim) -> Option<Names> {
        let events = claim.deliveries.iter().filter_map(|delivery| delivery.event.as_ref());
        let ids: BTreeSet<PersonId> =
            events.flat_map(|event| &event.mentions).filter_map(|id| id.parse().ok()).collect();
        let (room, mut people) = (RoomId::from_slice(&key.room).ok()?, Vec::new());
        for id in ids.into_iter().take(MAX_PAGE) {
            let rooms = self.record.visible_rooms(shard, id, &[room], None).await.ok()?;
            people.extend((!rooms.is_empty()).then(|| bytes(id)));
        }
        if people.is_empty() {
            return None;
        }
        let found = self.record.addressees(ListAddresseesRequest { people, ..Default::default() }).await.ok()?;
        found
            .people
            .into_iter()
            .map(|user| Some((PersonId::from_slice(&user.person).ok()?.to_string(), user.name)))
            .collect()
    }
}

/// Retries a call for as long as the nodes are unreachable.
async fn retry<T, F: Future<Output = Result<T, RecordError>>>(call: impl Fn() -> F) -> Result<T, RecordError> {
    loop {
        match call().await {
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "cluster is unreachable; delaying webhooks")
            }
            result => return result,
        }
        sleep(ERROR_PAUSE).await;
    }
}
