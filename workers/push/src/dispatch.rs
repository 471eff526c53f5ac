//! Finds the browsers of the users who are due a push, and passes the deliveries to their push services.

use std::time::Duration;

use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::PersonId;
use hansard_domain::limits::MAX_SUBSCRIBERS_AT_ONCE;
use hansard_domain::meta::identity::push::Subscription;
use hansard_proto::cluster::v1::Subscriber;
use hansard_record::RecordError;
use tokio::time::{Instant, sleep};

use crate::quiet::{is_quiet, takes_urgent};
use crate::schedule::{Job, PushKind};
use crate::service::Delivery;
use crate::{Push, retry};

/// How often the schedule is polled.
const TICK: Duration = Duration::from_millis(200);

impl Push {
    /// Runs all deliveries concurrently. Each push service applies its own limits.
    pub(crate) async fn dispatch(&self) -> Result<!, RecordError> {
        let rounds = stream::repeat(()).then(|()| self.next_deliveries()).boxed();
        let deliveries = rounds.map_ok(|round| stream::iter(round).map(Ok::<_, RecordError>)).try_flatten().boxed();
        let deliver = |delivery| async move {
            self.deliver(delivery).await;
            Ok(())
        };
        deliveries.try_for_each_concurrent(None, deliver).await?;
        unreachable!("the stream of deliveries has no end")
    }

    /// Reads the subscriptions for every attempt, so that a retry does not go to a browser that was removed meanwhile.
    async fn next_deliveries(&self) -> Result<Vec<Delivery>, RecordError> {
        sleep(TICK).await;
        self.counters.waiting.set(self.schedule.postponed() as i64);
        let (due, mut deliveries) = (self.schedule.take(Instant::now()), Vec::new());
        for people in due.keys().copied().collect::<Vec<_>>().chunks(MAX_SUBSCRIBERS_AT_ONCE) {
            for subscriber in retry(|| self.record.subscribers(people)).await? {
                let person = PersonId::from_slice(&subscriber.person).unwrap_or_default();
                for job in due.get(&person).into_iter().flatten() {
                    self.add_deliveries(job, &subscriber, &mut deliveries);
                }
            }
        }
        Ok(deliveries)
    }

    fn add_deliveries(&self, job: &Job, subscriber: &Subscriber, deliveries: &mut Vec<Delivery>) {
        let signed_in = subscriber.subscriptions.iter().map(|bytes| (bytes, false));
        for (bytes, is_signed_out) in signed_in.chain(subscriber.signed_out.iter().map(|bytes| (bytes, true))) {
            let Ok(subscription) = Subscription::decode(bytes) else { continue };
            let browser = subscription.created_us;
            if job.browser.is_some_and(|it| it != browser) || !self.may_wake(job.kind, subscriber, &subscription) {
                continue;
            }
            // A new push waits with those that the service has turned away. A user who tests waits for the result.
            let may_wait = job.browser.is_none() && job.kind != PushKind::Test;
            let job = Job { browser: Some(browser), ..job.clone() };
            match self.schedule.postponed_until(job.person, browser).filter(|_| may_wait) {
                Some(until) => self.schedule.postpone(job, until),
                None => deliveries.push(Delivery { job, subscription, is_signed_out }),
            }
        }
    }

    fn may_wake(&self, kind: PushKind, subscriber: &Subscriber, subscription: &Subscription) -> bool {
        let do_not_disturb =
            subscriber.busy || is_quiet(&subscriber.settings, &subscription.target.time_zone, self.clock.now_us());
        match kind {
            PushKind::Messages => !do_not_disturb,
            PushKind::Urgent => !do_not_disturb || takes_urgent(&subscriber.settings),
            // The user chose the time of these.
            PushKind::Reminder | PushKind::Test => true,
        }
    }
}
