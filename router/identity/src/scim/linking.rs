//! Links a SCIM user to their subject at the identity provider, and decides whether they may be locked out.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::status;

use super::Scim;
use super::error::Refused;
use super::users::User;
use crate::accounts::Holder;
use crate::deprovision;

/// The key under which an external id that could not be assigned is stored. It is never returned.
pub(super) const REFUSED_ID: &str = "urn:hansard:refused-external-id";

impl Scim<'_> {
    /// Links the user to their external id in the directory, so that signing in at the identity provider with that id
    /// yields the same user.
    ///
    /// This also holds when the id changes, as Entra ID's ids do once its attribute mapping is corrected. `id` is the
    /// new id, or empty.
    ///
    /// Returns whether the id should be stored in the account. A deactivated user is locked out either way.
    pub(super) async fn link_external_id(&self, user: &User, id: &str, inactive: bool) -> Result<bool, Refused> {
        let before = user.account.attributes.text(Attribute::ExternalId);
        if inactive != user.account.attributes.has(Attribute::Inactive) {
            for known in [before, user.refused_id().unwrap_or_default(), id] {
                self.propagate_active_state(user.person, known, inactive).await?;
            }
        }
        if id.is_empty() {
            return Ok(true);
        }
        match self.find_by_subject(id).await? {
            Some(holder) if holder.person == user.person => Ok(true),
            Some(other) if id != before && !inactive => Err(self.refuse_id(user, id, &other).await?),
            Some(_) => Ok(id == before),
            None => self.link(user.person, id, id != before, inactive).await,
        }
    }

    pub(super) async fn find_by_subject(&self, id: &str) -> Result<Option<Holder>, Refused> {
        match id.is_empty() {
            true => Ok(None),
            false => Ok(self.identity.accounts().known(self.identity.auth.issuer(), id).await?),
        }
    }

    /// Links a user to a subject at the identity provider that is not in use yet.
    async fn link(&self, person: PersonId, id: &str, is_new: bool, inactive: bool) -> Result<bool, Refused> {
        let (issuer, subject) = (self.identity.auth.issuer().to_owned(), id.to_owned());
        let link = AccountAction::LinkSubject { person, issuer, subject };
        let linked = async {
            self.check_new_identity(person).await?;
            self.change(self.new_request_id(), &link).await
        };
        let Err(refused) = linked.await else { return Ok(true) };
        if !is_new {
            // The id is unchanged and the request is about something else, so it must not fail.
            tracing::warn!(
                why = refused.message,
                "failed to link a user to their directory id; they cannot sign in with it"
            );
            return Ok(true);
        }
        let needs_approval = [Refusal::SecondPerson, Refusal::IsOperator];
        if inactive && needs_approval.iter().any(|refusal| status::has_reason(&refused, refusal.reason())) {
            return Ok(false);
        }
        Err(self.request_approval_if_needed(refused).await.into())
    }

    /// Applies the user's active state to a separate account that signed in with this id before the directory assigned
    /// it.
    async fn propagate_active_state(&self, person: PersonId, id: &str, inactive: bool) -> Result<(), Refused> {
        let Some(other) = self.find_by_subject(id).await? else { return Ok(()) };
        let known = &other.account.attributes;
        if other.person == person || known.has(Attribute::UserName) || known.has(Attribute::Inactive) == inactive {
            return Ok(());
        }
        let mut changes = Attributes::default();
        changes.set_flag(Attribute::Inactive, inactive);
        Ok(self.change_account(other.person, 0, changes).await?)
    }

    /// Builds the refusal for an id that belongs to another account. The id is stored, so that deactivating this user
    /// also locks out the account that signs in with it.
    async fn refuse_id(&self, user: &User, id: &str, other: &Holder) -> Result<Refused, Refused> {
        if other.account.attributes.has(Attribute::UserName) {
            return Ok(Refused::taken("this externalId"));
        }
        let mut stored = user.stored.clone();
        stored.insert(REFUSED_ID.to_owned(), id.into());
        self.store_resource(user.person, &stored).await?;
        let detail = "another account has already signed in with this externalId: delete this user and create it again to \
             link it to that account, which keeps its rooms";
        Ok(Refused { status: 409, kind: Some("uniqueness"), detail: detail.to_owned() })
    }

    /// Checks the guard against mass lockouts. If the lockout is blocked, the directory is asked to retry, since an
    /// operator may confirm it.
    pub(super) async fn check_deprovision_limit(&self, person: PersonId) -> Result<(), Refused> {
        match deprovision::blocked(self.identity, &[person], self.identity.max_deprovisioned).await? {
            Some(detail) => Err(Refused { status: 503, kind: None, detail }),
            None => Ok(()),
        }
    }
}
