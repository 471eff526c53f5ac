//! Asks each shard whom its new entries notify, a few seconds behind its end, and whose reminders come due.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::meta::accounts::push::PushAction;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::{ListNotifiedRequest, ListNotifiedResponse};
use hansard_record::RecordError;
use tokio::time::{Instant, sleep};

use crate::schedule::PushKind;
use crate::{Push, retry};

/// How often a shard is asked.
pub(crate) const POLL: Duration = Duration::from_secs(1);
/// Polls for which a message waits: whoever has it before their eyes has read it by then.
const GRACE_POLLS: usize = 3;
/// How often new shards are looked for.
const SHARDS_POLL: Duration = Duration::from_secs(30);
/// How far a worker that starts looks back, so that a restart loses nothing: entries of each shard, and microseconds.
const CATCH_UP_ENTRIES: u64 = 10_000;
const CATCH_UP_US: i64 = 5 * 60 * 1_000_000;
/// How long before its time a reminder is listed, microseconds. Once it is due, its e-mail may take it away.
const REMINDER_EARLY_US: i64 = 3 * 1_000_000;
/// And how long after: reminders to confirm are written when their time has passed.
const REMINDER_LATE_US: i64 = 60 * 1_000_000;

impl Push {
    /// Publishes the key, and waits for the first subscriber: until then the worker costs the shards nothing.
    pub(crate) async fn publish(&self) -> Result<(), RecordError> {
        while !retry(|| self.record.change_push(PushAction::SetSender { sender: self.sender.clone() })).await? {
            sleep(POLL).await;
        }
        while !self.ask(ShardId::META, &ListNotifiedRequest::default()).await?.in_use {
            sleep(POLL).await;
        }
        Ok(())
    }

    pub(crate) async fn watch(&self) -> Result<Infallible, RecordError> {
        let shards = stream::try_unfold(HashSet::new(), |mut watched| async move {
            loop {
                if let Some(shard) = retry(|| self.record.shards()).await?.into_iter().find(|it| watched.insert(*it)) {
                    return Ok::<_, RecordError>(Some((shard, watched)));
                }
                sleep(SHARDS_POLL).await;
            }
        });
        shards.boxed().try_for_each_concurrent(None, |shard| self.watch_shard(shard)).await?;
        unreachable!("the stream of shards has no end")
    }

    async fn watch_shard(&self, shard: ShardId) -> Result<(), RecordError> {
        let (kind, grace) =
            if shard == ShardId::META { (PushKind::Test, 1) } else { (PushKind::Messages, GRACE_POLLS) };
        let since_us = self.clock.now_us() - CATCH_UP_US;
        let from = self.ask(shard, &ListNotifiedRequest::default()).await?.entries.saturating_sub(CATCH_UP_ENTRIES);
        let mut request = ListNotifiedRequest { from, since_us, reminders_from_us: since_us, ..Default::default() };
        // The record's sizes at the last polls, and the listed reminders with whether they were pushed.
        let (mut sizes, mut reminders) = (VecDeque::new(), BTreeMap::new());
        loop {
            let now_us = self.clock.now_us();
            request.reminders_until_us = now_us + REMINDER_EARLY_US;
            let answer = self.ask(shard, &request).await?;
            answer.people.iter().for_each(|person| self.wake(person, kind));
            answer.urgent.iter().for_each(|person| self.wake(person, PushKind::Urgent));

            for reminder in answer.reminders {
                reminders.entry((reminder.remind_us, reminder.person, reminder.imposed)).or_insert(false);
            }
            request.reminders_from_us = now_us - REMINDER_LATE_US;
            reminders.retain(|(remind_us, person, imposed), is_pushed| {
                if *remind_us <= now_us && !std::mem::replace(is_pushed, true) {
                    // What others have timed keeps quiet hours, as their messages do.
                    self.wake(person, if *imposed { PushKind::Messages } else { PushKind::Reminder });
                }
                *remind_us >= request.reminders_from_us
            });

            let has_more = request.from < answer.next && answer.next < request.to;
            // A record is shorter after a rescue.
            request.from = answer.next.min(answer.entries);
            if !has_more {
                sizes.push_back(answer.entries);
                sleep(POLL).await;
                if sizes.len() == grace {
                    request.to = sizes.pop_front().unwrap_or_default();
                }
            }
        }
    }

    async fn ask(&self, shard: ShardId, request: &ListNotifiedRequest) -> Result<ListNotifiedResponse, RecordError> {
        retry(|| self.record.notified(shard, request.clone())).await
    }

    fn wake(&self, person: &Bytes, kind: PushKind) {
        if let Ok(person) = PersonId::from_slice(person) {
            self.schedule.add(person, kind, Instant::now());
        }
    }
}
