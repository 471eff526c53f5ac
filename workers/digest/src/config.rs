//! The settings and errors of the digest worker.

use std::path::PathBuf;
use std::time::Duration;

use hansard_record::RecordError;
use lettre::message::Mailbox;

/// The settings of the digest worker.
#[derive(Clone)]
pub struct DigestConfig {
    /// The name under which the cluster keeps how far it is with the record.
    pub name: String,
    /// The company's mail server: `smtps://HOST`, or `smtp://HOST`, where STARTTLS encrypts.
    pub server: String,
    /// `smtp://` is spoken in plaintext.
    pub plaintext: bool,
    /// The authorities that its certificate must come from, PEM; the machine's if absent.
    pub ca: Option<PathBuf>,
    /// As whom it is used; empty if it asks for nobody's name.
    pub user: String,
    /// That account's password.
    pub password: String,
    /// Who the letters are from, such as `Hansard <chat@example.com>`.
    pub from: String,
    /// Where people read what waits, such as `https://chat.example.com`.
    pub link: String,
    /// How long somebody must be away who has not said it.
    pub away: Duration,
    /// How often it is looked who is.
    pub every: Duration,
}

/// Why nobody is written to.
#[derive(Debug, thiserror::Error)]
pub enum DigestError {
    /// The address of the server is none.
    #[error("invalid smtp_url {0:?}: expected smtps://HOST[:PORT] or smtp://HOST[:PORT]")]
    Server(String),
    /// The sender is none.
    #[error("invalid mail_from {0:?}: expected a sender address, such as \"Hansard <chat@example.com>\"")]
    From(String),
    /// The link leads nowhere.
    #[error("invalid public_url {0:?}: expected the URL of the web client, such as https://chat.example.com")]
    Link(String),
    /// The authorities can't be read.
    #[error("cannot read the CA certificates in {path}: {why}; set smtp_ca to a PEM file")]
    Roots {
        /// The file.
        path: PathBuf,
        /// Why.
        why: String,
    },
    /// The mail server can't be used now.
    #[error("the mail server is unavailable: {0}")]
    Mail(String),
    /// The cluster can't be asked.
    #[error(transparent)]
    Record(#[from] RecordError),
}

impl DigestConfig {
    pub(crate) fn sender(&self) -> Result<Mailbox, DigestError> {
        self.from.parse().map_err(|_| DigestError::From(self.from.clone()))
    }

    /// Scheme, host and port.
    pub(crate) fn place(&self) -> Result<(bool, &str, Option<u16>), DigestError> {
        let wrong = || DigestError::Server(self.server.clone());
        let (scheme, rest) = self.server.split_once("://").ok_or_else(wrong)?;
        let encrypted = match scheme {
            "smtps" => true,
            "smtp" => false,
            _ => return Err(wrong()),
        };
        let authority = rest.strip_suffix('/').unwrap_or(rest);
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) => (host, Some(port.parse().map_err(|_| wrong())?)),
            None => (authority, None),
        };
        let is_host =
            !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        if is_host { Ok((encrypted, host, port)) } else { Err(wrong()) }
    }

    pub(crate) fn check(&self) -> Result<(), DigestError> {
        self.sender()?;
        self.place()?;
        let leads = ["https://", "http://"]
            .iter()
            .any(|scheme| self.link.strip_prefix(scheme).is_some_and(|it| !it.is_empty()));
        let plain = self.link.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>\"'".contains(&byte));
        if leads && plain { Ok(()) } else { Err(DigestError::Link(self.link.clone())) }
    }
}

#[cfg(test)]
pub(crate) fn config() -> DigestConfig {
    DigestConfig {
        name: "digest".to_owned(),
        server: "smtp://127.0.0.1:25".to_owned(),
        plaintext: true,
        ca: None,
        user: String::new(),
        password: String::new(),
        from: "Hansard <chat@example.com>".to_owned(),
        link: "https://chat.example.com".to_owned(),
        away: Duration::from_secs(24 * 3_600),
        every: Duration::from_secs(60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_reach_nobody_is_refused() {
        config().check().unwrap();
        for server in ["mail.example.com", "http://mail", "smtp://", "smtp://mail:x", "smtp://me:pw@mail"] {
            assert!(DigestConfig { server: server.to_owned(), ..config() }.check().is_err(), "{server}");
        }
        for link in ["", "chat.example.com", "https://", "javascript:alert(1)", "https://x/\"><script>"] {
            assert!(DigestConfig { link: link.to_owned(), ..config() }.check().is_err(), "{link}");
        }
        assert!(DigestConfig { from: "nobody".to_owned(), ..config() }.check().is_err());
        let submission = DigestConfig { server: "smtps://mail.example.com:465".to_owned(), ..config() };
        assert_eq!(submission.place().unwrap(), (true, "mail.example.com", Some(465)));
    }
}
