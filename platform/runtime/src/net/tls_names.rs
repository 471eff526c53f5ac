//! The DNS names of handshakes between processes: the one that a client sends, for gateways to route by, and the one by
//! which a certificate says where its holder stands.

use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

use super::Role;

/// What follows the office in the name that a certificate may have beside its role's.
const OFFICE: &str = ".office.hansard.internal";

/// The name that is sent to the process at `address`: `HOST.PORT.node.hansard.internal` (ADR 32). Where that is no DNS
/// name, as with IPv6, it is the role's name alone.
pub(super) fn server_name(address: &str, role: Role) -> io::Result<ServerName<'static>> {
    let routed = address
        .rsplit_once(':')
        .map(|(host, port)| format!("{}.{port}.{}", host.trim_end_matches('.'), role.dns_name()));
    match routed.map(ServerName::try_from) {
        Some(Ok(name)) => Ok(name),
        _ => ServerName::try_from(role.dns_name()).map_err(io::Error::other),
    }
}

/// Demands of a server the name of the role that the sent name ends in: certificates name roles, not hosts.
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

/// The DNS name by which a certificate says that its holder stands in this office.
pub fn office_name(office: &str) -> String {
    format!("{office}{OFFICE}")
}

/// The office that a certificate names, in lower case.
pub(super) fn office_of(leaf: &CertificateDer<'_>) -> io::Result<Option<String>> {
    let leaf = ParsedCertificate::try_from(leaf).map_err(io::Error::other)?;
    // rustls lists a certificate's names only when it says that another one is not among them.
    let absent = ServerName::try_from("absent").map_err(io::Error::other)?;
    let Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. })) =
        verify_server_name(&leaf, &absent)
    else {
        return Err(io::Error::other("cannot read the certificate's DNS names"));
    };
    let names = presented.join(" ").to_ascii_lowercase();
    let mut offices = names.split(['"', '(', ')', ' ']).filter_map(|name| name.strip_suffix(OFFICE));
    match (offices.next(), offices.next()) {
        (office, None) => Ok(office.map(str::to_owned)),
        _ => Err(io::Error::other("the certificate names several offices; use a separate certificate for each office")),
    }
}

/// Whether a process may say that it stands at `site` if its certificate names this office, or none.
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
    fn the_name_that_is_sent_has_the_advertised_address() {
        let name = |address| server_name(address, Role::Node).unwrap().to_str().into_owned();
        assert_eq!(name("node3.blr.acme:7400"), "node3.blr.acme.7400.node.hansard.internal");
        assert_eq!(name("node3.blr.acme.:7400"), "node3.blr.acme.7400.node.hansard.internal");
        assert_eq!(name("10.1.0.7:7400"), "10.1.0.7.7400.node.hansard.internal");
        assert_eq!(name("[fd00::1]:7400"), "node.hansard.internal");
    }
}
