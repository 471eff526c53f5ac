//! Tests of the check that a process runs on its own certificate before using it.

// Promise bad-input-is-refused.

mod support;

use hansard_runtime::net::{Role, TlsPaths};
use rcgen::{CertificateParams, KeyPair, date_time_ymd};
use support::{NODE, ca, identity};

fn refused(paths: &TlsPaths, role: Role) -> String {
    paths.check(role).unwrap_err().to_string()
}

#[test]
fn check_error_names_the_invalid_file() {
    let directory = tempfile::tempdir().unwrap();
    let (ours, theirs) = (ca(), ca());
    let good = identity(directory.path(), "good", &ours, &ours, NODE);
    good.check(Role::Node).unwrap();
    assert!(refused(&good, Role::Router).contains("good.pem"));
    let foreign = identity(directory.path(), "foreign", &theirs, &ours, NODE);
    assert!(refused(&foreign, Role::Node).contains("foreign.pem"));
    let missing = TlsPaths { key: directory.path().join("none.key"), ..good.clone() };
    assert!(refused(&missing, Role::Node).contains("none.key"));
    let wrong_key = TlsPaths { key: foreign.key.clone(), ..good.clone() };
    assert!(refused(&wrong_key, Role::Node).contains("key belongs to the certificate"));
}

// Promise faults-are-visible.
#[test]
fn expired_certificate_is_refused_for_mutual_and_public_use() {
    let directory = tempfile::tempdir().unwrap();
    let ca = ca();
    let mutual = identity(directory.path(), "old", &ca, &ca, NODE);
    let key = KeyPair::generate().unwrap();
    let mut params = CertificateParams::new(["node.hansard.internal".to_owned()]).unwrap();
    (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2021, 1, 1));
    std::fs::write(&mutual.cert, params.signed_by(&key, &ca).unwrap().pem()).unwrap();
    std::fs::write(&mutual.key, key.serialize_pem()).unwrap();
    let public = TlsPaths::public(&mutual.cert, &mutual.key);
    for paths in [&mutual, &public] {
        let message = refused(paths, Role::Node);
        assert!(message.contains("old.pem") && message.contains("expired"), "{message}");
    }
    let fresh = identity(directory.path(), "fresh", &ca, &ca, &["chat.example"]);
    TlsPaths::public(&fresh.cert, &fresh.key).check(Role::Router).unwrap();
}

#[test]
fn utf16_pem_files_are_accepted() {
    let directory = tempfile::tempdir().unwrap();
    let ca = ca();
    let paths = identity(directory.path(), "saved", &ca, &ca, NODE);
    for file in [&paths.cert, &paths.key, paths.ca.as_ref().unwrap()] {
        let text = std::fs::read_to_string(file).unwrap();
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        std::fs::write(file, utf16).unwrap();
    }
    paths.check(Role::Node).unwrap();
}
