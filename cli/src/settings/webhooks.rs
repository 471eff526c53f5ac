//! The settings of `hansard worker webhooks`.

use std::path::PathBuf;

use hansard_router::Hidden;

use super::part::PartSetting;
use super::worker::monitored_worker_settings;

monitored_worker_settings! {
    /// The settings of the webhook worker.
    pub(crate) WebhooksSettings {
        public_url: String, "URL", "", "The URL of the web client, such as https://chat.example.com. Receivers post their delayed answers there";
        router_urls: Vec<String>, "URL,...", "", "Comma-separated HTTP addresses of routers, through which this worker posts answers. They are tried in order [default: `public_url`]";
        webhook_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying receivers and routers, in addition to the system's CAs";
        proxy: Hidden, "URL", "", "The proxy for targets without `networks` in the policy: http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. It resolves host names, so it must refuse internal addresses itself";
        name: String, "NAME", "webhooks", "The worker's name in logs and metrics";
        part: PartSetting, "I/N", "0/1", "This process's share of the shards, if N processes divide the work. Run one for each I from 0 to N-1";
    }
    log_target = "hansard_webhooks";
    example_key = "public_url";
}
