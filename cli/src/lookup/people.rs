//! Resolves user ids to names, in cached batches, and names to user ids.

use std::{
    collections::{HashMap, HashSet},
    time::Duration,
};

use anyhow::Result;
use hansard_client::{
    Client,
    v1::{Event, Person},
};
use hansard_domain::Refusal;
use unicode_normalization::UnicodeNormalization;

use super::suggestions::Suggestions;
use crate::exit::Failure;

/// How long output waits for a name lookup before it shows ids instead.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_CACHED_NAMES: usize = 100_000;
/// The maximum number of ids per call, and of users per page.
const BATCH: usize = 1_000;

/// A cache of display names by user id. It is cleared when it would exceed [`MAX_CACHED_NAMES`].
#[derive(Default)]
pub(crate) struct NameCache {
    by_id: HashMap<String, String>,
}

impl NameCache {
    /// Fetches the names of all users that these events refer to.
    pub(crate) async fn fetch_for_events(&mut self, client: &Client, events: &[Event]) {
        let people = events.iter().flat_map(|event| [&event.sender, &event.person, &event.released_by]);
        self.fetch(client, people.map(String::as_str)).await;
    }

    /// Fetches the names that are not cached yet. Failures are ignored so that output can continue, and a later call
    /// retries the missing ids.
    pub(crate) async fn fetch(&mut self, client: &Client, ids: impl Iterator<Item = &str>) {
        let new: HashSet<_> = ids.filter(|id| !id.is_empty() && !self.by_id.contains_key(*id)).collect();
        let new: Vec<String> = new.into_iter().map(str::to_owned).collect();
        if self.by_id.len() + new.len() > MAX_CACHED_NAMES {
            self.by_id.clear();
        }
        for batch in new.chunks(BATCH) {
            if let Ok(Ok(people)) = tokio::time::timeout(LOOKUP_TIMEOUT, client.get_people(batch)).await {
                self.by_id.extend(people.into_iter().map(display_name));
            }
        }
    }

    pub(crate) fn get(&self, id: &str) -> Option<&str> {
        self.by_id.get(id).map(String::as_str)
    }

    /// Returns a user's name, falling back to the start of the id, or to `(system)` for an empty id.
    pub(crate) fn show<'a>(&'a self, id: &'a str) -> &'a str {
        match self.get(id) {
            Some(name) => name,
            None if id.is_empty() => "(system)",
            None => id.get(..8).unwrap_or(id),
        }
    }
}

/// Returns a user's id and a name that others can type: the token subject, or the user name if the subject is opaque.
fn display_name(person: Person) -> (String, String) {
    let Person { id, subject, user_name, name, .. } = person;
    let names = [Some(subject.clone()).filter(|subject| !is_opaque(subject)), Some(user_name), Some(name)];
    (id, names.into_iter().flatten().find(|name| !name.is_empty()).unwrap_or(subject))
}

/// Returns whether a subject is a generated id that means nothing to a reader, as those from Entra, Google, Okta and
/// invitations are.
fn is_opaque(subject: &str) -> bool {
    let plain: String = subject.chars().filter(|c| *c != '-').collect();
    let is_uuid = matches!(subject.len(), 32 | 36) && is_id(&plain);
    let is_number = subject.len() > 15 && subject.bytes().all(|byte| byte.is_ascii_digit());
    is_uuid || is_number || subject.len() == 20 && subject.starts_with("00u")
}

/// Normalises a name to NFC, because Unicode can encode ë as one character or as an e and a combining mark.
pub(crate) fn normalized(name: &str) -> String {
    name.nfc().collect()
}

