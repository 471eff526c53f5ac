//! The settings of `hansard worker push`.

use std::path::PathBuf;

use hansard_push::PushConfig;
use hansard_router::Hidden;

use super::table::settings;

settings! {
    /// What the sender of pushes can be told.
    pub(crate) PushSettings {
        vapid_key: Option<PathBuf>, "FILE", "", "The key by which push services know this cluster; hansard key vapid makes it";
        contact: String, "ADDRESS", "", "Where push services reach the operators, such as mailto:it@example.com";
        push_hosts: Vec<String>, "HOST,...", "fcm.googleapis.com,*.push.services.mozilla.com,*.push.apple.com,*.notify.windows.com", "The push services that browsers may name, separated by commas; nothing else is ever called";
        push_ca: Option<PathBuf>, "FILE", "", "Authorities that push services' certificates may come from besides the machine's, PEM";
        proxy: Hidden, "URL", "", "The proxy through which push services are reached: http://HOST:PORT or http://USER:PASSWORD@HOST:PORT";
        name: String, "NAME", "push", "What it is called in logs and metrics";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "How this process gets to nodes that it does not reach at the address that they advertise, separated by commas, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The site where it stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        metrics_listen: Option<String>, "HOST:PORT", "", "Where to listen for probes and scrapes, in plaintext [default: nowhere]";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it says so";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_push=debug";
    }
}

/// The configuration of a push worker.
pub(crate) fn push_config(settings: &PushSettings) -> PushConfig {
    PushConfig {
        key: settings.vapid_key.clone().unwrap_or_default(),
        contact: settings.contact.clone(),
        hosts: settings.push_hosts.clone(),
        proxy: settings.proxy.0.clone(),
        ca: settings.push_ca.clone(),
    }
}
