//! The SMTP client for the company's mail server.

use std::time::Duration;

use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};

use crate::config::{DigestConfig, DigestError};

/// How long it may take for an answer.
const ANSWER: Duration = Duration::from_secs(30);
/// Where mail programs hand letters in: encrypted from the start, or by STARTTLS.
const PORTS: (u16, u16) = (465, 587);

/// The client for the mail server. It reuses its connections.
pub(crate) struct Mailer(AsyncSmtpTransport<Tokio1Executor>);

/// The outcome of handing an e-mail to the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SendOutcome {
    /// The server has it.
    Yes,
    /// It surely has not, and may take it later: also what it refuses for good may be mended, such as the sender's address.
    NotTaken(String),
    /// Nobody knows: the connection broke in the midst.
    Unknown(String),
}

impl Mailer {
    /// Letters go out in the name of this domain: mail servers refuse who greets them as `localhost` (RFC 5321, 4.1.4).
    pub(crate) fn new(config: &DigestConfig, domain: &str) -> Result<Self, DigestError> {
        let (encrypted, host, port) = config.place()?;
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
        let usual = if encrypted { PORTS.0 } else { PORTS.1 };
        let mut server = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(host)
            .port(port.unwrap_or(usual))
            .timeout(Some(ANSWER))
            .hello_name(ClientId::Domain(domain.to_owned()))
            .tls(tls);
        if !config.user.is_empty() {
            server = server.credentials(Credentials::new(config.user.clone(), config.password.clone()));
        }
        Ok(Self(server.build()))
    }

    /// Whether it takes letters now, as far as it says.
    pub(crate) async fn check(&self) -> Result<(), DigestError> {
        match self.0.test_connection().await {
            Ok(true) => Ok(()),
            Ok(false) => Err(DigestError::Mail("the server closed the connection".to_owned())),
            Err(error) => Err(DigestError::Mail(error.to_string())),
        }
    }

    pub(crate) async fn send(&self, letter: Message) -> SendOutcome {
        match self.0.send(letter).await {
            Ok(_) => SendOutcome::Yes,
            Err(error) if error.is_permanent() || error.is_transient() => SendOutcome::NotTaken(error.to_string()),
            Err(error) => SendOutcome::Unknown(error.to_string()),
        }
    }
}
