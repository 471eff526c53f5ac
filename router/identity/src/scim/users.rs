//! The `Users` resource. The resource that the directory sends is stored in full and returned unchanged. The user's
//! visible profile is derived from it.

use hansard_domain::meta::accounts::{Account, AccountAction, Attribute, Attributes, NotesKind, OWN_ISSUER};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use serde_json::{Map, Value, json};

use super::Scim;
use super::error::Refused;
use super::linking::REFUSED_ID;
use super::patch::operations;
use super::path::{get, is_schema, key};
use super::query::Query;
use super::schema::{CORE, ENTERPRISE};
use crate::accounts::{Holder, truncate};

/// Attributes that are not stored: the server generates them, or they must never be kept.
const NOT_KEPT: [&str; 5] = ["id", "meta", "schemas", "groups", "password"];
/// The number of users whose notes are read in one call. At 8 KiB each, they fill a maximum-size page.
const NOTES_AT_ONCE: usize = 128;
/// The maximum number of attempts for a change that conflicts with concurrent changes.
const TRIES: usize = 4;
/// How long an account counts as newly created, in microseconds.
const NEW_US: i64 = 3_600 * 1_000_000;

/// A SCIM user: an account, and its stored resource.
pub(super) struct User {
    pub(super) person: PersonId,
    pub(super) account: Account,
    /// The resource as the directory last sent it.
    pub(super) said: Map<String, Value>,
    said_revision: u64,
}

impl User {
    /// The resource as the directory sent it, updated from the current account.
    pub(super) fn resource(&self, base: &str) -> Map<String, Value> {
        let known = &self.account.attributes;
        let mut resource = self.said.clone();
        resource.remove(REFUSED_ID);
        let mut set = |name: &str, value: Value| {
            let name = key(&resource, name);
            resource.insert(name, value);
        };
        set("userName", known.text(Attribute::UserName).into());
        // Omit `active` for an active user if the directory did not send it.
        let inactive = known.has(Attribute::Inactive);
        if inactive || self.said.is_empty() || get(&self.said, "active").is_some() {
            set("active", (!inactive).into());
        }
        if known.has(Attribute::ExternalId) {
            set("externalId", known.text(Attribute::ExternalId).into());
        }
        if self.said.is_empty() {
            // The user joined by invitation, so the directory has sent nothing.
            set("displayName", known.text(Attribute::Name).into());
            if known.has(Attribute::Email) {
                set("emails", json!([{"value": known.text(Attribute::Email), "type": "work", "primary": true}]));
            }
        }
        let extensions = resource.iter().filter(|(name, value)| is_schema(name) && value.is_object());
        let schemas: Vec<&str> = std::iter::once(CORE[0]).chain(extensions.map(|(name, _)| name.as_str())).collect();
        let schemas = json!(schemas);
        super::finish(&mut resource, schemas, "User", &self.person.to_string(), &self.account, &self.version(), base);
        resource
    }

    /// Returns the external id that could not be assigned, because another account signs in with it.
    pub(super) fn refused_id(&self) -> Option<&str> {
        self.said.get(REFUSED_ID)?.as_str()
    }

    fn version(&self) -> String {
        format!("W/\"{}.{}\"", self.account.revision, self.said_revision)
    }
}

