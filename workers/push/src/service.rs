//! Posts pushes (RFC 8030). Each push service has its own queue, rate limit and connections, so a slow service does not
//! delay the others.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_domain::meta::identity::push::{PushAction, Subscription, service_of};
use hansard_domain::part::Part;
use hansard_egress::{Access, Limits, Response};
use hansard_record::RecordError;
use hansard_runtime::Metrics;
use hansard_runtime::bucket::Bucket;
use http::{Request, header};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};
use tower::BoxError;

use crate::encrypt::encrypt;
use crate::schedule::PushKind;
use crate::{Push, retry};

/// The limits per service on concurrent requests, requests per second, and queued pushes. Pushes that do not fit in the
/// queue are dropped.
const MAX_IN_FLIGHT: usize = 32;
const MAX_PER_SECOND: u32 = 500;
const MAX_QUEUED: usize = 20_000;
/// The timeout for one request, including connecting.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a response body. The body is read only so that the connection can be reused.
const MAX_RESPONSE_BYTES: usize = 16 << 10;
/// A connection that has been idle for longer is not reused, because a firewall may have silently dropped it.
const MAX_IDLE_TIME: Duration = Duration::from_secs(30);
/// The delay in seconds before each attempt, unless the service requests a longer one.
const PAUSES_S: [u64; 4] = [0, 1, 10, 60];
const MAX_RETRY_AFTER_S: u64 = 600;
/// How long a service keeps a push for an offline device.
const TTL_S: u32 = 24 * 3_600;
/// After 20 pushes with a topic, Google delivers only one every three minutes to a device. So no topic is sent to this
/// host.
const THROTTLES_TOPICS: &str = "fcm.googleapis.com";

#[derive(Clone, Debug, Default)]
pub struct Counters {
    sent: Counter,
    failed: Counter,
    expired: Counter,
    parts: Family<[(&'static str, String); 1], Gauge>,
}

impl Counters {
    pub fn register(&self, metrics: &Metrics) {
        metrics.register(|registry| {
            registry.register("pushes_sent", "Notifications accepted by a push service", self.sent.clone());
            registry.register("pushes_failed", "Failed push attempts and dropped notifications", self.failed.clone());
            registry.register("pushes_expired", "Notifications sent to expired subscriptions", self.expired.clone());
            registry.register(
                "push_part_running",
                "Whether this process runs a part of the worker",
                self.parts.clone(),
            );
        });
    }

    /// Reports this part as running and its siblings as not, so that an alert can find a part that no process runs.
    pub(crate) fn set_part(&self, own: Part) {
        for part in own.siblings() {
            self.parts.get_or_create(&[("part", part.to_string())]).set((part == own).into());
        }
    }
}

/// One push to one browser.
pub(crate) struct Delivery {
    pub(crate) person: PersonId,
    pub(crate) kind: PushKind,
    pub(crate) subscription: Subscription,
}

/// Identifies a queued push: the subscription's creation time, which is unique in a cluster, and the kind of push.
type QueueKey = (i64, PushKind);

pub(crate) struct Service {
    queued: Mutex<HashSet<QueueKey>>,
    in_flight: Semaphore,
    rate: Mutex<Bucket>,
}

/// Holds a place in a service's queue until it is dropped.
struct Queued<'a>(&'a Service, QueueKey);

impl Drop for Queued<'_> {
    fn drop(&mut self) {
        lock(&self.0.queued).remove(&self.1);
    }
}

impl Service {
    pub(crate) fn new() -> Self {
        let rate = Mutex::new(Bucket::new(MAX_PER_SECOND, MAX_PER_SECOND, Instant::now()));
        Self { queued: Mutex::default(), in_flight: Semaphore::new(MAX_IN_FLIGHT), rate }
    }

    /// Takes a place in the queue. Returns `None` if the queue is full, or already has the same push.
    fn enqueue(&self, key: QueueKey, dropped: &Counter) -> Option<Queued<'_>> {
        let mut queued = lock(&self.queued);
        if queued.len() >= MAX_QUEUED {
            dropped.inc();
            return None;
        }
        queued.insert(key).then(|| Queued(self, key))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Push {
    /// Retries a push until the service accepts or refuses it, or the attempts run out. An endpoint URL is a secret, so
    /// only its host is logged.
    pub(crate) async fn deliver(&self, delivery: Delivery) -> Result<(), RecordError> {
        let (person, created_us) = (delivery.person, delivery.subscription.created_us);
        let (target, mut retry_after_s) = (&delivery.subscription.target, 0);
        // The host may have been removed from the allow-list since the browser subscribed.
        let Some(at) = service_of(&target.endpoint, &self.sender.hosts) else {
            self.counters.failed.inc();
            return Ok(());
        };
        let (service, host) = (&self.services[at], target.authority());
        for pause_s in PAUSES_S {
            let Some(queued) = service.enqueue((created_us, delivery.kind), &self.counters.failed) else { break };
            sleep(Duration::from_secs(pause_s.max(retry_after_s))).await;
            let permit = service.in_flight.acquire().await;
            let wait = lock(&service.rate).take_on_credit(1, TIMEOUT, Instant::now());
            sleep(wait).await;
            drop(queued);
            let result = Box::pin(self.post(&delivery)).await;
            drop(permit);
            match result.as_ref().map(|response| (response.status.as_u16(), response)) {
                Ok((200..300, _)) => {
                    self.counters.sent.inc();
                    break;
                }
                Ok((404 | 410, _)) => {
                    self.counters.expired.inc();
                    Box::pin(retry(|| self.record.change_push(PushAction::Expire { person, created_us }))).await?;
                    break;
                }
                Ok((status, response)) => {
                    self.counters.failed.inc();
                    tracing::warn!(host, status, "push service rejected a notification");
                    if !matches!(status, 429 | 500..) {
                        break;
                    }
                    let retry_after = response.retry_after(self.clock.now_us() / 1_000_000).unwrap_or_default();
                    retry_after_s = retry_after.as_secs().min(MAX_RETRY_AFTER_S);
                }
                Err(error) => {
                    self.counters.failed.inc();
                    tracing::warn!(host, ?error, "cannot reach the push service: check the settings proxy and push_ca");
                }
            }
        }
        Ok(())
    }

    async fn post(&self, delivery: &Delivery) -> Result<Response, BoxError> {
        let target = &delivery.subscription.target;
        let authority = target.authority();
        let mut request = Request::post(&target.endpoint)
            .header(header::AUTHORIZATION, self.vapid.authorization(authority, self.clock.now_us() / 1_000_000)?)
            .header(header::CONTENT_TYPE, "application/octet-stream")
            .header(header::CONTENT_ENCODING, "aes128gcm")
            .header("ttl", TTL_S)
            // Phones in power-saving mode delay pushes with a lower urgency.
            .header("urgency", "high");
        if authority != THROTTLES_TOPICS {
            request = request.header("topic", "unread");
        }
        let request = request.body(encrypt(target, delivery.kind.text())?.into())?;
        // The operator has named the hosts, and may run a push service in a private network.
        let limits = Limits { timeout: TIMEOUT, max_body_bytes: MAX_RESPONSE_BYTES, max_idle_time: MAX_IDLE_TIME };
        Ok(self.https.send(request, &Access::Any, limits).await?)
    }
}
