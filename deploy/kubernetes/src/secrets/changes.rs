//! Decides which Secrets to write, without I/O.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use hansard_dev::signing::SigningKey;
use hansard_storage::{ClusterKey, Keyring};

use super::secret::Secret;
use crate::authority::{Authority, BUNDLE_FILE, ROLES, role_names, self_signed};
use crate::folder::parse_office;

pub(super) const CA: &str = "hansard-ca";
pub(super) const PUBLIC: &str = "hansard-router-public";
pub(super) const JWKS: &str = "hansard-jwks";
pub(super) const OPERATOR_KEY: &str = "hansard-operator-key";
pub(super) const CLUSTER_KEY: &str = "hansard-cluster-key";

const CLUSTER_KEY_FILE: &str = "cluster.key";
const SIGNING_KEY_FILE: &str = "signing.key";

pub(super) fn role_secret(role: &str) -> String {
    format!("hansard-{role}-tls")
}

#[derive(Debug, Default, Args)]
pub(crate) struct CertificateArgs {
    /// Issue the certificates of nodes, routers and workers.
    #[arg(long)]
    pub(super) internal: bool,
    /// The office that these certificates name.
    #[arg(long, value_name = "NAME", value_parser = parse_office)]
    pub(super) office: Option<String>,
    /// Issue a self-signed public certificate for these host names.
    #[arg(long, value_delimiter = ',', value_name = "HOST,...")]
    pub(super) public: Vec<String>,
}

#[derive(Debug, Default, Args)]
pub(crate) struct KeyArgs {
    /// Create a key that signs operator tokens, and the key set with which routers verify them.
    #[arg(long)]
    pub(super) jwks: bool,
    /// Create the cluster key.
    #[arg(long)]
    pub(super) cluster_key: bool,
    /// Fail instead of creating a key that other offices must share.
    #[arg(long)]
    pub(super) shared_keys: bool,
    /// Add a cluster key if this counter has risen.
    #[arg(long, default_value_t = 0, value_name = "N")]
    pub(super) key_rotation: u32,
    /// The counter for replacing the CA.
    #[arg(long, default_value_t = 0, value_name = "N")]
    pub(super) ca_rotation: u32,
}

/// What the nodes will start from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Empty,
    Backup,
    Volumes,
}

pub(super) struct Changes {
    current: BTreeMap<String, Secret>,
    /// In the order in which to write them, so that a key is stored before anything that is derived from it.
    pub(super) writes: Vec<Secret>,
    now_s: u64,
}

impl Changes {
    pub(super) fn new(current: BTreeMap<String, Secret>, now_s: u64) -> Self {
        Self { current, writes: Vec::new(), now_s }
    }

    /// Creates what is missing, renews what is due, and adds a cluster key on request.
    pub(super) fn prepare(&mut self, certificates: &CertificateArgs, keys: &KeyArgs, origin: Origin) -> Result<()> {
        if certificates.internal {
            self.create_authority(keys, origin)?;
        }
        self.issue(certificates, true)?;
        if keys.ca_rotation > self.current.get(CA).map_or(0, Secret::rotation) {
            self.check_replaceable()?;
        }
        if keys.jwks && !self.current.contains_key(JWKS) {
            self.create_jwks(keys)?;
        }
        if keys.cluster_key && !self.current.contains_key(CLUSTER_KEY) {
            self.create_cluster_key(keys, origin)?;
        }
        self.rotate_cluster_key(keys.key_rotation, origin)
    }

    /// Reissues the managed certificates that expire soon, or whose names or CAs have changed.
    pub(super) fn issue(&mut self, args: &CertificateArgs, creates: bool) -> Result<()> {
        if let Some(authority) = self.current.get(CA).filter(|_| args.internal).map(Secret::authority).transpose()? {
            for (name, role) in ROLES {
                let (names, bundle) = (role_names(role, args.office.as_deref()), authority.bundle());
                if let Some(mut secret) = self.writable(&role_secret(name), creates)
                    && (secret.needs_renewal(&names, self.now_s) || secret.file(BUNDLE_FILE)? != bundle)
                {
                    secret.set_identity(&authority.issue(&names, self.now_s)?, &names, self.now_s);
                    secret.set_file(BUNDLE_FILE, &bundle);
                    self.write(secret);
                }
            }
        }
        if !args.public.is_empty()
            && let Some(mut secret) = self.writable(PUBLIC, creates)
            && secret.needs_renewal(&args.public, self.now_s)
        {
            secret.set_identity(&self_signed(&args.public, self.now_s)?, &args.public, self.now_s);
            self.write(secret);
        }
        Ok(())
    }

