//! Polls each shard for the users whom its new entries notify, a few seconds behind the newest entry, and for reminders
//! that become due.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::meta::identity::push::PushAction;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::{ListNotifiedRequest, ListNotifiedResponse};
use hansard_record::{RecordError, SHARD_POLL_INTERVAL};
use tokio::time::{Instant, sleep};

use crate::progress::{CATCH_UP_US, Start};
use crate::schedule::PushKind;
use crate::{Push, retry};

pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of polls for which a message is delayed, so that users who have the room open read it and get no push.
const GRACE_POLLS: usize = 3;
/// How long before its due time a reminder is listed. Once it is due, the digest worker may send and remove it.
const REMINDER_EARLY_US: i64 = 3 * 1_000_000;
/// How long after its due time a reminder is still listed. Reminders for read confirmations are stored only after their
/// time has passed.
const REMINDER_LATE_US: i64 = 60 * 1_000_000;

impl Push {
    /// Publishes the VAPID key, and waits for the first subscriber. Until then, the worker puts no load on the shards.
    pub(crate) async fn publish(&self) -> Result<(), RecordError> {
        while !retry(|| self.record.change_push(PushAction::SetSender { sender: self.sender.clone() })).await? {
            sleep(POLL_INTERVAL).await;
        }
        while !self.list_notified(ShardId::META, &ListNotifiedRequest::default()).await?.in_use {
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    pub(crate) async fn watch(&self) -> Result<!, RecordError> {
        let start = self.start().await;
        let initial: HashSet<ShardId> = retry(|| self.record.shards()).await?.into_iter().collect();
        let added = stream::try_unfold(initial.clone(), |mut watched| async move {
            loop {
                if let Some(shard) = retry(|| self.record.shards()).await?.into_iter().find(|it| watched.insert(*it)) {
                    return Ok::<_, RecordError>(Some((shard, watched)));
                }
                sleep(SHARD_POLL_INTERVAL).await;
            }
        });
        let shards = stream::iter(initial.clone()).map(Ok).chain(added).boxed();
        let watch = |shard| self.watch_shard(shard, &start, !initial.contains(&shard));
        shards.try_for_each_concurrent(None, watch).await?;
        unreachable!("the stream of shards has no end")
    }

    /// Watches one shard. A shard that `is_new` since the worker started is read from its first entry.
    async fn watch_shard(&self, shard: ShardId, start: &Start, is_new: bool) -> Result<(), RecordError> {
        let size = self.list_notified(shard, &ListNotifiedRequest::default()).await?.entries;
        let from = if is_new { 0 } else { start.index(shard, size) };
        let examined = AtomicU64::new(from);
        let request = ListNotifiedRequest {
            from,
            since_us: start.messages_us,
            reminders_from_us: start.reminders_us,
            ..Default::default()
        };
        if shard == ShardId::META {
            // `meta` causes only test notifications, for which no user waits long.
            let since_us = self.clock.now_us() - CATCH_UP_US;
            return self.poll_shard(shard, ListNotifiedRequest { since_us, ..request }, &examined).await;
        }
        tokio::select! {
            failed = self.poll_shard(shard, request, &examined) => failed,
            never = self.save_progress(shard, &examined) => match never {},
        }
    }

    async fn poll_shard(
        &self,
        shard: ShardId,
        mut request: ListNotifiedRequest,
        examined: &AtomicU64,
    ) -> Result<(), RecordError> {
        let (kind, grace) =
            if shard == ShardId::META { (PushKind::Test, 1) } else { (PushKind::Messages, GRACE_POLLS) };
        // `sizes` holds the audit log's size at the last polls. `reminders` maps each listed reminder to whether it was
        // pushed.
        let (mut sizes, mut reminders) = (VecDeque::new(), BTreeMap::new());
        loop {
            let now_us = self.clock.now_us();
            request.reminders_until_us = now_us + REMINDER_EARLY_US;
            let response = self.list_notified(shard, &request).await?;
            response.people.iter().for_each(|person| self.wake(person, kind));
            response.urgent.iter().for_each(|person| self.wake(person, PushKind::Urgent));

            for reminder in response.reminders {
                reminders.entry((reminder.remind_us, reminder.person, reminder.imposed)).or_insert(false);
            }
            request.reminders_from_us = now_us - REMINDER_LATE_US;
            reminders.retain(|(remind_us, person, imposed), is_pushed| {
                if *remind_us <= now_us && !std::mem::replace(is_pushed, true) {
                    // A reminder that another user scheduled respects quiet hours, like that user's messages.
                    self.wake(person, if *imposed { PushKind::Messages } else { PushKind::Reminder });
                }
                *remind_us >= request.reminders_from_us
            });

            let has_more = request.from < response.next && response.next < request.to;
            // The audit log can be shorter after a forced failover.
            request.from = response.next.min(response.entries);
            examined.store(request.from, Ordering::Relaxed);
            if !has_more {
                sizes.push_back(response.entries);
                sleep(POLL_INTERVAL).await;
                if sizes.len() == grace {
                    request.to = sizes.pop_front().unwrap_or_default();
                }
            }
        }
    }

    async fn list_notified(
        &self,
        shard: ShardId,
        request: &ListNotifiedRequest,
    ) -> Result<ListNotifiedResponse, RecordError> {
        retry(|| self.record.notified(shard, request.clone())).await
    }

    fn wake(&self, person: &Bytes, kind: PushKind) {
        if let Ok(person) = PersonId::from_slice(person) {
            self.schedule.add(person, kind, Instant::now());
        }
    }
}
