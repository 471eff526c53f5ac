//! The cluster's certificate authority (CA). It has the same name and files as that of `make-secrets.sh`, so either
//! can continue the other's work.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::ValueEnum;
use data_encoding::BASE64;
use hansard_runtime::net::{Role, office_name};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData,
};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;

pub(crate) const DAY_S: u64 = 86_400;
pub(crate) const CERTIFICATE_LIFETIME_S: u64 = 365 * DAY_S;
const AUTHORITY_LIFETIME_S: u64 = 3_650 * DAY_S;
/// Certificates are backdated by this much, for machines whose clocks are behind.
const CLOCK_SKEW_S: u64 = 3_600;

/// The names of the CA's files, in a directory or in a Secret.
pub(crate) const BUNDLE_FILE: &str = "ca.crt";
pub(crate) const KEY_FILE: &str = "ca.key";
pub(crate) const NEXT_KEY_FILE: &str = "next-ca.key";

pub(crate) const ROLES: [(&str, Role); 3] = [("node", Role::Node), ("router", Role::Router), ("worker", Role::Worker)];

/// A step in the replacement of the CA. Processes that are at most one step apart trust each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Step {
    /// Create a new CA, and trust both.
    Add,
    /// Issue the certificates with the new CA.
    Switch,
    /// Stop trusting the old CA.
    Drop,
}

/// A certificate and its private key, as PEM.
pub(crate) struct Identity {
    pub(crate) certificate: String,
    pub(crate) key: String,
}

pub(crate) struct Authority {
    /// The certificates of the trusted CAs, starting with the one that issues.
    trusted: Vec<CertificateDer<'static>>,
    key: KeyPair,
    /// The key of a CA that is trusted, but does not issue yet.
    next_key: Option<KeyPair>,
}

impl Authority {
    pub(crate) fn generate(now_s: u64) -> Result<Self> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let certificate = authority_params(now_s).self_signed(&key)?;
        Ok(Self { trusted: vec![certificate.der().clone()], key, next_key: None })
    }

    /// Parses the files. They may be from the middle of an interrupted write, in which the keys are written first.
    pub(crate) fn parse(bundle: &str, key: &str, next_key: Option<&str>) -> Result<Self> {
        let trusted = CertificateDer::pem_slice_iter(bundle.as_bytes()).collect::<Result<Vec<_>, _>>();
        let mut trusted = trusted.with_context(|| format!("{BUNDLE_FILE} is not in PEM format"))?;
        let key = KeyPair::from_pem(key).with_context(|| format!("{KEY_FILE} is not a PEM private key"))?;
        let own = trusted.iter().position(|certificate| certifies(certificate, &key));
        trusted.swap(0, own.with_context(|| format!("{BUNDLE_FILE} has no certificate for {KEY_FILE}"))?);
        let next_key = next_key.map(KeyPair::from_pem).transpose();
        let next_key = next_key.with_context(|| format!("{NEXT_KEY_FILE} is not a PEM private key"))?;
        let next_key = next_key.filter(|next| trusted[1..].iter().any(|certificate| certifies(certificate, next)));
        Ok(Self { trusted, key, next_key })
    }

    /// Returns each file's name and content, in the order in which to write them. `None` means that it must not exist.
    pub(crate) fn files(&self) -> [(&'static str, Option<String>); 3] {
        [
            (KEY_FILE, Some(self.key.serialize_pem())),
            (NEXT_KEY_FILE, self.next_key.as_ref().map(KeyPair::serialize_pem)),
            (BUNDLE_FILE, Some(self.bundle())),
        ]
    }

    /// Returns the certificates of all trusted CAs, as PEM.
    pub(crate) fn bundle(&self) -> String {
        let mut pem = String::new();
        for certificate in &self.trusted {
            // 48 bytes fill the 64 columns of a line.
            let lines: Vec<_> = certificate.chunks(48).map(|line| BASE64.encode(line)).collect();
            pem += &format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"));
        }
        pem
    }

    /// Returns [`Step::Add`] unless a replacement is in progress.
    pub(crate) fn next_step(&self) -> Step {
        match (&self.next_key, self.trusted.len()) {
            (Some(_), _) => Step::Switch,
            (None, 1) => Step::Add,
            (None, _) => Step::Drop,
        }
    }

    /// Performs the next step. Repeating the previous step changes nothing.
    pub(crate) fn apply(&mut self, step: Step, now_s: u64) -> Result<()> {
        match (step, self.next_step()) {
            (Step::Add, Step::Add) => {
                let next = Self::generate(now_s)?;
                self.trusted.extend(next.trusted);
                self.next_key = Some(next.key);
            }
            (Step::Switch, Step::Switch) => {
                self.key = self.next_key.take().context("there is no new CA")?;
                self.trusted.sort_by_key(|certificate| !certifies(certificate, &self.key));
            }
            (Step::Drop, Step::Drop) => self.trusted.truncate(1),
            (Step::Add, Step::Switch) | (Step::Switch, Step::Drop) | (Step::Drop, Step::Add) => {}
            (_, next) => bail!("the next step in replacing this CA is `{}`", format!("{next:?}").to_lowercase()),
        }
        Ok(())
    }

    /// Issues a certificate for both ends of a connection, and checks that peers will accept it.
    pub(crate) fn issue(&self, names: &[String], now_s: u64) -> Result<Identity> {
        let mut params = leaf_params(names, now_s)?;
        params.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth);
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.signed_by(&key, &Issuer::new(authority_params(now_s), &self.key))?;

        let mut roots = RootCertStore::empty();
        roots.add(self.trusted[0].clone())?;
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider).build()?;
        let now = UnixTime::since_unix_epoch(Duration::from_secs(now_s));
        ensure!(
            verifier.verify_client_cert(certificate.der(), &[], now).is_ok(),
            "this CA was not created by Hansard or by make-secrets.sh: issue the certificates with its own tools"
        );
        Ok(Identity { certificate: certificate.pem(), key: key.serialize_pem() })
    }
}