    /// Checks that a new CA would reach all processes.
    pub(super) fn check_replaceable(&self) -> Result<()> {
        let is_managed = |(name, _): &(&str, _)| self.current.get(&role_secret(name)).is_some_and(Secret::is_managed);
        ensure!(
            self.current.contains_key(CA) && ROLES.iter().all(is_managed),
            "`rotation.ca` cannot replace the CA, because the chart did not issue all internal certificates: see \
             \"Rotate keys and certificates\" in the manual"
        );
        Ok(())
    }

    fn writable(&self, name: &str, creates: bool) -> Option<Secret> {
        match self.current.get(name) {
            Some(secret) => secret.is_managed().then(|| secret.clone()),
            None => creates.then(|| Secret::new_tls(name)),
        }
    }

    fn write(&mut self, secret: Secret) {
        self.current.insert(secret.name().to_owned(), secret.clone());
        self.writes.push(secret);
    }

    fn create_authority(&mut self, keys: &KeyArgs, origin: Origin) -> Result<()> {
        if self.current.contains_key(CA) {
            return Ok(());
        }
        let (present, missing): (Vec<_>, Vec<_>) =
            ROLES.iter().map(|(name, _)| role_secret(name)).partition(|name| self.current.contains_key(name));
        if !present.is_empty() {
            let is_orphaned = present.iter().any(|name| self.current[name].is_managed());
            ensure!(!is_orphaned, "the Secret {CA} is missing, so the certificates cannot be renewed: restore it");
            // Only workers need the last of the Secrets.
            if let Some(name) = missing.iter().find(|name| **name != role_secret("worker")) {
                bail!("the Secret {name} is missing: issue it with the CA of {}", present[0]);
            }
            return Ok(());
        }
        refuse_if_shared(CA, keys)?;
        ensure!(
            origin != Origin::Volumes,
            "the nodes have volumes, but the Secret {CA} and their certificates are missing: restore them, or create \
             {CA} from the ca.crt and ca.key of `hansard key certificates`"
        );
        let mut secret = Secret::new(CA);
        secret.set_authority(&Authority::generate(self.now_s)?);
        secret.set_rotation(keys.ca_rotation);
        self.write(secret);
        Ok(())
    }

    fn create_jwks(&mut self, keys: &KeyArgs) -> Result<()> {
        if !self.current.contains_key(OPERATOR_KEY) {
            refuse_if_shared(JWKS, keys)?;
            let mut secret = Secret::new(OPERATOR_KEY);
            secret.set_file(SIGNING_KEY_FILE, &SigningKey::generate_pem()?);
            self.write(secret);
        }
        let key = SigningKey::parse(&self.current[OPERATOR_KEY].file(SIGNING_KEY_FILE)?, OPERATOR_KEY)?;
        let mut secret = Secret::new(JWKS);
        secret.set_file("jwks.json", &key.jwks().to_string());
        self.write(secret);
        Ok(())
    }

    fn create_cluster_key(&mut self, keys: &KeyArgs, origin: Origin) -> Result<()> {
        refuse_if_shared(CLUSTER_KEY, keys)?;
        ensure!(
            origin == Origin::Empty,
            "the Secret {CLUSTER_KEY} is missing, and a new key could not decrypt existing data or backups: create it \
             from your escrow copy, or with `hansard key make` if nothing is encrypted yet"
        );
        let mut secret = Secret::new(CLUSTER_KEY);
        secret.set_file(CLUSTER_KEY_FILE, &Keyring::new(ClusterKey::generate()?).text());
        secret.set_rotation(keys.key_rotation);
        self.write(secret);
        Ok(())
    }

    fn rotate_cluster_key(&mut self, counter: u32, origin: Origin) -> Result<()> {
        if counter <= self.current.get(CLUSTER_KEY).map_or(0, Secret::rotation) {
            return Ok(());
        }
        let secret = self.current.get(CLUSTER_KEY).cloned();
        let mut secret = secret.with_context(|| format!("there is no Secret {CLUSTER_KEY} to rotate"))?;
        // A new cluster inherits the counter from its values. An added key would be missing from the escrow copy.
        if origin == Origin::Volumes {
            let keys = Keyring::parse(&secret.file(CLUSTER_KEY_FILE)?)?.with(ClusterKey::generate()?)?;
            secret.set_file(CLUSTER_KEY_FILE, &keys.text());
        }
        secret.set_rotation(counter);
        self.write(secret);
        Ok(())
    }
}

fn refuse_if_shared(name: &str, keys: &KeyArgs) -> Result<()> {
    ensure!(
        !keys.shared_keys,
        "the Secret {name} is missing, and all offices must share it: copy it from another office, or pass `--set \
         office.createKeys=true` if this is the first office of a new cluster"
    );
    Ok(())
}
