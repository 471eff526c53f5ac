//! Writes `people.json`, which maps the ids in an export to the names that users had at the time. The names come from
//! the audit log of `meta`.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use hansard_domain::Kind;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::imports::ImportAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, CredentialKind};
use hansard_domain::{CredentialId, PersonId, ShardId};
use hansard_proto::v1;
use serde::{Deserialize, Serialize};

use crate::error::{ErrorContext, Result};
use crate::folder::Folder;
use crate::line::time;
use crate::shard_file_name;

pub const NAME: &str = "people.json";

/// The workers that can appear as actors in the audit log.
const WORKERS: [&str; 6] = ["digest", "export", "files", "scan", "search", "watch"];

/// A user's name and addresses, valid from the time `from`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameRecord {
    from: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    email: String,
    /// The sign-in name.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    subject: String,
}

/// The name history of each user by id, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct People(BTreeMap<String, Vec<NameRecord>>);

impl People {
    /// Reads an export's `people.json`. Returns `None` for exports of earlier releases, which have none.
    pub fn open(folder: &Path) -> Result<Option<Self>> {
        let path = folder.join(NAME);
        match fs::read(&path) {
            Ok(text) => Ok(Some(
                serde_json::from_slice(&text).doing(|| format!("{} is not a valid list of users", path.display()))?,
            )),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).doing(|| format!("cannot read {}", path.display())),
        }
    }

    /// Adds a user's current details and name history. Each name comes with the time from which it applied.
    pub(crate) fn add_user(&mut self, person: v1::Person, mut names: Vec<(i64, String)>) {
        let v1::Person { id, name, email, subject, .. } = person;
        names.dedup_by(|later, earlier| later.1 == earlier.1);
        let record = |from, name| NameRecord { from, name, email: email.clone(), subject: subject.clone() };
        let all = match names.is_empty() {
            true => vec![record(String::new(), name)],
            false => names.into_iter().map(|(from_us, name)| record(time(from_us), name)).collect(),
        };
        self.0.insert(id, all);
    }

    /// Replaces all names and addresses of a user with one name. Returns them, or `None` if the user is not listed.
    pub(crate) fn replace(&mut self, person: &str, name: String) -> Option<Vec<String>> {
        let records = std::mem::replace(self.0.get_mut(person)?, vec![NameRecord { name, ..NameRecord::default() }]);
        let texts = records.into_iter().flat_map(|record| [record.name, record.email, record.subject]);
        Some(texts.filter(|text| !text.is_empty()).collect())
    }

    pub fn write<'a>(&self, folder: impl Into<Folder<'a>>) -> Result<()> {
        folder.into().put(NAME, &serde_json::to_vec_pretty(self)?)
    }

    /// Returns a field's value at `time`. If it had no value yet, returns its first value.
    fn field_at(&self, person: &str, time: &str, field: fn(&NameRecord) -> &str) -> Option<&str> {
        let mut known = self.0.get(person)?.iter().filter(|record| !field(record).is_empty()).peekable();
        let first = known.peek().copied();
        known.take_while(|record| *record.from <= *time).last().or(first).map(field)
    }

    /// Returns a user's display name at `time`, falling back to the sign-in name and then to the id.
    pub fn name(&self, person: &str, time: &str) -> String {
        let name = self.field_at(person, time, |record| &record.name);
        name.or_else(|| self.field_at(person, time, |record| &record.subject)).unwrap_or(person).to_owned()
    }

    pub(crate) fn newest_name(&self, person: &str) -> String {
        // A tilde sorts after every timestamp.
        self.name(person, "~")
    }

    /// Returns a user's e-mail address at `time`, if it is known and safe to use in a header.
    pub fn email(&self, person: &str, time: &str) -> Option<&str> {
        let email = self.field_at(person, time, |record| &record.email)?;
        let fits = |c: char| c.is_ascii_alphanumeric() || "@.-_+".contains(c);
        (email.matches('@').count() == 1 && email.chars().all(fits)).then_some(email)
    }

    /// Returns all current and former names, e-mail addresses and sign-in names.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &String> {
        self.0.values().flatten().flat_map(|record| [&record.name, &record.email, &record.subject])
    }

    /// Returns each user's latest name.
    pub fn newest(&self) -> BTreeMap<String, String> {
        self.0.keys().map(|person| (person.clone(), self.newest_name(person))).collect()
    }
}

