//! The settings of `hansard worker digest`.

use std::path::PathBuf;
use std::time::Duration;

use hansard_digest::DigestConfig;
use hansard_router::Hidden;

use super::table::settings;

settings! {
    /// The settings of the e-mail digest worker.
    pub(crate) DigestSettings {
        smtp_url: String, "URL", "", "The mail server: smtps://mail.example.com for TLS, or smtp://mail.example.com for STARTTLS";
        smtp_user: String, "NAME", "", "The SMTP user name, if the server requires authentication";
        smtp_password: Hidden, "PASSWORD", "", "The SMTP password";
        smtp_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying the mail server [default: the system's CAs]";
        smtp_plaintext: bool, "BOOL", "false", "Use smtp:// without STARTTLS, for example with a relay on this machine";
        mail_from: String, "ADDRESS", "", "The sender address, such as `Hansard <chat@example.com>`";
        public_url: String, "URL", "", "The URL of the web client, such as https://chat.example.com";
        away_minutes: u64, "MINUTES", "1440", "How long a user must be inactive, and a message unread, before a digest is sent. Users can override it";
        look_seconds: u64, "SECONDS", "300", "The interval between checks for inactive users";
        name: String, "NAME", "digest", "The name under which the cluster stores this worker's progress. Concurrent workers need different names";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Comma-separated addresses of one or more nodes (their `listen` port)";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The worker's site. It prefers replicas at this site";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes";
        metrics_listen: Option<String>, "HOST:PORT", "", "The plaintext listen address for metrics and health probes [default: disabled]";
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the worker reports an error";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_digest=debug";
    }
    renamed {
        poll_seconds: formerly, "look_seconds";
    }
}

/// Builds the configuration of a digest worker that stores its cursors under `name`.
pub(crate) fn digest_config(settings: &DigestSettings, name: String) -> DigestConfig {
    DigestConfig {
        name,
        server: settings.smtp_url.clone(),
        plaintext: settings.smtp_plaintext,
        ca: settings.smtp_ca.clone(),
        user: settings.smtp_user.clone(),
        password: settings.smtp_password.0.clone(),
        from: settings.mail_from.clone(),
        link: settings.public_url.clone(),
        away: Duration::from_secs(60 * settings.away_minutes),
        poll_interval: Duration::from_secs(settings.look_seconds.max(1)),
    }
}
