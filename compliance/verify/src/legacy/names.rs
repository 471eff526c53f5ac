//! The user names in an export of 0.2.0. That release wrote no `people.json`, and showed each user's latest name.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Result;
use data_encoding::BASE64;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_export::Manifest;
use hansard_export::people::People;
use serde_json::{Value, json};

use super::html::unescape;
use super::room::{Entry, Location, MetaLine, find};
use super::rsmf::MANIFEST_NAME;
use super::wording::describe_0_2;

/// The size of a ZIP file header, without the file name.
const ZIP_HEADER_BYTES: usize = 30;

/// Derives the names from the verified `meta` shard of a full export.
pub(super) fn from_log(folder: &Path) -> Result<People> {
    let mut accounts: BTreeMap<String, (String, Attributes)> = BTreeMap::new();
    MetaLine::for_each(folder, |line| {
        let (user, subject, changes) = match line.action() {
            Some(MetaAction::EnrollPerson { person, subject, .. }) => (person, Some(subject), Attributes::default()),
            Some(MetaAction::Account(AccountAction::MakeAccount { person, subject, attributes, .. })) => {
                (person, Some(subject), attributes)
            }
            Some(MetaAction::Account(
                AccountAction::ChangeAccount { person, changes: attributes, .. }
                | AccountAction::AcceptInvitation { person, attributes, .. },
            )) => (person, None, attributes),
            _ => return,
        };
        let (login, account) = accounts.entry(user.to_string()).or_default();
        if let Some(subject) = subject {
            *login = subject;
        }
        *account = account.changed(&changes);
    })?;
    let users = accounts.into_iter().map(|(user, (subject, account))| {
        let (name, email) = (account.text(Attribute::Name), account.text(Attribute::Email));
        (user, json!([{ "from": "", "name": name, "email": email, "subject": subject }]))
    });
    Ok(serde_json::from_value(Value::Object(users.collect()))?)
}

/// Collects the user names stated in a partial export's rendered files, which are the only source. This proves no name,
/// but the comparison then requires the same name for a user everywhere. Files that cannot be parsed here fail that
/// comparison. `files` must be sorted.
pub(super) fn from_renderings(
    folder: &Path,
    manifest: &Manifest,
    rooms: &[Location],
    files: &[String],
) -> Result<People> {
    let mut stated = StatedNames::default();
    let read = |name: &str| fs::read_to_string(folder.join(name)).unwrap_or_default();
    for room in rooms {
        let (id, entries) = (&room.id, room.read(folder)?);
        for entry in &entries {
            stated.read_mail(entry, &manifest.cluster, &read(&format!("eml/{id}/{:09}.eml", entry.seq)));
        }
        for article in read(&format!("html/{id}.html")).split("<article ") {
            stated.read_article(&entries, article);
        }
        let prefix = format!("rsmf/{id}/");
        let start = files.partition_point(|name| *name < prefix);
        for name in files[start..].iter().take_while(|name| name.starts_with(&prefix)) {
            stated.read_rsmf(&entries, &read(name));
        }
    }
    let StatedNames { names, mut emails } = stated;
    let users = names.into_iter().map(|(user, name)| {
        let email = emails.remove(&user).unwrap_or_default();
        (user, json!([{ "from": "", "name": name, "email": email }]))
    });
    Ok(serde_json::from_value(Value::Object(users.collect()))?)
}

/// The first name and e-mail address found for each user id.
#[derive(Default)]
struct StatedNames {
    names: BTreeMap<String, String>,
    emails: BTreeMap<String, String>,
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

impl StatedNames {
    fn add(&mut self, user: &str, name: &str, email: Option<&str>) {
        self.names.entry(user.to_owned()).or_insert_with(|| name.to_owned());
        if let Some(email) = email {
            self.emails.entry(user.to_owned()).or_insert_with(|| email.to_owned());
        }
    }

    fn read_mail(&mut self, entry: &Entry, cluster: &str, mail: &str) -> Option<()> {
        let (words, email) = between(mail, "From: ", ">\r\n")?.split_once(" <")?;
        let decode = |word: &str| match between(word, "=?utf-8?B?", "?=") {
            Some(encoded) => String::from_utf8(BASE64.decode(encoded.as_bytes()).ok()?).ok(),
            None => Some(word.to_owned()),
        };
        let name = words.split("\r\n ").map(decode).collect::<Option<String>>()?;
        let is_real = !email.ends_with(&format!("@{cluster}.hansard.invalid"));
        self.add(&entry.actor, &name, is_real.then_some(email));
        Some(())
    }

    fn read_article(&mut self, entries: &[Entry], article: &str) -> Option<()> {
        let entry = find(entries, between(article, "id=\"", "\"")?.parse().ok()?)?;
        self.add(&entry.actor, &unescape(between(article, "<bdi>", "</bdi>")?), None);
        self.read_text(entry, &unescape(between(article, "<p dir=\"auto\">", "</p>")?))
    }

    fn read_rsmf(&mut self, entries: &[Entry], mail: &str) -> Option<()> {
        let encoded = mail.rsplit_once("\r\n\r\n")?.1.split_once("--")?.0.replace("\r\n", "");
        let archive = BASE64.decode(encoded.as_bytes()).ok()?;
        let content = archive.get(ZIP_HEADER_BYTES + MANIFEST_NAME.len()..)?;
        let manifest = serde_json::Deserializer::from_slice(content).into_iter::<Value>().next()?.ok()?;
        for user in manifest["participants"].as_array()? {
            self.add(user["id"].as_str()?, user["display"].as_str()?, user["email"].as_str());
        }
        for event in manifest["events"].as_array()? {
            self.read_text(find(entries, event["id"].as_str()?.parse().ok()?)?, event["body"].as_str()?);
        }
        Some(())
    }

    /// Extracts the name of the affected user from the text of an invitation, removal or role change.
    fn read_text(&mut self, entry: &Entry, text: &str) -> Option<()> {
        let user = entry.person.as_deref().filter(|_| matches!(entry.kind.as_str(), "invited" | "removed" | "role"))?;
        let pattern = describe_0_2(entry, "\0");
        let (before, after) = pattern.split_once('\0')?;
        self.add(user, text.strip_prefix(before)?.strip_suffix(after)?, None);
        Some(())
    }
}
