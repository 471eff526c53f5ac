//! The settings and errors of the digest worker.

use std::path::PathBuf;
use std::time::Duration;

use hansard_domain::part::Part;
use hansard_record::RecordError;
use lettre::message::Mailbox;

use crate::address;

#[derive(Clone)]
pub struct DigestConfig {
    /// The worker name under which the cluster stores this worker's cursors.
    pub name: String,
    /// The users to whom this process sends e-mail.
    pub part: Part,
    /// The company's mail server: `smtps://HOST`, or `smtp://HOST` with STARTTLS.
    pub server: String,
    /// Disables STARTTLS for `smtp://`.
    pub plaintext: bool,
    /// A PEM file with the CA of the mail server's certificate. Defaults to the system's CAs.
    pub ca: Option<PathBuf>,
    /// The SMTP user name. Empty if the server needs no authentication.
    pub user: String,
    pub password: String,
    /// The sender of the e-mails, such as `Hansard <chat@example.com>`.
    pub from: String,
    /// The URL of the web client, such as `https://chat.example.com`.
    pub link: String,
    /// How long a user must be away to get a digest, unless they have set their own period.
    pub away: Duration,
    /// The interval between checks for users who are due a digest.
    pub poll_interval: Duration,
}

/// An invalid configuration, or a failure that prevents sending e-mails.
#[derive(Debug, thiserror::Error)]
pub enum DigestError {
    #[error("invalid smtp_url {0:?}: expected smtps://HOST[:PORT] or smtp://HOST[:PORT]")]
    Server(String),
    #[error("invalid mail_from {0:?}: expected a sender address, such as \"Hansard <chat@example.com>\"")]
    From(String),
    #[error("invalid public_url {0:?}: expected the URL of the web client, such as https://chat.example.com")]
    Link(String),
    #[error("cannot read the CA certificates in {path}: {why}; set smtp_ca to a PEM file")]
    Roots { path: PathBuf, why: String },
    #[error("the mail server is unavailable: {0}")]
    Mail(String),
    #[error(transparent)]
    Record(#[from] RecordError),
}

impl DigestConfig {
    pub(crate) fn sender(&self) -> Result<Mailbox, DigestError> {
        address::parse_mailbox(&self.from).ok_or_else(|| DigestError::From(self.from.clone()))
    }

    /// Parses the server URL. Returns whether it uses implicit TLS (`smtps`), the host and the port.
    pub(crate) fn server_address(&self) -> Result<(bool, &str, Option<u16>), DigestError> {
        let invalid = || DigestError::Server(self.server.clone());
        let (scheme, rest) = self.server.split_once("://").ok_or_else(invalid)?;
        let encrypted = match scheme {
            "smtps" => true,
            "smtp" => false,
            _ => return Err(invalid()),
        };
        let authority = rest.strip_suffix('/').unwrap_or(rest);
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) => (host, Some(port.parse().map_err(|_| invalid())?)),
            None => (authority, None),
        };
        let is_host =
            !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        if is_host { Ok((encrypted, host, port)) } else { Err(invalid()) }
    }

    pub(crate) fn check(&self) -> Result<(), DigestError> {
        self.sender()?;
        self.server_address()?;
        let is_http_url = ["https://", "http://"]
            .iter()
            .any(|scheme| self.link.strip_prefix(scheme).is_some_and(|it| !it.is_empty()));
        let plain = self.link.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>\"'".contains(&byte));
        if is_http_url && plain { Ok(()) } else { Err(DigestError::Link(self.link.clone())) }
    }
}

#[cfg(test)]
pub(crate) fn config() -> DigestConfig {
    DigestConfig {
        name: "digest".to_owned(),
        part: Part::ONLY,
        server: "smtp://127.0.0.1:25".to_owned(),
        plaintext: true,
        ca: None,
        user: String::new(),
        password: String::new(),
        from: "Hansard <chat@example.com>".to_owned(),
        link: "https://chat.example.com".to_owned(),
        away: Duration::from_secs(24 * 3_600),
        poll_interval: Duration::from_secs(60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_server_link_or_sender_is_rejected() {
        config().check().unwrap();
        for server in ["mail.example.com", "http://mail", "smtp://", "smtp://mail:x", "smtp://me:pw@mail"] {
            assert!(DigestConfig { server: server.to_owned(), ..config() }.check().is_err(), "{server}");
        }
        for link in ["", "chat.example.com", "https://", "javascript:alert(1)", "https://x/\"><script>"] {
            assert!(DigestConfig { link: link.to_owned(), ..config() }.check().is_err(), "{link}");
        }
        assert!(DigestConfig { from: "nobody".to_owned(), ..config() }.check().is_err());
        let submission = DigestConfig { server: "smtps://mail.example.com:465".to_owned(), ..config() };
        assert_eq!(submission.server_address().unwrap(), (true, "mail.example.com", Some(465)));
    }
}
