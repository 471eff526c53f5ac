//! Lists the users in the directory, and reads the entries that have changed since the previous listing.

use std::collections::{HashMap, HashSet};

use crate::Directory;
use crate::config::DirectoryError;
use crate::entry::Entry;
use crate::person::{AttributeNames, CHANGE_MARKS, MAX_ID_BYTES, Person};

/// The maximum number of imported users. It is more than any company with one cluster has.
const MAX_PEOPLE: usize = 500_000;
/// The attributes that hold the modification time, in Active Directory and in other servers.
const CHANGED: [&str; 2] = ["whenChanged", "modifyTimestamp"];
/// The maximum number of changed entries that are read individually. If more have changed, one search reads all
/// entries.
const MAX_INDIVIDUAL_READS: usize = 200;

/// The entries' change marks, by server and then by id. Each Active Directory domain controller has its own marks for
/// the same entries.
pub type Marks = HashMap<String, HashMap<String, String>>;

/// The identifying attributes of a user who is listed in the directory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PersonEntry {
    /// The permanent id.
    pub id: String,
    pub user_name: String,
    /// The name by which RFC 2307 groups list the user.
    pub uid: String,
    pub dn: String,
    /// The id of the user's primary group, or empty if there is none.
    pub primary_group: Vec<u8>,
    /// The entry's modification time according to the server, as `YYYYMMDDhhmmss` in UTC.
    pub changed: String,
    /// A value that changes whenever the entry changes. Empty if the server provides none.
    pub mark: String,
}

/// The result of listing the directory once.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirectorySnapshot {
    /// The server that was read.
    pub server: String,
    /// All users in the directory. A user who is not listed has been deprovisioned.
    pub entries: Vec<PersonEntry>,
    /// The current profiles of the users whose entries have changed.
    pub changed: Vec<Person>,
}

impl Directory {
    /// Lists the directory's users. Only entries whose change mark differs from the one in `known` are read in full.
    ///
    /// # Errors
    /// Fails if the directory is unavailable or its response is incomplete. No partial result is returned.
    pub async fn snapshot(&self, known: &Marks) -> Result<DirectorySnapshot, DirectoryError> {
        let (mut link, kind) = self.connect().await?;
        let (names, base) = (kind.names(&self.config), self.config.base.as_str());
        let mut snapshot = DirectorySnapshot { server: link.server(kind).await?, ..DirectorySnapshot::default() };
        let id_attributes =
            [names.id, names.user_name, "sAMAccountName", "uid", "mail", "objectSid", "primaryGroupID", "gidNumber"];
        let id_attributes: Vec<&str> = id_attributes.into_iter().chain(CHANGED).chain(CHANGE_MARKS).collect();
        let known = known.get(&snapshot.server);
        let is_new = |user: &PersonEntry| {
            user.mark.is_empty() || known.and_then(|known| known.get(&user.id)) != Some(&user.mark)
        };
        let on_entry = |entry: Entry| snapshot.entries.extend(person_entry(&names, entry));
        link.search(base, names.people, &id_attributes, MAX_PEOPLE, on_entry).await?;
        let changed: Vec<&PersonEntry> = snapshot.entries.iter().filter(|user| is_new(user)).collect();
        let wanted = names.attributes();
        if changed.len() <= MAX_INDIVIDUAL_READS {
            for user in changed {
                let entry = link.entry(&user.dn, names.people, &wanted).await?;
                snapshot.changed.extend(entry.and_then(|entry| names.person(&entry)));
            }
            return Ok(snapshot);
        }
        let changed: HashSet<&str> = changed.into_iter().map(|user| user.id.as_str()).collect();
        let mut found = Vec::with_capacity(changed.len());
        let on_entry =
            |entry: Entry| found.extend(names.person(&entry).filter(|person| changed.contains(person.id.as_str())));
        link.search(base, names.people, &wanted, MAX_PEOPLE, on_entry).await?;
        snapshot.changed = found;
        Ok(snapshot)
    }
}

fn person_entry(names: &AttributeNames<'_>, entry: Entry) -> Option<PersonEntry> {
    let (id, user_name) = (entry.id(names.id), names.user_name_of(&entry));
    let mark = entry.first_text(&CHANGE_MARKS).to_owned();
    let uid = entry.first_text(&["uid", "sAMAccountName", names.user_name]).to_owned();
    let primary_group = entry.primary_group();
    let changed = entry.first_text(&CHANGED).chars().take_while(char::is_ascii_digit).collect();
    let is_valid = (1..=MAX_ID_BYTES).contains(&id.len()) && !user_name.is_empty();
    is_valid.then_some(PersonEntry { id, user_name, uid, dn: entry.dn, primary_group, changed, mark })
}
