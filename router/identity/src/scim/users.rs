//! The `Users` resource. The resource that the directory sends is stored in full and returned unchanged. The user's
//! visible profile is derived from it.

use hansard_domain::meta::identity::{Account, AccountAction, Attribute, Attributes, NotesKind, OWN_ISSUER};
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
const NOT_STORED: [&str; 5] = ["id", "meta", "schemas", "groups", "password"];
/// The number of stored SCIM resources (`Notes`) that are read in one call. At 8 KiB each, they fill a maximum-size
/// page.
const NOTES_BATCH_SIZE: usize = 128;
/// The maximum number of attempts for a change that conflicts with concurrent changes.
const MAX_ATTEMPTS: usize = 4;
/// How long after its creation an account can be deleted without counting towards the deprovisioning limit, in
/// microseconds.
const NEW_ACCOUNT_US: i64 = 3_600 * 1_000_000;

/// A SCIM user: an account, and its stored resource.
pub(super) struct User {
    pub(super) person: PersonId,
    pub(super) account: Account,
    /// The resource as the directory last sent it.
    pub(super) stored: Map<String, Value>,
    stored_revision: u64,
}

impl User {
    /// The resource as the directory sent it, updated from the current account.
    pub(super) fn resource(&self, base: &str) -> Map<String, Value> {
        let known = &self.account.attributes;
        let mut resource = self.stored.clone();
        resource.remove(REFUSED_ID);
        let mut set = |name: &str, value: Value| {
            let name = key(&resource, name);
            resource.insert(name, value);
        };
        set("userName", known.text(Attribute::UserName).into());
        // Omit `active` for an active user if the directory did not send it.
        let inactive = known.has(Attribute::Inactive);
        if inactive || self.stored.is_empty() || get(&self.stored, "active").is_some() {
            set("active", (!inactive).into());
        }
        if known.has(Attribute::ExternalId) {
            set("externalId", known.text(Attribute::ExternalId).into());
        }
        if self.stored.is_empty() {
            // The user joined by invitation, so the directory has sent nothing.
            set("displayName", known.text(Attribute::Name).into());
            if known.has(Attribute::Email) {
                set("emails", json!([{"value": known.text(Attribute::Email), "type": "work", "primary": true}]));
            }
        }
        let extensions = resource.iter().filter(|(name, value)| is_schema(name) && value.is_object());
        let schemas: Vec<&str> = std::iter::once(CORE[0]).chain(extensions.map(|(name, _)| name.as_str())).collect();
        let schemas = json!(schemas);
        super::add_common_attributes(
            &mut resource,
            schemas,
            "User",
            &self.person.to_string(),
            &self.account,
            &self.version(),
            base,
        );
        resource
    }

    /// Returns the external id that could not be assigned, because another account signs in with it.
    pub(super) fn refused_id(&self) -> Option<&str> {
        self.stored.get(REFUSED_ID)?.as_str()
    }

    fn version(&self) -> String {
        format!("W/\"{}.{}\"", self.account.revision, self.stored_revision)
    }
}

