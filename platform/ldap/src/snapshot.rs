//! Lists the people in the directory, and reads the entries that have changed since the previous listing.

use std::collections::{HashMap, HashSet};

use crate::Directory;
use crate::config::DirectoryError;
use crate::entry::Entry;
use crate::person::{AttributeNames, MARKS, MAX_ID_BYTES, Person};

/// People of a directory that are taken over: more than any company has that runs a cluster.
const MAX_PEOPLE: usize = 500_000;
/// When an entry was last changed: in Active Directory, and in others.
const CHANGED: [&str; 2] = ["whenChanged", "modifyTimestamp"];
/// Entries that are read one by one; where more have changed, all are read together.
const ONE_BY_ONE: usize = 200;

/// The marks of entries, by id, of each server: controllers of Active Directory have marks of their own for the same entries.
pub type Marks = HashMap<String, HashMap<String, String>>;

/// The identifying attributes of a person who is listed in the directory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PersonEntry {
    /// What names the person for good.
    pub id: String,
    /// What the person signs in with.
    pub user_name: String,
    /// What groups by RFC 2307 call the person.
    pub uid: String,
    /// The entry's name.
    pub dn: String,
    /// What names the person's primary group; empty if there is none.
    pub primary_group: Vec<u8>,
    /// When the entry was last changed, as the server has it: the digits of year, month, day, hour, minute and second, UTC.
    pub changed: String,
    /// Changes with every change of the entry; empty where the server tells none.
    pub mark: String,
}

/// The result of listing the directory once.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirectorySnapshot {
    /// Which server was asked.
    pub server: String,
    /// Everybody who is there. Whoever is not has left.
    pub there: Vec<PersonEntry>,
    /// Those whose entries have changed, as they are now.
    pub changed: Vec<Person>,
}

impl Directory {
    /// Looks who is there. `known`: the marks of earlier looks; entries that still have theirs are not read again.
    ///
    /// # Errors
    /// The directory can't be asked, or did not say all: then nothing is known of anybody.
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
