//! Delivers outgoing webhooks and slash commands to their receivers, in order and at least once. Also fetches link
//! previews.
//!
//! | module | purpose |
//! |---|---|
//! | `watch` | waits for due webhooks in each shard, and claims and settles them |
//! | `slots` | limits how many webhooks are served at once |
//! | `deliver` | sends the events of one claim, within its lease |
//! | `responses` | posts the receivers' answers, and notices of undelivered commands, through a router |
//! | `payload` | builds and signs a request |
//! | `slack_app` | converts events for a Slack app |
//! | `previews` | fetches the pages that messages link to, and checks each redirect |
//! | `html` | finds the title, description and site name in a page |
//! | `network` | the [`Http`] and [`Pages`] interfaces, and their implementation with `hansard-egress` |
//!
//! The worker stores no state. Each webhook's cursor, lease and backoff are in its shard, so any number of workers can
//! run at once. Time, randomness and HTTP are injected, so that the worker can run in a deterministic simulation.

mod config;
mod counters;
mod deliver;
mod html;
mod network;
mod payload;
mod previews;
mod responses;
mod slack_app;
mod slots;
mod watch;

use std::sync::Arc;

use hansard_domain::part::Part;
use hansard_record::Record;
use hansard_runtime::{Clock, Entropy};

pub use config::{ConfigError, WebhooksConfig};
pub use counters::Counters;
pub use html::preview_of;
pub use network::{Destination, Egress, Get, Http, Page, Pages, Post, Reply};
pub use slack_app::slack_app_url;

/// The worker's interfaces to the outside, which a simulation replaces.
pub struct Seams {
    pub http: Arc<dyn Http>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
}

pub struct Webhooks {
    record: Record,
    part: Part,
    sender: deliver::Sender,
    slots: slots::Slots,
    previewer: Option<previews::Previewer>,
}

impl Webhooks {
    /// Validates the configuration and creates the worker, without connecting to anything.
    pub fn new(config: WebhooksConfig, record: Record, seams: Seams, counters: Counters) -> Result<Self, ConfigError> {
        let config = config.normalised()?;
        let (part, slots) = (config.part, slots::Slots::new());
        Ok(Self { record, part, sender: deliver::Sender { config, seams, counters }, slots, previewer: None })
    }

    /// Makes the worker fetch link previews too, whenever the policy lists hosts for them.
    #[must_use]
    pub fn with_previews(self, pages: Arc<dyn Pages>) -> Self {
        Self { previewer: Some(previews::Previewer::new(pages, self.sender.counters.clone())), ..self }
    }
}

fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
