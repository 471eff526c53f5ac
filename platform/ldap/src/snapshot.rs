//! Lists the users in the directory, and reads the entries that have changed since the previous listing.

use std::collections::{HashMap, HashSet};

use crate::Directory;
use crate::config::DirectoryError;
use crate::entry::Entry;
use crate::person::{AttributeNames, MARKS, MAX_ID_BYTES, Person};

/// The maximum number of imported users. It is more than any company with one cluster has.
const MAX_PEOPLE: usize = 500_000;
/// The attributes that hold the modification time, in Active Directory and in other servers.
const CHANGED: [&str; 2] = ["whenChanged", "modifyTimestamp"];
/// The maximum number of changed entries that are read individually. If more have changed, one search reads all
/// entries.
const ONE_BY_ONE: usize = 200;

/// The entries' change marks, by server and then by id. Each Active Directory domain controller has its own marks for
/// the same entries.
pub type Marks = HashMap<String, HashMap<String, String>>;

/// The identifying attributes of a user who is listed in the directory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PersonEntry {
    /// The permanent id.
    pub id: String,
    /// The name with which the user signs in.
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
    pub there: Vec<PersonEntry>,
    /// The current profiles of the users whose entries have changed.
    pub changed: Vec<Person>,
}

impl Directory {
    /// Lists the directory's users. Only entries whose change mark differs from the one in `known` are read in full.
    ///
    /// # Errors
    /// Fails if the directory is unavailable or its response is incomplete. No partial result is returned.
    pub async fn look(&self, known: &Marks) -> Result<DirectorySnapshot, DirectoryError> {
        let (mut link, kind) = self.connect().await?;
        let (names, base) = (kind.names(&self.config), self.config.base.as_str());
        let mut look = DirectorySnapshot { server: link.server(kind).await?, ..DirectorySnapshot::default() };
        let few =
            [names.id, names.user_name, "sAMAccountName", "uid", "mail", "objectSid", "primaryGroupID", "gidNumber"];
        let few: Vec<&str> = few.into_iter().chain(CHANGED).chain(MARKS).collect();
        let known = known.get(&look.server);
        let is_new = |there: &PersonEntry| {
            there.mark.is_empty() || known.and_then(|known| known.get(&there.id)) != Some(&there.mark)
        };
        let take = |entry: Entry| look.there.extend(there(&names, entry));
        link.search(base, names.people, &few, MAX_PEOPLE, take).await?;
        let changed: Vec<&PersonEntry> = look.there.iter().filter(|there| is_new(there)).collect();
        let wanted = names.attributes();
        if changed.len() <= ONE_BY_ONE {
            for there in changed {
                let entry = link.entry(&there.dn, names.people, &wanted).await?;
                look.changed.extend(entry.and_then(|entry| names.person(&entry)));
            }
            return Ok(look);
        }
        let changed: HashSet<&str> = changed.into_iter().map(|there| there.id.as_str()).collect();
        let mut found = Vec::with_capacity(changed.len());
        let take =
            |entry: Entry| found.extend(names.person(&entry).filter(|person| changed.contains(person.id.as_str())));
        link.search(base, names.people, &wanted, MAX_PEOPLE, take).await?;
        look.changed = found;
        Ok(look)
    }
}

fn there(names: &AttributeNames<'_>, entry: Entry) -> Option<PersonEntry> {
    let (id, user_name) = (entry.id(names.id), names.user_name_of(&entry));
    let mark = entry.one_of(&MARKS).to_owned();
    let uid = entry.one_of(&["uid", "sAMAccountName", names.user_name]).to_owned();
    let primary_group = entry.primary_group();
    let changed = entry.one_of(&CHANGED).chars().take_while(char::is_ascii_digit).collect();
    let named = (1..=MAX_ID_BYTES).contains(&id.len()) && !user_name.is_empty();
    named.then_some(PersonEntry { id, user_name, uid, dn: entry.dn, primary_group, changed, mark })
}
