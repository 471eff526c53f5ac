//! The certificate authority (CA) of a development cluster. It issues the certificates with which the processes prove
//! their roles to each other.

use anyhow::{Context, Result};
use hansard_command::files;
use hansard_runtime::net::{Role, office_name};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256,
};

use super::layout::Layout;

pub(crate) struct Ca {
    issuer: Issuer<'static, KeyPair>,
}

impl Ca {
    /// Loads the CA's key, first creating the key and the certificate if either is missing.
    pub(crate) fn load_or_create(layout: &Layout) -> Result<Self> {
        let (cert, key) = (layout.ca_cert(), layout.ca_key());
        if !cert.exists() || !key.exists() {
            let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
            let certificate = params()?.self_signed(&pair)?;
            files::write_private(&key, pair.serialize_pem().as_bytes())?;
            files::write(&cert, certificate.pem().as_bytes())?;
        }
        let pem = std::fs::read_to_string(&key).with_context(|| format!("cannot read {}", key.display()))?;
        let pair = KeyPair::from_pem(&pem).with_context(|| format!("{} is not a PEM private key", key.display()))?;
        // Issuing needs only the CA's name and key. The name is constant, so the stored certificate does not have to be
        // parsed.
        Ok(Self { issuer: Issuer::new(params()?, pair) })
    }

    /// Creates the certificate and key of the process `name`, unless they exist.
    pub(crate) fn ensure(&self, layout: &Layout, name: &str, role: Role, office: Option<&str>) -> Result<()> {
        let (cert, key) = (layout.cert(name), layout.key(name));
        if cert.exists() && key.exists() {
            return Ok(());
        }
        let names = std::iter::once(role.dns_name().to_owned()).chain(office.map(office_name));
        let mut params = CertificateParams::new(names.collect::<Vec<_>>())?;
        params.distinguished_name.push(DnType::CommonName, format!("Hansard development {name}"));
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.signed_by(&pair, &self.issuer)?;
        files::write_private(&key, pair.serialize_pem().as_bytes())?;
        files::write(&cert, certificate.pem().as_bytes())
    }
}

fn params() -> Result<CertificateParams> {
    let mut params = CertificateParams::new([])?;
    params.distinguished_name = rcgen::DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, "Hansard development authority");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use hansard_runtime::net::{BoxIo, Holder, Tls, TlsPaths};

    use super::*;

    #[tokio::test]
    async fn certificates_issued_before_and_after_reload_trust_each_other() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        files::private_directory(&layout.dev()).unwrap();
        Ca::load_or_create(&layout).unwrap().ensure(&layout, "node1", Role::Node, None).unwrap();
        Ca::load_or_create(&layout).unwrap().ensure(&layout, "router1", Role::Router, Some("boston")).unwrap();
        let mode = std::fs::metadata(layout.key("node1")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        for path in [layout.ca_key(), layout.key("node1")] {
            let key = KeyPair::from_pem(&std::fs::read_to_string(path).unwrap()).unwrap();
            assert_eq!(key.algorithm(), &PKCS_ECDSA_P256_SHA256);
        }

        let tls =
            |name: &str| Tls::load(&TlsPaths::mutual(layout.cert(name), layout.key(name), layout.ca_cert())).unwrap();
        let (near, far) = tokio::io::duplex(16 << 10);
        let (node, router) = (tls("node1"), tls("router1"));
        let (near, far): (BoxIo, BoxIo) = (Box::new(near), Box::new(far));
        let (accepted, connected) = tokio::join!(node.accept(far), router.connect(near, "node1:7400", Role::Node));
        assert_eq!(accepted.unwrap().1, Some(Holder { role: Role::Router, office: Some("boston".to_owned()) }));
        connected.unwrap();
    }
}
