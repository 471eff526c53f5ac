//! Settings for the company's LDAP directory.

use std::path::PathBuf;

use hansard_ldap::{Config, Directory, DirectoryError, Secret};
use serde::{Deserialize, Serialize};

use crate::config::Hidden;

/// The LDAP settings. LDAP is disabled if `urls` is empty.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LdapConfig {
    /// The servers, in the order in which they are tried: `ldaps://HOST`, or `ldap://HOST` for StartTLS.
    pub urls: Vec<String>,
    /// Whether `ldap://` connections use plaintext instead of StartTLS.
    pub plaintext: bool,
    /// A PEM file with the CAs that must have signed the servers' certificates. Defaults to the system's CAs.
    pub ca: Option<PathBuf>,
    /// The account that the router binds as to read the directory.
    pub user: String,
    pub password: Hidden,
    /// The base DN for user and group searches.
    pub base: String,
    /// A filter that matches users.
    pub people: Option<String>,
    /// A filter that matches groups; if empty, no groups are imported.
    pub groups: Option<String>,
    /// The attribute that holds the permanent id of a user or group.
    pub id: Option<String>,
    /// The attribute that holds the user name for sign-in.
    pub user_name: Option<String>,
    /// A filter that matches operators.
    pub operators: Option<String>,
    pub look_seconds: u64,
    /// The maximum number of users that LDAP or SCIM may deactivate within an hour. More are treated as a mistake.
    pub most_leavers: usize,
    /// How many wrong passwords for one account are passed to the directory before further attempts must wait.
    pub wrong_passwords: u32,
}

impl Default for LdapConfig {
    fn default() -> Self {
        Self {
            urls: vec![],
            plaintext: false,
            ca: None,
            user: String::new(),
            password: Hidden::default(),
            base: String::new(),
            people: None,
            groups: None,
            id: None,
            user_name: None,
            operators: None,
            look_seconds: 30,
            most_leavers: 50,
            wrong_passwords: 3,
        }
    }
}

impl LdapConfig {
    pub fn is_set(&self) -> bool {
        !self.urls.is_empty()
    }

    /// Builds the directory client, without contacting a server.
    pub fn directory(&self) -> Result<Directory, DirectoryError> {
        Directory::new(Config {
            urls: self.urls.clone(),
            plaintext: self.plaintext,
            ca: self.ca.clone(),
            user: self.user.clone(),
            password: Secret(self.password.0.clone()),
            base: self.base.clone(),
            people: self.people.clone(),
            groups: self.groups.clone(),
            id: self.id.clone(),
            user_name: self.user_name.clone(),
            operators: self.operators.clone(),
        })
    }
}
