//! The settings of the push worker, and what can be wrong with them.

use std::path::PathBuf;

use hansard_domain::meta::accounts::push::is_host_pattern;

/// Push services that can be allowed: each has a queue and connections of its own.
const MAX_HOSTS: usize = 32;

/// The settings of the push worker.
#[derive(Clone)]
pub struct PushConfig {
    /// The file with the VAPID key: P-256, PKCS #8, PEM.
    pub key: PathBuf,
    /// Where push services reach the operators: a `mailto:` or `https:` address.
    pub contact: String,
    /// The push services that may be posted to.
    pub hosts: Vec<String>,
    /// An HTTP proxy; empty for none.
    pub proxy: String,
    /// Authorities that count besides the machine's, PEM.
    pub ca: Option<PathBuf>,
}

/// Why the worker does not start.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The key can't be read.
    #[error("cannot load vapid_key {0:?} ({1}): create a key with `hansard key vapid FILE`")]
    Key(PathBuf, String),
    /// Push services would refuse the contact.
    #[error(
        "invalid contact {0:?}: expected an address where push services can reach you, such as \
         mailto:it@example.com; Apple refuses localhost"
    )]
    Contact(String),
    /// The allow-list is none.
    #[error(
        "invalid push_hosts {0:?}: expected 1 to {MAX_HOSTS} lower-case host names, such as fcm.googleapis.com or \
         *.push.apple.com"
    )]
    Hosts(Vec<String>),
    /// The proxy's address is none. It is not shown, since it may hold a password.
    #[error("invalid proxy: expected http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")]
    Proxy,
    /// The authorities can't be read.
    #[error("cannot load a certificate from push_ca {0:?}: set it to a readable PEM file")]
    Authorities(PathBuf),
}

impl PushConfig {
    pub(crate) fn check(&self) -> Result<(), ConfigError> {
        let address = self.contact.strip_prefix("mailto:").or_else(|| self.contact.strip_prefix("https://"));
        if !address.is_some_and(|it| it.contains('.') && !it.contains("localhost") && !it.contains([' ', '<'])) {
            return Err(ConfigError::Contact(self.contact.clone()));
        }
        if !(1..=MAX_HOSTS).contains(&self.hosts.len()) || !self.hosts.iter().all(|host| is_host_pattern(host)) {
            return Err(ConfigError::Hosts(self.hosts.clone()));
        }
        Ok(())
    }
}
