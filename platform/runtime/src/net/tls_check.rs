//! Checks that peers would accept a certificate, before it is presented to any.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::{CertificateError, Error, RootCertStore};

use super::tls::holder_of;
use super::tls_names::{check_site, office_of};
use super::{Role, Tls, TlsError, TlsPaths};

const DAY_S: u64 = 86_400;

impl TlsPaths {
    /// Checks that the files exist and match, and that the certificate is currently valid. For mutual TLS, also checks
    /// that the configured CAs accept the certificate for `role`.
    pub fn check(&self, role: Role) -> Result<(), TlsError> {
        Tls::load(self)?;
        let files = self.read()?;
        let (chain, now) = (files.chain()?, UnixTime::now());
        let refused = |error: Error| TlsError::Refused { cert: self.cert.clone(), reason: reason(&error, now) };
        match files.roots()? {
            Some(roots) => verify_mutual(&chain, roots, role, now).map_err(refused),
            None => verify_dates(&chain, &self.cert, now)?.map_err(refused),
        }
    }

    /// Checks that the certificate names either `site` as its office, or no office.
    pub fn check_site(&self, site: &str) -> Result<(), TlsError> {
        let refused = |reason| TlsError::Refused { cert: self.cert.clone(), reason };
        let office = office_of(&self.read()?.chain()?[0]).map_err(|error| refused(error.to_string()))?;
        check_site(office.as_deref(), site).map_err(refused)
    }
}

/// Verifies the chain as both a server and a client certificate, as peer processes do.
fn verify_mutual(
    chain: &[CertificateDer<'_>],
    roots: Arc<RootCertStore>,
    role: Role,
    now: UnixTime,
) -> Result<(), Error> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let unusable = |error: rustls::server::VerifierBuilderError| Error::General(error.to_string());
    let name = ServerName::try_from(role.dns_name()).map_err(|error| Error::General(error.to_string()))?;
    let server =
        WebPkiServerVerifier::builder_with_provider(roots.clone(), provider.clone()).build().map_err(unusable)?;
    server.verify_server_cert(&chain[0], &chain[1..], &name, &[], now)?;
    let client = WebPkiClientVerifier::builder_with_provider(roots, provider).build().map_err(unusable)?;
    client.verify_client_cert(&chain[0], &chain[1..], now)?;
    holder_of(Some(chain)).map(|_| ()).map_err(|error| Error::General(error.to_string()))
}

/// Checks only the validity period, because the CAs that users' clients trust are not known here. This works because
/// rustls checks the dates before the issuer.
fn verify_dates(chain: &[CertificateDer<'_>], file: &Path, now: UnixTime) -> Result<Result<(), Error>, TlsError> {
    let unusable = |error: Error| TlsError::Read { path: file.to_owned(), reason: error.to_string() };
    Ok(match verify_self_trusted(&chain[0], now).map_err(unusable)? {
        Err(
            error @ Error::InvalidCertificate(
                CertificateError::ExpiredContext { .. }
                | CertificateError::Expired
                | CertificateError::NotValidYetContext { .. }
                | CertificateError::NotValidYet,
            ),
        ) => Err(error),
        _ => Ok(()),
    })
}

/// Verifies a certificate at time `at`, with only the certificate itself as a trusted root.
fn verify_self_trusted(certificate: &CertificateDer<'_>, at: UnixTime) -> Result<Result<(), Error>, Error> {
    let mut roots = RootCertStore::empty();
    roots.add(certificate.clone())?;
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
    let verifier = verifier.map_err(|error| Error::General(error.to_string()))?;
    let any_name = ServerName::try_from("localhost").map_err(|error| Error::General(error.to_string()))?;
    Ok(verifier.verify_server_cert(certificate, &[], &any_name, &[], at).map(|_| ()))
}

/// Returns when a certificate expires in Unix seconds, or `None` if it cannot be parsed.
pub(super) fn expiry_of(certificate: &CertificateDer<'_>) -> Option<u64> {
    // Verifying at the maximum time always fails with an expiry error, which contains the expiry date.
    let end_of_time = UnixTime::since_unix_epoch(Duration::from_secs(u64::MAX));
    match verify_self_trusted(certificate, end_of_time) {
        Ok(Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }))) => {
            Some(not_after.as_secs())
        }
        _ => None,
    }
}

fn reason(error: &Error, now: UnixTime) -> String {
    let days = |from: UnixTime, to: UnixTime| to.as_secs().saturating_sub(from.as_secs()) / DAY_S;
    match error {
        Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => {
            format!("it expired {} days ago", days(*not_after, now))
        }
        Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. }) => {
            format!("it is not valid for another {} days", days(now, *not_before))
        }
        other => other.to_string(),
    }
}
