//! Maps a directory entry to a person. The attributes' names depend on the kind of directory.

use crate::config::{Config, DirectoryError};
use crate::entry::Entry;
use crate::link::Link;

/// By which Active Directory says that it is that.
const ACTIVE_DIRECTORY: &str = "1.2.840.113556.1.4.800";
/// Of `userAccountControl`: the account is disabled.
const DISABLED: i64 = 2;
/// Bytes of the longest id that is taken over.
pub(crate) const MAX_ID_BYTES: usize = 256;
/// Seconds from 1601, where Active Directory's times begin, to 1970.
const FROM_1601_S: i64 = 11_644_473_600;
/// What changes with every change of an entry: in Active Directory, OpenLDAP, and others.
pub(crate) const MARKS: [&str; 3] = ["uSNChanged", "entryCSN", "modifyTimestamp"];

/// What fits the groups of directories other than Active Directory.
const GROUPS: &str = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))";

/// What speaks there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    ActiveDirectory,
    /// OpenLDAP and those that are like it.
    Other,
}

/// Somebody, as the directory has them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Person {
    /// What names the person for good.
    pub id: String,
    /// What the person signs in with.
    pub user_name: String,
    /// The full name.
    pub name: String,
    /// The given name.
    pub given_name: String,
    /// The family name.
    pub family_name: String,
    /// What the person does.
    pub title: String,
    /// The department.
    pub department: String,
    /// Where the person works.
    pub office: String,
    /// The e-mail address.
    pub email: String,
    /// A language, as in `de-DE`.
    pub language: String,
    /// The account is locked or disabled there.
    pub inactive: bool,
    /// When the account ends there, seconds since 1970, if it does.
    pub ends_s: Option<i64>,
}

/// What things are called in a directory.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AttributeNames<'a> {
    pub(crate) id: &'a str,
    pub(crate) user_name: &'a str,
    pub(crate) people: &'a str,
    pub(crate) groups: &'a str,
}

impl Kind {
    /// A filter that fits all groups, among them those that another one fits.
    pub(crate) fn any_group(self, taken: &str) -> String {
        match self {
            Self::ActiveDirectory => "(objectClass=group)".to_owned(),
            Self::Other => format!("(|{GROUPS}{taken})"),
        }
    }

    /// Asks a server.
    pub(crate) async fn ask(link: &mut Link) -> Result<Self, DirectoryError> {
        let said = link.entry("", "(objectClass=*)", &["supportedCapabilities"]).await?.unwrap_or_default();
        Ok(match said.texts("supportedCapabilities").any(|capability| capability == ACTIVE_DIRECTORY) {
            true => Self::ActiveDirectory,
            false => Self::Other,
        })
    }

    /// What things are called there, unless the configuration says it.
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
    /// All that is read of a person.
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

    /// What somebody signs in with. Accounts of Active Directory need not have the longer name.
    pub(crate) fn user_name_of(&self, entry: &Entry) -> String {
        entry.one_of(&[self.user_name, "sAMAccountName", "uid", "mail"]).to_owned()
    }

    /// Somebody, if the entry says who it is.
    pub(crate) fn person(&self, entry: &Entry) -> Option<Person> {
        let (id, user_name) = (entry.id(self.id), self.user_name_of(entry));
        if id.is_empty() || id.len() > MAX_ID_BYTES || user_name.is_empty() {
            return None;
        }
        let one = |attributes: &[&str]| entry.one_of(attributes).to_owned();
        let (given_name, family_name) = (one(&["givenName"]), one(&["sn"]));
        let whole = format!("{given_name} {family_name}").trim().to_owned();
        let name = [one(&["displayName", "cn"]), whole, user_name.clone()].into_iter().find(|name| !name.is_empty());
        let control: i64 = entry.text("userAccountControl").parse().unwrap_or(0);
        // Set by an administrator; any other time there is over after a while.
        let locked = entry.text("pwdAccountLockedTime") == "000001010000Z";
        Some(Person {
            id,
            user_name,
            name: name.unwrap_or_default(),
            given_name,
            family_name,
            title: one(&["title"]),
            department: one(&["department", "departmentNumber", "ou"]),
            office: one(&["physicalDeliveryOfficeName", "l"]),
            email: one(&["mail"]),
            language: one(&["preferredLanguage"]),
            inactive: control & DISABLED != 0 || locked || entry.text("nsAccountLock").eq_ignore_ascii_case("true"),
            ends_s: ends_s(entry.text("accountExpires")),
        })
    }
}

impl Person {
    /// Whether the person may come in at this time, seconds since 1970.
    pub fn is_active(&self, now_s: i64) -> bool {
        !self.inactive && self.ends_s.is_none_or(|ends_s| ends_s > now_s)
    }
}

/// Tenths of microseconds since 1601; nothing and the greatest number mean never.
fn ends_s(text: &str) -> Option<i64> {
    let ticks: i64 = text.parse().ok()?;
    (ticks > 0 && ticks < i64::MAX).then(|| ticks / 10_000_000 - FROM_1601_S)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::entry;

    #[test]
    fn people_are_read_as_either_kind_of_directory_has_them() {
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
        let ends = ann.ends_s.unwrap();
        assert_eq!(ends, 1_705_276_800);
        let ann = Person { inactive: false, ..ann };
        assert!(ann.is_active(ends - 1) && !ann.is_active(ends));

        let names = Kind::Other.names(&config);
        let ben = entry("uid=ben", &[("entryUUID", b"0a"), ("uid", b"ben"), ("givenName", b"Ben"), ("sn", b"Ott")]);
        let ben = names.person(&ben).unwrap();
        assert_eq!((ben.id.as_str(), ben.name.as_str(), ben.ends_s), ("0a", "Ben Ott", None));
        assert_eq!(names.person(&entry("uid=x", &[("uid", b"x")])), None, "the entry has no stable id");
        assert_eq!((ends_s("0"), ends_s("9223372036854775807"), ends_s("")), (None, None, None));
    }
}