impl Scim<'_> {
    pub(super) async fn user(&self, id: &str) -> Result<User, Refused> {
        let person: PersonId = id.parse().map_err(|_| Refused::not_found("user with this id"))?;
        let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(person)], only_open: false });
        let Outcome::People(page) = self.call_meta(call).await? else { return Err(super::unexpected_response()) };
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
                users.push(User { person, account, stored: Map::new(), stored_revision: 0 });
            }
        }
        if users.is_empty() {
            return Ok(users);
        }
        for some in users.chunks_mut(NOTES_BATCH_SIZE) {
            let people = some.iter().map(|user| bytes(user.person)).collect();
            let read = Call::ReadNotes(wire::ReadNotes { people, kind: NotesKind::Directory as u32 });
            let Outcome::Notes(page) = self.call_meta(read).await? else { return Err(super::unexpected_response()) };
            for (user, notes) in some.iter_mut().zip(page.notes) {
                user.stored = serde_json::from_str(&notes.text).unwrap_or_default();
                user.stored_revision = notes.revision;
            }
        }
        Ok(users)
    }

    pub(super) fn show_user(&self, user: &User, query: &Query) -> Value {
        query.project(user.resource(&self.base))
    }

    /// Returns the user's version, as a weak ETag.
    pub(super) fn user_version(user: &User) -> String {
        user.version()
    }

    /// Creates a user, or reactivates a user who returns to the company.
    pub(super) async fn create_user(&self, body: Map<String, Value>) -> Result<User, Refused> {
        let stored = storable(body);
        let attributes = attributes(&stored)?;
        let external_id = attributes.text(Attribute::ExternalId).to_owned();
        let subject = if external_id.is_empty() { attributes.text(Attribute::UserName) } else { &external_id };
        let issuer = self.identity.auth.issuer();
        let request = self.new_request_id();
        let slots = self.identity.directory.home_slots();
        let person = slots.person(attributes.text(Attribute::Office), PersonId::derive(self.who.person, request));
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
                if let Some(deactivated) = self.find_deactivated(&external_id).await? {
                    return self.change_user(&deactivated.to_string(), "", |_| Ok(stored.clone())).await;
                }
                if is(&refused, Refusal::NameTaken) {
                    return Err(refused.into());
                }
                let known = self.find_by_subject(subject).await?.ok_or_else(super::unexpected_response)?;
                if known.account.attributes.has(Attribute::UserName) {
                    return Err(Refused::taken("this externalId or userName"));
                }
                if external_id.is_empty() {
                    // User names are reused after their holder has left, so they cannot serve as an identity.
                    let make = make(OWN_ISSUER, &format!("directory {person}"));
                    self.change(self.new_request_id(), &make).await?;
                    person
                } else {
                    self.change_account(known.person, 0, attributes.clone()).await?;
                    known.person
                }
            }
            made => PersonId::from_slice(&made?.person.unwrap_or_default().person)
                .map_err(|_| super::unexpected_response())?,
        };
        self.store_resource(person, &stored).await?;
        self.user(&person.to_string()).await
    }

    /// Finds the deactivated user with this external id. Providers that never delete, such as Okta, create a returning
    /// user again, possibly under another user name.
    async fn find_deactivated(&self, external_id: &str) -> Result<Option<PersonId>, Refused> {
        let wanted = wire::FindAccounts { external_id: external_id.to_owned(), ..wire::FindAccounts::default() };
        let found = self.identity.accounts().look_up(wanted).await?;
        let holder = found.as_ref().map(Holder::read).transpose()?;
        Ok(holder.filter(|holder| holder.account.attributes.has(Attribute::Inactive)).map(|holder| holder.person))
    }

    /// Replaces a user (`PUT`).
    pub(super) async fn replace_user(
        &self,
        id: &str,
        body: Map<String, Value>,
        if_match: &str,
    ) -> Result<User, Refused> {
        let stored = storable(body);
        self.change_user(id, if_match, |_| Ok(stored.clone())).await
    }

    /// Modifies a user (`PATCH`).
    pub(super) async fn patch_user(
        &self,
        id: &str,
        body: &Map<String, Value>,
        if_match: &str,
    ) -> Result<User, Refused> {
        let operations = operations(body)?;
        super::patch::check_not_removed(&operations, "userName")?;
        self.change_user(id, if_match, |mut resource| {
            operations.iter().try_for_each(|one| one.apply(&mut resource))?;
            Ok(storable(resource))
        })
        .await
    }

    /// Replaces a user's resource with the result of `next`, and retries on conflicts. `if_match` is the required
    /// version, or empty for any.
    async fn change_user(
        &self,
        id: &str,
        if_match: &str,
        next: impl Fn(Map<String, Value>) -> Result<Map<String, Value>, Refused>,
    ) -> Result<User, Refused> {
        for attempt in 1.. {
            let user = self.user(id).await?;
            super::check_version(if_match, &user.version())?;
            let mut stored = next(user.resource(&self.base))?;
            let (mut changes, known) = (attributes(&stored)?, &user.account.attributes);
            // Clear the directory's attributes that the new resource no longer has.
            for attribute in FROM_DIRECTORY {
                if known.has(*attribute) && !changes.mentions(*attribute) {
                    changes.set(*attribute, []);
                }
            }
            if known.changed(&changes) != *known {
                let inactive = changes.has(Attribute::Inactive);
                if inactive && !known.has(Attribute::Inactive) {
                    self.check_deprovision_limit(user.person).await?;
                }
                let (mut accepted, external_id) = (changes.clone(), changes.text(Attribute::ExternalId));
                if !self.link_external_id(&user, external_id, inactive).await? {
                    // Do not store the id. LDAP finds users by this id, so its LDAP owner would sign in as this user
                    // once the account is reactivated.
                    accepted.set(Attribute::ExternalId, known.get(Attribute::ExternalId));
                    stored.insert(REFUSED_ID.to_owned(), external_id.into());
                }
                match self.change_account(user.person, user.account.revision, accepted).await {
                    Err(refused)
                        if attempt < MAX_ATTEMPTS && status::has_reason(&refused, Refusal::RevisionStale.reason()) =>
                    {
                        continue;
                    }
                    changed => changed?,
                }
            }
            if known.text(Attribute::ExternalId) == changes.text(Attribute::ExternalId) {
                stored.extend(user.refused_id().map(|id| (REFUSED_ID.to_owned(), id.into())));
            }
            if stored != user.stored {
                self.store_resource(user.person, &stored).await?;
            }
            break;
        }
        self.user(id).await
    }

    /// Locks out a user whom the directory has deleted. Their messages and display name stay.
    pub(super) async fn delete_user(&self, id: &str, if_match: &str) -> Result<(), Refused> {
        let user = self.user(id).await?;
        super::check_version(if_match, &user.version())?;
        let known = &user.account.attributes;
        // Deleting an account that was just created corrects a mistake, and does not count towards the deprovisioning
        // limit.
        let is_new = self.identity.clock.now_us() - user.account.created_us < NEW_ACCOUNT_US;
        if !known.has(Attribute::Inactive) && !is_new {
            self.check_deprovision_limit(user.person).await?;
        }
        self.link_external_id(&user, "", true).await?;
        let mut changes = Attributes::default().with(Attribute::UserName, []).with(Attribute::ExternalId, []);
        changes.set_flag(Attribute::Inactive, true);
        changes.set_flag(Attribute::Managed, false);
        self.change_account(user.person, 0, changes).await?;
        self.store_resource(user.person, &Map::new()).await
    }

    pub(super) async fn store_resource(&self, person: PersonId, stored: &Map<String, Value>) -> Result<(), Refused> {
        let text = if stored.is_empty() { String::new() } else { Value::from(stored.clone()).to_string() };
        let action = AccountAction::SaveNotes { person, kind: NotesKind::Directory, revision: 0, text };
        Ok(self.change(self.new_request_id(), &action).await.map(drop)?)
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

fn storable(mut resource: Map<String, Value>) -> Map<String, Value> {
    resource.retain(|name, value| !NOT_STORED.iter().any(|it| it.eq_ignore_ascii_case(name)) && !value.is_null());
    resource
}

/// Derives the visible profile from a SCIM resource.
fn attributes(stored: &Map<String, Value>) -> Result<Attributes, Refused> {
    let text = |object: &Map<String, Value>, name: &str| {
        get(object, name).and_then(Value::as_str).map(str::trim).unwrap_or_default().to_owned()
    };
    let empty = Map::new();
    let object = |name: &str| get(stored, name).and_then(Value::as_object).unwrap_or(&empty);
    let (name, enterprise) = (object("name"), object(ENTERPRISE));
    let user_name = text(stored, "userName");
    if user_name.is_empty() || user_name.len() > 256 {
        return Err(Refused::bad("invalidValue", "`userName` must be a string of 1 to 256 bytes"));
    }
    let (given, family) = (text(name, "givenName"), text(name, "familyName"));
    let full = [text(stored, "displayName"), text(name, "formatted"), format!("{given} {family}").trim().to_owned()];
    let full = full.into_iter().find(|name| !name.is_empty()).unwrap_or_else(|| user_name.clone());
    let locale = [text(stored, "locale"), text(stored, "preferredLanguage")].into_iter().find(|it| !it.is_empty());
    let mut found = Attributes::default();
    for (attribute, value, max_bytes) in [
        (Attribute::UserName, user_name, 256),
        (Attribute::ExternalId, text(stored, "externalId"), 256),
        (Attribute::Name, full, 256),
        (Attribute::GivenName, given, 128),
        (Attribute::FamilyName, family, 128),
        (Attribute::Title, text(stored, "title"), 128),
        (Attribute::Department, text(enterprise, "department"), 128),
        (Attribute::Email, email(stored), 254),
        (Attribute::TimeZone, text(stored, "timezone"), 64),
        (Attribute::Locale, locale.unwrap_or_default(), 35),
        (Attribute::Office, office(stored), 128),
    ] {
        if !value.is_empty() {
            found.set(attribute, truncate(&value, max_bytes));
        }
    }
    let active = match get(stored, "active") {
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
fn email(stored: &Map<String, Value>) -> String {
    let all = get(stored, "emails").and_then(Value::as_array);
    let all: Vec<_> = all.into_iter().flatten().filter_map(Value::as_object).collect();
    let is_primary = |email: &&&Map<String, Value>| get(email, "primary") == Some(&Value::Bool(true));
    let is_work = |email: &&&Map<String, Value>| get(email, "type").and_then(Value::as_str) == Some("work");
    let chosen = all.iter().find(is_primary).or_else(|| all.iter().find(is_work)).or_else(|| all.first());
    chosen.and_then(|email| get(email, "value")?.as_str()).unwrap_or_default().to_owned()
}

/// Returns the town of the user's office, from the work address or else from the first address.
fn office(stored: &Map<String, Value>) -> String {
    let all = get(stored, "addresses").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_object);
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
        let stored = json!({
            "userName": "ann@example.com",
            "externalId": "0a1b",
            "name": {"givenName": "Ann", "familyName": "Müller"},
            "emails": [{"value": "a@home"}, {"value": "ann@example.com", "type": "work", "primary": true}],
            "addresses": [{"type": "home", "locality": "Boulder"}, {"type": "work", "locality": "Denver"}],
            "active": "False",
            "password": "never kept",
            ENTERPRISE: {"department": "Support"},
        });
        let stored = storable(stored.as_object().unwrap().clone());
        assert!(!stored.contains_key("password"));
        let found = attributes(&stored).unwrap();
        let text = |attribute| found.text(attribute);
        assert_eq!((text(Attribute::Name), text(Attribute::Email)), ("Ann Müller", "ann@example.com"));
        assert_eq!((text(Attribute::Office), text(Attribute::Department)), ("Denver", "Support"));
        assert!(found.has(Attribute::Inactive) && found.has(Attribute::Managed));
        assert_eq!(attributes(&Map::new()).unwrap_err().kind, Some("invalidValue"));
    }
}
