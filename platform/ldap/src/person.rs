//! Maps a directory entry to a user. The attribute names depend on the kind of directory.

use crate::config::{Config, DirectoryError};
use crate::entry::Entry;
use crate::link::Link;

/// The capability OID that identifies Active Directory.
const ACTIVE_DIRECTORY: &str = "1.2.840.113556.1.4.800";
/// The bit of `userAccountControl` that marks a disabled account.
const DISABLED: i64 = 2;
/// The maximum length of an id. Users with longer ids are not imported.
pub(crate) const MAX_ID_BYTES: usize = 256;
/// The seconds from Active Directory's epoch (1601) to the Unix epoch.
const FROM_1601_S: i64 = 11_644_473_600;
/// The attributes that change whenever an entry changes, in Active Directory, OpenLDAP and other servers. Their value
/// is the entry's change mark.
pub(crate) const CHANGE_MARKS: [&str; 3] = ["uSNChanged", "entryCSN", "modifyTimestamp"];

/// The default group filter for directories other than Active Directory.
const GROUPS: &str = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    ActiveDirectory,
    /// OpenLDAP and similar servers.
    Other,
}

/// A user's profile in the directory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Person {
    /// The permanent id.
    pub id: String,
    pub user_name: String,
    /// The full name.
    pub name: String,
    pub given_name: String,
    pub family_name: String,
    pub title: String,
    pub department: String,
    pub office: String,
    pub email: String,
    /// A language tag, such as `de-DE`.
    pub language: String,
    /// Whether the account is locked or disabled in the directory.
    pub inactive: bool,
    /// When the account expires, in Unix seconds.
    pub expires_s: Option<i64>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct AttributeNames<'a> {
    pub(crate) id: &'a str,
    pub(crate) user_name: &'a str,
    pub(crate) people: &'a str,
    pub(crate) groups: &'a str,
}

impl Kind {
    /// Returns a filter that matches all groups, including those that `imported_filter` matches.
    pub(crate) fn any_group(self, imported_filter: &str) -> String {
        match self {
            Self::ActiveDirectory => "(objectClass=group)".to_owned(),
            Self::Other => format!("(|{GROUPS}{imported_filter})"),
        }
    }

    /// Detects the kind from the server's root DSE.
    pub(crate) async fn detect(link: &mut Link) -> Result<Self, DirectoryError> {
        let root_dse = link.entry("", "(objectClass=*)", &["supportedCapabilities"]).await?.unwrap_or_default();
        Ok(match root_dse.texts("supportedCapabilities").any(|capability| capability == ACTIVE_DIRECTORY) {
            true => Self::ActiveDirectory,
            false => Self::Other,
        })
    }

    /// Returns the configured names and filters, using this kind's defaults for those that are unset.
    pub(crate) fn names(self, config: &Config) -> AttributeNames<'_> {
        let (id, user_name, people, groups) = match self {
            Self::ActiveDirectory => (
                "objectGUID",
                "userPrincipalName",
                "(&(objectCategory=person)(objectClass=user)(!(isCriticalSystemObject=TRUE)))",
                "(&(objectClass=group)(!(isCriticalSystemObject=TRUE)))",
            ),
            Self::Other => ("entryUUID", "uid", "(objectClass=inetOrgPerson)", GROUPS),
        };
        AttributeNames {
            id: config.id.as_deref().unwrap_or(id),
            user_name: config.user_name.as_deref().unwrap_or(user_name),
            people: config.people.as_deref().unwrap_or(people),
            groups: config.groups.as_deref().unwrap_or(groups),
        }
    }
}

