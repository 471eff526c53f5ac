//! The SMTP client for the company's mail server.

use std::time::Duration;

use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};

use crate::config::{DigestConfig, DigestError};

const SMTP_TIMEOUT: Duration = Duration::from_secs(30);
/// The default submission ports, for implicit TLS and for STARTTLS.
const PORTS: (u16, u16) = (465, 587);

/// The client for the mail server. It reuses its connections.
pub(crate) struct Mailer(AsyncSmtpTransport<Tokio1Executor>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SendOutcome {
    Accepted,
    /// The server rejected the e-mail, so it is safe to retry. Even a permanent error may be fixed later, such as a
    /// wrong sender address.
    Rejected(String),
    /// The connection failed during the transfer, so the server may or may not have the e-mail.
    Unknown(String),
}

impl Mailer {
    /// Creates a client that uses `domain` in its EHLO greeting, because mail servers reject clients that call
    /// themselves `localhost` (RFC 5321, 4.1.4).
    pub(crate) fn new(config: &DigestConfig, domain: &str) -> Result<Self, DigestError> {
        let (encrypted, host, port) = config.server_address()?;
        let broken = |error: lettre::transport::smtp::Error| DigestError::Mail(error.to_string());
        let tls = match encrypted || !config.plaintext {
            true => {
                let mut parameters = TlsParameters::builder(host.to_owned());
                if let Some(path) = &config.ca {
                    let failed = |why: String| DigestError::Roots { path: path.clone(), why };
                    let pem = std::fs::read(path).map_err(|error| failed(error.to_string()))?;
                    let root = Certificate::from_pem(&hansard_runtime::text::utf8(pem))
                        .map_err(|error| failed(error.to_string()))?;
                    parameters = parameters.certificate_store(CertificateStore::None).add_root_certificate(root);
                }
                let parameters = parameters.build().map_err(broken)?;
                if encrypted { Tls::Wrapper(parameters) } else { Tls::Required(parameters) }
            }
            false => Tls::None,
        };
        let default_port = if encrypted { PORTS.0 } else { PORTS.1 };
        let mut server = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(host)
            .port(port.unwrap_or(default_port))
            .timeout(Some(SMTP_TIMEOUT))
            .hello_name(ClientId::Domain(domain.to_owned()))
            .tls(tls);
        if !config.user.is_empty() {
            server = server.credentials(Credentials::new(config.user.clone(), config.password.clone()));
        }
        Ok(Self(server.build()))
    }

    /// Checks that the server is reachable and responds.
    pub(crate) async fn check(&self) -> Result<(), DigestError> {
        match self.0.test_connection().await {
            Ok(true) => Ok(()),
            Ok(false) => Err(DigestError::Mail("the server closed the connection".to_owned())),
            Err(error) => Err(DigestError::Mail(error.to_string())),
        }
    }

    pub(crate) async fn send(&self, email: Message) -> SendOutcome {
        match self.0.send(email).await {
            Ok(_) => SendOutcome::Accepted,
            Err(error) if error.is_permanent() || error.is_transient() => SendOutcome::Rejected(error.to_string()),
            Err(error) => SendOutcome::Unknown(error.to_string()),
        }
    }
}