/// Returns whether the text is an id (32 hexadecimal digits) rather than a name.
pub(crate) fn is_id(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Resolves an id or a token subject to a user id. An unknown subject is an error, so that a typo does not create a
/// user.
pub(crate) async fn person_id(client: &Client, person: &str) -> Result<String> {
    find(client, person).await?.map_err(|suggestions| {
        Failure::not_found(format!("user {person:?} not found; see `hansard people`{}", suggestions.hint())).into()
    })
}

/// Like [`person_id`], for commands that take access away. Warns if the name may select the wrong account.
///
/// Inviting a mistyped name to a room creates a user with only a subject. The API cannot distinguish that user from one
/// who signs in with tokens, so the warning appears only if another user has a similar name.
pub(crate) async fn person_id_to_restrict(client: &Client, person: &str) -> Result<String> {
    let id = person_id(client, person).await?;
    // The warning is advisory: a slow or failed lookup must not prevent a suspension.
    if !is_id(person)
        && let Ok(Ok(Some(warning))) =
            tokio::time::timeout(LOOKUP_TIMEOUT / 3, check_account(client, person, &id)).await
    {
        eprintln!("{warning}");
    }
    Ok(id)
}

async fn check_account(client: &Client, name: &str, id: &str) -> Result<Option<String>> {
    let found = client.get_people(&[id.to_owned()]).await?;
    if !found.iter().any(|user| user.name.is_empty() && user.user_name.is_empty()) {
        return Ok(None);
    }
    // The search finds prefix matches in a company of any size. The first page of all users adds candidates for
    // misspellings.
    let mut candidates = client.find_people(name, 100, "").await?.people;
    candidates.extend(client.people(BATCH as i32, "").await?.people);
    Ok(wrong_account_warning(name, id, &candidates))
}

fn wrong_account_warning(name: &str, id: &str, candidates: &[Person]) -> Option<String> {
    let mut suggestions = Suggestions::to(name);
    for other in candidates.iter().filter(|other| other.id != id) {
        suggestions.consider(&other.subject);
        suggestions.consider(&other.user_name);
    }
    let hint = suggestions.hint();
    (!hint.is_empty()).then(|| format!("warning: {name:?} has no profile and may never have signed in{hint}"))
}

pub(crate) async fn person_ids(client: &Client, people: &[String]) -> Result<Vec<String>> {
    let mut ids = Vec::with_capacity(people.len());
    for person in people {
        ids.push(person_id(client, person).await?);
    }
    Ok(ids)
}

/// Like [`person_id`], but an unknown subject gets a new id, with a note on standard error.
pub(crate) async fn new_person_id(client: &Client, person: &str) -> Result<String> {
    let suggestions = match find(client, person).await? {
        Ok(id) => return Ok(id),
        Err(suggestions) => suggestions,
    };
    let created = client.resolve_person(&normalized(person)).await?;
    eprintln!(
        "note: {person:?} has never signed in; this will apply to the user who signs in with that name{}",
        suggestions.hint()
    );
    Ok(created.id)
}

/// Returns the id of an existing user, or else suggestions of similar names.
async fn find(client: &Client, person: &str) -> Result<Result<String, Suggestions>> {
    if is_id(person) {
        return Ok(Ok(person.to_ascii_lowercase()));
    }
    match client.find_person(person).await {
        Ok(found) => return Ok(Ok(found.id)),
        Err(error) if error.reason() == Some(Refusal::PersonUnknown.reason()) => {}
        Err(error) => return Err(error.into()),
    }
    let (wanted, mut suggestions, mut matching_ids, mut token) =
        (normalized(person), Suggestions::to(person), Vec::new(), String::new());
    loop {
        let page = client.people(BATCH as i32, &token).await?;
        for known in page.people {
            suggestions.consider(&known.subject);
            suggestions.consider(&known.user_name);
            if normalized(&known.subject) == wanted {
                matching_ids.push(known.id);
            }
        }
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    match matching_ids.len() {
        0 => Ok(Err(suggestions)),
        1 => Ok(Ok(matching_ids.remove(0))),
        _ => Err(Failure::usage(format!(
            "{person:?} matches {} users; use one of these ids: {}",
            matching_ids.len(),
            matching_ids.join(", ")
        ))
        .into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrong_account_warning_names_similar_users() {
        let users = [
            Person { id: "1".into(), subject: "dana".into(), ..Person::default() },
            Person { id: "2".into(), user_name: "dana@example.com".into(), ..Person::default() },
        ];
        let warning = wrong_account_warning("dana", "1", &users).unwrap();
        assert!(warning.ends_with("did you mean \"dana@example.com\"?"), "{warning}");
        assert_eq!(wrong_account_warning("dana", "1", &users[..1]), None);
    }

    #[test]
    fn ids_are_distinguished_from_subjects() {
        assert!(is_id("0123456789abcdef0123456789ABCDEF"));
        assert!(!is_id("alice") && !is_id("0123456789abcdef0123456789abcdeg"));
    }

    #[test]
    fn display_name_avoids_opaque_subjects() {
        let shown = |subject: &str, user_name: &str, name: &str| {
            let (subject, user_name, name) = (subject.into(), user_name.into(), name.into());
            display_name(Person { subject, user_name, name, ..Person::default() }).1
        };
        let generated = "3dfe1f30af1026d81d0e554a837bfc64";
        assert_eq!(shown("alice", "alice@example.com", "Alice"), "alice");
        assert_eq!(shown(generated, "ravi@example.com", "Ravi Kumar"), "ravi@example.com");
        assert_eq!(shown("91c5e0aa-4b7e-4d2a-9f1c-0a1b2c3d4e5f", "", "Ravi Kumar"), "Ravi Kumar");
        assert_eq!(shown(generated, "", ""), generated);
    }

    #[test]
    fn unknown_user_is_shown_as_id_prefix() {
        let mut names = NameCache::default();
        names.by_id.insert("a".repeat(32), "alice".into());
        assert_eq!(names.show(&"a".repeat(32)), "alice");
        assert_eq!(names.show("0123456789abcdef0123456789abcdef"), "01234567");
        assert_eq!(names.show(""), "(system)");
    }
}
