//! How to connect to a directory, and what to read from it.

use std::fmt;
use std::path::PathBuf;

use ldap3::{LdapError, parse_filter};

/// A text that is shown to nobody.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// How to connect to a directory, and what to read from it.
#[derive(Debug, Clone, Default)]
pub struct Config {
    /// Its servers, in the order in which they are tried: `ldaps://HOST`, or `ldap://HOST`, where StartTLS encrypts.
    pub urls: Vec<String>,
    /// `ldap://` is spoken in plaintext: whoever is on the way reads passwords.
    pub plaintext: bool,
    /// The authorities that the servers' certificates must come from, PEM; the machine's if absent.
    pub ca: Option<PathBuf>,
    /// As whom it is read.
    pub user: String,
    /// That account's password.
    pub password: Secret,
    /// Below what people and groups are looked for.
    pub base: String,
    /// A filter that fits people; told by the kind of directory if absent.
    pub people: Option<String>,
    /// A filter that fits groups; likewise. Empty: groups are not read.
    pub groups: Option<String>,
    /// The attribute that names people and groups for good; likewise.
    pub id: Option<String>,
    /// The attribute that people sign in with; likewise.
    pub user_name: Option<String>,
    /// A filter that fits operators among people; nobody is one by the directory if absent.
    pub operators: Option<String>,
}

/// Why a directory can't be used, or does not answer as it should.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    /// An address is none.
    #[error("invalid ldap_urls entry {0:?}: expected ldaps://HOST[:PORT] or ldap://HOST[:PORT]")]
    Url(String),
    /// Something must be said.
    #[error("{0} is required when ldap_urls is set")]
    Empty(&'static str),
    /// A filter can't be read.
    #[error("invalid {0} {1:?}: expected an LDAP filter, such as (objectClass=person)")]
    Filter(&'static str, String),
    /// The authorities can't be read.
    #[error("cannot read the CA certificates in {path}: {why}; set ldap_ca to a PEM file")]
    Roots {
        /// The file.
        path: PathBuf,
        /// Why.
        why: String,
    },
    /// No server answers.
    #[error("no LDAP server is available; {url}: {why}")]
    Unreachable {
        /// The last one that was tried.
        url: String,
        /// What went wrong there.
        why: String,
    },
    /// It does not let Hansard read.
    #[error("the LDAP server rejected ldap_user and ldap_password: {0}")]
    Account(String),
    /// It answers something else than what was asked for.
    #[error("the LDAP server refused the request ({code}): {why}")]
    Refused {
        /// LDAP's result code.
        code: u32,
        /// In its words.
        why: String,
    },
    /// The connection broke, or an answer took too long.
    #[error("the LDAP connection failed: {0}")]
    Broken(String),
    /// What came is not what ldap3 can read.
    #[error("the server's response is not valid LDAP: check the port in ldap_urls")]
    NotLdap,
    /// More than can be right.
    #[error("the directory has more than {0} matching entries: narrow ldap_base, ldap_people or ldap_groups")]
    TooMany(usize),
}

impl From<LdapError> for DirectoryError {
    fn from(error: LdapError) -> Self {
        match error {
            LdapError::LdapResult { result } => Self::Refused { code: result.rc, why: said(&result.text) },
            other => Self::Broken(other.to_string()),
        }
    }
}

/// What a server says of a refusal, in a line.
pub(crate) fn said(text: &str) -> String {
    let line: String = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).take(200).collect();
    if line.trim().is_empty() { "no reason given".to_owned() } else { line.trim().to_owned() }
}

impl Config {
    pub(crate) fn check(&self) -> Result<(), DirectoryError> {
        if self.urls.is_empty() {
            return Err(DirectoryError::Empty("ldap_urls"));
        }
        if let Some(wrong) = self.urls.iter().find(|url| !is_server(url)) {
            return Err(DirectoryError::Url(wrong.clone()));
        }
        if self.base.is_empty() {
            return Err(DirectoryError::Empty("ldap_base"));
        }
        // Servers take a name without a password for somebody who does not want to say who it is.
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

/// Whether it names a server, and nothing else.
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
    fn what_would_not_work_is_said_before_anybody_is_asked() {
        config().check().unwrap();
        for url in ["ldap://127.0.0.1:7389", "ldaps://[::1]:636/", "ldap://dc"] {
            assert!(is_server(url), "{url}");
        }
        for url in
            ["dc1.example.com", "https://dc1", "ldap://", "ldap:///dc=x", "ldap://dc:x", "ldap://a b", "ldap://u@dc"]
        {
            assert!(!is_server(url), "{url}");
        }
        let nameless = Config { user: "cn=reader".to_owned(), ..config() };
        assert!(matches!(nameless.check(), Err(DirectoryError::Empty("ldap_password"))));
        for filter in ["cn=x", "(cn=x", "(&)x"] {
            let wrong = Config { people: Some(filter.to_owned()), ..config() };
            assert!(matches!(wrong.check(), Err(DirectoryError::Filter("ldap_people", _))), "{filter}");
        }
        assert!(!format!("{:?}", Secret("s3".to_owned())).contains("s3"));
    }
}
