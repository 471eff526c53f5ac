//! Links a SCIM user to their identity at the company's sign-in, and decides whether they may be locked out.

use hansard_domain::meta::accounts::{AccountAction, Attribute, Attributes};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::status;

use super::Scim;
use super::error::Refused;
use super::users::User;
use crate::accounts::Holder;
use crate::leavers;

/// Under this name it is kept, and shown to nobody, which id a person did not get.
pub(super) const REFUSED_ID: &str = "urn:hansard:refused-external-id";

impl Scim<'_> {
    /// Whoever comes by the company's sign-in under the id that the directory has for somebody is that person, also once it has another one: Entra
    /// ID's change as soon as its mapping is right. `id`: from now on; empty for who has none.
    ///
    /// Whether the account takes the id. Who is switched off is out even if it does not.
    pub(super) async fn tie(&self, user: &User, id: &str, inactive: bool) -> Result<bool, Refused> {
        let before = user.account.attributes.text(Attribute::ExternalId);
        if inactive != user.account.attributes.has(Attribute::Inactive) {
            for known in [before, user.refused_id().unwrap_or_default(), id] {
                self.follow(user.person, known, inactive).await?;
            }
        }
        if id.is_empty() {
            return Ok(true);
        }
        match self.signs_in_by(id).await? {
            Some(holder) if holder.person == user.person => Ok(true),
            Some(other) if id != before && !inactive => Err(self.refuse_id(user, id, &other).await?),
            Some(_) => Ok(id == before),
            None => self.link(user.person, id, id != before, inactive).await,
        }
    }

    /// Who comes by the company's sign-in under this id.
    pub(super) async fn signs_in_by(&self, id: &str) -> Result<Option<Holder>, Refused> {
        match id.is_empty() {
            true => Ok(None),
            false => Ok(self.identity.accounts().known(self.identity.auth.issuer(), id).await?),
        }
    }

    /// Has a person come by the company's sign-in under an id that nobody has yet.
    async fn link(&self, person: PersonId, id: &str, is_new: bool, inactive: bool) -> Result<bool, Refused> {
        let (issuer, subject) = (self.identity.auth.issuer().to_owned(), id.to_owned());
        let link = AccountAction::LinkSubject { person, issuer, subject };
        let Err(refused) = self.change(self.draw(), &link).await else { return Ok(true) };
        if !is_new {
            // It was so before, and something else is to be changed.
            tracing::warn!(why = refused.message, "somebody can't come in by the id that the directory has for them");
            return Ok(true);
        }
        let not_alone = [Refusal::SecondPerson, Refusal::IsOperator];
        if inactive && not_alone.iter().any(|refusal| status::has_reason(&refused, refusal.reason())) {
            return Ok(false);
        }
        Err(self.ask_if_needed(refused).await.into())
    }

    /// Somebody has signed in by an id before the directory had it for a person of its own: it still says whether they are in.
    async fn follow(&self, person: PersonId, id: &str, inactive: bool) -> Result<(), Refused> {
        let Some(other) = self.signs_in_by(id).await? else { return Ok(()) };
        let known = &other.account.attributes;
        if other.person == person || known.has(Attribute::UserName) || known.has(Attribute::Inactive) == inactive {
            return Ok(());
        }
        let mut changes = Attributes::default();
        changes.set_flag(Attribute::Inactive, inactive);
        Ok(self.change_account(other.person, 0, changes).await?)
    }

    /// Why somebody's id can't be another person's. It is kept which one it was: if that person leaves, so does whoever signs in by it.
    async fn refuse_id(&self, user: &User, id: &str, other: &Holder) -> Result<Refused, Refused> {
        if other.account.attributes.has(Attribute::UserName) {
            return Ok(Refused::taken("this externalId"));
        }
        let mut said = user.said.clone();
        said.insert(REFUSED_ID.to_owned(), id.into());
        self.keep(user.person, &said).await?;
        let detail = "somebody has signed in by this externalId already, as another person than this user: delete this user and make them anew, \
                      and they are one, with the rooms of whoever signed in";
        Ok(Refused { status: 409, kind: Some("uniqueness"), detail: detail.to_owned() })
    }

    /// Whether the directory may lock somebody out now. If not, it is asked to try again: it may be right, and an operator says so.
    pub(super) async fn check_leaver(&self, person: PersonId) -> Result<(), Refused> {
        match leavers::held(self.identity, &[person], self.identity.most_leavers).await? {
            Some(detail) => Err(Refused { status: 503, kind: None, detail }),
            None => Ok(()),
        }
    }
}
