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
use hansard_command::text::normalized;
use hansard_domain::{Refusal, limits::MAX_NAME_BYTES};

use super::matches::{Expected, Matches, Selection, could_be_subject};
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
    /// The labels of the bots and guests in `by_id` that have a name.
    labels: HashMap<String, String>,
    /// The owners of the bots in `by_id`.
    owners: HashMap<String, String>,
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
            *self = Self::default();
        }
        for batch in new.chunks(BATCH) {
            if let Ok(Ok(people)) = tokio::time::timeout(LOOKUP_TIMEOUT, client.get_people(batch)).await {
                let owned = people.iter().filter(|account| !account.owner.is_empty());
                self.owners.extend(owned.map(|bot| (bot.id.clone(), bot.owner.clone())));
                self.labels.extend(people.iter().filter_map(label_of));
                self.by_id.extend(people.into_iter().map(display_name));
            }
        }
    }

    /// Returns the id of a bot's owner.
    pub(crate) fn owner(&self, id: &str) -> Option<&str> {
        self.owners.get(id).map(String::as_str)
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

    /// Like [`Self::show`], but gives a bot's or guest's name instead of the generated subject. Only for text output,
    /// because the name is not unique.
    pub(crate) fn label<'a>(&'a self, id: &'a str) -> &'a str {
        self.labels.get(id).map_or_else(|| self.show(id), String::as_str)
    }
}

/// Returns a bot's or guest's id and label. They can have any name, so the marker comes first and the name is quoted.
fn label_of(account: &Person) -> Option<(String, String)> {
    let is_guest = account.subject.strip_prefix("guest ").is_some_and(is_id);
    let marker = if account.bot { Some("bot") } else { is_guest.then_some("guest") }?;
    (!account.name.is_empty()).then(|| (account.id.clone(), format!("{marker} {:?}", account.name)))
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
    let is_invited = subject.strip_prefix("employee ").is_some_and(is_id);
    is_uuid || is_number || is_invited || subject.len() == 20 && subject.starts_with("00u")
}