impl Scim<'_> {
    /// Reads the user with this id.
    pub(super) async fn user(&self, id: &str) -> Result<User, Refused> {
        let person: PersonId = id.parse().map_err(|_| Refused::not_found("user with this id"))?;
        let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(person)], only_open: false });
        let Outcome::People(page) = self.ask(call).await? else { return Err(super::wrong_answer()) };
        let found = self.users(page.people).await?;
        found.into_iter().next().ok_or_else(|| Refused::not_found("user with this id"))
    }

    /// Returns the accounts that the directory may manage (those with a user name, except bots), with their stored
    /// resources.
    pub(super) async fn users(&self, people: Vec<wire::PersonView>) -> Result<Vec<User>, Refused> {
        let mut users = Vec::new();
        for view in people {
            let account = Account::decode(&view.account).unwrap_or_default();
            let (known, person) = (&account.attributes, PersonId::from_slice(&view.person));
            if let (true, false, Ok(person)) = (known.has(Attribute::UserName), known.has(Attribute::Bot), person) {
                users.push(User { person, account, said: Map::new(), said_revision: 0 });
            }
        }
        if users.is_empty() {
            return Ok(users);
        }
        for some in users.chunks_mut(NOTES_AT_ONCE) {
            let people = some.iter().map(|user| bytes(user.person)).collect();
            let read = Call::ReadNotes(wire::ReadNotes { people, kind: NotesKind::Directory as u32 });
            let Outcome::Notes(page) = self.ask(read).await? else { return Err(super::wrong_answer()) };
            for (user, notes) in some.iter_mut().zip(page.notes) {
                user.said = serde_json::from_str(&notes.text).unwrap_or_default();
                user.said_revision = notes.revision;
            }
        }
        Ok(users)
    }

    /// Renders a user with the attributes that the query requests.
    pub(super) fn show_user(&self, user: &User, query: &Query) -> Value {
        query.project(user.resource(&self.base))
    }

    /// Returns the user's version, as a weak ETag.
    pub(super) fn user_version(user: &User) -> String {
        user.version()
    }

    /// Creates a user, or reactivates a user who returns to the company.
    pub(super) async fn create_user(&self, body: Map<String, Value>) -> Result<User, Refused> {
        let said = kept(body);
        let attributes = attributes(&said)?;
        let external_id = attributes.text(Attribute::ExternalId).to_owned();
        let subject = if external_id.is_empty() { attributes.text(Attribute::UserName) } else { &external_id };
        let issuer = self.identity.auth.issuer();
        let request = self.draw();
        let births = self.identity.directory.births();
        let person = births.person(attributes.text(Attribute::Office), PersonId::derive(self.who.person, request));
        let make = |issuer: &str, subject: &str| AccountAction::MakeAccount {
            person,
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            attributes: attributes.clone(),
        };
        let made = self.change(request, &make(issuer, subject)).await;
        let is = |refused: &Status, refusal: Refusal| status::has_reason(refused, refusal.reason());
        let person = match made {
            Err(refused) if is(&refused, Refusal::AccountExists) || is(&refused, Refusal::NameTaken) => {
                if let Some(gone) = self.gone(&external_id).await? {
                    return self.change_user(&gone.to_string(), "", |_| Ok(said.clone())).await;
                }
                if is(&refused, Refusal::NameTaken) {
                    return Err(refused.into());
                }
                let known = self.signs_in_by(subject).await?.ok_or_else(super::wrong_answer)?;
                if known.account.attributes.has(Attribute::UserName) {
                    return Err(Refused::taken("this externalId or userName"));
                }
                if external_id.is_empty() {
                    // User names are reused after their holder has left, so they cannot serve as an identity.
                    let make = make(OWN_ISSUER, &format!("directory {person}"));
                    self.change(self.draw(), &make).await?;
                    person
                } else {
                    self.change_account(known.person, 0, attributes.clone()).await?;
                    known.person
                }
            }
            made => {
                PersonId::from_slice(&made?.person.unwrap_or_default().person).map_err(|_| super::wrong_answer())?
            }
        };
        self.keep(person, &said).await?;
        self.user(&person.to_string()).await
    }

    /// Finds the deactivated user with this external id. Providers that never delete, such as Okta, create a returning
    /// user again, possibly under another user name.
    async fn gone(&self, external_id: &str) -> Result<Option<PersonId>, Refused> {
        let wanted = wire::FindAccounts { external_id: external_id.to_owned(), ..wire::FindAccounts::default() };
        let found = self.identity.accounts().look_up(wanted).await?;
        let holder = found.as_ref().map(Holder::read).transpose()?;
        Ok(holder.filter(|holder| holder.account.attributes.has(Attribute::Inactive)).map(|holder| holder.person))
    }

    /// Replaces a user (`PUT`).
    pub(super) async fn replace_user(&self, id: &str, body: Map<String, Value>, seen: &str) -> Result<User, Refused> {
        let said = kept(body);
        self.change_user(id, seen, |_| Ok(said.clone())).await
    }

    /// Modifies a user (`PATCH`).
    pub(super) async fn patch_user(&self, id: &str, body: &Map<String, Value>, seen: &str) -> Result<User, Refused> {
        let operations = operations(body)?;
        super::patch::check_stays(&operations, "userName")?;
        self.change_user(id, seen, |mut resource| {
            operations.iter().try_for_each(|one| one.apply(&mut resource))?;
            Ok(kept(resource))
        })
        .await
    }

    /// Replaces a user's resource with the result of `next`, and retries on conflicts. `if_match` is the required
    /// version, or empty for any.
    async fn change_user(
        &self,
        id: &str,
        seen: &str,
        next: impl Fn(Map<String, Value>) -> Result<Map<String, Value>, Refused>,
    ) -> Result<User, Refused> {
        for tried in 1.. {
            let user = self.user(id).await?;
            super::check_version(seen, &user.version())?;
            let mut said = next(user.resource(&self.base))?;
            let (mut changes, known) = (attributes(&said)?, &user.account.attributes);
            // Clear the directory's attributes that the new resource no longer has.
            for attribute in FROM_DIRECTORY {
                if known.has(*attribute) && !changes.speaks_of(*attribute) {
                    changes.set(*attribute, []);
                }
            }
            if known.changed(&changes) != *known {
                let inactive = changes.has(Attribute::Inactive);
                if inactive && !known.has(Attribute::Inactive) {
                    self.check_leaver(user.person).await?;
                }
                let (mut taken, external_id) = (changes.clone(), changes.text(Attribute::ExternalId));
                if !self.tie(&user, external_id, inactive).await? {
                    // Do not store the id. LDAP finds users by this id, so its LDAP owner would sign in as this user
                    // once the account is reactivated.
                    taken.set(Attribute::ExternalId, known.get(Attribute::ExternalId));
                    said.insert(REFUSED_ID.to_owned(), external_id.into());
                }
                match self.change_account(user.person, user.account.revision, taken).await {
                    Err(refused) if tried < TRIES && status::has_reason(&refused, Refusal::RevisionStale.reason()) => {
                        continue;
                    }
                    changed => changed?,
                }
            }
            if known.text(Attribute::ExternalId) == changes.text(Attribute::ExternalId) {
                said.extend(user.refused_id().map(|id| (REFUSED_ID.to_owned(), id.into())));
            }
            if said != user.said {
                self.keep(user.person, &said).await?;
            }
            break;
        }
        self.user(id).await
    }

    /// Locks out a user whom the directory has deleted. Their messages and display name stay.
    pub(super) async fn delete_user(&self, id: &str, seen: &str) -> Result<(), Refused> {
        let user = self.user(id).await?;
        super::check_version(seen, &user.version())?;
        let known = &user.account.attributes;
        // Deleting an account that was just created corrects a mistake, and does not count towards the deprovisioning
        // limit.
        let is_new = self.identity.clock.now_us() - user.account.created_us < NEW_US;
        if !known.has(Attribute::Inactive) && !is_new {
            self.check_leaver(user.person).await?;
        }
        self.tie(&user, "", true).await?;
        let mut changes = Attributes::default().with(Attribute::UserName, []).with(Attribute::ExternalId, []);
        changes.set_flag(Attribute::Inactive, true);
        changes.set_flag(Attribute::Managed, false);
        self.change_account(user.person, 0, changes).await?;
        self.keep(user.person, &Map::new()).await
    }

    pub(super) async fn keep(&self, person: PersonId, said: &Map<String, Value>) -> Result<(), Refused> {
        let text = if said.is_empty() { String::new() } else { Value::from(said.clone()).to_string() };
        let action = AccountAction::KeepNotes { person, kind: NotesKind::Directory, revision: 0, text };
        Ok(self.change(self.draw(), &action).await.map(drop)?)
    }
}

