//! The DNS names in handshakes between processes: the server name (SNI) by which gateways route, and the certificate
//! name that gives the holder's office.

use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

use super::Role;

/// The suffix of a certificate's optional office name.
const OFFICE_SUFFIX: &str = ".office.hansard.internal";

/// Returns the server name to send to the process at `address`: `HOST.PORT.node.hansard.internal` (ADR 32). If that is
/// not a valid DNS name, as with IPv6, returns only the role's name.
pub(super) fn server_name(address: &str, role: Role) -> io::Result<ServerName<'static>> {
    let routed = address
        .rsplit_once(':')
        .map(|(host, port)| format!("{}.{port}.{}", host.trim_end_matches('.'), role.dns_name()));
    match routed.map(ServerName::try_from) {
        Some(Ok(name)) => Ok(name),
        _ => ServerName::try_from(role.dns_name()).map_err(io::Error::other),
    }
}

/// Verifies a server's certificate against the role at the end of the server name, because certificates name roles
/// instead of hosts.
#[derive(Debug)]
pub(super) struct RoleVerifier(pub(super) Arc<WebPkiServerVerifier>);

impl ServerCertVerifier for RoleVerifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        sent: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let sent = sent.to_str();
        let role = Role::ALL.into_iter().find(|role| sent.ends_with(role.dns_name()));
        let name = role.and_then(|role| ServerName::try_from(role.dns_name()).ok());
        let name = name.ok_or(CertificateError::NotValidForName)?;
        self.0.verify_server_cert(leaf, intermediates, &name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, leaf, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, leaf, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}

/// Returns the DNS name that ties a certificate to `office`.
pub fn office_name(office: &str) -> String {
    format!("{office}{OFFICE_SUFFIX}")
}

/// The office that a certificate names, in lower case.
pub(super) fn office_of(leaf: &CertificateDer<'_>) -> io::Result<Option<String>> {
    let leaf = ParsedCertificate::try_from(leaf).map_err(io::Error::other)?;
    // rustls exposes a certificate's names only in the error for a name mismatch, so provoke that error.
    let absent = ServerName::try_from("absent").map_err(io::Error::other)?;
    let Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. })) =
        verify_server_name(&leaf, &absent)
    else {
        return Err(io::Error::other("cannot read the certificate's DNS names"));
    };
    let names = presented.join(" ").to_ascii_lowercase();
    let mut offices = names.split(['"', '(', ')', ' ']).filter_map(|name| name.strip_suffix(OFFICE_SUFFIX));
    match (offices.next(), offices.next()) {
        (office, None) => Ok(office.map(str::to_owned)),
        _ => Err(io::Error::other("the certificate names several offices; use a separate certificate for each office")),
    }
}

/// Checks that a process whose certificate names `office` may use `site`. A certificate without an office allows any
/// site.
pub(super) fn check_site(office: Option<&str>, site: &str) -> Result<(), String> {
    match office {
        Some(office) if !office.eq_ignore_ascii_case(site) => Err(format!(
            "it was issued for the office {office} ({}), but site is {site:?}; set site to {office}, or use a \
             certificate issued for this site",
            office_name(office)
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_name_contains_the_advertised_address() {
        let name = |address| server_name(address, Role::Node).unwrap().to_str().into_owned();
        assert_eq!(name("node3.blr.acme:7400"), "node3.blr.acme.7400.node.hansard.internal");
        assert_eq!(name("node3.blr.acme.:7400"), "node3.blr.acme.7400.node.hansard.internal");
        assert_eq!(name("10.1.0.7:7400"), "10.1.0.7.7400.node.hansard.internal");
        assert_eq!(name("[fd00::1]:7400"), "node.hansard.internal");
    }
}
