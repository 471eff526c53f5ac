//! Checks a password by binding to the directory as the user. The password is never stored.

use ldap3::{Scope, ldap_escape};

use crate::Directory;
use crate::config::DirectoryError;
use crate::entry::Entry;
use crate::link::Link;
use crate::person::{Kind, Person};

/// The result codes of a refused sign-in: invalidCredentials, constraintViolation (a locked account),
/// unwillingToPerform and insufficientAccessRights.
const REFUSAL_CODES: [u32; 4] = [49, 19, 53, 50];
/// Active Directory's diagnostics for a correct password that has expired, or must be changed at the next sign-in.
const MUST_CHANGE_DIAGNOSTICS: [&str; 2] = ["data 532,", "data 773,"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SignIn {
    Accepted {
        person: Box<Person>,
        /// Whether the user matches the operator filter.
        operator: bool,
    },
    /// The password is correct, but the user must change it before signing in anywhere.
    MustChange,
    /// The password is wrong, or the account may not sign in.
    Refused,
}

/// The user to whom a user name belongs, before the password is checked.
pub struct Claimant {
    link: Link,
    dn: String,
    person: Box<Person>,
    operator: bool,
}

impl Directory {
    /// Finds the user with this sign-in name. Returns `None` if there is no such user or several, or if the account is
    /// inactive.
    pub async fn find(&self, name: &str) -> Result<Option<Claimant>, DirectoryError> {
        // Active Directory users may enter `DOMAIN\user`.
        let name = name.rsplit_once('\\').map_or(name, |(_, name)| name).trim();
        if name.is_empty() {
            return Ok(None);
        }
        let (mut link, kind) = self.connect().await?;
        let names = kind.names(&self.config);
        let wanted = names.attributes();
        let by_short_name = |name: &str| format!("(sAMAccountName={})", ldap_escape(name));
        let mut name_filter = format!("({}={})", names.user_name, ldap_escape(name));
        if kind == Kind::ActiveDirectory {
            name_filter = format!("(|{name_filter}{})", by_short_name(name));
        }
        let search_base = (self.config.base.as_str(), Scope::Subtree);
        let mut found = link.first(search_base, &format!("(&{}{name_filter})", names.people), &wanted, 2).await?;
        if let (true, Kind::ActiveDirectory, Some((short, domain))) = (found.is_empty(), kind, name.rsplit_once('@')) {
            // As on Windows, `sAMAccountName@domain` is accepted as an implicit user principal name.
            let filter = format!("(&{}{})", names.people, by_short_name(short));
            found = link.first(search_base, &filter, &wanted, 2).await?;
            found.retain(|entry| entry.domain().eq_ignore_ascii_case(domain));
        }
        let [entry] = &found[..] else {
            if found.len() > 1 {
                tracing::warn!("sign-in refused because two LDAP users have the same user name: check ldap_user_name");
            }
            return Ok(None);
        };
        let Some(person) = names.person(entry).filter(|person| !person.inactive) else { return Ok(None) };
        let operator = self.is_operator(&mut link, entry).await?;
        Ok(Some(Claimant { link, dn: entry.dn.clone(), person: Box::new(person), operator }))
    }

    async fn is_operator(&self, link: &mut Link, entry: &Entry) -> Result<bool, DirectoryError> {
        match &self.config.operators {
            Some(filter) if !filter.is_empty() => Ok(link.entry(&entry.dn, filter, &["1.1"]).await?.is_some()),
            _ => Ok(false),
        }
    }
}

impl Claimant {
    /// Returns the user's profile. The user is not authenticated yet.
    pub fn person(&self) -> &Person {
        &self.person
    }

    /// Checks the user's password. The directory counts failed attempts, and may lock the account.
    pub async fn check(mut self, password: &str) -> Result<SignIn, DirectoryError> {
        match self.link.bind(&self.dn, password).await? {
            (0, _) => Ok(SignIn::Accepted { person: self.person, operator: self.operator }),
            (code, why) if REFUSAL_CODES.contains(&code) => Ok(refused(&why)),
            (code, why) => Err(DirectoryError::Refused { code, why }),
        }
    }
}

fn refused(why: &str) -> SignIn {
    match MUST_CHANGE_DIAGNOSTICS.iter().any(|code| why.contains(code)) {
        true => SignIn::MustChange,
        false => SignIn::Refused,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_expired_or_reset_passwords_give_must_change() {
        // Microsoft, "Common Active Directory bind errors".
        let diagnostic = |data| {
            format!("80090308: LdapErr: DSID-0C090439, comment: AcceptSecurityContext error, data {data}, v4563")
        };
        assert_eq!(
            (refused(&diagnostic("773")), refused(&diagnostic("532"))),
            (SignIn::MustChange, SignIn::MustChange)
        );
        for data in ["52e", "525", "533", "775"] {
            assert_eq!(refused(&diagnostic(data)), SignIn::Refused, "{data}");
        }
        assert_eq!(refused("no reason given"), SignIn::Refused);
    }
}
