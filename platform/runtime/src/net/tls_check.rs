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

/// Seconds of a day.
const DAY: u64 = 86_400;

impl TlsPaths {
    /// Checks that the files are there and fit together, and that the certificate counts now: that of a mutual identity as one of
    /// `role`, for its own authorities.
    ///
    /// # Errors
    /// [`TlsError`] says which file is wrong and how.
    pub fn check(&self, role: Role) -> Result<(), TlsError> {
        Tls::load(self)?;
        let files = self.read()?;
        let (chain, now) = (files.chain()?, UnixTime::now());
        let refused = |error: Error| TlsError::Refused { cert: self.cert.clone(), reason: reason(&error, now) };
        match files.roots()? {
            Some(roots) => mutual(&chain, roots, role, now).map_err(refused),
            None => dates(&chain, &self.cert, now)?.map_err(refused),
        }
    }

    /// Checks that the certificate names no other office than `site`.
    ///
    /// # Errors
    /// [`TlsError`] says what to set.
    pub fn check_site(&self, site: &str) -> Result<(), TlsError> {
        let refused = |reason| TlsError::Refused { cert: self.cert.clone(), reason };
        let office = office_of(&self.read()?.chain()?[0]).map_err(|error| refused(error.to_string()))?;
        check_site(office.as_deref(), site).map_err(refused)
    }
}

/// As both ends of a connection between processes do it.
fn mutual(chain: &[CertificateDer<'_>], roots: Arc<RootCertStore>, role: Role, now: UnixTime) -> Result<(), Error> {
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

/// Which authorities people's clients trust is not known here, but a certificate's dates are looked at before its issuer.
fn dates(chain: &[CertificateDer<'_>], file: &Path, now: UnixTime) -> Result<Result<(), Error>, TlsError> {
    let unusable = |error: Error| TlsError::Read { path: file.to_owned(), reason: error.to_string() };
    Ok(match judged_alone(&chain[0], now).map_err(unusable)? {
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

/// What a client says of a certificate at some time that trusts nothing but this one.
fn judged_alone(certificate: &CertificateDer<'_>, at: UnixTime) -> Result<Result<(), Error>, Error> {
    let mut roots = RootCertStore::empty();
    roots.add(certificate.clone())?;
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
    let verifier = verifier.map_err(|error| Error::General(error.to_string()))?;
    let anybody = ServerName::try_from("localhost").map_err(|error| Error::General(error.to_string()))?;
    Ok(verifier.verify_server_cert(certificate, &[], &anybody, &[], at).map(|_| ()))
}

/// When a certificate ends, Unix time; none if it can't be read.
pub(super) fn end_of(certificate: &CertificateDer<'_>) -> Option<u64> {
    // At the end of time every certificate has expired, and who says so says since when.
    let end_of_time = UnixTime::since_unix_epoch(Duration::from_secs(u64::MAX));
    match judged_alone(certificate, end_of_time) {
        Ok(Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }))) => {
            Some(not_after.as_secs())
        }
        _ => None,
    }
}

fn reason(error: &Error, now: UnixTime) -> String {
    let days = |from: UnixTime, to: UnixTime| to.as_secs().saturating_sub(from.as_secs()) / DAY;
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