/// The user directory, built up from the entries of `meta`.
#[derive(Debug, Default)]
pub struct Directory {
    names: BTreeMap<PersonId, Vec<NameRecord>>,
    accounts: HashMap<PersonId, (String, Attributes)>,
    subjects: HashMap<(String, String), PersonId>,
    /// Maps each invitation that was made for an existing user to that user.
    invited: HashMap<CredentialId, PersonId>,
    /// Maps an alternative id in the audit log to the user it stands for.
    aliases: BTreeMap<PersonId, PersonId>,
    /// The bots that each user owns or has owned.
    bots: HashMap<PersonId, Vec<PersonId>>,
}

impl Directory {
    /// The kinds of the entries that [`Directory::take`] does not ignore.
    pub const KINDS: [Kind; 8] = [
        Kind::PersonEnrolled,
        Kind::AccountCreated,
        Kind::AccountImported,
        Kind::UserMatched,
        Kind::AccountChanged,
        Kind::CredentialCreated,
        Kind::InvitationAccepted,
        Kind::SubjectLinked,
    ];

    /// Applies the next entry of `meta`. Entries that do not concern users are ignored.
    pub fn take(&mut self, action: MetaAction, time_us: i64) {
        match action {
            MetaAction::EnrollPerson { person, issuer, subject } => {
                self.change(person, Some(&subject), &Attributes::default(), time_us);
                self.subjects.insert((issuer, subject), person);
            }
            MetaAction::Account(action) => self.take_account(action, time_us),
            _ => {}
        }
    }

    fn take_account(&mut self, action: AccountAction, time_us: i64) {
        match action {
            AccountAction::MakeAccount { person, issuer, subject, attributes } => {
                // Entries of feature levels 1 and 2 contain a newly generated id even for an existing user, who keeps
                // their original id.
                let holder = *self.subjects.entry((issuer, subject.clone())).or_insert(person);
                self.add_alias(person, holder);
                self.change(holder, Some(&subject), &attributes, time_us);
            }
            AccountAction::Import(ImportAction::AddUser { person, source_id, name, .. }) => {
                self.change(person, Some(&source_id), &Attributes::default().with(Attribute::Name, &name), time_us);
            }
            AccountAction::Import(ImportAction::MatchUser { imported_user, person, .. }) => {
                // A wrong match can be corrected, so only the latest one counts.
                self.aliases.remove(&imported_user);
                if self.accounts.contains_key(&imported_user) {
                    self.add_alias(imported_user, person);
                }
            }
            AccountAction::ChangeAccount { person, changes, .. } => self.change(person, None, &changes, time_us),
            AccountAction::MakeCredential { id, kind: CredentialKind::Invitation, attributes, .. } => {
                self.invited.extend(attributes.id(Attribute::Guest).map(|guest| (id, guest)));
            }
            AccountAction::AcceptInvitation { invitation, person, attributes, .. } => {
                match self.invited.get(&invitation) {
                    Some(guest) if *guest != person => self.add_alias(person, *guest),
                    _ => self.change(person, None, &attributes, time_us),
                }
            }
            AccountAction::LinkSubject { person, issuer, subject } => {
                let before = self.subjects.insert((issuer, subject), person);
                if let Some(other) = before.filter(|other| *other != person) {
                    let theirs = self.accounts.get(&other).map(|(_, account)| account.clone()).unwrap_or_default();
                    self.change(person, None, &theirs, time_us);
                    self.add_alias(other, person);
                }
            }
            _ => {}
        }
    }

    fn add_alias(&mut self, other: PersonId, person: PersonId) {
        if other != person {
            self.aliases.insert(other, person);
        }
    }

    fn change(&mut self, person: PersonId, subject: Option<&str>, changes: &Attributes, time_us: i64) {
        if let Some(owner) = changes.id(Attribute::Owner) {
            self.add_bot(owner, person);
        }
        let (sign_in_name, account) = self.accounts.entry(person).or_default();
        if let Some(subject) = subject {
            subject.clone_into(sign_in_name);
        }
        *account = account.changed(changes);
        let text = |attribute| account.text(attribute).to_owned();
        let (name, email, subject) = (text(Attribute::Name), text(Attribute::Email), sign_in_name.clone());
        let now = NameRecord { from: time(time_us), name, email, subject };
        let all = self.names.entry(person).or_default();
        if all.last().is_none_or(|last| NameRecord { from: now.from.clone(), ..last.clone() } != now) {
            all.push(now);
        }
    }

    pub fn add_bot(&mut self, owner: PersonId, bot: PersonId) {
        self.bots.entry(owner).or_default().push(bot);
    }

    /// Returns the ids of a user's account, followed by the ids of each bot that the user owns or has owned.
    pub fn accounts_of(&self, person: PersonId) -> Vec<BTreeSet<PersonId>> {
        let ids = self.ids_of(person);
        let bots: BTreeSet<PersonId> = ids.iter().filter_map(|id| self.bots.get(id)).flatten().copied().collect();
        std::iter::once(ids).chain(bots.into_iter().map(|bot| self.ids_of(bot))).collect()
    }

