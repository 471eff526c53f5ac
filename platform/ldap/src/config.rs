//! How to connect to a directory, and what to read from it.

use std::fmt;
use std::path::PathBuf;

use ldap3::{LdapError, parse_filter};

/// A string that is hidden from `Debug` output.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

#[derive(Debug, Clone, Default)]
pub struct Config {
    /// The servers, in the order in which they are tried: `ldaps://HOST`, or `ldap://HOST` with StartTLS.
    pub urls: Vec<String>,
    /// Disables StartTLS for `ldap://`, which exposes passwords to anyone on the network path.
    pub plaintext: bool,
    /// A PEM file of the CAs that may issue the servers' certificates. Defaults to the system's CAs.
    pub ca: Option<PathBuf>,
    /// The account with which the directory is read.
    pub user: String,
    pub password: Secret,
    /// The base DN under which users and groups are searched.
    pub base: String,
    /// The filter that matches users. The default depends on the kind of directory.
    pub people: Option<String>,
    /// The filter that matches groups. The default depends on the kind of directory. If empty, groups are not read.
    pub groups: Option<String>,
    /// The attribute that holds the permanent id of users and groups. The default depends on the kind of directory.
    pub id: Option<String>,
    /// The attribute that holds the sign-in name. The default depends on the kind of directory.
    pub user_name: Option<String>,
    /// The filter that matches the users who are operators. If unset, the directory makes no user an operator.
    pub operators: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    #[error("invalid ldap_urls entry {0:?}: expected ldaps://HOST[:PORT] or ldap://HOST[:PORT]")]
    Url(String),
    /// The named setting is required, but empty.
    #[error("{0} is required when ldap_urls is set")]
    Empty(&'static str),
    #[error("invalid {0} {1:?}: expected an LDAP filter, such as (objectClass=person)")]
    Filter(&'static str, String),
    #[error("cannot read the CA certificates in {path}: {why}; set ldap_ca to a PEM file")]
    Roots { path: PathBuf, why: String },
    #[error("no LDAP server is available; {url}: {why}")]
    Unreachable {
        /// The last server that was tried.
        url: String,
        why: String,
    },
    #[error("the LDAP server rejected ldap_user and ldap_password: {0}")]
    Account(String),
    #[error("the LDAP server refused the request ({code}): {why}")]
    Refused {
        /// The LDAP result code.
        code: u32,
        /// The server's diagnostic message.
        why: String,
    },
    /// The connection failed or timed out.
    #[error("the LDAP connection failed: {0}")]
    Broken(String),
    /// ldap3 could not parse the response.
    #[error("the server's response is not valid LDAP: check the port in ldap_urls")]
    NotLdap,
    #[error("the directory has more than {0} matching entries: narrow ldap_base, ldap_people or ldap_groups")]
    TooMany(usize),
}

impl From<LdapError> for DirectoryError {
    fn from(error: LdapError) -> Self {
        match error {
            LdapError::LdapResult { result } => Self::Refused { code: result.rc, why: diagnostic_line(&result.text) },
            other => Self::Broken(other.to_string()),
        }
    }
}

/// Formats a server's diagnostic message as a single line of at most 200 characters.
pub(crate) fn diagnostic_line(text: &str) -> String {
    let line: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect();
    if line.trim().is_empty() { "no reason given".to_owned() } else { line.trim().to_owned() }
}

impl Config {
    pub(crate) fn check(&self) -> Result<(), DirectoryError> {
        if self.urls.is_empty() {
            return Err(DirectoryError::Empty("ldap_urls"));
        }
        if let Some(invalid) = self.urls.iter().find(|url| !is_server(url)) {
            return Err(DirectoryError::Url(invalid.clone()));
        }
        if self.base.is_empty() {
            return Err(DirectoryError::Empty("ldap_base"));
        }
        // Servers treat a bind with a name but no password as anonymous.
        if !self.user.is_empty() && self.password.0.is_empty() {
            return Err(DirectoryError::Empty("ldap_password"));
        }
        for (name, filter) in
            [("ldap_people", &self.people), ("ldap_groups", &self.groups), ("ldap_operators", &self.operators)]
        {
            let Some(filter) = filter.as_deref().filter(|filter| !filter.is_empty()) else { continue };
            if !filter.starts_with('(') || parse_filter(filter).is_err() {
                return Err(DirectoryError::Filter(name, filter.to_owned()));
            }
        }
        Ok(())
    }
}

/// Returns whether `url` is an LDAP URL with only a host and an optional port.
fn is_server(url: &str) -> bool {
    let rest = url.strip_prefix("ldaps://").or_else(|| url.strip_prefix("ldap://"));
    let Some(authority) = rest.map(|rest| rest.strip_suffix('/').unwrap_or(rest)) else { return false };
    let host = match authority.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => {
            if port.parse::<u16>().is_err() {
                return false;
            }
            host
        }
        _ => authority,
    };
    !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config() -> Config {
        Config { urls: vec!["ldaps://dc1.example.com".to_owned()], base: "dc=example".to_owned(), ..Config::default() }
    }

    #[test]
    fn invalid_config_is_rejected_without_connecting() {
        config().check().unwrap();
        for url in ["ldap://127.0.0.1:7389", "ldaps://[::1]:636/", "ldap://dc"] {
            assert!(is_server(url), "{url}");
        }
        for url in
            ["dc1.example.com", "https://dc1", "ldap://", "ldap:///dc=x", "ldap://dc:x", "ldap://a b", "ldap://u@dc"]
        {
            assert!(!is_server(url), "{url}");
        }
        let no_password = Config { user: "cn=reader".to_owned(), ..config() };
        assert!(matches!(no_password.check(), Err(DirectoryError::Empty("ldap_password"))));
        for filter in ["cn=x", "(cn=x", "(&)x"] {
            let invalid = Config { people: Some(filter.to_owned()), ..config() };
            assert!(matches!(invalid.check(), Err(DirectoryError::Filter("ldap_people", _))), "{filter}");
        }
        assert!(!format!("{:?}", Secret("s3".to_owned())).contains("s3"));
    }
}