/// Returns whether the text is an id (32 hexadecimal digits) rather than a name.
pub(crate) fn is_id(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Resolves an id, a token subject, a user name or a bot's name to an id. An unknown name is an error, so that a typo
/// does not create a user.
pub(crate) async fn person_id(client: &Client, person: &str) -> Result<String> {
    existing_id(client, person, Expected::Existing).await
}

/// Like [`person_id`], for an argument that can only be a bot. The name may be that of any user's bot.
pub(crate) async fn bot_id(client: &Client, bot: &str) -> Result<String> {
    existing_id(client, bot, Expected::Bot).await
}

async fn existing_id(client: &Client, name: &str, expected: Expected) -> Result<String> {
    // Boxed, so that the future of every command does not grow by the size of this one.
    Box::pin(find(client, name, expected))
        .await?
        .map_err(|hint| Failure::not_found(format!("user {name:?} not found; see `hansard people`{hint}")).into())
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
    let hint = match Box::pin(find(client, person, Expected::ExistingOrNew)).await? {
        Ok(id) => return Ok(id),
        Err(hint) => hint,
    };
    let created = client.resolve_person(&normalized(person)).await?;
    eprintln!("note: {person:?} has never signed in; this will apply to the user who signs in with that name{hint}");
    Ok(created.id)
}

/// Returns the id of an existing account, or else a hint to append to a message.
async fn find(client: &Client, name: &str, expected: Expected) -> Result<Result<String, String>> {
    if is_id(name) {
        return Ok(Ok(name.to_ascii_lowercase()));
    }
    let (user, owner) = (find_user(client, name).await?, find_owner(client, name).await?);
    let (mut matches, mut suggestions) = (Matches::new(name, expected, client.person(), owner), Suggestions::to(name));
    match user {
        Some(user) => {
            matches.add_user(user);
            // A slow or failed search must not prevent a suspension. It cannot cause a bot to be selected.
            let _ = tokio::time::timeout(LOOKUP_TIMEOUT, search_bots(client, &mut matches)).await;
        }
        None => consider_all(client, &mut matches, &mut suggestions).await?,
    }
    let failure = match matches.select() {
        Selection::User(user, bots) => {
            if !bots.is_empty() {
                eprintln!("note: {name:?} selects the user {}{}", user.id, bot_hint(client, &bots).await);
            }
            return Ok(Ok(user.id));
        }
        Selection::Bot(bot) => {
            eprintln!("note: {name:?} selects the bot {}", bot.id);
            return Ok(Ok(bot.id));
        }
        Selection::Unknown(bots) if bots.is_empty() => return Ok(Err(suggestions.hint())),
        Selection::Unknown(bots) if could_be_subject(name) => {
            return Ok(Err(suggestions.hint() + &bot_hint(client, &bots).await));
        }
        Selection::Unknown(bots) => {
            Failure::not_found(format!("user {name:?} not found{}", bot_hint(client, &bots).await))
        }
        Selection::BotOrNewUser(bot) => Failure::usage(format!(
            "{name:?} could be your bot or a user who has never signed in{}",
            bot_hint(client, &[bot]).await
        )),
        Selection::Ambiguous(accounts) => Failure::usage(format!(
            "{name:?} matches several accounts; use one of these ids: {}",
            describe(client, &accounts).await
        )),
    };
    Err(failure.into())
}

/// Finds the account with this subject or user name.
async fn find_user(client: &Client, name: &str) -> Result<Option<Person>> {
    match client.find_person(name).await {
        Ok(found) => Ok(Some(found)),
        Err(error) if error.reason() == Some(Refusal::PersonUnknown.reason()) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Returns the owner's id, if the name has the form `OWNER/NAME` and that user exists.
async fn find_owner(client: &Client, name: &str) -> Result<Option<String>> {
    Ok(match name.split_once('/') {
        Some((owner, _)) if is_id(owner) => Some(owner.to_ascii_lowercase()),
        Some((owner, _)) if !owner.is_empty() => find_user(client, owner).await?.map(|owner| owner.id),
        _ => None,
    })
}

/// Considers the bots that the name index finds, which is much cheaper than listing all accounts.
async fn search_bots(client: &Client, matches: &mut Matches) -> Result<()> {
    let (query, mut token) = (matches.bot_name().to_owned(), String::new());
    if query.len() > MAX_NAME_BYTES {
        return Ok(());
    }
    loop {
        let page = client.find_people(&query, BATCH as i32, &token).await?;
        page.people.into_iter().filter(|found| found.bot).for_each(|bot| matches.consider_bot(bot));
        token = page.next_page_token;
        if token.is_empty() {
            return Ok(());
        }
    }
}

async fn consider_all(client: &Client, matches: &mut Matches, suggestions: &mut Suggestions) -> Result<()> {
    let mut token = String::new();
    loop {
        let page = client.people(BATCH as i32, &token).await?;
        for known in page.people {
            suggestions.consider(&known.subject);
            suggestions.consider(&known.user_name);
            matches.consider(known);
        }
        token = page.next_page_token;
        if token.is_empty() {
            return Ok(());
        }
    }
}

async fn bot_hint(client: &Client, bots: &[Person]) -> String {
    format!("; to select a bot, use its id or OWNER/NAME: {}", describe(client, bots).await)
}

/// Lists accounts by id, each with enough detail to tell them apart.
async fn describe(client: &Client, accounts: &[Person]) -> String {
    let mut owners = NameCache::default();
    owners.fetch(client, accounts.iter().map(|account| account.owner.as_str())).await;
    let entry = |account: &Person| {
        let state = if account.inactive { "deactivated " } else { "" };
        let (kind, name) = match account.bot {
            true => ("bot", format!("{}/{}", owners.get(&account.owner).unwrap_or(&account.owner), account.name)),
            false => ("user", display_name(account.clone()).1),
        };
        format!("{} ({state}{kind} {name:?})", account.id)
    };
    accounts.iter().map(entry).collect::<Vec<_>>().join(", ")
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
        assert_eq!(shown(&format!("employee {generated}"), "ravi", "Ravi Kumar"), "ravi");
        assert_eq!(shown("91c5e0aa-4b7e-4d2a-9f1c-0a1b2c3d4e5f", "", "Ravi Kumar"), "Ravi Kumar");
        assert_eq!(shown(generated, "", ""), generated);
    }

    #[test]
    fn guests_and_bots_are_labelled_with_their_names() {
        let label = |subject: &str, bot| {
            let account = Person { subject: subject.into(), name: "Gus Lee".into(), bot, ..Person::default() };
            label_of(&account).map(|(_, label)| label)
        };
        assert_eq!(label("guest 3dfe1f30af1026d81d0e554a837bfc64", false).unwrap(), r#"guest "Gus Lee""#);
        assert_eq!(label("3dfe1f30af1026d81d0e554a837bfc64", true).unwrap(), r#"bot "Gus Lee""#);
        assert_eq!(label("guest relations", false), None);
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