    /// Returns all ids under which the audit log refers to a user.
    pub fn ids_of(&self, person: PersonId) -> BTreeSet<PersonId> {
        let mut found = BTreeSet::from([person]);
        loop {
            let more = self.aliases.iter().filter(|(other, of)| found.contains(of) && !found.contains(other));
            let more: Vec<PersonId> = more.map(|(other, _)| *other).collect();
            if more.is_empty() {
                return found;
            }
            found.extend(more);
        }
    }

    /// Resolves an id to its user and account. Returns `None` if the id is not a user's.
    pub fn account(&self, id: PersonId) -> Option<(PersonId, &Attributes)> {
        let aliases = std::iter::successors(Some(id), |id| self.aliases.get(id).copied());
        let person = aliases.take(self.aliases.len() + 1).last()?;
        self.accounts.get(&person).map(|(_, account)| (person, account))
    }

    /// Returns the name histories of these ids, or of all users if `wanted` is `None`.
    pub fn people(&self, wanted: Option<&BTreeSet<String>>) -> People {
        let names = |name: String| vec![NameRecord { name, ..NameRecord::default() }];
        let mut all: BTreeMap<String, Vec<NameRecord>> =
            self.names.iter().map(|(person, names)| (person.to_string(), names.clone())).collect();
        all.insert(PersonId::SYSTEM.to_string(), names("Hansard".to_owned()));
        all.extend(WORKERS.map(|name| (PersonId::of_worker(name).to_string(), names(format!("Hansard ({name})")))));
        for (other, person) in &self.aliases {
            let known = all.get(&person.to_string()).cloned().unwrap_or_default();
            all.entry(other.to_string()).or_insert(known);
        }
        all.retain(|person, _| wanted.is_none_or(|wanted| wanted.contains(person)));
        People(all)
    }
}

/// Returns the ids of all users that an export's lines refer to.
pub fn named_in<'a>(folder: impl Into<Folder<'a>>, shards: impl Iterator<Item = ShardId>) -> Result<BTreeSet<String>> {
    #[derive(Deserialize)]
    struct Line {
        actor: String,
        person: Option<String>,
        #[serde(default)]
        content: Content,
    }
    #[derive(Default, Deserialize)]
    struct Content {
        reviewer: Option<String>,
        mentions: Option<String>,
    }
    let (folder, mut found) = (folder.into(), BTreeSet::new());
    for shard in shards {
        for line in folder.lines(&shard_file_name(shard))? {
            let Ok(Line { actor, person, content }) = serde_json::from_str(&line?) else { continue };
            let mentions = content.mentions.unwrap_or_default();
            let mentioned = mentions.as_bytes().chunks(32).map(|id| String::from_utf8_lossy(id).into_owned());
            for id in [Some(actor), person, content.reviewer].into_iter().flatten().chain(mentioned) {
                if !found.contains(&id) {
                    found.insert(id);
                }
            }
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise exports-are-complete.
    #[test]
    fn names_are_resolved_as_of_given_time() {
        let [erika, generated] = [1, 2].map(|byte| PersonId::from_bytes([byte; 16]));
        let (issuer, subject) = ("https://id".to_owned(), "91c5e0aa".to_owned());
        let named = |name: &str| Attributes::default().with(Attribute::Name, name);
        let enroll = MetaAction::EnrollPerson { person: erika, issuer: issuer.clone(), subject: subject.clone() };
        // The directory provisions her after her first sign-in, so at feature levels 1 and 2 the entry has another id.
        let make =
            AccountAction::MakeAccount { person: generated, issuer, subject, attributes: named("Erika Mustermann") };
        let marry = AccountAction::ChangeAccount { person: erika, revision: 0, changes: named("Erika Musterfrau") };
        let mut directory = Directory::default();
        for (action, second) in [(enroll, 1), (MetaAction::Account(make), 2), (MetaAction::Account(marry), 4)] {
            directory.take(action, second * 1_000_000);
        }
        let (people, id) = (directory.people(None), erika.to_string());
        let names = [0, 1, 2, 3, 4, 9].map(|second| people.name(&id, &time(second * 1_000_000)));
        let (before, now) = ("Erika Mustermann", "Erika Musterfrau");
        assert_eq!(names, [before, before, before, before, now, now], "the first name also applies to earlier times");
        assert_eq!(people.newest()[&id], now);
        assert_eq!(directory.ids_of(erika), BTreeSet::from([erika, generated]), "her ids include the generated id");
        assert_eq!(people.name(&generated.to_string(), &time(9_000_000)), now);
    }
}
