//! Web Push: wakes the browsers of users who have unread messages. A push contains no author, text or room; the browser
//! fetches those from a router.
//!
//! | module | purpose |
//! |---|---|
//! | `watch` | polls each shard for the users whom new entries notify, and for due reminders |
//! | `progress` | stores how far each shard's pushes have been sent, and resumes there |
//! | `schedule` | holds the pending pushes and retries, and limits how often each user gets one |
//! | `dispatch`, `quiet` | find the browsers that may be woken now |
//! | `service` | posts to one push service (RFC 8030), with separate limits for each service |
//! | `vendor`, `outcome` | what each push service expects, and what its responses mean |
//! | `metrics` | counts the outcomes |
//! | `encrypt`, `vapid` | the body (RFC 8291), and the sender's signature (RFC 8292) |
//!
//! Repeating a push is harmless, because browsers alert only once for each message. Each part of a split worker polls
//! all shards and notifies only its own users, so the limits per user still hold.

mod config;
mod dispatch;
mod encrypt;
mod metrics;
mod outcome;
mod progress;
mod quiet;
mod schedule;
mod service;
mod vapid;
mod vendor;
mod watch;

use std::sync::Arc;

use hansard_domain::meta::identity::push::PushSender;
use hansard_domain::part::Part;
use hansard_record::{Record, RecordError};
use hansard_runtime::Clock;

pub use config::{ConfigError, PushConfig};
pub use metrics::Counters;

pub struct Push {
    name: String,
    part: Part,
    record: Record,
    clock: Arc<dyn Clock>,
    sender: PushSender,
    /// One service for each of `sender.hosts`, in the same order.
    services: Vec<service::Service>,
    vapid: vapid::Vapid,
    https: hansard_egress::Client,
    schedule: schedule::Schedule,
    counters: Counters,
}

impl Push {
    /// Validates the configuration and creates the worker, without connecting to anything.
    pub fn new(
        config: PushConfig,
        record: Record,
        clock: Arc<dyn Clock>,
        counters: Counters,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        let https = hansard_egress::Client::new(config.ca.as_deref(), &config.proxy)?;
        let vapid = vapid::Vapid::load(&config.key, config.contact)?;
        let services = config.hosts.iter().map(|_| service::Service::new()).collect();
        let sender = PushSender { key: vapid.public_key().to_vec(), hosts: config.hosts };
        let schedule = schedule::Schedule::new(config.part);
        counters.set_part(config.part);
        sender.hosts.iter().for_each(|host| counters.add_service(host));
        Ok(Self {
            name: config.name,
            part: config.part,
            record,
            clock,
            sender,
            services,
            vapid,
            https,
            schedule,
            counters,
        })
    }

    /// Sends pushes until an error occurs. The future can be dropped at any time.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix, such as a refused certificate.
    pub async fn run(&self) -> Result<!, RecordError> {
        self.publish().await?;
        tokio::select! {
            failed = self.watch() => failed,
            failed = self.dispatch() => failed,
            never = self.record.forget_former_parts(&self.name, self.part) => Ok(never),
        }
    }
}

/// Retries a call for as long as the nodes are unreachable.
async fn retry<T, F: Future<Output = Result<T, RecordError>>>(call: impl Fn() -> F) -> Result<T, RecordError> {
    loop {
        match call().await {
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "cluster is unreachable; delaying push notifications")
            }
            result => return result,
        }
        tokio::time::sleep(watch::POLL_INTERVAL).await;
    }
}