impl<'a> AttributeNames<'a> {
    pub(crate) fn attributes(&self) -> Vec<&'a str> {
        let mut wanted = vec![self.id, self.user_name];
        wanted.extend([
            "displayName",
            "cn",
            "givenName",
            "sn",
            "title",
            "department",
            "departmentNumber",
            "ou",
            "physicalDeliveryOfficeName",
            "l",
            "mail",
            "preferredLanguage",
            "sAMAccountName",
            "userAccountControl",
            "accountExpires",
            "nsAccountLock",
            "pwdAccountLockedTime",
        ]);
        wanted
    }

    /// Returns the user's sign-in name. It has fallbacks, because an Active Directory account need not have a
    /// `userPrincipalName`.
    pub(crate) fn user_name_of(&self, entry: &Entry) -> String {
        entry.first_text(&[self.user_name, "sAMAccountName", "uid", "mail"]).to_owned()
    }

    /// Converts an entry to a user. Returns `None` if the entry lacks a valid id or a user name.
    pub(crate) fn person(&self, entry: &Entry) -> Option<Person> {
        let (id, user_name) = (entry.id(self.id), self.user_name_of(entry));
        if id.is_empty() || id.len() > MAX_ID_BYTES || user_name.is_empty() {
            return None;
        }
        let text_of = |attributes: &[&str]| entry.first_text(attributes).to_owned();
        let (given_name, family_name) = (text_of(&["givenName"]), text_of(&["sn"]));
        let full_name = format!("{given_name} {family_name}").trim().to_owned();
        let name =
            [text_of(&["displayName", "cn"]), full_name, user_name.clone()].into_iter().find(|name| !name.is_empty());
        let control: i64 = entry.text("userAccountControl").parse().unwrap_or(0);
        // This value means a permanent lock by an administrator. Any other value is a temporary lockout.
        let locked = entry.text("pwdAccountLockedTime") == "000001010000Z";
        Some(Person {
            id,
            user_name,
            name: name.unwrap_or_default(),
            given_name,
            family_name,
            title: text_of(&["title"]),
            department: text_of(&["department", "departmentNumber", "ou"]),
            office: text_of(&["physicalDeliveryOfficeName", "l"]),
            email: text_of(&["mail"]),
            language: text_of(&["preferredLanguage"]),
            inactive: control & DISABLED != 0 || locked || entry.text("nsAccountLock").eq_ignore_ascii_case("true"),
            expires_s: expires_s(entry.text("accountExpires")),
        })
    }
}

impl Person {
    /// Returns whether the user may sign in at `now_s` (Unix seconds).
    pub fn is_active(&self, now_s: i64) -> bool {
        !self.inactive && self.expires_s.is_none_or(|expires_s| expires_s > now_s)
    }
}

/// Converts `accountExpires`, in units of 100 ns since 1601, to Unix seconds. 0 and `i64::MAX` mean never.
fn expires_s(text: &str) -> Option<i64> {
    let ticks: i64 = text.parse().ok()?;
    (ticks > 0 && ticks < i64::MAX).then(|| ticks / 10_000_000 - FROM_1601_S)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::entry;

    #[test]
    fn users_are_parsed_from_active_directory_and_openldap() {
        let config = Config::default();
        let names = Kind::ActiveDirectory.names(&config);
        let ann = entry(
            "CN=Ann,DC=x",
            &[
                ("objectGUID", &[1; 16]),
                ("userPrincipalName", b"ann@example.com"),
                ("cn", "Ann Müller".as_bytes()),
                ("userAccountControl", b"514"),
                ("accountExpires", b"133497504000000000"),
            ],
        );
        let ann = names.person(&ann).unwrap();
        assert_eq!((ann.name.as_str(), ann.user_name.as_str(), ann.inactive), ("Ann Müller", "ann@example.com", true));
        let ends = ann.expires_s.unwrap();
        assert_eq!(ends, 1_705_276_800);
        let ann = Person { inactive: false, ..ann };
        assert!(ann.is_active(ends - 1) && !ann.is_active(ends));

        let names = Kind::Other.names(&config);
        let ben = entry("uid=ben", &[("entryUUID", b"0a"), ("uid", b"ben"), ("givenName", b"Ben"), ("sn", b"Ott")]);
        let ben = names.person(&ben).unwrap();
        assert_eq!((ben.id.as_str(), ben.name.as_str(), ben.expires_s), ("0a", "Ben Ott", None));
        assert_eq!(names.person(&entry("uid=x", &[("uid", b"x")])), None, "the entry has no stable id");
        assert_eq!((expires_s("0"), expires_s("9223372036854775807"), expires_s("")), (None, None, None));
    }
}