/// The attributes that only the directory sets.
const FROM_DIRECTORY: &[Attribute] = &[
    Attribute::Name,
    Attribute::ExternalId,
    Attribute::GivenName,
    Attribute::FamilyName,
    Attribute::Title,
    Attribute::Department,
    Attribute::Email,
];

fn kept(mut resource: Map<String, Value>) -> Map<String, Value> {
    resource.retain(|name, value| !NOT_KEPT.iter().any(|it| it.eq_ignore_ascii_case(name)) && !value.is_null());
    resource
}

/// Derives the visible profile from a SCIM resource.
fn attributes(said: &Map<String, Value>) -> Result<Attributes, Refused> {
    let text = |object: &Map<String, Value>, name: &str| {
        get(object, name).and_then(Value::as_str).map(str::trim).unwrap_or_default().to_owned()
    };
    let empty = Map::new();
    let object = |name: &str| get(said, name).and_then(Value::as_object).unwrap_or(&empty);
    let (name, enterprise) = (object("name"), object(ENTERPRISE));
    let user_name = text(said, "userName");
    if user_name.is_empty() || user_name.len() > 256 {
        return Err(Refused::bad("invalidValue", "`userName` must be a string of 1 to 256 bytes"));
    }
    let (given, family) = (text(name, "givenName"), text(name, "familyName"));
    let full = [text(said, "displayName"), text(name, "formatted"), format!("{given} {family}").trim().to_owned()];
    let full = full.into_iter().find(|name| !name.is_empty()).unwrap_or_else(|| user_name.clone());
    let locale = [text(said, "locale"), text(said, "preferredLanguage")].into_iter().find(|it| !it.is_empty());
    let mut found = Attributes::default();
    for (attribute, value, most) in [
        (Attribute::UserName, user_name, 256),
        (Attribute::ExternalId, text(said, "externalId"), 256),
        (Attribute::Name, full, 256),
        (Attribute::GivenName, given, 128),
        (Attribute::FamilyName, family, 128),
        (Attribute::Title, text(said, "title"), 128),
        (Attribute::Department, text(enterprise, "department"), 128),
        (Attribute::Email, email(said), 254),
        (Attribute::TimeZone, text(said, "timezone"), 64),
        (Attribute::Locale, locale.unwrap_or_default(), 35),
        (Attribute::Office, office(said), 128),
    ] {
        if !value.is_empty() {
            found.set(attribute, truncate(&value, most));
        }
    }
    let active = match get(said, "active") {
        None => true,
        Some(active) => [true, false]
            .into_iter()
            .find(|truth| super::path::same(&Value::Bool(*truth), active))
            .ok_or_else(|| Refused::bad("invalidValue", "`active` must be true or false"))?,
    };
    found.set_flag(Attribute::Inactive, !active);
    found.set_flag(Attribute::Managed, true);
    Ok(found)
}