/// Returns the DNS names that give a certificate its role and its office.
pub(crate) fn role_names(role: Role, office: Option<&str>) -> Vec<String> {
    std::iter::once(role.dns_name().to_owned()).chain(office.map(office_name)).collect()
}

/// Creates a self-signed server certificate, for use until the company has a trusted one.
pub(crate) fn self_signed(names: &[String], now_s: u64) -> Result<Identity> {
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    Ok(Identity { certificate: leaf_params(names, now_s)?.self_signed(&key)?.pem(), key: key.serialize_pem() })
}

/// Returns whether a certificate is for this key. It then contains the public key verbatim.
fn certifies(certificate: &[u8], key: &KeyPair) -> bool {
    certificate.windows(key.der_bytes().len()).any(|window| window == key.der_bytes())
}

fn authority_params(now_s: u64) -> CertificateParams {
    let mut params = params("Hansard cluster authority", now_s, AUTHORITY_LIFETIME_S);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn leaf_params(names: &[String], now_s: u64) -> Result<CertificateParams> {
    let mut params = params(names.first().context("a certificate needs a name")?, now_s, CERTIFICATE_LIFETIME_S);
    params.subject_alt_names = CertificateParams::new(names)?.subject_alt_names;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    Ok(params)
}

fn params(common_name: &str, now_s: u64, lifetime_s: u64) -> CertificateParams {
    let time = |unix_s| rcgen::date_time_ymd(1970, 1, 1) + Duration::from_secs(unix_s);
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.not_before = time(now_s.saturating_sub(CLOCK_SKEW_S));
    params.not_after = time(now_s + lifetime_s);
    params
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_have_the_same_curve_as_those_of_the_script_and_of_cert_manager() {
        let (authority, names) = (Authority::generate(DAY_S).unwrap(), role_names(Role::Node, None));
        let identities = [authority.issue(&names, DAY_S).unwrap(), self_signed(&names, DAY_S).unwrap()];
        let [issued, own] = identities.map(|identity| KeyPair::from_pem(&identity.key).unwrap());
        for key in [authority.key, issued, own] {
            assert_eq!(key.algorithm(), &PKCS_ECDSA_P256_SHA256);
        }
    }
}
