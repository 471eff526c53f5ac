//! Settings for the company's LDAP directory.

use std::path::PathBuf;

use hansard_ldap::{Config, Directory, DirectoryError, Secret};
use serde::{Deserialize, Serialize};

use crate::config::Hidden;

/// The settings of an LDAP directory. Without `urls` there is none.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LdapConfig {
    /// Its servers, in the order in which they are tried: `ldaps://HOST`, or `ldap://HOST`, where StartTLS encrypts.
    pub urls: Vec<String>,
    /// Speak `ldap://` in plaintext.
    pub plaintext: bool,
    /// The authorities that the servers' certificates must come from, PEM; the machine's if absent.
    pub ca: Option<PathBuf>,
    /// The account that the router binds as to read the directory.
    pub user: String,
    /// That account's password.
    pub password: Hidden,
    /// The base DN under which people and groups are searched.
    pub base: String,
    /// A filter that fits people.
    pub people: Option<String>,
    /// A filter that matches groups; if empty, no groups are imported.
    pub groups: Option<String>,
    /// The attribute that holds the permanent id of a person or group.
    pub id: Option<String>,
    /// The attribute that people sign in with.
    pub user_name: Option<String>,
    /// A filter that fits operators.
    pub operators: Option<String>,
    /// The interval between polls of the directory, in seconds.
    pub look_seconds: u64,
    /// How many people the company's directory may lock out within an hour, by LDAP or SCIM. A larger number is treated
    /// as a mistake.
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
    /// Whether there is a directory.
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
