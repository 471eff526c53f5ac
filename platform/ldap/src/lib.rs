//! People and groups of a directory that speaks LDAP, such as Active Directory and OpenLDAP, and the check of their passwords.
//!
//! [`Directory::find`] says who signs in by a name, and [`Claimant::check`] has the directory itself check the password, by a bind. [`Directory::look`] says who is there, and reads the entries that
//! have changed since the look before; [`Directory::groups`] does the same for groups. What the servers send is read within bounds, and what
//! ldap3 panics at ends a question, not the process.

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
pub use snapshot::{Look, Marks, There};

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
