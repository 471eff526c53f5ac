//! Web Push: wakes the browsers of people who have something unread. A push says nothing of who wrote what or where; the
//! browser asks a router for that.
//!
//! | module | does |
//! |---|---|
//! | `watch` | asks each shard whom its new entries notify, and whose reminders come due |
//! | `schedule` | holds what is to be pushed, and spaces the pushes of each person |
//! | `dispatch`, `quiet` | find the browsers that may be woken now |
//! | `service` | posts to one push service (RFC 8030), within bounds of its own |
//! | `https`, `encrypt`, `vapid` | connections, the body (RFC 8291), and the sender's signature (RFC 8292) |
//!
//! The worker keeps nothing. Browsers show a message once, so a push may be repeated.

mod config;
mod dispatch;
mod encrypt;
mod https;
mod quiet;
mod schedule;
mod service;
mod vapid;
mod watch;

use std::convert::Infallible;
use std::sync::Arc;

use hansard_domain::meta::accounts::push::PushSender;
use hansard_record::{Record, RecordError};
use hansard_runtime::Clock;

pub use config::{ConfigError, PushConfig};
pub use service::Counters;

/// The worker that sends pushes.
pub struct Push {
    record: Record,
    clock: Arc<dyn Clock>,
    sender: PushSender,
    /// One for each of the sender's hosts.
    services: Vec<service::Service>,
    vapid: vapid::Vapid,
    https: https::Https,
    schedule: schedule::Schedule,
    counters: Counters,
}

impl Push {
    /// Nobody is asked yet.
    ///
    /// # Errors
    /// The configuration would reach nobody.
    pub fn new(
        config: PushConfig,
        record: Record,
        clock: Arc<dyn Clock>,
        counters: Counters,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        let https = https::Https::new(config.ca.as_deref(), &config.proxy)?;
        let vapid = vapid::Vapid::load(&config.key, config.contact)?;
        let services = config.hosts.iter().map(|_| service::Service::new()).collect();
        let sender = PushSender { key: vapid.public_key().to_vec(), hosts: config.hosts };
        Ok(Self { record, clock, sender, services, vapid, https, schedule: schedule::Schedule::default(), counters })
    }

    /// Sends pushes for ever. It can be dropped at any moment.
    ///
    /// # Errors
    /// What no waiting mends, such as a certificate that is refused.
    pub async fn run(&self) -> Result<Infallible, RecordError> {
        self.publish().await?;
        tokio::select! {
            failed = self.watch() => failed,
            failed = self.dispatch() => failed,
        }
    }
}

/// Repeats a call for as long as the nodes are out of reach.
async fn retry<T, F: Future<Output = Result<T, RecordError>>>(call: impl Fn() -> F) -> Result<T, RecordError> {
    loop {
        match call().await {
            Err(error @ RecordError::Unreachable { .. }) => {
                tracing::warn!(%error, "cluster is unreachable; delaying push notifications")
            }
            answer => return answer,
        }
        tokio::time::sleep(watch::POLL).await;
    }
}
