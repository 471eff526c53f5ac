//! An additional router whose clients connect over TLS.

use std::path::PathBuf;

use super::{Authority, Cluster, ExtraRouter};

pub struct TlsRouter {
    pub extra: ExtraRouter,
    pub authority: Authority,
    dir: tempfile::TempDir,
}

impl TlsRouter {
    /// Starts the router with a certificate from a new authority, and waits until it is ready.
    pub fn start(cluster: &Cluster) -> TlsRouter {
        let (authority, dir) = (Authority::new(), tempfile::tempdir().unwrap());
        let path = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
        let (cert, key) = (path("cert.pem"), path("cert.key"));
        let (certificate, secret) = authority.certify();
        std::fs::write(&cert, certificate).unwrap();
        std::fs::write(&key, secret).unwrap();
        std::fs::write(path("ca.pem"), authority.pem()).unwrap();
        let extra = ExtraRouter::start(cluster, &["--client-tls-cert", &cert, "--client-tls-key", &key]);
        TlsRouter { extra, authority, dir }
    }

    /// Returns the path of the authority's PEM certificate.
    pub fn ca(&self) -> PathBuf {
        self.dir.path().join("ca.pem")
    }
}
