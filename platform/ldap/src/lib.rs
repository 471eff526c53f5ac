//! Reads people and groups from an LDAP directory, such as Active Directory or OpenLDAP, and checks their passwords.
//!
//! The directory itself checks a password, by a bind. To keep accounts in step, the directory is listed repeatedly, and
//! only the entries that have changed since the previous listing are read in full. Everything that servers send is read
//! within bounds, and a panic in ldap3 fails one request, not the process.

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

/// A directory. Each question has a connection of its own, to the first of its servers that answers.
#[derive(Debug)]
pub struct Directory {
    config: Config,
    /// Told by the servers themselves.
    kind: OnceCell<Kind>,
}

impl Directory {
    /// Nobody is asked yet.
    ///
    /// # Errors
    /// The configuration would not do what was meant.
    pub fn new(config: Config) -> Result<Self, DirectoryError> {
        config.check()?;
        Ok(Self { config, kind: OnceCell::new() })
    }
}
