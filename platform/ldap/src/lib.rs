//! Reads users and groups from an LDAP directory, such as Active Directory or OpenLDAP, and checks their passwords.
//!
//! A password is checked by binding to the directory as the user. To keep accounts in sync, the directory is listed
//! repeatedly, and only the entries that have changed since the previous listing are read in full. All responses are
//! subject to size limits, and a panic in ldap3 fails one request, not the process.

mod ber;
mod config;
mod entry;
mod groups;
mod link;
mod person;
mod sign_in;
mod snapshot;
mod wire;

pub use config::{Config, DirectoryError, Secret};
pub use groups::{Group, KnownGroups};
pub use person::Person;
pub use sign_in::{Claimant, SignIn};
pub use snapshot::{DirectorySnapshot, Marks, PersonEntry};

use tokio::sync::OnceCell;

use person::Kind;

/// A client for a directory. Each operation opens its own connection to the first server that responds.
#[derive(Debug)]
pub struct Directory {
    config: Config,
    /// Detected on the first connection.
    kind: OnceCell<Kind>,
}

impl Directory {
    /// Validates the configuration and creates a client, without connecting.
    pub fn new(config: Config) -> Result<Self, DirectoryError> {
        config.check()?;
        Ok(Self { config, kind: OnceCell::new() })
    }
}
