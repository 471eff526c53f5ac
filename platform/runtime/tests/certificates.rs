//! Tests with certificates as operators obtain them: from `make-secrets.sh`, and from a CA that is renewed.

mod support;

use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use hansard_runtime::net::{BoxIo, Role, Tls, TlsPaths};
use rcgen::KeyPair;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use support::{Ca, NODE, ca, ca_of, identity};
use tokio_rustls::TlsConnector;

const ROUTER: &[&str] = &["router.hansard.internal"];

/// Returns whether a router and a node accept each other's certificates.
async fn handshake_succeeds(router: &TlsPaths, node: &TlsPaths) -> bool {
    let (router, node) = (Tls::load(router).unwrap(), Tls::load(node).unwrap());
    let (here, there) = tokio::io::duplex(64 << 10);
    let (here, there): (BoxIo, BoxIo) = (Box::new(here), Box::new(there));
    let (connected, accepted) = tokio::join!(router.connect(here, "node1:7400", Role::Node), node.accept(there));
    connected.is_ok() && accepted.is_ok_and(|(_, holder)| holder.is_some_and(|holder| holder.role == Role::Router))
}

/// Tries handshakes in both directions between a process whose certificate and trusted CA date from before a CA
/// renewal, and a process from after it.
async fn handshakes_across_renewal(before: &Ca, after: &Ca) -> [bool; 2] {
    let dir = tempfile::tempdir().unwrap();
    let paths_of = |name, ca, names| identity(dir.path(), name, ca, ca, names);
    let old = (paths_of("old-router", before, ROUTER), paths_of("old-node", before, NODE));
    let new = (paths_of("new-router", after, ROUTER), paths_of("new-node", after, NODE));
    [handshake_succeeds(&old.0, &new.1).await, handshake_succeeds(&new.0, &old.1).await]
}

// Promise links-are-encrypted.
/// This is why `components/cert-manager` configures the CA to keep its key.
#[tokio::test]
async fn ca_renewal_with_same_key_keeps_links_working() {
    let key = KeyPair::generate().unwrap();
    let before = ca_of(KeyPair::from_pem(&key.serialize_pem()).unwrap());
    assert_eq!(handshakes_across_renewal(&before, &ca_of(key)).await, [true, true]);
    assert_eq!(handshakes_across_renewal(&before, &ca()).await, [false, false], "a new CA key breaks the links");
}

// Promise links-are-encrypted.
#[tokio::test]
async fn make_secrets_ties_certificates_to_their_office() {
    let dir = tempfile::tempdir().unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/k8s/make-secrets.sh");
    let make = |offices| Command::new(&script).args(["--offices", offices]).arg(dir.path()).arg("chat").output();
    assert!(String::from_utf8_lossy(&make("boston,../x").unwrap().stderr).contains("../x"));
    assert!(make("boston,bangalore").unwrap().status.success());
    let paths_of = |name: &str| {
        let file = |end| dir.path().join(format!("{name}.{end}"));
        TlsPaths::mutual(file("crt"), file("key"), dir.path().join("ca.crt"))
    };
    assert!(handshake_succeeds(&paths_of("boston/router"), &paths_of("bangalore/node")).await);
    assert!(dir.path().join("boston/secrets.yaml").is_file());
    paths_of("bangalore/node").check_site("bangalore").unwrap();
    let refusal = paths_of("bangalore/node").check_site("boston").unwrap_err().to_string();
    assert!(refusal.contains("bangalore/node.crt") && refusal.contains("set site to bangalore"), "{refusal}");
}

#[test]
fn a_certificate_names_one_office_or_none() {
    let (dir, ca) = (tempfile::tempdir().unwrap(), ca());
    identity(dir.path(), "anywhere", &ca, &ca, NODE).check_site("boston").unwrap();
    let names = ["node.hansard.internal", "boston.office.hansard.internal", "denver.office.hansard.internal"];
    let refusal = identity(dir.path(), "both", &ca, &ca, &names).check_site("boston").unwrap_err().to_string();
    assert!(refusal.contains("several offices"), "{refusal}");
}

// Promise links-are-encrypted: Nodes, routers and clients accept the certificates of `make-secrets.sh`; an authority
// that keeps its key can be renewed at any time.
#[tokio::test]
async fn make_secrets_certificates_work_for_processes_and_clients() {
    const NAME: &str = "hansard.example.com";
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str| dir.path().join(name);
    std::fs::write(file("jwks.json"), "{\"keys\":[]}").unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/k8s/make-secrets.sh");
    let made = Command::new(script).arg(dir.path()).arg(file("jwks.json")).arg(NAME).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let internal_paths =
        |role: &str| TlsPaths::mutual(file(&format!("{role}.crt")), file(&format!("{role}.key")), file("ca.crt"));
    assert!(handshake_succeeds(&internal_paths("router"), &internal_paths("node")).await);

    let public = Tls::load(&TlsPaths::public(file("public.crt"), file("public.key"))).unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(file("public.crt")).unwrap()).unwrap();
    let client = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let (here, there) = tokio::io::duplex(64 << 10);
    let client = TlsConnector::from(Arc::new(client));
    let (connected, accepted) =
        tokio::join!(client.connect(ServerName::try_from(NAME).unwrap(), here), public.accept(Box::new(there)));
    connected.expect("clients accept it with --ca");
    accepted.unwrap();
}
