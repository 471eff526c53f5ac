//! TLS abuse helpers, and abuse of a node's RPC port, which accepts only mutual TLS.

use std::{path::Path, sync::Arc, time::Instant};

use hansard_runtime::net::{HANDSHAKE_TIMEOUT, Role};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore, pki_types::pem::PemObject};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::{
    TEST_TIMEOUT, Target,
    held_connections::hold_open,
    http2,
    raw::{self, flood},
};

/// The number of stalled handshakes: more than a listener allows to be in progress at once.
pub(crate) const STALLED_HANDSHAKES: usize = 300;

/// Starts a handshake that stalls after the first bytes, from a source address other than the honest users'.
pub(crate) async fn stalled_handshake(address: &str) -> TcpStream {
    let mut stream = raw::dial_from_elsewhere(address).await;
    let _ = stream.write_all(&[0x16, 0x03, 0x01, 0x02, 0x00, 0x01]).await;
    stream
}

/// Checks that stalled handshakes do not delay a normal handshake.
pub(crate) async fn slow_handshakes(target: &Target<'_>) -> u64 {
    let meanwhile = async {
        let start = Instant::now();
        let config = builder(&target.cluster.ready.ca, rustls::DEFAULT_VERSIONS).with_no_client_auth();
        // The client finishes its handshake before the node notices that the client certificate is missing.
        tls_connect(&target.node, Role::Node.dns_name(), config)
            .await
            .expect("handshakes from other addresses succeed");
        assert!(start.elapsed() < HANDSHAKE_TIMEOUT / 2, "a handshake waited {:?}", start.elapsed());
        target.wait_until_served().await;
    };
    hold_open(STALLED_HANDSHAKES, || stalled_handshake(&target.node), &[], meanwhile).await
}

/// Checks that a node closes a connection that sends HTTP/2 without TLS.
pub(crate) async fn plaintext(target: &Target<'_>) -> u64 {
    let flood = flood(&target.node, &http2::opening(), &http2::opening(), 16, true).await;
    assert!(flood.closed, "a node accepts only TLS");
    1
}

/// Checks that a node refuses a client with no certificate, or with a self-signed one that has the right name.
pub(crate) async fn wrong_certificates(target: &Target<'_>) -> u64 {
    let own = rcgen::KeyPair::generate().unwrap();
    let names = [Role::Router.dns_name().to_owned()];
    let certificate = rcgen::CertificateParams::new(names).unwrap().self_signed(&own).unwrap();
    let key = PrivateKeyDer::try_from(own.serialize_der()).unwrap();
    let builder = || builder(&target.cluster.ready.ca, rustls::DEFAULT_VERSIONS);
    let forged = builder().with_client_auth_cert(vec![certificate.der().clone()], key).unwrap();
    for config in [forged, builder().with_no_client_auth()] {
        assert!(!is_served(target, config).await, "only certificates of the cluster's authority are served");
    }
    2
}

/// Checks that a node refuses TLS 1.2.
pub(crate) async fn downgrade(target: &Target<'_>) -> u64 {
    let config = builder(&target.cluster.ready.ca, &[&rustls::version::TLS12]).with_no_client_auth();
    assert!(!is_served(target, config).await, "TLS 1.2 is not served");
    1
}

/// Starts the configuration of a client that trusts the authority `ca`.
pub(crate) fn builder(
    ca: &Path,
    versions: &[&'static rustls::SupportedProtocolVersion],
) -> rustls::ConfigBuilder<ClientConfig, rustls::client::WantsClientCert> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca).unwrap()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(versions)
        .unwrap()
        .with_root_certificates(roots)
}

/// Performs a client handshake with a server that must present a certificate for `name`.
pub(crate) async fn tls_connect(
    address: &str,
    name: &'static str,
    config: ClientConfig,
) -> std::io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(name).unwrap();
    let handshake = TlsConnector::from(Arc::new(config)).connect(name, raw::dial(address).await);
    tokio::time::timeout(TEST_TIMEOUT, handshake).await.expect("an answer")
}

pub(crate) async fn responds(stream: &mut TlsStream<TcpStream>, bytes: &[u8]) -> bool {
    let written = stream.write_all(bytes).await.is_ok();
    let mut response = [0; 9];
    written && tokio::time::timeout(TEST_TIMEOUT, stream.read_exact(&mut response)).await.expect("an answer").is_ok()
}

/// Returns whether the node serves HTTP/2 to a client with this configuration.
async fn is_served(target: &Target<'_>, mut config: ClientConfig) -> bool {
    config.alpn_protocols = vec![b"h2".to_vec()];
    // In TLS 1.3, the client finishes its handshake before the server has checked the client certificate.
    match tls_connect(&target.node, Role::Node.dns_name(), config).await {
        Ok(mut stream) => responds(&mut stream, &http2::opening()).await,
        Err(_) => false,
    }
}