/// Returns the user's e-mail address: the primary address, else the work address, else the first.
fn email(said: &Map<String, Value>) -> String {
    let all = get(said, "emails").and_then(Value::as_array);
    let all: Vec<_> = all.into_iter().flatten().filter_map(Value::as_object).collect();
    let is_primary = |email: &&&Map<String, Value>| get(email, "primary") == Some(&Value::Bool(true));
    let is_work = |email: &&&Map<String, Value>| get(email, "type").and_then(Value::as_str) == Some("work");
    let chosen = all.iter().find(is_primary).or_else(|| all.iter().find(is_work)).or_else(|| all.first());
    chosen.and_then(|email| get(email, "value")?.as_str()).unwrap_or_default().to_owned()
}

/// Returns the town of the user's office, from the work address or else from the first address.
fn office(said: &Map<String, Value>) -> String {
    let all = get(said, "addresses").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_object);
    let towns = all.filter_map(|address| {
        let is_work =
            get(address, "type").and_then(Value::as_str).is_some_and(|kind| kind.eq_ignore_ascii_case("work"));
        Some((is_work, get(address, "locality")?.as_str()?))
    });
    towns.min_by_key(|(is_work, _)| !is_work).map(|(_, town)| town.to_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn profile_is_derived_from_the_scim_resource() {
        let said = json!({
            "userName": "ann@example.com",
            "externalId": "0a1b",
            "name": {"givenName": "Ann", "familyName": "Müller"},
            "emails": [{"value": "a@home"}, {"value": "ann@example.com", "type": "work", "primary": true}],
            "addresses": [{"type": "home", "locality": "Boulder"}, {"type": "work", "locality": "Denver"}],
            "active": "False",
            "password": "never kept",
            ENTERPRISE: {"department": "Support"},
        });
        let said = kept(said.as_object().unwrap().clone());
        assert!(!said.contains_key("password"));
        let found = attributes(&said).unwrap();
        let text = |attribute| found.text(attribute);
        assert_eq!((text(Attribute::Name), text(Attribute::Email)), ("Ann Müller", "ann@example.com"));
        assert_eq!((text(Attribute::Office), text(Attribute::Department)), ("Denver", "Support"));
        assert!(found.has(Attribute::Inactive) && found.has(Attribute::Managed));
        assert_eq!(attributes(&Map::new()).unwrap_err().kind, Some("invalidValue"));
    }
}
