//! Creates or updates a user's account from their LDAP entry.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{PersonId, Refusal, RequestId};
use hansard_ldap::Person;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::unexpected_response;
use tonic::Code;

use crate::accounts::{Holder, truncate};
use crate::context::Identity;

/// The maximum number of attempts for a change that conflicts with concurrent changes.
const MAX_ATTEMPTS: usize = 5;
/// The value of [`Attribute::Ldap`] for a user who is in the directory.
pub(super) const PRESENT: &str = "there";
/// The value of [`Attribute::Ldap`] for a user whom the directory has locked out. The directory may readmit such a
/// user, but not a user whom an operator has locked out.
const DEACTIVATED: &str = "out";

/// Creates or updates the account for an LDAP entry. A user already known through the identity provider or SCIM keeps
/// their identity. With `readmits`, a lockout by the directory may be lifted.
pub(super) async fn import_account(
    identity: &Identity,
    sync_principal: &Principal,
    person: &Person,
    readmits: bool,
) -> Result<Holder, Status> {
    let (now_s, mut user_name) = (identity.clock.now_us().div_euclid(1_000_000), person.user_name.as_str());
    for _ in 0..MAX_ATTEMPTS {
        let known = find(identity, &person.id).await?;
        let nothing = Attributes::default();
        let account = known.as_ref().map_or(&nothing, |holder| &holder.account.attributes);
        let changes = changes(person, user_name, account, readmits, now_s);
        let request = RequestId::from_bytes(identity.entropy.id());
        let action = match known {
            Some(holder) if changes.is_empty() => return Ok(holder),
            // In an isolated office, users sign in with their stored account. A later sync applies the changes.
            Some(holder) if !readmits && identity.directory.isolation().is_some() => return Ok(holder),
            Some(holder) => {
                AccountAction::ChangeAccount { person: holder.person, revision: holder.account.revision, changes }
            }
            None => AccountAction::MakeAccount {
                person: identity
                    .directory
                    .home_slots()
                    .person(&person.office, PersonId::derive(sync_principal.person, request)),
                issuer: identity.auth.issuer().to_owned(),
                subject: person.id.clone(),
                attributes: changes,
            },
        };
        match identity.accounts().change(Some(sync_principal), request, &action).await {
            Ok(done) => return Holder::read(&done.person.ok_or_else(|| unexpected_response().into_status())?),
            // An invited user already has this user name. Use the id instead: directory users sign in through LDAP,
            // whatever their user name is here.
            Err(refused) if status::has_reason(&refused, Refusal::NameTaken.reason()) && user_name != person.id => {
                tracing::warn!("an LDAP user's name is already in use; using their id as the user name");
                user_name = &person.id;
            }
            Err(refused) if is_conflict(&refused) => {}
            Err(refused) => return Err(refused),
        }
    }
    Err(status::new(
        Code::ResourceExhausted,
        reason::OVERLOADED,
        "the account is being changed concurrently; try again",
    ))
}

/// Locks out a user who is no longer in the directory. Their messages and display name stay, and their user name is
/// released.
pub(super) async fn lock_out(identity: &Identity, sync_principal: &Principal, id: &str) -> Result<(), Status> {
    for _ in 0..MAX_ATTEMPTS {
        let Some(holder) = find(identity, id).await? else { return Ok(()) };
        let known = &holder.account.attributes;
        let mut changes = Attributes::default();
        if known.has(Attribute::UserName) {
            changes.set(Attribute::UserName, []);
        }
        if !known.has(Attribute::Inactive) {
            changes.set_flag(Attribute::Inactive, true);
            changes.set(Attribute::Ldap, DEACTIVATED);
        }
        if changes.is_empty() {
            return Ok(());
        }
        let (person, revision) = (holder.person, holder.account.revision);
        let change = AccountAction::ChangeAccount { person, revision, changes };
        match identity
            .accounts()
            .change(Some(sync_principal), RequestId::from_bytes(identity.entropy.id()), &change)
            .await
        {
            Err(refused) if is_conflict(&refused) => {}
            done => return done.map(drop),
        }
    }
    Err(status::new(
        Code::ResourceExhausted,
        reason::OVERLOADED,
        "the account is being changed concurrently; try again",
    ))
}

fn is_conflict(refused: &Status) -> bool {
    [Refusal::RevisionStale, Refusal::AccountExists].iter().any(|it| status::has_reason(refused, it.reason()))
}

/// Finds the user with this directory id, either as external id or as subject at the identity provider.
async fn find(identity: &Identity, id: &str) -> Result<Option<Holder>, Status> {
    let by_id = wire::FindAccounts { external_id: id.to_owned(), ..wire::FindAccounts::default() };
    if let Some(view) = identity.accounts().look_up(by_id).await? {
        return Holder::read(&view).map(Some);
    }
    let Some(holder) = identity.accounts().known(identity.auth.issuer(), id).await? else { return Ok(None) };
    if is_another_account(&holder.account.attributes, id) {
        let text = "this LDAP user's id already belongs to another account: check ldap_id";
        return Err(status::new(Code::FailedPrecondition, Refusal::NameTaken.reason(), text));
    }
    Ok(Some(holder))
}

