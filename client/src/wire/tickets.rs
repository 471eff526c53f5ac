//! TLS for sockets. Like a real device, each session keeps its own tickets: its first handshake is a full one and later
//! ones resume, however many run concurrently.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
};

use rustls::{
    ClientConfig, RootCertStore,
    client::Resumption,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, pem::PemObject},
};

use crate::{ClientError, lock};

/// The maximum number of sessions whose tickets are kept, at about 2 KB each. It exceeds the number of sockets that a
/// process can have.
const MAX_SESSIONS: usize = 1 << 17;
/// The capacity of a session's ticket store. rustls allots eight tickets per host, and keeps one host fewer than would
/// fit.
const TICKET_CAPACITY: usize = 32;

pub(super) struct Tickets {
    template: ClientConfig,
    configs: Mutex<HashMap<u32, Arc<ClientConfig>>>,
}

impl Tickets {
    /// Trusts the certificate authorities in `ca_pem`, or the system's if it is `None`.
    pub(super) fn new(ca_pem: Option<&[u8]>) -> Result<Self, ClientError> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(match ca_pem {
            Some(pem) => CertificateDer::pem_slice_iter(pem).flatten().collect(),
            None => rustls_native_certs::load_native_certs().certs,
        });
        if roots.is_empty() {
            let advice = "no trusted CA certificates found; specify a PEM certificate file (--ca, `ca_pem`)";
            return Err(ClientError::Invalid(advice.into()));
        }
        let template = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|error| ClientError::Invalid(error.to_string()))?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self { template, configs: Mutex::default() })
    }

    /// Returns the TLS configuration that holds this session's tickets.
    pub(super) fn config(&self, number: u32) -> Arc<ClientConfig> {
        let mut configs = lock(&self.configs);
        if let Some(config) = configs.get(&number) {
            return config.clone();
        }
        let mut config = self.template.clone();
        config.resumption = Resumption::in_memory_sessions(TICKET_CAPACITY);
        let config = Arc::new(config);
        if configs.len() < MAX_SESSIONS {
            configs.insert(number, config.clone());
        }
        config
    }
}
