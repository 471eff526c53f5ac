//! Reads and parses the PEM files of a TLS identity.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs};

use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde::{Deserialize, Serialize};

use super::TlsError;
use super::tls::Expiry;
use super::tls_check::expiry_of;
use crate::text;

/// The paths of a TLS identity's PEM files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TlsPaths {
    /// The certificate chain, leaf first.
    pub cert: PathBuf,
    /// The private key of the leaf.
    pub key: PathBuf,
    /// The CAs that must have issued the peer's certificate. Absent only for a public listener, which does not request
    /// client certificates.
    #[serde(default)]
    pub ca: Option<PathBuf>,
}

impl TlsPaths {
    pub fn mutual(cert: impl Into<PathBuf>, key: impl Into<PathBuf>, ca: impl Into<PathBuf>) -> Self {
        Self { cert: cert.into(), key: key.into(), ca: Some(ca.into()) }
    }

    pub fn public(cert: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        Self { cert: cert.into(), key: key.into(), ca: None }
    }

    pub(super) fn read(&self) -> Result<TlsFiles, TlsError> {
        Ok(TlsFiles {
            cert: PemFile::read(&self.cert)?,
            key: PemFile::read(&self.key)?,
            ca: self.ca.as_deref().map(PemFile::read).transpose()?,
        })
    }
}

/// A snapshot of an identity's files. Snapshots are compared by content, because a replaced file can have the same
/// length and the same or an earlier modification time.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct TlsFiles {
    cert: PemFile,
    key: PemFile,
    ca: Option<PemFile>,
}

impl TlsFiles {
    pub(super) fn chain(&self) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        self.cert.certificates()
    }

    pub(super) fn expiry(&self) -> Expiry {
        let latest_expiry = |file: &PemFile| file.certificates().ok()?.iter().filter_map(expiry_of).max();
        Expiry {
            own_s: self.chain().ok().and_then(|chain| expiry_of(&chain[0])),
            authority_s: self.ca.as_ref().and_then(latest_expiry),
        }
    }

    pub(super) fn key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        PrivateKeyDer::from_pem_slice(&self.key.content).map_err(|error| self.key.unusable(error))
    }

    pub(super) fn roots(&self) -> Result<Option<Arc<RootCertStore>>, TlsError> {
        let Some(file) = &self.ca else {
            return Ok(None);
        };
        let mut roots = RootCertStore::empty();
        for certificate in file.certificates()? {
            roots.add(certificate).map_err(|error| file.unusable(error))?;
        }
        Ok(Some(Arc::new(roots)))
    }
}

#[derive(PartialEq, Eq)]
struct PemFile {
    path: PathBuf,
    content: Vec<u8>,
}

impl PemFile {
    fn read(path: &Path) -> Result<Self, TlsError> {
        let content =
            fs::read(path).map_err(|error| TlsError::Read { path: path.to_owned(), reason: error.to_string() })?;
        Ok(Self { path: path.to_owned(), content: text::utf8(content) })
    }

    fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        let found: Vec<_> = CertificateDer::pem_slice_iter(&self.content)
            .collect::<Result<_, _>>()
            .map_err(|error| self.unusable(error))?;
        if found.is_empty() {
            return Err(self.unusable("the file contains no certificate in PEM format (BEGIN CERTIFICATE)"));
        }
        Ok(found)
    }

    fn unusable(&self, why: impl fmt::Display) -> TlsError {
        TlsError::Read { path: self.path.clone(), reason: why.to_string() }
    }
}

/// Omits the content, which may be a private key.
impl fmt::Debug for PemFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.path)
    }
}