/// Returns whether an account with the subject `id` is not that directory user's. A freely chosen id could collide with
/// the id of an invited user, a bot, or the directory's own account.
fn is_another_account(known: &Attributes, id: &str) -> bool {
    if known.has(Attribute::ExternalId) {
        // A concurrent sync or sign-in may have created the account since the lookup by external id.
        return known.text(Attribute::ExternalId) != id;
    }
    known.has(Attribute::UserName) || known.has(Attribute::Bot)
}

/// The changes that bring the stored attributes in line with the LDAP entry.
fn changes(person: &Person, user_name: &str, known: &Attributes, readmits: bool, now_s: i64) -> Attributes {
    let mut changes = Attributes::default();
    let synced = [
        (Attribute::UserName, user_name, 256),
        (Attribute::ExternalId, &person.id, 256),
        (Attribute::Name, &person.name, 256),
        (Attribute::GivenName, &person.given_name, 128),
        (Attribute::FamilyName, &person.family_name, 128),
        (Attribute::Title, &person.title, 128),
        (Attribute::Department, &person.department, 128),
        (Attribute::Email, &person.email, 254),
    ];
    // Users may edit these attributes themselves, so the directory only fills them in while they are empty.
    let language = person.language.split([',', ';']).next().unwrap_or_default();
    let defaults = [(Attribute::Office, person.office.as_str(), 128), (Attribute::Locale, language, 35)];
    let defaults = defaults.into_iter().filter(|(attribute, ..)| !known.has(*attribute));
    for (attribute, text, max_bytes) in synced.into_iter().chain(defaults) {
        let plain: String = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
        let text = truncate(plain.trim(), max_bytes).trim_end();
        if known.text(attribute) != text {
            changes.set(attribute, text);
        }
    }
    if !known.has(Attribute::Managed) {
        changes.set_flag(Attribute::Managed, true);
    }
    let state = match (person.is_active(now_s), known.has(Attribute::Inactive), known.text(Attribute::Ldap)) {
        (false, false, _) => {
            changes.set_flag(Attribute::Inactive, true);
            DEACTIVATED
        }
        (true, true, DEACTIVATED) if readmits => {
            changes.set_flag(Attribute::Inactive, false);
            PRESENT
        }
        (_, _, "") => PRESENT,
        (.., known) => known,
    };
    if known.text(Attribute::Ldap) != state {
        changes.set(Attribute::Ldap, state);
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ann() -> Person {
        let text = str::to_owned;
        Person {
            id: text("1"),
            user_name: text("ann"),
            name: text("Ann\u{7}Ott"),
            office: text("Denver"),
            ..Person::default()
        }
    }

    #[test]
    fn sync_writes_only_differences_and_keeps_user_edits() {
        let known = Attributes::default().changed(&changes(&ann(), "ann", &Attributes::default(), true, 0));
        assert_eq!((known.text(Attribute::Name), known.text(Attribute::Office)), ("Ann Ott", "Denver"));
        assert!(changes(&ann(), "ann", &known, true, 0).is_empty());
        let moved = known.changed(&Attributes::default().with(Attribute::Office, "Boston"));
        assert!(changes(&ann(), "ann", &moved, true, 0).is_empty());
        let diff = changes(&Person { title: "Boss".to_owned(), ..ann() }, "ann", &known, true, 0);
        assert_eq!(diff, Attributes::default().with(Attribute::Title, "Boss"));
    }

    #[test]
    fn account_that_a_concurrent_sync_created_is_not_a_collision() {
        let synced = changes(&ann(), "ann", &Attributes::default(), true, 0);
        assert!(!is_another_account(&synced, "1"));
        assert!(is_another_account(&synced, "2"));
        assert!(is_another_account(&Attributes::default().with(Attribute::UserName, "guest"), "1"));
    }

    // Promise directory-is-synced.
    #[test]
    fn directory_reactivates_only_users_that_it_deactivated() {
        let known = Attributes::default().changed(&changes(&ann(), "ann", &Attributes::default(), true, 0));
        let out = known.changed(&changes(&Person { inactive: true, ..ann() }, "ann", &known, true, 0));
        assert!(out.has(Attribute::Inactive));
        assert!(!out.changed(&changes(&ann(), "ann", &out, true, 0)).has(Attribute::Inactive));
        assert!(changes(&ann(), "ann", &out, false, 0).is_empty(), "a lagging controller reactivates no user");
        let by_operator = known.changed(&Attributes::default().with(Attribute::Inactive, [1]));
        assert!(changes(&ann(), "ann", &by_operator, true, 0).is_empty());
        let ended = Person { expires_s: Some(5), ..ann() };
        assert!(
            changes(&ended, "ann", &known, true, 4).is_empty()
                && changes(&ended, "ann", &known, true, 5).has(Attribute::Inactive)
        );
    }
}
