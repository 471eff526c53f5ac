use hansard_storage::Keyring;

use super::*;
use crate::authority::DAY_S;

const NOW_S: u64 = 1_800_000_000;

#[derive(Default)]
struct Namespace(BTreeMap<String, Secret>);

fn certificates() -> CertificateArgs {
    CertificateArgs { internal: true, office: None, public: vec!["chat.example.com".into()] }
}

fn keys() -> KeyArgs {
    KeyArgs { jwks: true, cluster_key: true, ..KeyArgs::default() }
}

impl Namespace {
    fn installed() -> Self {
        let mut namespace = Self::default();
        namespace.prepare(&keys(), Origin::Empty).unwrap();
        namespace
    }

    /// Returns the names of the Secrets that were written.
    fn change(&mut self, now_s: u64, decide: impl FnOnce(&mut Changes) -> Result<()>) -> Result<Vec<String>> {
        let mut changes = Changes::new(self.0.clone(), now_s);
        decide(&mut changes)?;
        let names: Vec<_> = changes.writes.iter().map(|secret| secret.name().to_owned()).collect();
        self.0.extend(names.iter().cloned().zip(changes.writes));
        Ok(names)
    }

    fn prepare(&mut self, keys: &KeyArgs, origin: Origin) -> Result<Vec<String>> {
        self.change(NOW_S, |changes| changes.prepare(&certificates(), keys, origin))
    }

    fn renew(&mut self, days: u64) -> Vec<String> {
        self.change(NOW_S + days * DAY_S, |changes| changes.issue(&certificates(), false)).unwrap()
    }

    fn keyring(&self) -> Keyring {
        Keyring::parse(&self.0[CLUSTER_KEY].file("cluster.key").unwrap()).unwrap()
    }
}

#[test]
fn interrupted_run_is_completed_without_changing_what_it_wrote() {
    let mut complete = Namespace::default();
    let written = complete.prepare(&keys(), Origin::Empty).unwrap();
    assert_eq!(written.len(), 8);
    for count in 0..=written.len() {
        let mut partial =
            Namespace(written[..count].iter().map(|name| (name.clone(), complete.0[name].clone())).collect());
        assert_eq!(partial.prepare(&keys(), Origin::Empty).unwrap(), written[count..]);
    }
}

#[test]
fn only_managed_certificates_are_renewed_before_they_expire() {
    let mut namespace = Namespace::installed();
    namespace.0.get_mut(PUBLIC).unwrap().set_file("tls.crt", "from a trusted CA");
    assert!(namespace.renew(300).is_empty());
    assert_eq!(namespace.renew(310), ["hansard-node-tls", "hansard-router-tls", "hansard-worker-tls"]);
    assert!(namespace.renew(311).is_empty());
}

#[test]
fn certificates_of_another_ca_get_no_new_ca_and_no_rotation() {
    let mut namespace = Namespace::installed();
    namespace.0.retain(|name, _| name != CA && name != "hansard-worker-tls");
    assert!(namespace.prepare(&keys(), Origin::Volumes).unwrap_err().to_string().contains("cannot be renewed"));
    for name in ["hansard-node-tls", "hansard-router-tls"] {
        namespace.0.get_mut(name).unwrap().set_file("tls.crt", "from another CA");
    }
    assert!(namespace.prepare(&keys(), Origin::Volumes).unwrap().is_empty());
    let error = namespace.prepare(&KeyArgs { ca_rotation: 1, ..keys() }, Origin::Volumes).unwrap_err();
    assert!(error.to_string().contains("did not issue"));
}

#[test]
fn keys_are_not_created_for_existing_data_or_for_a_further_office() {
    let error = |keys: &KeyArgs, origin| Namespace::default().prepare(keys, origin).unwrap_err().to_string();
    assert!(error(&keys(), Origin::Volumes).contains(CA));
    assert!(error(&keys(), Origin::Backup).contains(CLUSTER_KEY));
    assert!(error(&KeyArgs { shared_keys: true, ..keys() }, Origin::Empty).contains("another office"));
    let mut namespace = Namespace::installed();
    namespace.0.remove(CLUSTER_KEY);
    assert!(namespace.prepare(&keys(), Origin::Volumes).unwrap_err().to_string().contains("escrow"));
}

#[test]
fn raised_counter_adds_one_cluster_key_and_keeps_the_old_one() {
    let mut namespace = Namespace::installed();
    let old = namespace.keyring();
    // The counter is repeated, rolled back, and raised again.
    for key_rotation in [1, 1, 0, 1] {
        namespace.prepare(&KeyArgs { key_rotation, ..keys() }, Origin::Volumes).unwrap();
        assert_eq!(&namespace.keyring().keys()[1..], old.keys());
    }
}

#[test]
fn restored_cluster_inherits_the_counter_without_a_new_key() {
    let mut namespace = Namespace::installed();
    let old = namespace.keyring();
    for origin in [Origin::Backup, Origin::Volumes] {
        namespace.prepare(&KeyArgs { key_rotation: 3, ..keys() }, origin).unwrap();
        assert_eq!(namespace.keyring(), old);
    }
}
