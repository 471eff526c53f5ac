//! Finds the browsers of the users who are due a push, and passes the deliveries to their push services.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::PersonId;
use hansard_domain::limits::MAX_SUBSCRIBERS_AT_ONCE;
use hansard_domain::meta::identity::push::Subscription;
use hansard_record::RecordError;
use tokio::time::{Instant, sleep};

use crate::quiet::{is_quiet, takes_urgent};
use crate::schedule::PushKind;
use crate::service::Delivery;
use crate::{Push, retry};

/// How often the schedule is polled.
const TICK: Duration = Duration::from_millis(200);

impl Push {
    /// Runs all deliveries concurrently. Each push service applies its own limits.
    pub(crate) async fn dispatch(&self) -> Result<Infallible, RecordError> {
        let rounds = stream::repeat(()).then(|()| self.next_deliveries()).boxed();
        let deliveries = rounds.map_ok(|round| stream::iter(round).map(Ok::<_, RecordError>)).try_flatten().boxed();
        deliveries.try_for_each_concurrent(None, |delivery| self.deliver(delivery)).await?;
        unreachable!("the stream of deliveries has no end")
    }

    async fn next_deliveries(&self) -> Result<Vec<Delivery>, RecordError> {
        sleep(TICK).await;
        let (due, mut deliveries) = (self.schedule.take(Instant::now()), Vec::new());
        for people in due.keys().copied().collect::<Vec<_>>().chunks(MAX_SUBSCRIBERS_AT_ONCE) {
            for subscriber in retry(|| self.record.subscribers(people)).await? {
                let person = PersonId::from_slice(&subscriber.person).unwrap_or_default();
                for subscription in subscriber.subscriptions.iter().flat_map(|bytes| Subscription::decode(bytes)) {
                    let do_not_disturb = subscriber.busy
                        || is_quiet(&subscriber.settings, &subscription.target.time_zone, self.clock.now_us());
                    // Reminders and test pushes ignore quiet hours and the busy state, because the user chose their
                    // time.
                    let kinds = due.get(&person).into_iter().flatten();
                    let kinds = kinds.filter(|kind| match kind {
                        PushKind::Messages => !do_not_disturb,
                        PushKind::Urgent => !do_not_disturb || takes_urgent(&subscriber.settings),
                        PushKind::Reminder | PushKind::Test => true,
                    });
                    deliveries.extend(kinds.map(|&kind| Delivery { person, kind, subscription: subscription.clone() }));
                }
            }
        }
        Ok(deliveries)
    }
}
