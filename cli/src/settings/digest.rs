//! The settings of `hansard worker digest`.

use std::path::PathBuf;
use std::time::Duration;

use hansard_digest::DigestConfig;
use hansard_router::Hidden;

use super::table::settings;

settings! {
    /// What the writer of digests can be told.
    pub(crate) DigestSettings {
        smtp_url: String, "URL", "", "The company's mail server: smtps://mail.example.com, or smtp://mail.example.com, where STARTTLS encrypts";
        smtp_user: String, "NAME", "", "As whom the mail server is used, if it asks for that";
        smtp_password: Hidden, "PASSWORD", "", "That account's password";
        smtp_ca: Option<PathBuf>, "FILE", "", "The authorities that the mail server's certificate must come from, PEM [default: the machine's]";
        smtp_plaintext: bool, "BOOL", "false", "Speak smtp:// in plaintext, as with a relay on this machine";
        mail_from: String, "ADDRESS", "", "Who the e-mails are from, such as \"Hansard <chat@example.com>\"";
        public_url: String, "URL", "", "Where people find a router with their browser, such as https://chat.example.com";
        away_minutes: u64, "MINUTES", "1440", "For how long somebody must have read and said nothing, and something must have waited, if they have set nothing themselves";
        look_seconds: u64, "SECONDS", "300", "How often it is looked who is away";
        name: String, "NAME", "digest", "The name under which the cluster keeps how far it is; those that run at the same time need different ones";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "How this process gets to nodes that it does not reach at the address that they advertise, separated by commas, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The site where it stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        metrics_listen: Option<String>, "HOST:PORT", "", "Where to listen for probes and scrapes, in plaintext [default: nowhere]";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it says so";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_digest=debug";
    }
}

/// The configuration of a digest worker whose cursors have this name.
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
        every: Duration::from_secs(settings.look_seconds.max(1)),
    }
}
