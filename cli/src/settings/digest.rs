//! The settings of `hansard worker digest`.

use std::path::PathBuf;
use std::time::Duration;

use hansard_digest::DigestConfig;
use hansard_router::Hidden;

use super::part::PartSetting;
use super::worker::monitored_worker_settings;

monitored_worker_settings! {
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
        name: String, "NAME", "digest", "The name under which the cluster stores this worker's progress. Concurrent workers need different names, but the parts of one worker share its name";
        part: PartSetting, "I/N", "0/1", "This process's share of the users, if N processes divide the work. Run one for each I from 0 to N-1";
    }
    log_target = "hansard_digest";
    example_key = "smtp_url";
    renamed {
        poll_seconds: formerly, "look_seconds";
    }
}

/// Builds the configuration of a digest worker that stores its cursors under `name`.
pub(crate) fn digest_config(settings: &DigestSettings, name: String) -> DigestConfig {
    DigestConfig {
        name,
        part: settings.part.0,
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
