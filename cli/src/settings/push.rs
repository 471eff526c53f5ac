//! The settings of `hansard worker push`.

use std::path::PathBuf;

use hansard_push::PushConfig;
use hansard_router::Hidden;

use super::table::settings;

settings! {
    /// The settings of the Web Push worker.
    pub(crate) PushSettings {
        vapid_key: Option<PathBuf>, "FILE", "", "The VAPID key that identifies this cluster to push services. Create it with `hansard key vapid`";
        contact: String, "ADDRESS", "", "The contact address given to push services, such as mailto:it@example.com";
        push_hosts: Vec<String>, "HOST,...", "fcm.googleapis.com,*.push.services.mozilla.com,*.push.apple.com,*.notify.windows.com", "Comma-separated hosts of the allowed push services. Notifications are never sent to other hosts";
        push_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying push services, in addition to the system's CAs";
        proxy: Hidden, "URL", "", "The proxy for connections to push services: http://HOST:PORT or http://USER:PASSWORD@HOST:PORT";
        name: String, "NAME", "push", "The worker's name in logs and metrics";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Comma-separated addresses of one or more nodes (their `listen` port)";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The worker's site. It prefers replicas at this site";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes";
        metrics_listen: Option<String>, "HOST:PORT", "", "The plaintext listen address for metrics and health probes [default: disabled]";
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the worker reports an error";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_push=debug";
    }
}

/// Builds the configuration of a push worker.
pub(crate) fn push_config(settings: &PushSettings) -> PushConfig {
    PushConfig {
        key: settings.vapid_key.clone().unwrap_or_default(),
        contact: settings.contact.clone(),
        hosts: settings.push_hosts.clone(),
        proxy: settings.proxy.0.clone(),
        ca: settings.push_ca.clone(),
    }
}
